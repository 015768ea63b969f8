// Package metrics exposes alsbot's Prometheus metrics: those that it counts as things happen, and those that a scrape reads from the
// store. docs/reference/metrics.md lists them, and a test keeps that list equal to the code.
//
// A label is a name or one of alsbot's own words. It is never a text that a node prints or a person types.
package metrics

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Set contains the metrics of one bot.
type Set struct {
	registry   *prometheus.Registry
	runs       *prometheus.CounterVec
	runSeconds *prometheus.HistogramVec
	commits    prometheus.Histogram
	slack      *prometheus.HistogramVec
}

// New returns the metrics that are counted as things happen. Watch adds the metrics that are read at each scrape.
func New() *Set {
	m := &Set{
		registry: prometheus.NewRegistry(),
		runs: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "alsbot_runs_total", Help: "Number of runs that have ended since alsbot started.",
		}, []string{"operation", "cluster", "state"}),
		runSeconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "alsbot_run_seconds", Help: "Duration of runs, from the first step to the end.",
			Buckets: []float64{.1, .5, 1, 5, 15, 60, 300, 900, 3600, 14400},
		}, []string{"operation"}),
		commits: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "alsbot_store_commit_seconds", Help: "Duration of commits to the store. alsbot waits for a commit before each answer.",
			Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, 1, 3},
		}),
		slack: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "alsbot_slack_request_seconds",
			Help:    "Duration of requests to Slack, by HTTP status. Status 429 is a rate limit, after which alsbot waits as long as Slack asks.",
			Buckets: []float64{.05, .1, .25, .5, 1, 3, 10},
		}, []string{"code"}),
	}
	m.registry.MustRegister(m.runs, m.runSeconds, m.commits, m.slack,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// Watch adds the metrics that a scrape reads from the parts of a bot. A scrape contacts no node.
func (m *Set) Watch(cfg *config.Config, st store.Store, slackReady func() error, connections func() int) {
	gauge := func(name, help string, labels prometheus.Labels, value func() float64) {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels}, value))
	}

	for part, ready := range map[string]func() error{"store": st.Ready, "slack": slackReady} {
		isReady := func() float64 { return oneIf(ready() == nil) }
		gauge("alsbot_ready", "1 if the `part` (store or slack) is ready for new commands, otherwise 0. /readyz gives the reason for a 0.",
			prometheus.Labels{"part": part}, isReady)
	}

	gauge("alsbot_node_connections",
		"Number of open SSH connections to nodes and bastions. alsbot keeps a connection open after its first use.",
		nil, func() float64 { return float64(connections()) })
	m.registry.MustRegister(storeCollector{cfg, st})
}

// Registry returns the registry that contains all metrics.
func (m *Set) Registry() *prometheus.Registry { return m.registry }

// Handler serves the readable metrics even if others fail, so that a failing store still shows in alsbot_ready.
func (m *Set) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError})
}

// Ended counts a run that has ended.
func (m *Set) Ended(r runs.Run) {
	m.runs.WithLabelValues(r.Request.Operation, r.Request.Cluster, string(r.State)).Inc()
	if !r.Started.IsZero() {
		m.runSeconds.WithLabelValues(r.Request.Operation).Observe(r.Ended.Sub(r.Started).Seconds())
	}
}

// Committed records how long a commit of the store took.
func (m *Set) Committed(took time.Duration) { m.commits.Observe(took.Seconds()) }

// TimeSlack wraps the transport to Slack, and records how long each request takes.
func (m *Set) TimeSlack(next http.RoundTripper) http.RoundTripper {
	return promhttp.InstrumentRoundTripperDuration(m.slack, next)
}
