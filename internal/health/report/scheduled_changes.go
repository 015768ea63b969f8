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
	"alsbot/internal/ops/stacks"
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
	open     map[string][]runs.Run // open contains the heads of the open runs, by cluster.
	stagings map[string]*forecast.Staging
	suspects map[string]bool // suspects contains the versions that are suspect in any cluster, once they are read.
	err      error

	stagingImages map[string]forecast.ImageCluster
}

// noteError collects an error in rd.err, which the reader's user has to check at the end. The reader can't return errors at once,
// because package forecast calls it back through functions without an error result.
func (rd *scheduledChangeReader) noteError(err error) { rd.err = errors.Join(rd.err, err) }

// readCluster returns what package forecast needs to predict when a cluster's waiting updates, reboots and restarts will be done.
// Above all, those are the schedules and open requests that patch, reboot or restart it.
func (rd *scheduledChangeReader) readCluster(in config.Cluster) forecast.Cluster {
	c := forecast.Cluster{Name: in.Name, IsHosts: in.IsHosts(), MaxAge: in.OS.MaxAge}

	suspects, err := machinestore.SuspectsOf(rd.tx, in.Name)
	rd.noteError(err)
	for _, suspect := range suspects {
		c.HeldTogether = append(c.HeldTogether, failedhost.HeldTogether(suspect)...)
	}

	c.Promised, err = problemstore.PromisesOf(rd.tx, in.Name)
	rd.noteError(err)

	in.Windows = rd.cfg.WindowsOf(in.Name)
	c.ScheduledChanges = rd.readChanges(in, forecast.Operations(in.IsHosts())...)
	return c
}

// readChanges returns the schedules and the open requests of some operations on a cluster.
func (rd *scheduledChangeReader) readChanges(in config.Cluster, operations ...string) (changes []*forecast.ScheduledChange) {
	for _, s := range configured.Schedules(rd.cfg, in, operations...) {
		changes = append(changes, rd.changeOfSchedule(in, s))
	}

	for _, head := range rd.openRuns(in.Name) {
		isProcedure := head.Request.Definition != ""
		doesWork := !isProcedure && slices.Contains(operations, head.Request.Operation)
		if doesWork && head.State != runs.Planned {
			changes = append(changes, rd.changeOfRequest(in, rd.readRun(head.ID)))
		}
	}

	return slices.DeleteFunc(changes, func(change *forecast.ScheduledChange) bool {
		if change == nil {
			return true
		}
		// A patch of ALS counts only when all nodes have it.
		isForSomeNodes := change.Request.Has(model.FlagNode) || change.Request.Has("only-this-node")
		return !in.IsHosts() && isForSomeNodes
	})
}

// readRun returns the whole record of a run. It returns the zero value if id is "".
func (rd *scheduledChangeReader) readRun(id string) runs.Run {
	if id == "" {
		return runs.Run{}
	}
	r, _, err := runs.Get(rd.tx, id)
	rd.noteError(err)
	return r
}

// openRuns returns the heads of a cluster's open runs. The first call reads those of all clusters.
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

// changeOfRequest describes a waiting or running request for package forecast: what it installs, on which hosts, and when it starts.
// It returns nil if the run has no steps.
func (rd *scheduledChangeReader) changeOfRequest(in config.Cluster, r runs.Run) *forecast.ScheduledChange {
	if r.Plan == nil || len(r.Plan.Steps) == 0 {
		return nil
	}

	change := &forecast.ScheduledChange{
		Request:        r.Request,
		AwaitsApproval: r.State == runs.Awaiting,
		IsAtWork:       r.State == runs.Running,
		Test:           rd.testOf(in, r.Request),
	}
	if ops.InstallsSoftware(r.Request) || stacks.IsUpdate(r.Request) {
		change.Only = setOf(ops.SoftwareOf(*r.Plan))
	}

	if in.IsHosts() {
		change.Hosts = map[string]bool{}
		for _, step := range r.Plan.Steps {
			change.Hosts[step.Turn.Node] = true
		}
	}

	// A request has only one start. It doesn't do work that is ready later, nor any work if a freeze stops it.
	start, frozenUntil := rd.actualStart(in, latest(r.At, rd.now))
	change.Next = func(_, ready time.Time) time.Time {
		if ready.After(start) || !frozenUntil.IsZero() {
			return time.Time{}
		}
		return start
	}

	return change
}

