package metrics

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/runs"
	"alsbot/store"
)

// recorded reads the store at each scrape. It implements prometheus.Collector.
type recorded struct {
	cfg *config.Config
	st  store.Store
}

// FromStore returns the metrics that can be read from a store while no bot runs, in Prometheus' text format.
func FromStore(cfg *config.Config, st store.Store) (string, error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(recorded{cfg, st})
	families, err := registry.Gather()
	var text strings.Builder
	for _, f := range families {
		_, bad := expfmt.MetricFamilyToText(&text, f)
		err = errors.Join(err, bad)
	}
	return text.String(), err
}

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("alsbot_"+name, help, labels, nil)
}

var (
	runsOpen        = desc("runs_open", "Number of runs that have not ended.", "state")
	runsUnreachable = desc("runs_unreachable",
		"Number of runs in progress whose node doesn't answer. Their commands may still be running on the node.", "cluster")
	queueWaiting = desc("queue_waiting", "Number of runs that are waiting in the cluster's queue.", "cluster")
	queueLost    = desc("queue_lost",
		"Number of runs with an unknown outcome. They block the queue until somebody acknowledges them.", "cluster")
	approvals   = desc("approvals_waiting", "Number of requests that are waiting for approval.", "cluster")
	approvalAge = desc("approval_age_seconds",
		"How long the oldest request has been waiting for approval. 0 if no request is waiting.", "cluster")

	ofSchedule = newScheduleDescs("schedule")
	// The members of a schedule on a group have one more label. Describe leaves them out, because it allows one set of labels for a name.
	ofMember        = newScheduleDescs("schedule", "cluster")
	scheduleCluster = desc("schedule_cluster", "1 for the `cluster` of a schedule that has one. A rule can join the two with it.", "schedule", "cluster")

	backupAge = desc("backup_age_seconds", "Age of the last verified backup, or of the most overdue series on plain hosts. "+
		"Absent if the cluster has no verified backup.", "cluster")
	backupMax   = desc("backup_max_age_seconds", "Age at which a backup is overdue (`backup.max_age` in the config).", "cluster")
	backupLevel = desc("backup_level", "State of the newest backup: 0 is failed, damaged or unreachable, 1 is suspect or incomplete, "+
		"2 is verified, 3 is restored in a rehearsal. Absent if the cluster has no backup.", "cluster")
	backupSize   = desc("backup_bytes", "Size of the last verified backup.", "cluster")
	backupCopies = desc("backup_copies", "Number of undamaged copies of the last verified backup that alsbot can reach. "+
		"The archive on the node isn't counted.", "cluster")
	seriesAge = desc("backup_series_age_seconds", "Age of the last verified backup of one series, such as a database on a host. "+
		"Absent if it has none.", "cluster", "node", "series")
	seriesOverdue = desc("backup_series_overdue", "1 if the series is overdue, and else 0.", "cluster", "node", "series")
	seriesFailed  = desc("backup_series_failed", "1 if the newest backup of the series has failed or is suspect, and else 0.",
		"cluster", "node", "series")
	seriesUncopied = desc("backup_series_uncopied", "1 if a location has lacked a copy of the series for an hour, and else 0.",
		"cluster", "node", "series")
	snapshotAge = desc("snapshot_age_seconds",
		"The age of the newest snapshot of alsbot's store that was read back. Absent if there is none.")
	snapshotBad = desc("snapshot_trouble", "1 if that snapshot is overdue, has failed or is missing in a location, and else 0. "+
		"Absent without store.snapshots.")
	openItem = desc("open_item_seconds", "How long a node has had an open item. Absent if it has none. "+
		"`kind` is drained, unfinished, service, left_out, pin, suspect, reboot, old_code or updates. "+
		"`state` is in_progress while the item's run is at work, and else open.",
		"cluster", "node", "kind", "state")

	fixAge = desc("fix_age_seconds", "How long the oldest security fix has waited on plain hosts, or the oldest patch on ALS. "+
		"0 if none is waiting. Absent before the first check.", "cluster")
	fixMax = desc("fix_max_age_seconds", "Age at which a fix is late (`os.max_age` in the config).", "cluster")

	health = desc("health", "1 for the current `state` (good, bad or unknown) of each `part` of a cluster's health. "+
		"The parts are contact, roles, backup, patches, queue, freeze and maintenance.", "cluster", "part", "state")
	healthAge = desc("health_age_seconds", "Time since alsbot last checked a `part` of a cluster's health. Absent before the first check.",
		"cluster", "part")
	coreUnreachable = desc("unreachable_seconds", "How long the cluster has been unreachable. 0 if the cluster is reachable.", "cluster")

	outboxRows = desc("outbox_rows", "Number of messages that Slack hasn't accepted yet.")
	outboxAge  = desc("outbox_age_seconds", "How long the oldest unsent message has been waiting for Slack. 0 if no message is waiting.")
	storeSize  = desc("store_bytes", "Size of the store's database, without the output of runs.")
)

