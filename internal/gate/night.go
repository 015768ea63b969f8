package gate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/work"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/statewords"
)

// Night is what has to happen before a run that has --at or a schedule.
type Night struct {
	// Earlier has the commands of the same night that come before the run on its cluster, in their order.
	Earlier []Earlier
	// Later has the commands with the same --at that come after the run on its cluster.
	Later []Later
	// Leaders has the clusters that come before the run's cluster in a sequence, or in a schedule with one_at_a_time.
	Leaders []Leader
}

// Later is a command that comes after a run in its night.
type Later struct {
	Run        runs.Run
	Undecided  bool      // The command needs an approval that is neither given nor refused.
	Unapproved bool      // Approvers were asked, and too few have approved.
	Decided    time.Time // Decided is when its request was closed, if it had one.
	Resumes    bool      // The command starts what the run stops, or ends the maintenance that the run begins.
}

// Earlier is a command that comes before a run in its night. If a sequence hasn't requested the command on this cluster, Run
// stands in for it, and has the sequence's ID.
type Earlier struct {
	Run    runs.Run
	Backup bool // The command takes a backup.
	// IsUndone is true if the run starts what the command stops, or ends the maintenance that it begins.
	IsUndone bool
	// Lacking has the hosts on which a backup of sources has failed, if it has succeeded on all others.
	Lacking []string
	// Pending is true if the command should run first, and isn't ahead in the queue. It waits for an approval, or for another cluster.
	Pending bool
	// Delayed is true if the command waits for its window, or for an earlier cluster that has long been unreachable.
	Delayed bool
}

// Leader is how the same command stands on an earlier cluster of a group.
type Leader struct {
	Open  bool      // The cluster's run hasn't ended, or hasn't been created yet.
	Bad   string    // Bad is a clause that says why the cluster hasn't succeeded. It is "" if the cluster is open or has succeeded.
	Ended time.Time // Ended is when the cluster's work was over.
}

// followBy is how long after the cluster before it a cluster of a schedule still begins. After that, nobody expects a change.
const followBy = time.Hour

// TimeOf returns the --at of a run, or that of the sequence which has requested it before its turn. Otherwise it is the zero time.
func TimeOf(r runs.Run) time.Time {
	if IsEarly(r) {
		return r.Sequence.At
	}
	return r.At
}

// IsEarly reports whether a sequence has requested a run before its turn.
func IsEarly(r runs.Run) bool { return r.Sequence != nil && r.Sequence.Early }

// PlannedAt returns when a person or the config put a run into its night. The runs of a night have this order.
func PlannedAt(r runs.Run) time.Time {
	switch {
	case !r.Slot.IsZero():
		return r.Slot
	case r.Sequence != nil && !r.Sequence.Asked.IsZero():
		return r.Sequence.Asked
	}
	return r.Asked
}

// WaitsFor returns a clause that says what a run of this night waits for outside its queue, or "".
func (n Night) WaitsFor() string {
	for _, e := range n.Earlier {
		if e.Pending {
			return fmt.Sprintf("run %s (`%s`), which was planned before it", e.Run.ID, e.Run.BriefWithoutTime())
		}
	}

	for _, l := range n.Later {
		if l.Undecided && (l.Resumes || !n.hasBegun()) {
			return fmt.Sprintf("the approval of run %s (`%s`), which has the same time", l.Run.ID, l.Run.BriefWithoutTime())
		}
	}

	if slices.ContainsFunc(n.Leaders, func(l Leader) bool { return l.Open }) {
		return "the clusters before it in the group"
	}
	return ""
}

// hasBegun reports whether an earlier command of the night has started on the cluster.
func (n Night) hasBegun() bool {
	return slices.ContainsFunc(n.Earlier, func(e Earlier) bool { return !e.Run.Started.IsZero() })
}

// patience returns how long after its time a run of the night still waits for its turn. That is longer than usual only as far as
// an earlier backup has taken the time.
func (n Night) patience(due time.Time, usual time.Duration) time.Duration {
	for _, e := range n.Earlier {
		switch {
		case !e.Backup || e.Run.Started.IsZero():
		case !e.Run.State.Final():
			return backupFor
		default:
			usual = max(usual, min(e.Run.Ended.Sub(due)+followUpFor, backupFor+StartBy))
		}
	}
	return usual
}

// followUpFor is how long the runs may take that follow a backup by themselves, to copy it and to remove old ones.
const followUpFor = queueFor

// leavesDown says, as a sentence, what an earlier run of the night has done that a run was to undo; "" if there is no such run.
func (n Night) leavesDown(cluster string) string {
	for _, e := range n.Earlier {
		switch {
		case !e.IsUndone || e.Run.Started.IsZero():
		case e.Run.Request.Action().Maintenance != "":
			return fmt.Sprintf("@%s stays in maintenance mode after run %s", cluster, e.Run.ID)
		default:
			return fmt.Sprintf("@%s is down, because run %s (`%s`) has stopped its roles", cluster, e.Run.ID, e.Run.BriefWithoutTime())
		}
	}
	return ""
}

