package report

import (
	"errors"
	"slices"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/health/forecast"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/present/audience"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/records/versionage"
	"alsbot/internal/runs"
	"alsbot/internal/text/span"
	"alsbot/store"
)

// This file reads the schedules and open requests that patch a cluster, for package forecast.

// scheduledChangeReader serves one transaction. It reads the open runs and each staging cluster once, however many clusters ask.
type scheduledChangeReader struct {
	tx       store.Tx
	cfg      *config.Config
	now      time.Time
	open     map[string][]runs.Run // open has the heads of the open runs, by cluster.
	stagings map[string]*forecast.Staging
	suspects map[string]bool // suspects has the versions that are suspect in any cluster, once they have been read.
	err      error
}

func (rd *scheduledChangeReader) noteError(err error) { rd.err = errors.Join(rd.err, err) }

func (rd *scheduledChangeReader) readCluster(in config.Cluster) forecast.Cluster {
	c := forecast.Cluster{Name: in.Name, IsHosts: in.IsHosts(), MaxAge: in.OS.MaxAge}
	cases, err := machinestore.SuspectsOf(rd.tx, in.Name)
	rd.noteError(err)
	for _, one := range cases {
		c.HeldTogether = append(c.HeldTogether, failedhost.HeldTogether(one)...)
	}

	c.Promised, err = problemstore.PromisesOf(rd.tx, in.Name)
	rd.noteError(err)
	in.Windows = rd.cfg.WindowsOf(in.Name)
	names := forecast.Operations(in.IsHosts())
	for _, s := range configured.Schedules(rd.cfg, in, names...) {
		c.ScheduledChanges = append(c.ScheduledChanges, rd.schedule(in, s))
	}

	for _, head := range rd.openRuns(in.Name) {
		if head.State != runs.Planned && slices.Contains(names, head.Request.Operation) && head.Request.Definition == "" {
			c.ScheduledChanges = append(c.ScheduledChanges, rd.request(in, rd.run(head.ID)))
		}
	}

	// A patch of ALS counts only when all nodes have it.
	c.ScheduledChanges = slices.DeleteFunc(c.ScheduledChanges, func(r *forecast.ScheduledChange) bool {
		return r == nil || !in.IsHosts() && (r.Request.Has(model.FlagNode) || r.Request.Has("only-this-node"))
	})
	return c
}

func (rd *scheduledChangeReader) run(id string) runs.Run {
	if id == "" {
		return runs.Run{}
	}
	r, _, err := runs.Get(rd.tx, id)
	rd.noteError(err)
	return r
}

func (rd *scheduledChangeReader) openRuns(cluster string) []runs.Run {
	if rd.open == nil {
		rd.open = map[string][]runs.Run{}
		ids, err := runs.Active(rd.tx)
		rd.noteError(err)
		for _, id := range ids {
			head, _, err := runs.Head(rd.tx, id)
			rd.noteError(err)
			rd.open[head.Request.Cluster] = append(rd.open[head.Request.Cluster], head)
		}
	}

	return rd.open[cluster]
}

// request returns the routine of an open run, or nil if the run has no work.
func (rd *scheduledChangeReader) request(in config.Cluster, r runs.Run) *forecast.ScheduledChange {
	if r.Plan == nil || len(r.Plan.Steps) == 0 {
		return nil
	}

	routine := &forecast.ScheduledChange{Request: r.Request, AwaitsApproval: r.State == runs.Awaiting, IsAtWork: r.State == runs.Running,
		Test: rd.test(in, r.Request)}
	if ops.InstallsSoftware(r.Request) {
		routine.Only = setOf(ops.SoftwareOf(*r.Plan))
	}

	if in.IsHosts() {
		routine.Hosts = map[string]bool{}
		for _, s := range r.Plan.Steps {
			routine.Hosts[s.Turn.Node] = true
		}
	}

	start, frozenUntil := rd.start(in, slices.MaxFunc([]time.Time{r.At, rd.now}, time.Time.Compare))
	routine.Next = func(_, ready time.Time) time.Time {
		if ready.After(start) || !frozenUntil.IsZero() {
			return time.Time{}
		}
		return start
	}

	return routine
}