// scheduleDescs describes the metrics of a schedule.
type scheduleDescs struct{ age, failures, missed *prometheus.Desc }

func newScheduleDescs(labels ...string) scheduleDescs {
	const groupNote = " A schedule on a group also has the label `cluster`."
	return scheduleDescs{
		age: desc("schedule_success_age_seconds", "Time since the schedule's last successful run. Absent before the first success."+groupNote,
			labels...),
		failures: desc("schedule_failures", "Number of the schedule's runs in a row that didn't succeed."+groupNote,
			labels...),
		missed: desc("schedule_missed_total", "Number of scheduled times that alsbot missed because it was down or late. "+
			"A restart doesn't reset the count."+groupNote,
			labels...),
	}
}

// Describe implements prometheus.Collector.
func (recorded) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		runsOpen, runsUnreachable, queueWaiting, queueLost, approvals, approvalAge,
		ofSchedule.age, ofSchedule.failures, ofSchedule.missed,
		backupAge, backupMax, backupLevel, backupSize, backupCopies, seriesAge, seriesOverdue, seriesFailed, seriesUncopied,
		scheduleCluster, problemAge, watched, openItem, health, healthAge, coreUnreachable,
		fixAge, fixMax, outboxRows, outboxAge, storeSize, snapshotAge, snapshotBad,
	} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c recorded) Collect(ch chan<- prometheus.Metric) {
	s := scrape{c.cfg, ch, time.Now()}
	if info, err := os.Stat(c.cfg.Store.Path); err == nil {
		s.gauge(storeSize, float64(info.Size()))
	}

	err := c.st.View(context.Background(), func(tx store.Tx) error {
		err := errors.Join(s.runs(tx, c.cfg.Clusters), s.outbox(tx), s.snapshots(tx), s.own(tx))
		for _, cl := range c.cfg.Clusters {
			err = errors.Join(err, s.cluster(tx, cl), s.queue(tx, cl.Name))
		}
		for _, sched := range c.cfg.Schedules {
			err = errors.Join(err, s.schedule(tx, sched))
		}
		return err
	})
	if err != nil {
		ch <- prometheus.NewInvalidMetric(runsOpen, err)
	}
}

type scrape struct {
	cfg *config.Config
	ch  chan<- prometheus.Metric
	now time.Time
}

func (s scrape) gauge(d *prometheus.Desc, v float64, labels ...string) {
	s.ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

// since returns the seconds since a time, 0 for the zero time and for one that a
// wrong clock has put into the future.
func (s scrape) since(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return max(s.now.Sub(t).Seconds(), 0)
}

// runs reports the open runs. To stay cheap, it decodes only the records of running runs.
func (s scrape) runs(tx store.Tx, clusters []config.Cluster) error {
	open, err := runs.Open(tx)
	unreachable := map[string]int{}
	waiting := map[string]int{}
	oldest := map[string]time.Time{}
	err = errors.Join(err,
		runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(r runs.Run) error {
			if r.IsSequence() { // The open run of its member is counted.
				open[runs.Running]--
			}
			if !r.Unresponsive.IsZero() { // The run's node hasn't answered since that time.
				unreachable[r.Request.Cluster]++
			}
			return nil
		}),
		runs.EachWaiting(tx, func(a runs.Approval) {
			waiting[a.Cluster]++
			if waiting[a.Cluster] == 1 || a.Posted.Before(oldest[a.Cluster]) {
				oldest[a.Cluster] = a.Posted
			}
		}))

	for _, state := range []runs.State{runs.Planned, runs.Awaiting, runs.Queued, runs.Running} {
		s.gauge(runsOpen, float64(open[state]), string(state))
	}

	for _, c := range clusters {
		s.gauge(runsUnreachable, float64(unreachable[c.Name]), c.Name)
		s.gauge(approvals, float64(waiting[c.Name]), c.Name)
		s.gauge(approvalAge, s.since(oldest[c.Name]), c.Name)
	}

	return err
}

func (s scrape) queue(tx store.Tx, cluster string) error {
	waiting, lost, err := runs.InQueue(tx, cluster)
	s.gauge(queueWaiting, float64(waiting), cluster)
	s.gauge(queueLost, float64(lost), cluster)
	return err
}

func (s scrape) outbox(tx store.Tx) error {
	rows, since, err := runs.Unsent(tx)
	s.gauge(outboxRows, float64(rows))
	s.gauge(outboxAge, s.since(since))
	return err
}

func (s scrape) schedule(tx store.Tx, sched config.Schedule) error {
	of := ofSchedule
	labels := []string{sched.Name}
	if sched.IsMember() {
		of = ofMember
		labels = []string{sched.Name, sched.Cluster}
	} else if sched.Cluster != "" {
		s.gauge(scheduleCluster, 1, sched.Name, sched.Cluster)
	}

	known, _, err := runs.Schedules.Get(tx, sched.Key())
	lastSuccess := known.Good
	if !lastSuccess.IsZero() && lastSuccess.Sub(s.now) < time.Minute { // A time in the future comes from a wrong clock, and has no age.
		s.gauge(of.age, s.since(lastSuccess), labels...)
	}
	s.gauge(of.failures, float64(known.Failures), labels...)
	s.ch <- prometheus.MustNewConstMetric(of.missed, prometheus.CounterValue, float64(known.Missed), labels...)
	return err
}

