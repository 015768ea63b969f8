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

// storeCollector reads the store at each scrape. It implements prometheus.Collector.
type storeCollector struct {
	cfg *config.Config
	st  store.Store
}

// FromStore returns the metrics that can be read from a store while no bot runs, in Prometheus' text format. After an error,
// it still returns the metrics that it could read.
func FromStore(cfg *config.Config, st store.Store) (string, error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(storeCollector{cfg, st})
	families, err := registry.Gather()
	errs := []error{err}

	var text strings.Builder
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			errs = append(errs, err)
		}
	}
	return text.String(), errors.Join(errs...)
}

// desc describes the metric alsbot_NAME.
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

	plainScheduleDescs = newScheduleDescs("schedule")
	// The members of a schedule on a group have one more label. Describe leaves them out, because it allows one set of labels for a name.
	memberScheduleDescs = newScheduleDescs("schedule", "cluster")
	scheduleCluster     = desc("schedule_cluster", "1 for the `cluster` of a schedule that has one. A rule can join the two with it.",
		"schedule", "cluster")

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
func (storeCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		runsOpen, runsUnreachable, queueWaiting, queueLost, approvals, approvalAge,
		plainScheduleDescs.age, plainScheduleDescs.failures, plainScheduleDescs.missed,
		backupAge, backupMax, backupLevel, backupSize, backupCopies, seriesAge, seriesOverdue, seriesFailed, seriesUncopied,
		scheduleCluster, problemAge, watched, openItem, health, healthAge, coreUnreachable,
		fixAge, fixMax, outboxRows, outboxAge, storeSize, snapshotAge, snapshotBad,
	} {
		ch <- d
	}
}

// Collect implements prometheus.Collector. A part of the store that can't be read doesn't hide the metrics of the other parts.
func (c storeCollector) Collect(ch chan<- prometheus.Metric) {
	s := scrape{cfg: c.cfg, ch: ch, now: time.Now()}
	if info, err := os.Stat(c.cfg.Store.Path); err == nil {
		s.gauge(storeSize, float64(info.Size()))
	}

	err := c.st.View(context.Background(), func(tx store.Tx) error {
		errs := []error{s.collectRuns(tx, c.cfg.Clusters), s.collectOutbox(tx), s.collectSnapshots(tx), s.collectOwnProblems(tx)}
		for _, cl := range c.cfg.Clusters {
			errs = append(errs, s.collectCluster(tx, cl), s.collectQueue(tx, cl.Name))
		}
		for _, sched := range c.cfg.Schedules {
			errs = append(errs, s.collectSchedule(tx, sched))
		}
		return errors.Join(errs...)
	})
	if err != nil {
		ch <- prometheus.NewInvalidMetric(runsOpen, err)
	}
}

// scrape is one reading of the store for Prometheus. Its methods send metrics to ch.
type scrape struct {
	cfg *config.Config
	ch  chan<- prometheus.Metric
	now time.Time
}

