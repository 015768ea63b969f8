package dailyrun

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config/timetable"
	"alsbot/internal/health/daily"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/access"
	"alsbot/store"
)

// This file reads the parts of the daily report that come from the store.

// touchedBefore is how long before the report's day a run may have ended and still have commands in that day of kato's history. The
// clocks of nodes differ from alsbot's.
const touchedBefore = time.Hour

// readRecords returns the daily report on some clusters as far as it comes from the store, without contacting them. ours contains the
// commands that alsbot sent to each cluster, so that the caller can tell them from the commands that others ran.
func (rp *Reporter) readRecords(ctx context.Context, r runs.Run, clusters access.Clusters) (day daily.Report,
	ours map[string][]report.Ran, err error) {
	from, to, late := rp.span(r)
	covered := func(cluster string) bool {
		if clusters.Has(cluster) {
			return true
		}
		// What concerns no single cluster is covered only by a report on all clusters.
		return cluster == "" && r.Request.Cluster == "" && rp.Rights.Shows(clusters, access.AllClusters)
	}

	err = rp.Store.View(ctx, func(tx store.Tx) error {
		day = daily.Report{From: from, To: to, Late: late, Own: rp.Rights.Directory.SharedAppWarning()}
		ours = map[string][]report.Ran{}
		if r.Slot.IsZero() { // No schedule started this report. A scheduled report uses the zone of its schedule.
			day.Zone = sharedZone(clusters)
		}

		if err := rp.addClusters(tx, &day, clusters, ours); err != nil {
			return err
		}
		if err := rp.addOwnState(tx, &day); err != nil {
			return err
		}
		if err := rp.addRuns(tx, r.ID, &day, ours, covered); err != nil {
			return err
		}
		if err := rp.addSlots(ctx, tx, &day, covered); err != nil {
			return err
		}
		return rp.addUpcoming(tx, &day, clusters, covered)
	})

	return day, ours, err
}

// addClusters adds a section for each cluster to a daily report, with those of its Slack channels that refuse messages.
// ours contains the commands that alsbot sent to each cluster. If a restore of alsbot's store lost records during the report's day,
// addClusters adds that whole period to ours, because any command in it may have been alsbot's.
func (rp *Reporter) addClusters(tx store.Tx, day *daily.Report, clusters access.Clusters, ours map[string][]report.Ran) error {
	lostFrom, lostTo, err := auditlog.Forgotten(tx, day.From)
	if err != nil {
		return err
	}

	for _, c := range clusters {
		part := daily.Day{Name: c.Name}
		for _, channel := range rp.Config.ChannelsOf(c) {
			if closed := rp.Rights.Directory.Closed(channel); closed != "" {
				part.Closed = append(part.Closed, closed)
			}
		}

		// Only ALS clusters have a history of commands to compare.
		if !lostTo.IsZero() && !c.IsHosts() {
			ours[c.Name] = []report.Ran{{From: lostFrom, To: lostTo}}
			part.Unread = []string{"alsbot's store was restored, so alsbot can't tell which commands others ran before"}
		}

		day.Clusters = append(day.Clusters, part)
	}

	return nil
}

// addOwnState adds to a daily report what concerns alsbot itself: the snapshots of its store, its own problems that need a person, and
// the number and hash of the last entry in its audit log.
func (rp *Reporter) addOwnState(tx store.Tx, day *daily.Report) error {
	snapshots, err := series.ReadSnapshots(tx, rp.Config, time.Now())
	if err != nil {
		return err
	}
	day.Snapshot = snapshots.Words()

	day.OwnList, err = problem.ReadOwn(tx, rp.Config, time.Now().In(day.To.Location()))
	if err != nil {
		return err
	}
	for _, p := range day.OwnList.Needy().All {
		day.Own = strings.TrimPrefix(day.Own+"; "+p.Text, "; ")
	}

	head, err := auditlog.LastEntry(tx)
	if err != nil {
		return err
	}
	day.Audit = fmt.Sprintf("%d:%s", head.Seq, head.Hash)
	return nil
}

