package worker

import (
	"bytes"
	"context"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
)

// This file reads the finished hosts of a large roll for its verdict, while the last turns are running. None of the results is stored.

// readAhead contains the early results of a run's verification. The zero value contains none.
type readAhead struct {
	stop func()
	done chan struct{}
	// seen may be read once done is closed. Each host's first result is its stamp, which was read before the others. As long as a host's
	// stamp stays the same, its other results are still valid.
	seen model.Results
}

// begin starts to read some hosts in the background, unless it has done so before. It first gives the last turns a moment to start.
func (a *readAhead) begin(ctx context.Context, w *Worker, r *runs.Run, hosts []string) {
	if a.done != nil {
		return
	}

	var stamps, readings []model.Step
	for _, s := range tolerant(r.Plan.Verify) {
		if osupdates.HoldsWithStamp(s) && slices.Contains(hosts, s.Node) {
			stamps = append(stamps, osupdates.StampProbe(s.Node))
			s.Last = true // The readings follow the stamps.
			readings = append(readings, s)
		}
	}

	ctx, a.stop = context.WithCancel(ctx)
	a.done = make(chan struct{})
	cluster := r.Cluster
	go func() {
		defer close(a.done)
		if sleep(ctx, verifyPause) {
			a.seen, _ = w.Prober.Probe(ctx, cluster, append(model.UniqueSteps(stamps), readings...)) // The probes tolerate every failure.
		}
	}()
}

// end stops the reading, and returns its results by host. A second call returns none.
func (a *readAhead) end() map[string]model.Results {
	if a.done == nil {
		return nil
	}

	a.stop()
	<-a.done
	byHost := a.seen.ByNode()
	a.seen = nil
	return byHost
}

// probeForVerdict runs the verification of a run. If the run went well, it uses the early results that are still valid. All other
// probes run now.
func (w *Worker) probeForVerdict(ctx context.Context, r runs.Run, ahead *readAhead) (model.Results, error) {
	probes := tolerant(r.Plan.Verify)
	early := ahead.end()
	wentWell := r.Cancel == nil && !slices.ContainsFunc(r.Steps, runs.StepRecord.HasFailed)
	if len(early) == 0 || !wentWell {
		return w.Prober.Probe(ctx, r.Cluster, probes)
	}

	w.dropStaleResults(ctx, r.Cluster, early)

	var seen model.Results
	var remaining []model.Step
	for _, s := range probes {
		if result, isKnown := early[s.Node].Find(s.Key, s.Node); isKnown {
			seen = append(seen, result)
		} else {
			remaining = append(remaining, s)
		}
	}

	rest, err := w.Prober.Probe(ctx, r.Cluster, remaining)
	return append(seen, rest...), err
}

// dropStaleResults deletes from early the hosts whose results are no longer valid. They are valid if they are settled and no older
// than a health check may be, and if the host's stamp is still the same.
func (w *Worker) dropStaleResults(ctx context.Context, c model.Cluster, early map[string]model.Results) {
	isUseless := func(result model.Result) bool {
		return !osupdates.IsSettled(result) || time.Since(result.Began) > healthHolds
	}
	var stampProbes []model.Step
	for host, results := range early {
		if slices.ContainsFunc(results, isUseless) {
			delete(early, host)
		} else {
			stampProbes = append(stampProbes, osupdates.StampProbe(host))
		}
	}

	stamps, _ := w.Prober.Probe(ctx, c, stampProbes) // The probes tolerate every failure.
	for _, stamp := range stamps {
		isUnchanged := stamp.OK() && bytes.Equal(stamp.Output, early[stamp.Node][0].Output)
		if !isUnchanged {
			delete(early, stamp.Node)
		}
	}
}