func (rd *scheduledChangeReader) schedule(in config.Cluster, s configured.Schedule) *forecast.ScheduledChange {
	times, err := timetable.Parse(s.Cron, s.Timezone)
	st, _, unread := runs.Schedules.Get(rd.tx, s.Key())
	rd.noteError(errors.Join(err, unread))
	if err != nil {
		return nil
	}

	routine := &forecast.ScheduledChange{Schedule: s.Name, Request: s.Request, Test: rd.test(in, s.Request), Next: rd.starts(in, s, st, times)}
	routine.HasOpenRun = slices.ContainsFunc(rd.openRuns(in.Name), func(r runs.Run) bool {
		return r.By.Source == runs.FromSchedule && r.By.ID == s.Name && !r.At.After(rd.now)
	})
	routine.Last = sync.OnceValue(func() forecast.Last { return rd.last(s, st) })
	routine.Night = func(from time.Time) time.Time {
		usual, day := times.Next(rd.now).Add(behindBackup), from.In(times.Zone)
		night := time.Date(day.Year(), day.Month(), day.Day(), usual.Hour(), usual.Minute(), 0, 0, times.Zone)
		if night.Before(from) {
			night = night.AddDate(0, 0, 1)
		}
		if start, frozenUntil := rd.start(in, night); frozenUntil.IsZero() {
			return start
		}
		return time.Time{}
	}

	if st.Paused != nil {
		routine.Inactive = forecast.Paused
	} else if st.Failing != "" && routine.Last().Cause == forecast.Failing {
		routine.Inactive = forecast.Failing
	}

	if in.IsHosts() {
		routine.Hosts = setOf(s.Hosts(in))
	}
	return routine
}

// behindBackup is added to a schedule's usual time. A typed request for the very time of the nightly backup would go before it.
const behindBackup = 5 * time.Minute

// start returns when a run begins that is due at a time, and the end of the freeze that would stop it then.
func (rd *scheduledChangeReader) start(in config.Cluster, due time.Time) (start, frozenUntil time.Time) {
	start = due.Add(in.Opens(due))
	freezes, err := FreezesOn(rd.tx, rd.cfg, in, start)
	rd.noteError(err)
	if len(freezes) > 0 {
		return start, freezes[0].Until
	}
	return start, time.Time{}
}

// maxSkippedTimes is how many times of a schedule are tried to find one that will start.
const maxSkippedTimes = 50

// starts returns the function Next of a schedule's routine. A time whose request has its plan takes no further work.
func (rd *scheduledChangeReader) starts(in config.Cluster, s configured.Schedule, st runs.Schedule,
	times timetable.Timetable) func(known, ready time.Time) time.Time {
	isPlanning := slices.ContainsFunc(rd.openRuns(in.Name), func(r runs.Run) bool { return r.ID == st.Request && r.State == runs.Planned })
	found := map[time.Time]time.Time{}
	return func(known, ready time.Time) time.Time {
		from := slices.MaxFunc([]time.Time{rd.now, ready}, time.Time.Compare)
		if known.After(rd.now) && known.Add(s.Ask).After(from) {
			from = known.Add(s.Ask)
		}

		if start, isKnown := found[from]; isKnown {
			return start
		}

		found[from] = time.Time{}
		slot := times.Next(from.Add(-time.Second))
		for tries := 0; tries < maxSkippedTimes && !slot.IsZero(); tries++ {
			start, frozenUntil := rd.start(in, slot)
			if isTaken := slot.Equal(st.AskedFor) && !isPlanning; !isTaken && frozenUntil.IsZero() && (s.Ask == 0 || start.Equal(slot)) {
				found[from] = start
				break
			}
			slot = times.Next(slices.MaxFunc([]time.Time{slot, frozenUntil.Add(-time.Second)}, time.Time.Compare))
		}

		return found[from]
	}
}

