package dailyrun

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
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

// recorded returns the day as far as the store knows it, and the commands that
// alsbot has sent to each cluster.
func (rp *Reporter) recorded(ctx context.Context, r runs.Run, seen access.Clusters) (d daily.Report, ours map[string][]report.Ran,
	err error) {
	from, to, late := rp.span(r)
	covered := func(cluster string) bool {
		// What concerns no single cluster is covered only by a report on all clusters.
		return seen.Has(cluster) || cluster == "" && r.Request.Cluster == "" && rp.Rights.Shows(seen, access.AllClusters)
	}

	err = rp.Store.View(ctx, func(tx store.Tx) error {
		d = daily.Report{From: from, To: to, Late: late, Own: rp.Rights.Directory.SharedAppWarning()}
		ours = map[string][]report.Ran{}
		if r.Slot.IsZero() { // A schedule has its own zone.
			d.Zone = sharedZone(seen)
		}

		// These times enclose the period whose records a restore of the store has lost.
		lostFrom, lostTo, err := auditlog.Forgotten(tx, from)
		for _, c := range seen {
			day := daily.Day{Name: c.Name}
			for _, channel := range rp.Config.ChannelsOf(c) {
				if closed := rp.Rights.Directory.Closed(channel); closed != "" {
					day.Closed = append(day.Closed, closed)
				}
			}

			if !lostTo.IsZero() && !c.IsHosts() {
				ours[c.Name] = []report.Ran{{From: lostFrom, To: lostTo}}
				day.Unread = []string{"alsbot's store was restored, so alsbot can't tell which commands others ran before"}
			}

			d.Clusters = append(d.Clusters, day)
		}

		snapshots, unread := series.ReadSnapshots(tx, rp.Config, time.Now())
		err = errors.Join(err, unread)
		d.Snapshot = snapshots.Words()
		own, unread := problem.ReadOwn(tx, rp.Config, time.Now().In(to.Location()))
		err = errors.Join(err, unread)
		d.OwnList = own
		for _, p := range own.Needy().All {
			d.Own = strings.TrimPrefix(d.Own+"; "+p.Text, "; ")
		}

		head, bad := auditlog.LastEntry(tx)
		d.Audit = fmt.Sprintf("%d:%s", head.Seq, head.Hash)
		return errors.Join(err, bad, rp.runsOf(tx, r.ID, &d, ours, covered), rp.slotsOf(ctx, tx, &d, covered),
			rp.comingOf(tx, &d, seen, covered))
	})

	return d, ours, err
}

// comingOf adds what is coming, without the schedules that are more than a day away, and the windows that open within a day.
func (rp *Reporter) comingOf(tx store.Tx, d *daily.Report, seen access.Clusters, covered func(string) bool) error {
	events, err := rp.Queues.Coming(tx, covered)
	d.Coming = slices.DeleteFunc(events, func(e report.Event) bool { return e.Schedule != "" && e.At.Sub(d.To) > daily.ComingWithin })
	for _, c := range seen {
		if wait := rp.Queues.Rules.WithWindows(c.Name).Opens(d.To); wait > 0 && wait < daily.ComingWithin {
			opens := report.Event{At: d.To.Add(wait), What: "window of @" + c.Name, Cluster: c.Name}
			d.Coming = report.InsertEvent(d.Coming, opens)
		}
	}
	return err
}

// sharedZone returns the zone that all of some clusters have; nil if they differ.
func sharedZone(seen access.Clusters) *time.Location {
	if len(seen) == 0 || slices.ContainsFunc(seen, func(c config.Cluster) bool { return c.Zone != seen[0].Zone }) {
		return nil
	}
	zone, _ := time.LoadLocation(seen[0].Zone) // The config has checked it.
	return zone
}

// span returns the time that a report covers: up to its slot, or to now, since
// the same time of the day before. On the days on which clocks change it has 23
// or 25 hours.
func (rp *Reporter) span(r runs.Run) (from, to time.Time, late time.Duration) {
	zone := time.UTC
	to = r.Asked
	if !r.Slot.IsZero() {
		to = r.Slot
		late = r.Asked.Sub(r.Slot)
		for _, s := range rp.Config.Schedules {
			if at, err := timetable.Parse(s.Cron, s.Timezone); err == nil && s.Name == r.By.ID {
				zone = at.Zone
			}
		}
	}

	to = to.In(zone)
	return to.AddDate(0, 0, -1), to, late
}