// cluster reports a cluster's health, and the figures of its backups.
func (s scrape) cluster(tx store.Tx, c config.Cluster) error {
	known, err := report.ReadWhole(tx, s.cfg, c, s.now)
	if err != nil {
		return err
	}

	if known.HasBackups() {
		s.gauge(backupMax, c.Backup.MaxAge.Seconds(), c.Name)
	}
	s.health(known)
	s.openItems(known)
	s.gauge(fixMax, c.OS.MaxAge.Seconds(), c.Name)
	if oldest := known.OldestFix(); oldest.Name != "" || known.Patches != nil || known.IsHosts() && known.OS != nil {
		s.gauge(fixAge, oldest.Age(s.now).Seconds(), c.Name)
	}
	standing := known.Standing(s.now)
	if last := known.Backup; last != nil {
		s.gauge(backupAge, s.since(last.At), c.Name)
		s.gauge(backupSize, float64(archives.DataSize(*last)), c.Name)
		s.gauge(backupCopies, float64(standing.Copies()), c.Name)
	}
	if known.Newest != nil {
		s.gauge(backupLevel, worstLevel(known, standing), c.Name)
	}
	s.series(c.Name, standing)
	return nil
}

// own reports the problems of alsbot itself.
func (s scrape) own(tx store.Tx) error {
	list, err := problem.ReadOwn(tx, s.cfg, s.now)
	s.problems(list)
	return err
}

func (s scrape) health(c report.Cluster) {
	h := c.Health(s.now)
	s.problems(h.List)

	for _, p := range h.Parts() {
		s.gauge(health, 1, c.Name, string(p.Name), p.State.String())
		if !p.At.IsZero() {
			s.gauge(healthAge, s.since(p.At), c.Name, string(p.Name))
		}
	}
	var since time.Time
	if h.Unreachable() {
		since = c.Contact.Since
	}
	s.gauge(coreUnreachable, s.since(since), c.Name)
}

// openItems reports the open items of a cluster's machines. Of several unfinished changes on one node, the oldest counts.
func (s scrape) openItems(c report.Cluster) {
	type labels struct{ node, kind, state string }
	ages := map[labels]float64{}
	for _, item := range c.Items {
		key := labels{item.Node, string(item.Kind), "open"}
		if item.AtWork {
			key.state = "in_progress"
		}
		ages[key] = max(ages[key], s.since(item.Since))
	}

	for key, age := range ages {
		s.gauge(openItem, age, c.Name, key.node, key.kind, key.state)
	}
}

// series reports each series of backup files.
func (s scrape) series(cluster string, st series.Overview) {
	oneIf := map[bool]float64{true: 1}
	for _, one := range st.Series {
		if one.IsWhole() { // The cluster's own metrics have that series.
			continue
		}
		if one.Good != nil {
			s.gauge(seriesAge, s.since(one.Good.At), cluster, one.Host, one.Name)
		}
		s.gauge(seriesOverdue, oneIf[st.Has(one, series.Overdue)], cluster, one.Host, one.Name)
		s.gauge(seriesFailed, oneIf[one.HasFailed()], cluster, one.Host, one.Name)
		s.gauge(seriesUncopied, oneIf[st.Has(one, series.Uncopied)], cluster, one.Host, one.Name)
	}
}

// snapshots reports the snapshots of alsbot's store.
func (s scrape) snapshots(tx store.Tx) error {
	standing, err := series.ReadSnapshots(tx, s.cfg, s.now)
	if good := standing.Newest(); good != nil {
		s.gauge(snapshotAge, s.since(good.At))
	}
	if len(standing.Series) > 0 {
		s.gauge(snapshotBad, map[bool]float64{true: 1}[standing.Trouble() != ""])
	}
	return err
}

// worstLevel returns the level of a cluster's newest backup. On plain hosts, that of the worst series comes first.
func worstLevel(c report.Cluster, st series.Overview) float64 {
	if len(st.With(series.OutOfReach)) > 0 {
		return 0
	}

	worst := level(*c.Newest)
	if len(st.With(series.Incomplete)) > 0 {
		worst = min(worst, 1)
	}

	for _, one := range st.With(series.Failed, series.Suspect, series.Unloadable) {
		if c.IsHosts() {
			worst = min(worst, level(runs.Backup{Verdict: one.Last}))
		}
	}
	return worst
}

// level returns the value of the metric backupLevel for a backup.
func level(b runs.Backup) float64 {
	switch {
	case b.Good() && !b.Restored.IsZero(): // A rehearsal has restored the backup.
		return 3
	case b.Good():
		return 2
	case b.Word() == "suspect":
		return 1
	}
	return 0
}