// lastEvent returns when the last thing happened for which a run of the night may have waited.
func (n Night) lastEvent() (at time.Time) {
	for _, e := range n.Earlier {
		at = latest(at, e.Run.Ended)
	}
	for _, l := range n.Later {
		at = latest(at, l.Decided)
	}
	for _, l := range n.Leaders {
		at = latest(at, l.Ended)
	}
	return at
}

// ForResuming returns the night as it is for a run that brings service back. Once the night has begun on its cluster, no failure
// on another cluster stops that run, and it waits only a little for the clusters before it.
func (n Night) ForResuming(now time.Time) Night {
	mayFollow := slices.ContainsFunc(n.Earlier, func(e Earlier) bool { return !e.Run.State.Final() && !e.Delayed })
	if !n.hasBegun() && !mayFollow {
		return n
	}

	isPatient := now.Sub(Night{Earlier: n.Earlier}.lastEvent()) < StartBy
	leaders := make([]Leader, len(n.Leaders))
	for i, l := range n.Leaders {
		leaders[i].Open = mayFollow || (l.Open && isPatient)
	}

	n.Leaders = leaders
	n.Earlier = slices.DeleteFunc(slices.Clone(n.Earlier), func(e Earlier) bool { return e.Delayed })
	return n
}

// reversalIsPlanned ends a run that stops roles or begins maintenance, if the command that was to undo that won't run. It doesn't
// count a command that somebody has typed again, or has cancelled although it could run.
func (q question) reversalIsPlanned() *Answer {
	if q.Moment != Forecast && TimeOf(q.run).After(q.now) {
		return nil
	}

	for _, l := range q.Night.Later {
		r := l.Run
		isChosen := r.State == runs.Cancelled && !l.Unapproved && (r.Cancel == nil || r.Cancel.By != runs.System)
		wontRun := r.State.Final() && r.State != runs.Succeeded && !isChosen && !r.Mistyped()
		replaced := slices.ContainsFunc(q.Night.Later, func(again Later) bool {
			coversAll := again.Resumes && len(again.Run.Request.Args) == 0 && !again.Run.Request.Has(model.FlagNode)
			return !again.Run.State.Final() && (coversAll || again.Run.BriefWithoutTime() == r.BriefWithoutTime())
		})
		if l.Resumes && wontRun && !replaced {
			return q.end(runs.Void, fmt.Sprintf("run %s (`%s`) was to undo it, and %s", r.ID, r.BriefWithoutTime(), statewords.Of(r.State).Ended))
		}
	}

	return nil
}

// notOvertaken ends the run of a sequence whose night has ended on its cluster without it. A run that needs a window may be that late.
func (q question) notOvertaken() *Answer {
	for _, l := range q.Night.Later {
		if q.run.Sequence != nil && !q.Resumes && !l.Run.Started.IsZero() && (l.Resumes || (disrupts(q.run) && !q.Windowed(q.run))) {
			return q.end(runs.Void, fmt.Sprintf("run %s (`%s`) was to follow it, and has already run", l.Run.ID, l.Run.BriefWithoutTime()))
		}
	}
	return nil
}

// HasOpenEarlier reports whether an earlier command of the night has yet to end, so that the cluster may still change.
func (n Night) HasOpenEarlier() bool {
	return slices.ContainsFunc(n.Earlier, func(e Earlier) bool { return !e.Run.State.Final() })
}

// nightInOrder keeps a run out of the queue until all that comes before it is ahead of it there. In the queue, the run would block
// the very runs that it waits for.
func (q question) nightInOrder() *Answer {
	why := q.Night.WaitsFor()
	if why == "" || !IsDue(q.run, q.now, q.Policy) {
		return nil
	}
	if late := q.inTime(); late != nil {
		return late
	}
	return wait(Others, time.Time{}, why)
}

// leadersSucceeded stops a sequence, or a schedule with one_at_a_time, at the first cluster that hasn't succeeded. It also ends a run
// whose turn came long ago.
func (q question) leadersSucceeded() *Answer {
	var turn time.Time
	for _, l := range q.Night.Leaders {
		if l.Bad != "" && q.run.Sequence != nil {
			return q.end(runs.Void, l.Bad)
		}
		if l.Bad != "" {
			return q.end(runs.Void, "the schedule takes one cluster at a time, and "+l.Bad)
		}
		turn = latest(turn, l.Ended)
	}

	if !turn.IsZero() {
		turn = latest(q.Night.lastEvent(), q.run.Slot) // A request without work ends long before its time.
	}

	hasWaitedForOthers := q.Moment&(Asking|Approved) == 0 && !q.run.Held.IsZero()
	// A running alsbot puts a held run into its queue as soon as the run waits for nothing, not even for a window.
	unattended := hasWaitedForOthers && !q.Queue.Joined && q.Night.WaitsFor() == "" && !q.Windowed(q.run)
	if unattended && !turn.IsZero() && q.now.Sub(turn) > followBy {
		return q.end(runs.Expired, "its turn came at "+clock(turn)+", while alsbot was stopped")
	}
	return nil
}