// runsOf adds the runs of the day, and those that wait for approval. They may have been
// requested weeks before, and there may be any number of reads among them.
func (rp *Reporter) runsOf(tx store.Tx, self string, d *daily.Report, ours map[string][]report.Ran, covered func(string) bool) error {
	const everyCluster = ""
	newest := map[string]time.Time{}
	lasting := lastingWarnings{}
	err := runs.EachTouched(tx, everyCluster, d.From.Add(-touchedBefore), func(r runs.Run) {
		if c, ok := rp.Config.Cluster(r.Request.Cluster); ok { // The cluster may have been renamed since.
			r.Request.Cluster = c.Name
		}

		cluster := r.Request.Cluster
		if r.ID == self || !covered(cluster) {
			return
		}

		for _, s := range r.Steps {
			if s.Sent {
				ours[cluster] = append(ours[cluster], report.Ran{Argv: s.Step.Command(), From: s.Started, To: lastSeen(r, s)})
			}
		}

		told := report.RunOf(r)
		if !r.Ended.Before(d.From) {
			rp.noteLasting(d, r, newest)
			lasting.note(r)
		}

		switch {
		case r.State == runs.Awaiting && !r.Stalled(): // A stalled run is already approved.
			d.Waiting = append(d.Waiting, told)
		case r.Request.Dry:
		case rp.isUserMistake(r):
		case r.State == runs.Failed && wasSuppressed(tx, r):
		case !r.State.Final() || r.Ended.Before(d.From) || !r.Ended.Before(d.To): // A run that ended later belongs to the next report.
		case r.Effect == model.Read && told.Good:
			d.Reads++
		default:
			d.Runs = append(d.Runs, told)
			if settled, _ := isSettled(tx, r); settled { // Without an answer, the run still needs somebody.
				d.Settled = append(d.Settled, r.ID)
			}
		}
	})

	d.Lasting = append(d.Lasting, lasting.warnings()...)
	return err
}

// isUserMistake reports whether a person's command came to nothing for a reason that the person was told. Either it never began, or
// it is a read with a wrong argument, such as a role that doesn't exist. The report doesn't count it as a failed run.
func (rp *Reporter) isUserMistake(r runs.Run) bool {
	if r.By.Source != runs.FromSlack && r.By.Source != runs.FromLocal {
		return false
	}
	if r.Started.IsZero() {
		return !r.MissedItsTime()
	}
	if r.State == runs.Failed && r.Next.Reword && r.Request.Operation == archives.RestoreSource && r.Request.Has(archives.FlagFile) {
		return true // Only the search can show that no backup has the path.
	}

	op, builtIn := ops.Operations.Find(r.Request.Operation)
	answered := slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Exit != nil })
	// Reword says that the same command would be refused again. Otherwise a built-in read counts if its node has answered and it had
	// arguments, unless it reads archives.
	return r.State == runs.Failed && r.Effect == model.Read &&
		(r.Next.Reword || builtIn && !op.Archives && len(r.Request.Args) > 0 && answered)
}

// lastSeen returns the latest time at which a step's command may have ended on its node. The command of a lost run may still be
// running, unless the node says that it is over.
func lastSeen(r runs.Run, s runs.StepRecord) time.Time {
	if r.State == runs.Lost && !s.Over || s.Ended.IsZero() {
		return time.Now()
	}
	return s.Ended
}

// slotsOf counts what became of the scheduled times.
func (rp *Reporter) slotsOf(ctx context.Context, tx store.Tx, d *daily.Report, covered func(string) bool) error {
	for _, s := range rp.Config.Schedules {
		if !rp.Config.ScheduleWithin(s, covered) {
			continue
		}

		at, err := timetable.Parse(s.Cron, s.Timezone)
		if err != nil {
			return err
		}

		st, ok, err := runs.Schedules.Get(tx, s.Key())
		if err != nil {
			return err
		}

		if !ok {
			continue
		}
		if st.Paused != nil {
			d.Slots.Paused = append(d.Slots.Paused, s.Key())
		}

		since := slices.MaxFunc([]time.Time{st.Since, d.From}, time.Time.Compare)
		if err := d.Count(tx, s.Key(), since); err != nil {
			return err
		}

		if settled, _ := rp.isCaughtUp(tx, s, st, *d); settled { // Without an answer, the missed time still needs somebody.
			d.Settled = append(d.Settled, s.Key())
		}

		times, more := timetable.Between(ctx, at, since.Add(-time.Nanosecond), d.To.Add(-time.Nanosecond))
		d.Slots.Came += len(times) + more
	}

	return nil
}