func (s scrape) gauge(d *prometheus.Desc, v float64, labels ...string) {
	s.ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

// oneIf returns the value of a metric that says yes or no.
func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// secondsSince returns the seconds since t. It returns 0 for the zero time, and for a time that a wrong clock put into the future.
func (s scrape) secondsSince(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return max(s.now.Sub(t).Seconds(), 0)
}

// collectRuns reports the runs that haven't ended, and the requests that wait for approval. To stay cheap, it decodes only the records
// of running runs. After an error, it still reports what it could count.
func (s scrape) collectRuns(tx store.Tx, clusters []config.Cluster) error {
	open, countErr := runs.Open(tx)

	unreachable := map[string]int{}
	isRunning := func(state runs.State) bool { return state == runs.Running }
	runningErr := runs.EachActive(tx, isRunning, func(r runs.Run) error {
		if r.IsSequence() { // This is a change on a group of clusters. Each cluster has a run of its own, which is counted instead.
			open[runs.Running]--
		}
		if !r.Unresponsive.IsZero() { // The run's node hasn't answered since that time.
			unreachable[r.Request.Cluster]++
		}
		return nil
	})

	waiting := map[string]int{}
	oldest := map[string]time.Time{}
	waitingErr := runs.EachWaiting(tx, func(a runs.Approval) {
		waiting[a.Cluster]++
		if waiting[a.Cluster] == 1 || a.Posted.Before(oldest[a.Cluster]) {
			oldest[a.Cluster] = a.Posted
		}
	})

	for _, state := range []runs.State{runs.Planned, runs.Awaiting, runs.Queued, runs.Running} {
		s.gauge(runsOpen, float64(open[state]), string(state))
	}
	for _, c := range clusters {
		s.gauge(runsUnreachable, float64(unreachable[c.Name]), c.Name)
		s.gauge(approvals, float64(waiting[c.Name]), c.Name)
		s.gauge(approvalAge, s.secondsSince(oldest[c.Name]), c.Name)
	}

	return errors.Join(countErr, runningErr, waitingErr)
}

// collectQueue reports how many runs wait in a cluster's queue, and how many block it because their outcome is unknown (lost).
// It sends the metrics even after an error.
func (s scrape) collectQueue(tx store.Tx, cluster string) error {
	waiting, lost, err := runs.InQueue(tx, cluster)
	s.gauge(queueWaiting, float64(waiting), cluster)
	s.gauge(queueLost, float64(lost), cluster)
	return err
}

// collectOutbox reports the messages that Slack hasn't accepted yet. It sends the metrics even after an error.
func (s scrape) collectOutbox(tx store.Tx) error {
	rows, since, err := runs.Unsent(tx)
	s.gauge(outboxRows, float64(rows))
	s.gauge(outboxAge, s.secondsSince(since))
	return err
}

// collectSchedule reports a schedule's last success, failures and missed times. It sends the metrics even after an error.
func (s scrape) collectSchedule(tx store.Tx, sched config.Schedule) error {
	descs := plainScheduleDescs
	labels := []string{sched.Name}
	// A schedule on a group of clusters exists once for each cluster, so its metrics need the cluster as a label.
	if sched.IsMember() {
		descs = memberScheduleDescs
		labels = []string{sched.Name, sched.Cluster}
	} else if sched.Cluster != "" {
		s.gauge(scheduleCluster, 1, sched.Name, sched.Cluster)
	}

	record, _, err := runs.Schedules.Get(tx, sched.Key())
	lastSuccess := record.Good
	isFromWrongClock := lastSuccess.Sub(s.now) >= time.Minute // A time in the future has no age.
	if !lastSuccess.IsZero() && !isFromWrongClock {
		s.gauge(descs.age, s.secondsSince(lastSuccess), labels...)
	}
	s.gauge(descs.failures, float64(record.Failures), labels...)
	s.ch <- prometheus.MustNewConstMetric(descs.missed, prometheus.CounterValue, float64(record.Missed), labels...)
	return err
}

// collectCluster reports a cluster's health, its backups, and how long its oldest security fix has waited. It also reports what is left
// to do on its machines, such as a pending reboot.
func (s scrape) collectCluster(tx store.Tx, c config.Cluster) error {
	status, err := report.ReadWhole(tx, s.cfg, c, s.now)
	if err != nil {
		return err
	}

	if status.HasBackups() {
		s.gauge(backupMax, c.Backup.MaxAge.Seconds(), c.Name)
	}
	s.collectHealth(status)
	s.collectOpenItems(status)

	s.gauge(fixMax, c.OS.MaxAge.Seconds(), c.Name)
	oldestFix := status.OldestFix()
	// The age is absent until alsbot has checked for updates once, because 0 would claim that no fix is waiting.
	hasHostUpdates := status.IsHosts() && status.OS != nil
	wasChecked := oldestFix.Name != "" || status.Patches != nil || hasHostUpdates
	if wasChecked {
		s.gauge(fixAge, oldestFix.Age(s.now).Seconds(), c.Name)
	}

	overview := status.BackupOverview(s.now)
	// Backup is the last verified backup. Newest is the last backup, whatever its result.
	if last := status.Backup; last != nil {
		s.gauge(backupAge, s.secondsSince(last.At), c.Name)
		s.gauge(backupSize, float64(archives.DataSize(*last)), c.Name)
		s.gauge(backupCopies, float64(overview.Copies()), c.Name)
	}
	if status.Newest != nil {
		s.gauge(backupLevel, worstLevel(status, overview), c.Name)
	}
	s.collectSeries(c.Name, overview)
	return nil
}

// collectOwnProblems reports the problems of alsbot itself. It sends the metrics even after an error.
func (s scrape) collectOwnProblems(tx store.Tx) error {
	list, err := problem.ReadOwn(tx, s.cfg, s.now)
	s.collectProblems(list)
	return err
}

// collectHealth reports a cluster's problems, and how long it has been unreachable. For each part of its health, such as backups or
// patches, it reports the state and the time since the last check.
func (s scrape) collectHealth(c report.Cluster) {
	clusterHealth := c.Health(s.now)
	s.collectProblems(clusterHealth.List)

	for _, part := range clusterHealth.Parts() {
		s.gauge(health, 1, c.Name, string(part.Name), part.State.String())
		if !part.At.IsZero() {
			s.gauge(healthAge, s.secondsSince(part.At), c.Name, string(part.Name))
		}
	}

	var unreachableSince time.Time
	if clusterHealth.Unreachable() {
		unreachableSince = c.Contact.Since
	}
	s.gauge(coreUnreachable, s.secondsSince(unreachableSince), c.Name)
}

// collectOpenItems reports how long something has been left to do on each machine of a cluster, such as a pending reboot.
// Of several such items with the same labels, the oldest counts.
func (s scrape) collectOpenItems(c report.Cluster) {
	type labels struct{ node, kind, state string }
	ages := map[labels]float64{}
	for _, item := range c.Items {
		key := labels{item.Node, string(item.Kind), "open"}
		if item.AtWork {
			key.state = "in_progress"
		}
		ages[key] = max(ages[key], s.secondsSince(item.Since))
	}

	for key, age := range ages {
		s.gauge(openItem, age, c.Name, key.node, key.kind, key.state)
	}
}

// collectSeries reports the state of each series, which is all backups of the same data, such as one database on one host.
// The metrics give its age, and say whether it is overdue, has failed, or lacks a copy in a location.
func (s scrape) collectSeries(cluster string, overview series.Overview) {
	for _, current := range overview.Series {
		if current.IsWhole() { // This series backs up the whole cluster, so the cluster's own metrics cover it.
			continue
		}

		labels := []string{cluster, current.Host, current.Name}
		if current.Good != nil {
			s.gauge(seriesAge, s.secondsSince(current.Good.At), labels...)
		}
		s.gauge(seriesOverdue, oneIf(overview.Has(current, series.Overdue)), labels...)
		s.gauge(seriesFailed, oneIf(current.HasFailed()), labels...)
		s.gauge(seriesUncopied, oneIf(overview.Has(current, series.Uncopied)), labels...)
	}
}

// collectSnapshots reports the age and any trouble of the backups of alsbot's own store. It sends the metrics even after an error.
func (s scrape) collectSnapshots(tx store.Tx) error {
	overview, err := series.ReadSnapshots(tx, s.cfg, s.now)
	if good := overview.Newest(); good != nil {
		s.gauge(snapshotAge, s.secondsSince(good.At))
	}
	// There is no series if the config doesn't set store.snapshots.
	if len(overview.Series) > 0 {
		s.gauge(snapshotBad, oneIf(overview.Trouble() != ""))
	}
	return err
}

// The values of the metric alsbot_backup_level.
const (
	levelFailed   = 0.0
	levelSuspect  = 1.0
	levelVerified = 2.0
	levelRestored = 3.0
)

// worstLevel returns the value of the metric alsbot_backup_level for a cluster, where lower is worse. c.Newest must not be nil.
// The level is that of the newest backup, lowered by the problems of any series, such as the backups of one database on one host.
// On plain hosts, the series with the worst last verdict counts too.
func worstLevel(c report.Cluster, overview series.Overview) float64 {
	// restic couldn't open the repository of a last good backup.
	if len(overview.With(series.OutOfReach)) > 0 {
		return levelFailed
	}

	worst := levelOf(*c.Newest)
	// A newest backup is verified, but lacks data.
	if len(overview.With(series.Incomplete)) > 0 {
		worst = min(worst, levelSuspect)
	}

	if c.IsHosts() {
		for _, failing := range overview.With(series.Failed, series.Suspect, series.Unloadable) {
			worst = min(worst, levelOf(runs.Backup{Verdict: failing.Last}))
		}
	}
	return worst
}

// levelOf returns the value of the metric alsbot_backup_level for a backup.
func levelOf(b runs.Backup) float64 {
	switch {
	case b.Good() && !b.Restored.IsZero(): // A rehearsal restored the backup.
		return levelRestored
	case b.Good():
		return levelVerified
	case b.Word() == "suspect":
		return levelSuspect
	}
	return levelFailed
}