// noFailureBefore keeps a patch from starting after the backup that was planned before it has failed.
func (q question) noFailureBefore() *Answer {
	night := runs.NightOf(q.run)
	// A run that brings service back (Resumes) may start after any failure.
	if night.IsZero() || !disrupts(q.run) || q.Resumes {
		return nil
	}
	if q.Moment != Forecast && night.After(q.now) {
		return nil
	}

	for _, e := range q.Night.missingBackups(q.run) {
		if len(e.Lacking) == 0 { // Otherwise the rule backedUp decides, by the run's plan.
			return q.endAfterBackup(e)
		}
	}

	if !q.run.Slot.IsZero() && !IsAskedAhead(q.run) { // Schedules are independent of each other, apart from their backups.
		return nil
	}

	others := slices.DeleteFunc(slices.Clone(q.Queue.Ahead), func(ahead runs.Run) bool {
		return slices.ContainsFunc(q.Night.Earlier, func(e Earlier) bool { return e.Run.ID == ahead.ID && len(e.Lacking) > 0 })
	})
	for _, e := range q.Night.Earlier {
		neverApproved := e.Run.State == runs.Expired && e.Run.Queued.IsZero()
		if !e.Backup && !neverApproved {
			others = append(others, e.Run)
		}
	}

	for _, other := range others {
		if slices.Contains(failures, other.State) && q.dueWith(other) && !other.Mistyped() {
			return q.endAfter(other)
		}
	}

	return nil
}

// backedUp ends a disruptive run unless it is a roll without the hosts whose backups have failed in its night.
func (q question) backedUp() *Answer {
	plan := q.run.Plan
	if q.Reading != nil {
		plan = &q.Reading.Plan
	}

	for _, e := range q.Night.missingBackups(q.run) {
		isLacking := func(s model.Step) bool { return slices.Contains(e.Lacking, s.Turn.Node) }
		if disrupts(q.run) && !q.Resumes && (plan.Roll == nil || slices.ContainsFunc(plan.Steps, isLacking)) {
			return q.endAfterBackup(e)
		}
	}

	return nil
}

// Unprotected returns the hosts that a disruptive run has to leave out, because their backups have failed in its night.
func (n Night) Unprotected(r runs.Run) (hosts []string) {
	for _, e := range n.missingBackups(r) {
		hosts = append(hosts, e.Lacking...)
	}
	return hosts
}

// missingBackups returns the backups before a run that have ended without success. A backup doesn't count if a later one of the
// same machines replaces it, or if it had ended before the run was planned.
func (n Night) missingBackups(run runs.Run) (missing []Earlier) {
	for i, e := range n.Earlier {
		r := e.Run
		wasKnown := r.Ended.Before(PlannedAt(run)) && !IsAskedAhead(r)
		if !e.Backup || !r.State.Final() || r.HasDoneItsWork() || r.Mistyped() || wasKnown {
			continue
		}

		failed := work.Of(r.Request, r.Cluster, r.Plan)
		replaced := slices.ContainsFunc(n.Earlier[i+1:], func(later Earlier) bool {
			// The later run may not have read the cluster yet. Its file and its contents may differ, to get around the failure.
			again := work.Of(later.Run.Request, r.Cluster, later.Run.Plan)
			return again.Reaches(failed) && !later.Run.Asked.Before(r.Ended)
		})

		if !replaced {
			missing = append(missing, e)
		}
	}

	return missing
}

// endAfter makes a run void because another run before it has ended without success.
func (q question) endAfter(other runs.Run) *Answer {
	return q.end(runs.Void, fmt.Sprintf("run %s (`%s`) came before it and %s", other.ID, other.Brief(), statewords.Of(other.State).Ended))
}

// endAfterBackup is endAfter for a backup. It repeats why the backup has failed, because that is what people have to fix.
func (q question) endAfterBackup(e Earlier) *Answer {
	end := q.endAfter(e.Run)
	if len(e.Lacking) > 0 {
		end.Why += " on " + prose.NameOrCount(e.Lacking, "host")
	}
	// The readers of this run may not be allowed to see another cluster.
	if why := e.Run.Why(); why != "" && e.Run.State == runs.Failed && e.Run.Request.Cluster == q.run.Request.Cluster {
		end.Why += ". " + strings.TrimSuffix(prose.Sentence(why), ".")
	}
	return end
}

// failures has each end that isn't known to be good, and that no person has chosen.
var failures = []runs.State{runs.Failed, runs.Unconfirmed, runs.Lost, runs.Void, runs.Expired}

// plannedDisruption reports whether the run is to stop roles, or destroy data, at a time that somebody has chosen.
func (q question) plannedDisruption() bool {
	return !q.run.At.IsZero() && disrupts(q.run) && !q.Resumes
}

// dueWith reports whether another run was still open at the time of this run's night, and when this run was planned.
func (q question) dueWith(other runs.Run) bool {
	return !other.State.Final() || !other.Ended.Before(latest(runs.NightOf(q.run), PlannedAt(q.run)))
}