// addUpcoming adds the upcoming events to a report, except schedules that are more than a day away. It also adds the maintenance
// windows that open within a day. covered reports whether the report covers a cluster.
func (rp *Reporter) addUpcoming(tx store.Tx, day *daily.Report, clusters access.Clusters, covered func(string) bool) error {
	events, err := rp.Queues.Coming(tx, covered)
	if err != nil {
		return err
	}

	isDistantSchedule := func(e report.Event) bool { return e.Schedule != "" && e.At.Sub(day.To) > daily.ComingWithin }
	day.Coming = slices.DeleteFunc(events, isDistantSchedule)

	for _, c := range clusters {
		// wait is the time until the cluster's next maintenance window opens.
		if wait := rp.Queues.Rules.WithWindows(c.Name).Opens(day.To); wait > 0 && wait < daily.ComingWithin {
			opening := report.Event{At: day.To.Add(wait), What: "window of @" + c.Name, Cluster: c.Name}
			day.Coming = report.InsertEvent(day.Coming, opening)
		}
	}
	return nil
}

// sharedZone returns the time zone that some clusters have in common, or nil if their zones differ.
func sharedZone(clusters access.Clusters) *time.Location {
	if len(clusters) == 0 {
		return nil
	}
	for _, c := range clusters {
		if c.Zone != clusters[0].Zone {
			return nil
		}
	}

	zone, _ := time.LoadLocation(clusters[0].Zone) // The config has checked the name.
	return zone
}

// span returns the period that a daily report covers. It ends at r.Slot, the time for which a schedule started the run, or else at the
// request. It begins at the same time of the day before, so it has 23 or 25 hours when the clocks change.
// late is how long after its scheduled time the run was requested.
func (rp *Reporter) span(r runs.Run) (from, to time.Time, late time.Duration) {
	zone := time.UTC
	to = r.Asked
	if !r.Slot.IsZero() {
		to = r.Slot
		late = r.Asked.Sub(r.Slot)
		for _, s := range rp.Config.Schedules {
			if times, err := timetable.Parse(s.Cron, s.Timezone); err == nil && s.Name == r.By.ID {
				zone = times.Zone
			}
		}
	}

	to = to.In(zone)
	return to.AddDate(0, 0, -1), to, late
}

// addRuns adds to a daily report the runs of its day, those that wait for approval, and the warnings that still need a person.
// The runs may have been requested weeks before, and any number of them may be read-only commands.
// addRuns also collects in ours the commands that alsbot sent to each cluster.
// ownID is the ID of the report's own run, and covered reports whether the report covers a cluster.
func (rp *Reporter) addRuns(tx store.Tx, ownID string, day *daily.Report, ours map[string][]report.Ran, covered func(string) bool) error {
	const everyCluster = ""
	newest := map[string]time.Time{}
	lasting := lastingWarnings{}
	err := runs.EachTouched(tx, everyCluster, day.From.Add(-touchedBefore), func(r runs.Run) {
		if c, ok := rp.Config.Cluster(r.Request.Cluster); ok { // The cluster may have been renamed since.
			r.Request.Cluster = c.Name
		}

		cluster := r.Request.Cluster
		if r.ID == ownID || !covered(cluster) {
			return
		}

		for _, s := range r.Steps {
			if s.Sent {
				ours[cluster] = append(ours[cluster], report.Ran{Argv: s.Step.Command(), From: s.Started, To: latestEnd(r, s)})
			}
		}

		if !r.Ended.Before(day.From) {
			rp.addRepeatedWarning(day, r, newest)
			lasting.note(r)
		}
		rp.addRun(tx, day, r)
	})
	if err != nil {
		return err
	}

	day.Lasting = append(day.Lasting, lasting.warnings()...)
	return nil
}