// changeOfSchedule describes a schedule that patches, reboots or restarts, for package forecast: what it does, on which hosts,
// when it starts next, and whether it is paused or failing. It returns nil if the schedule's cron line can't be parsed.
func (rd *scheduledChangeReader) changeOfSchedule(in config.Cluster, s configured.Schedule) *forecast.ScheduledChange {
	times, err := timetable.Parse(s.Cron, s.Timezone)
	if err != nil {
		rd.noteError(err)
		return nil
	}

	record, _, err := runs.Schedules.Get(rd.tx, s.Key())
	rd.noteError(err)

	isDueRun := func(r runs.Run) bool {
		isOfSchedule := r.By.Source == runs.FromSchedule && r.By.ID == s.Name
		return isOfSchedule && !r.At.After(rd.now)
	}
	change := &forecast.ScheduledChange{
		Schedule:   s.Name,
		Request:    s.Request,
		Test:       rd.testOf(in, s.Request),
		Next:       rd.nextStartFunc(in, s, record, times),
		HasOpenRun: slices.ContainsFunc(rd.openRuns(in.Name), isDueRun),
		Last:       sync.OnceValue(func() forecast.Last { return rd.readLast(s, record) }),
		Night:      func(from time.Time) time.Time { return rd.nextUsualTime(in, times, from) },
	}

	if record.Paused != nil {
		change.Inactive = forecast.Paused
	} else if record.Failing != "" && change.Last().Cause == forecast.Failing {
		change.Inactive = forecast.Failing
	}

	if in.IsHosts() {
		change.Hosts = setOf(s.Hosts(in))
	}
	return change
}

// nextUsualTime returns when an extra run would start, if it is requested for a schedule's usual time of day, and not before from.
// It returns the zero time if a freeze would stop that run.
func (rd *scheduledChangeReader) nextUsualTime(in config.Cluster, times timetable.Timetable, from time.Time) time.Time {
	usual := times.Next(rd.now).Add(behindBackup)
	day := from.In(times.Zone)
	due := time.Date(day.Year(), day.Month(), day.Day(), usual.Hour(), usual.Minute(), 0, 0, times.Zone)
	if due.Before(from) {
		due = due.AddDate(0, 0, 1)
	}

	start, frozenUntil := rd.actualStart(in, due)
	if !frozenUntil.IsZero() {
		return time.Time{}
	}
	return start
}

// behindBackup is added to a schedule's usual time. A typed request for the exact time of the nightly backup would run before that backup.
const behindBackup = 5 * time.Minute