// last returns what became of a schedule's last time. A later success of the same command takes its place.
func (rd *scheduledChangeReader) last(s configured.Schedule, st runs.Schedule) forecast.Last {
	slot, _, err := runs.LastSlot(rd.tx, s.Key())
	rd.noteError(err)
	r := rd.run(st.Run)
	if request := rd.run(st.Request); request.State.Final() && request.Asked.After(r.Asked) {
		r = request
	}

	last := forecast.Last{Run: r.ID, Asked: r.Asked, At: r.Slot}
	switch {
	case r.State == runs.Rejected:
		last.IsRejected = true
	case slot.Outcome == runs.SlotMissed && s.Ask > 0 && !slot.At.Before(r.Slot):
		last = forecast.Last{Asked: slot.At.Add(-s.Ask), At: slot.At, Cause: forecast.Missed}
	case r.State == runs.Succeeded && !r.Asked.Before(st.From):
		last.Cause = forecast.PassedOver
	case r.Repair.Works, r.Repair.Host != "" && !r.Started.IsZero():
		last.Cause = forecast.Stopped
	case st.Failing != "":
		last.Cause = forecast.Failing
	}

	// The reading of the run's own plan comes a little after its request.
	if last.Cause == forecast.Missed || last.Cause == forecast.Stopped {
		last.Asked = last.Asked.Add(planningTime)
	}

	if last.Cause != forecast.OnPlan && last.Cause != forecast.PassedOver {
		again, isCaughtUp, err := runs.CaughtUpBy(rd.tx, s.Request, last.Asked)
		rd.noteError(err)
		if isCaughtUp {
			r = rd.run(again)
			last = forecast.Last{Run: r.ID, Asked: r.Asked, At: r.Asked, Cause: forecast.PassedOver}
		}
	}

	if r.Plan != nil && r.ID == last.Run {
		last.LeftOut = rd.stillLeftOut(r)
		last.Excused = machine.PackagesOf(r.Plan.FactByKey(model.FactHeldBack).Items())
		for _, names := range skipped.Of(*r.Plan) {
			last.Excused = append(last.Excused, names...)
		}
	}

	return last
}

const planningTime = 10 * time.Minute

// stillLeftOut returns the hosts that a successful run has left out, and that have had no turn since.
func (rd *scheduledChangeReader) stillLeftOut(r runs.Run) []string {
	return slices.DeleteFunc(slices.Clone(r.LeftOut()), func(host string) bool {
		s, err := machinestore.Get(rd.tx, machine.Name{Cluster: r.Request.Cluster, Node: host})
		rd.noteError(err)
		return r.State != runs.Succeeded || s.Worked.After(r.Ended)
	})
}

// test returns the terms of a request's --tested-on, or nil.
func (rd *scheduledChangeReader) test(in config.Cluster, req model.Request) *forecast.Test {
	if !req.Has(model.FlagTestedOn) {
		return nil
	}
	other, _ := rd.cfg.Cluster(req.Flag(model.FlagTestedOn))
	t := &forecast.Test{Staging: rd.staging(other), WithUntestable: req.Has(model.FlagWithUntestable),
		Hidden: !audience.OfCluster(rd.cfg, in.Name).MaySee(other.Name)}
	t.For, _ = span.ParseDuration(req.Flag(model.FlagTestedFor)) // Without the flag, any time will do.
	return t
}

func (rd *scheduledChangeReader) staging(in config.Cluster) *forecast.Staging {
	if known := rd.stagings[in.Name]; known != nil {
		return known
	}

	s := &forecast.Staging{}
	rd.stagings[in.Name] = s // Staging's own schedules may name a cluster that is being read.
	kind := versionage.Patches
	if in.IsHosts() {
		kind = versionage.Packages
	}

	items, err := OpenItems(rd.tx, rd.cfg, in)
	rd.noteError(err)
	s.Staging, err = versionage.StagingOf(rd.tx, in, kind, items)
	rd.noteError(err)
	s.Cluster = rd.readCluster(in)
	return s
}

func setOf[T comparable](list []T) map[T]bool {
	set := map[T]bool{}
	for _, one := range list {
		set[one] = true
	}
	return set
}