// addRun lists a run in a daily report, as waiting for approval or as ended during the report's day. A successful read-only command is
// only counted. Dry runs, mistakes of users, and failures that were deliberately not announced are left out.
func (rp *Reporter) addRun(tx store.Tx, day *daily.Report, r runs.Run) {
	entry := report.RunOf(r)
	if r.State == runs.Awaiting && !r.Stalled() { // A stalled run is already approved, and only waits for an answer from Slack or from a node.
		day.Waiting = append(day.Waiting, entry)
		return
	}

	if r.Request.Dry || rp.isUserMistake(r) {
		return
	}
	if r.State == runs.Failed && wasSuppressed(tx, r) {
		return
	}

	// A run that ended later belongs to the next report.
	endedInPeriod := r.State.Final() && !r.Ended.Before(day.From) && r.Ended.Before(day.To)
	if !endedInPeriod {
		return
	}

	if r.Effect == model.Read && entry.Good {
		day.Reads++
		return
	}

	day.Runs = append(day.Runs, entry)
	// The run failed, but the report needn't ask anybody to look at it, for example because a later run succeeded.
	if isSettled(tx, r) {
		day.Settled = append(day.Settled, r.ID)
	}
}

// isUserMistake reports whether a person's command came to nothing for a reason that its answer explained. Either it never began, or it
// only reads and had a wrong argument, such as a role that doesn't exist. The daily report doesn't count it as a failed run.
func (rp *Reporter) isUserMistake(r runs.Run) bool {
	if r.By.Source != runs.FromSlack && r.By.Source != runs.FromLocal {
		return false
	}
	if r.Started.IsZero() {
		// A run that was queued with --at and never started is a real failure.
		return !r.MissedItsTime()
	}
	if r.State != runs.Failed {
		return false
	}

	if r.Mistyped() {
		return true
	}
	if r.Effect != model.Read {
		return false
	}
	if r.Next.Reword { // The same command would be refused again.
		return true
	}

	// A built-in read-only command with arguments probably had a wrong one if its node answered. That doesn't hold if it reads backups.
	op, isBuiltIn := ops.Operations.Find(r.Request.Operation)
	isPlainReadWithArgs := isBuiltIn && !op.Archives && len(r.Request.Args) > 0
	nodeAnswered := slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Exit != nil })
	return isPlainReadWithArgs && nodeAnswered
}

// latestEnd returns the latest time at which a step's command may have ended on its node. If alsbot lost track of the run, the command
// may still be running, unless the node says that it is over.
func latestEnd(r runs.Run, s runs.StepRecord) time.Time {
	mayStillRun := r.State == runs.Lost && !s.Over
	if mayStillRun || s.Ended.IsZero() {
		return time.Now()
	}
	return s.Ended
}

// addSlots counts in a daily report the times at which schedules were due, called slots, and what became of them. It also lists the paused
// schedules, and those whose missed time needs nobody any more. covered reports whether the report covers a cluster.
func (rp *Reporter) addSlots(ctx context.Context, tx store.Tx, day *daily.Report, covered func(string) bool) error {
	for _, schedule := range rp.Config.Schedules {
		if !rp.Config.ScheduleWithin(schedule, covered) {
			continue
		}

		times, err := timetable.Parse(schedule.Cron, schedule.Timezone)
		if err != nil {
			return err
		}

		state, ok, err := runs.Schedules.Get(tx, schedule.Key())
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		if state.Paused != nil {
			day.Slots.Paused = append(day.Slots.Paused, schedule.Key())
		}

		since := slices.MaxFunc([]time.Time{state.Since, day.From}, time.Time.Compare)
		if err := day.Count(tx, schedule.Key(), since); err != nil {
			return err
		}

		if rp.isCaughtUp(tx, schedule, state, *day) {
			day.Settled = append(day.Settled, schedule.Key())
		}

		// Both ends move back by a nanosecond, so that a slot at the start of the period counts, and a slot at its end doesn't.
		slots, more := timetable.Between(ctx, times, since.Add(-time.Nanosecond), day.To.Add(-time.Nanosecond))
		day.Slots.Came += len(slots) + more
	}

	return nil
}