// actualStart returns when a run that is due at a time begins, after any wait for a maintenance window.
// frozenUntil is the end of the freeze that would stop the run then, or the zero time.
func (rd *scheduledChangeReader) actualStart(in config.Cluster, due time.Time) (start, frozenUntil time.Time) {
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

// nextStartFunc returns a function that says when a schedule will first install an update. Its argument known is the time from which
// a request can include the update, and ready is when the update's test on staging ends. The function caches its answers.
func (rd *scheduledChangeReader) nextStartFunc(in config.Cluster, s configured.Schedule, record runs.Schedule,
	times timetable.Timetable) func(known, ready time.Time) time.Time {
	// A slot is one time of the cron line. If the request for a slot already has its plan, no further update can join it.
	takenSlot := record.AskedFor
	isStillPlanning := func(r runs.Run) bool { return r.ID == record.Request && r.State == runs.Planned }
	if slices.ContainsFunc(rd.openRuns(in.Name), isStillPlanning) {
		takenSlot = time.Time{}
	}

	cache := map[time.Time]time.Time{}
	return func(known, ready time.Time) time.Time {
		from := latest(rd.now, ready)
		// The schedule requests its run s.Ask before the slot, and the work has to be known by then.
		if known.After(rd.now) && known.Add(s.Ask).After(from) {
			from = known.Add(s.Ask)
		}

		start, ok := cache[from]
		if !ok {
			start = rd.firstStart(in, s, times, from, takenSlot)
			cache[from] = start
		}
		return start
	}
}

// firstStart returns the start of a schedule's first run that is due at or after from, and that nothing stops. A slot is one time
// of the cron line. takenSlot, which may be zero, is skipped, because its run is already planned and can take no further work.
// It returns the zero time if none of the next maxSkippedTimes slots will start.
func (rd *scheduledChangeReader) firstStart(in config.Cluster, s configured.Schedule, times timetable.Timetable,
	from, takenSlot time.Time) time.Time {
	slot := times.Next(from.Add(-time.Second))
	for tries := 0; tries < maxSkippedTimes && !slot.IsZero(); tries++ {
		start, frozenUntil := rd.actualStart(in, slot)
		isTaken := slot.Equal(takenSlot)
		isFrozen := !frozenUntil.IsZero()
		missesWindow := s.Ask != 0 && !start.Equal(slot) // A schedule that asks for approval counts only inside a maintenance window.
		if !isTaken && !isFrozen && !missesWindow {
			return start
		}

		slot = times.Next(latest(slot, frozenUntil.Add(-time.Second)))
	}
	return time.Time{}
}

// latest returns the later of two times.
func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// readLast returns how a schedule's last run went, and which hosts and packages it left out. The forecast explains with that
// why an update still waits. If the run went wrong, a later success of the same command takes its place.
func (rd *scheduledChangeReader) readLast(s configured.Schedule, record runs.Schedule) forecast.Last {
	slot, _, err := runs.LastSlot(rd.tx, s.Key())
	rd.noteError(err)

	// A newer request for approval that has already ended counts instead of the schedule's last run.
	r := rd.readRun(record.Run)
	if request := rd.readRun(record.Request); request.State.Final() && request.Asked.After(r.Asked) {
		r = request
	}

	last := judgeLastTime(s, record, slot, r)
	// With these two causes, nothing went wrong that a later run could make up for. PassedOver means that the run succeeded.
	if last.Cause != forecast.OnPlan && last.Cause != forecast.PassedOver {
		laterRun, isCaughtUp, err := runs.CaughtUpBy(rd.tx, s.Request, last.Asked)
		rd.noteError(err)
		if isCaughtUp {
			r = rd.readRun(laterRun)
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

// judgeLastTime says how a schedule's last time went, from its record, its last due time (slot) and its last run.
// The Cause in the result explains any update that was due then and still waits. Its zero value means that the next run is good enough.
func judgeLastTime(s configured.Schedule, record runs.Schedule, slot runs.Slot, r runs.Run) forecast.Last {
	isSlotNewest := !slot.At.Before(r.Slot)
	wasNotApproved := slot.Outcome == runs.SlotMissed && s.Ask > 0
	ranPresentCommand := !r.Asked.Before(record.From)
	brokeHost := r.Repair.Host != "" && !r.Started.IsZero()

	last := forecast.Last{Run: r.ID, Asked: r.Asked, At: r.Slot}
	switch {
	case r.State == runs.Rejected:
		last.IsRejected = true
	case wasNotApproved && isSlotNewest:
		last = forecast.Last{Asked: slot.At.Add(-s.Ask), At: slot.At, Cause: forecast.Missed}
	case r.State == runs.Succeeded && ranPresentCommand:
		// The run succeeded, so it must have skipped whatever still waits.
		last.Cause = forecast.PassedOver
	case r.Repair.Works, brokeHost:
		// A bad update stopped the run.
		last.Cause = forecast.Stopped
	case record.Failing != "":
		last.Cause = forecast.Failing
	}

	if last.Cause == forecast.Missed || last.Cause == forecast.Stopped {
		// Updates that the run found while it made its plan count as part of that run.
		last.Asked = last.Asked.Add(planningTime)
	}
	return last
}

// planningTime allows for the reading of a run's own plan, which comes a little after the run's request.
const planningTime = 10 * time.Minute

// stillLeftOut returns the hosts that a successful run skipped, and that no run has worked on since. For any other run it returns none.
func (rd *scheduledChangeReader) stillLeftOut(r runs.Run) (hosts []string) {
	for _, host := range r.LeftOut() {
		state, err := machinestore.Get(rd.tx, machine.Name{Cluster: r.Request.Cluster, Node: host})
		rd.noteError(err)
		if r.State == runs.Succeeded && !state.Worked.After(r.Ended) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// testOf returns on which staging cluster, and for how long, an update has to work before a request may install it.
// It returns nil if the request has no --tested-on.
func (rd *scheduledChangeReader) testOf(in config.Cluster, req model.Request) *forecast.Test {
	if !req.Has(model.FlagTestedOn) {
		return nil
	}

	staging, _ := rd.cfg.Cluster(req.Flag(model.FlagTestedOn))
	duration, _ := span.ParseDuration(req.Flag(model.FlagTestedFor)) // Without the flag, any duration is enough.
	return &forecast.Test{
		Staging:        rd.readStaging(staging),
		For:            duration,
		WithUntestable: req.Has(model.FlagWithUntestable),
		Hidden:         !audience.OfCluster(rd.cfg, in.Name).MaySee(staging.Name),
	}
}

// readStaging returns what the forecast needs to know of a staging cluster, which --tested-on names: its installed software,
// and the schedules and requests that patch it. It reads each cluster only once.
func (rd *scheduledChangeReader) readStaging(in config.Cluster) *forecast.Staging {
	if cached := rd.stagings[in.Name]; cached != nil {
		return cached
	}

	staging := &forecast.Staging{}
	rd.stagings[in.Name] = staging // Cache it first: the schedules of staging may name a cluster that is being read.

	kind := versionage.Patches
	if in.IsHosts() {
		kind = versionage.Packages
	}

	items, err := OpenItems(rd.tx, rd.cfg, in)
	rd.noteError(err)
	staging.Staging, err = versionage.StagingOf(rd.tx, in, kind, items)
	rd.noteError(err)
	staging.Cluster = rd.readCluster(in)
	return staging
}

func setOf[T comparable](list []T) map[T]bool {
	set := map[T]bool{}
	for _, element := range list {
		set[element] = true
	}
	return set
}
