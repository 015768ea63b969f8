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
	// Earlier contains the commands of the same night that come before the run on its cluster, in their order.
	Earlier []Earlier
	// Later contains the commands with the same --at that come after the run on its cluster.
	Later []Later
	// Leaders contains the clusters that come before the run's cluster in a sequence, or in a schedule with one_at_a_time.
	Leaders []Leader
}

// Later is a command that comes after a run in its night.
type Later struct {
	Run        runs.Run
	Undecided  bool      // The command needs an approval that is neither given nor refused.
	Unapproved bool      // Approvers were asked, and too few approved.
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
	// Lacking contains the hosts on which a backup of sources failed, if it succeeded on all others.
	Lacking []string
	// Pending is true if the command should run first, and isn't ahead in the queue. It waits for an approval, or for another cluster.
	Pending bool
	// Delayed is true if the command waits for its window, or for an earlier cluster that has long been unreachable.
	Delayed bool
}

// Leader is the state of the same command on an earlier cluster of a group.
type Leader struct {
	Open    bool      // The cluster's run hasn't ended, or hasn't been created yet.
	Failure string    // Failure is a clause that says why the cluster didn't succeed. It is "" if the cluster is open or succeeded.
	Ended   time.Time // Ended is when the cluster's work was over.
}

// followBy is how long after the cluster before it a cluster of a schedule still begins. After that, nobody expects a change.
const followBy = time.Hour

// TimeOf returns the --at of a run, or that of the sequence which requested it before its turn. Otherwise it is the zero time.
func TimeOf(r runs.Run) time.Time {
	if IsEarly(r) {
		return r.Sequence.At
	}
	return r.At
}

// IsEarly reports whether a sequence requested a run before its turn.
func IsEarly(r runs.Run) bool { return r.Sequence != nil && r.Sequence.Early }

// PlannedAt returns when a person or the config planned a run: its scheduled time, or the time of its request or of its group's request.
// Runs that are planned for the same start time run in this order.
func PlannedAt(r runs.Run) time.Time {
	switch {
	case !r.Slot.IsZero():
		return r.Slot
	case r.Sequence != nil && !r.Sequence.Asked.IsZero():
		return r.Sequence.Asked
	}
	return r.Asked
}

// WaitsFor returns a clause that says what a run waits for before it joins its cluster's queue, or "". A night is the runs that are planned
// for the same time, such as a backup, a `stop` and a `start`. The run may wait for an earlier one of them, for the approval of a later
// one, or for earlier clusters of its group.
func (n Night) WaitsFor() string {
	for _, earlier := range n.Earlier {
		if earlier.Pending {
			return fmt.Sprintf("run %s (`%s`), which was planned before it", earlier.Run.ID, earlier.Run.BriefWithoutTime())
		}
	}

	for _, later := range n.Later {
		// Once one of the runs has started, only the command that undoes this run, such as the `start` after a `stop`,
		// is worth waiting for.
		isNeeded := later.Resumes || !n.hasBegun()
		if later.Undecided && isNeeded {
			return fmt.Sprintf("the approval of run %s (`%s`), which has the same time", later.Run.ID, later.Run.BriefWithoutTime())
		}
	}

	if slices.ContainsFunc(n.Leaders, func(l Leader) bool { return l.Open }) {
		return "the clusters before it in the group"
	}
	return ""
}

// hasBegun reports whether an earlier command of the night started on the cluster.
func (n Night) hasBegun() bool {
	return slices.ContainsFunc(n.Earlier, func(e Earlier) bool { return !e.Run.Started.IsZero() })
}

// waitLimit returns how long after it was due a run still waits for the earlier runs that are planned for the same time. That is the usual
// limit, unless one of them is a backup. The limit then grows by the time that the backup took, up to about backupFor.
func (n Night) waitLimit(due time.Time, usual time.Duration) time.Duration {
	limit := usual
	for _, earlier := range n.Earlier {
		if !earlier.Backup || earlier.Run.Started.IsZero() {
			continue
		}
		if !earlier.Run.State.Final() {
			return backupFor
		}

		neededByBackup := earlier.Run.Ended.Sub(due) + followUpFor
		limit = max(limit, min(neededByBackup, backupFor+StartBy))
	}
	return limit
}

// followUpFor is how long the runs may take that follow a backup by themselves, to copy it and to remove old backups.
const followUpFor = queueFor

// leavesDown returns a sentence that says what stays down if a run doesn't start. That applies to a run such as `start`, which was to undo
// an earlier `stop` or maintenance mode that was planned for the same time. It returns "" if no such earlier run started.
func (n Night) leavesDown(cluster string) string {
	for _, earlier := range n.Earlier {
		r := earlier.Run
		if !earlier.IsUndone || r.Started.IsZero() {
			continue
		}

		if r.Request.Action().Maintenance != "" {
			return fmt.Sprintf("@%s stays in maintenance mode after run %s", cluster, r.ID)
		}
		return fmt.Sprintf("@%s is down, because run %s (`%s`) has stopped its roles", cluster, r.ID, r.BriefWithoutTime())
	}
	return ""
}

// lastEvent returns when the last thing happened for which a planned run may have waited. That is the end of an earlier run with the same
// start time, the decision on the approval of a later one, or the end of an earlier cluster of its group.
func (n Night) lastEvent() (at time.Time) {
	for _, earlier := range n.Earlier {
		at = latest(at, earlier.Run.Ended)
	}
	for _, later := range n.Later {
		at = latest(at, later.Decided)
	}
	for _, leader := range n.Leaders {
		at = latest(at, leader.Ended)
	}
	return at
}

// ForResuming returns what a planned run has to wait for if it brings service back, as `start` does. Once earlier runs with the same start
// time, such as a `stop`, have begun on its cluster or are about to, it must not leave the cluster down. So no failure on another cluster
// stops it then, and it waits only a little for the leaders, which are the clusters before it in its group.
func (n Night) ForResuming(now time.Time) Night {
	// A delayed run waits for its maintenance window or for an unreachable cluster, which may take long.
	isImminent := func(e Earlier) bool { return !e.Run.State.Final() && !e.Delayed }
	hasImminentEarlier := slices.ContainsFunc(n.Earlier, isImminent)
	if !n.hasBegun() && !hasImminentEarlier {
		return n
	}

	// The new leaders have no failures and no times. They only say whether the run still waits.
	lastEarlierEnd := Night{Earlier: n.Earlier}.lastEvent()
	stillWaitsForLeaders := now.Sub(lastEarlierEnd) < StartBy
	leaders := make([]Leader, len(n.Leaders))
	for i, leader := range n.Leaders {
		isAwaited := leader.Open && stillWaitsForLeaders
		leaders[i].Open = hasImminentEarlier || isAwaited
	}
	n.Leaders = leaders

	var undelayed []Earlier
	for _, earlier := range n.Earlier {
		if !earlier.Delayed {
			undelayed = append(undelayed, earlier)
		}
	}
	n.Earlier = undelayed
	return n
}

// reversalIsPlanned ends a planned run that stops services or begins maintenance, if the command that was to undo that won't run.
// An example is a `stop` whose `start`, planned for the same time, was rejected. The run goes on if somebody typed that command again, or
// cancelled it although it could run.
func (q question) reversalIsPlanned() *Answer {
	if q.Moment != Forecast && TimeOf(q.run).After(q.now) { // Until the run's time, somebody can still type the command again.
		return nil
	}

	for _, later := range q.Night.Later {
		r := later.Run
		if later.Resumes && later.fellThrough() && !q.Night.hasReplacement(r) {
			return q.end(runs.Void, fmt.Sprintf("run %s (`%s`) was to undo it, and %s", r.ID, r.BriefWithoutTime(), statewords.Of(r.State).Ended))
		}
	}

	return nil
}

// fellThrough reports whether a command that was planned to follow a run, such as the `start` after a `stop`, ended without success.
// It doesn't count if a person cancelled it on purpose, or if it was merely mistyped.
func (l Later) fellThrough() bool {
	r := l.Run
	if !r.State.Final() || r.State == runs.Succeeded {
		return false
	}

	isByAlsbot := r.Cancel != nil && r.Cancel.By == runs.System
	// A cancellation doesn't count as a choice if alsbot made it, or if the command lacked its approval anyway.
	isCancelledOnPurpose := r.State == runs.Cancelled && !l.Unapproved && !isByAlsbot
	return !isCancelledOnPurpose && !r.Mistyped()
}

// hasReplacement reports whether another command that is planned for the same time will do the work of the ended run r, such as a `start`.
// It must be the same command, or a command that brings all services back.
func (n Night) hasReplacement(r runs.Run) bool {
	for _, later := range n.Later {
		if later.Run.State.Final() {
			continue
		}

		req := later.Run.Request
		resumesEverything := later.Resumes && len(req.Args) == 0 && !req.Has(model.FlagNode)
		if resumesEverything || later.Run.BriefWithoutTime() == r.BriefWithoutTime() {
			return true
		}
	}
	return false
}

// notOvertaken ends one cluster's part of a run on a group, if a command that was planned to follow it has already started there.
// For example, a late `stop` must not run after its `start`. A run that waits for a maintenance window may be overtaken by other commands.
func (q question) notOvertaken() *Answer {
	// A run that brings service back (Resumes) is welcome at any time.
	if q.run.Sequence == nil || q.Resumes {
		return nil
	}

	// Any run must come before the command that undoes it. A disruption must come before all later commands.
	mustPrecedeAll := disrupts(q.run) && !q.Windowed(q.run)
	for _, later := range q.Night.Later {
		mustPrecede := later.Resumes || mustPrecedeAll
		if r := later.Run; mustPrecede && !r.Started.IsZero() {
			return q.end(runs.Void, fmt.Sprintf("run %s (`%s`) was to follow it, and has already run", r.ID, r.BriefWithoutTime()))
		}
	}
	return nil
}

// HasOpenEarlier reports whether an earlier command of the night has yet to end, so that the cluster may still change.
func (n Night) HasOpenEarlier() bool {
	return slices.ContainsFunc(n.Earlier, func(e Earlier) bool { return !e.Run.State.Final() })
}

// nightInOrder keeps the order of the runs that are planned for the same time, called a night. It keeps a run out of the queue until all
// that comes before it is ahead of it there. In the queue, the run would block the very runs that it waits for.
func (q question) nightInOrder() *Answer {
	why := q.Night.WaitsFor()
	if why == "" || !IsDue(q.run, q.now, q.Policy) {
		return nil
	}
	if expired := q.inTime(); expired != nil {
		return expired
	}
	return wait(Others, time.Time{}, why)
}

// leadersSucceeded ends a run if the same command didn't succeed on an earlier cluster of its group, called a leader. That applies to a
// change on a group, and to a schedule with one_at_a_time. It also ends a run whose leaders finished long ago, while alsbot was stopped.
func (q question) leadersSucceeded() *Answer {
	anyLeaderEnded := false
	for _, leader := range q.Night.Leaders {
		if leader.Failure != "" && q.run.Sequence != nil {
			return q.end(runs.Void, leader.Failure)
		}
		if leader.Failure != "" {
			return q.end(runs.Void, "the schedule takes one cluster at a time, and "+leader.Failure)
		}
		anyLeaderEnded = anyLeaderEnded || !leader.Ended.IsZero()
	}

	isAboutApproval := q.Moment&(Asking|Approved) != 0
	// Held is the time since which the run has waited outside its queue.
	hasWaitedForOthers := !isAboutApproval && !q.run.Held.IsZero()
	if !anyLeaderEnded || !hasWaitedForOthers {
		return nil
	}

	// While alsbot runs, it puts such a run into its queue as soon as the run waits for nothing, not even for a maintenance window.
	wasUnattended := !q.Queue.Joined && q.Night.WaitsFor() == "" && !q.Windowed(q.run)
	turn := latest(q.Night.lastEvent(), q.run.Slot) // A request without work ends long before its time.
	if wasUnattended && q.now.Sub(turn) > followBy {
		return q.end(runs.Expired, "its turn came at "+clock(turn)+", while alsbot was stopped")
	}
	return nil
}

// noFailureBefore ends a disruptive run, such as a patch, if a backup or another run that was to come before it failed. It applies to a run
// with --at or a schedule. The runs that are planned for the same time are called its night.
func (q question) noFailureBefore() *Answer {
	night := runs.NightOf(q.run)
	// A run that brings service back (Resumes) may start after any failure.
	if night.IsZero() || !disrupts(q.run) || q.Resumes {
		return nil
	}
	if q.Moment != Forecast && night.After(q.now) {
		return nil
	}

	for _, backup := range q.Night.missingBackups(q.run) {
		if len(backup.Lacking) == 0 { // Lacking is set if the backup failed only on some hosts. The rule backedUp decides then.
			return q.endBecauseBackupFailed(backup)
		}
	}

	if !q.run.Slot.IsZero() && !IsAskedAhead(q.run) { // Schedules are independent of each other, apart from their backups.
		return nil
	}

	for _, other := range q.predecessors() {
		hasFailed := slices.Contains(failures, other.State) && !other.Mistyped()
		if hasFailed && q.wasOpenAtPlannedTime(other) {
			return q.endBecauseRunFailed(other)
		}
	}

	return nil
}

// predecessors returns the runs whose failure can stop a planned run: those ahead of it in the queue, and the earlier commands that are
// planned for the same time. Backups among the latter have their own rules, and count only if they were ahead in the queue.
// Even then, a backup that failed only on some hosts, listed in Lacking, is left out.
func (q question) predecessors() (others []runs.Run) {
	for _, ahead := range q.Queue.Ahead {
		isPartialBackup := slices.ContainsFunc(q.Night.Earlier, func(e Earlier) bool { return e.Run.ID == ahead.ID && len(e.Lacking) > 0 })
		if !isPartialBackup {
			others = append(others, ahead)
		}
	}

	for _, earlier := range q.Night.Earlier {
		neverApproved := earlier.Run.State == runs.Expired && earlier.Run.Queued.IsZero()
		if !earlier.Backup && !neverApproved {
			others = append(others, earlier.Run)
		}
	}
	return others
}

// backedUp ends a disruptive run, such as a patch, if a backup that was planned before it for the same time failed. A host-by-host run
// may go on if the backup failed only on some hosts, listed in Lacking, and the plan leaves those hosts out.
func (q question) backedUp() *Answer {
	// A run that brings service back (Resumes) needs no backup.
	if !disrupts(q.run) || q.Resumes {
		return nil
	}

	plan := q.run.Plan
	// The cluster was just read again, so the newer plan counts.
	if q.Reading != nil {
		plan = &q.Reading.Plan
	}

	for _, backup := range q.Night.missingBackups(q.run) {
		isOnUnprotectedHost := func(s model.Step) bool { return slices.Contains(backup.Lacking, s.Turn.Node) }
		if plan.Roll == nil || slices.ContainsFunc(plan.Steps, isOnUnprotectedHost) {
			return q.endBecauseBackupFailed(backup)
		}
	}

	return nil
}

// Unprotected returns the hosts that a disruptive run has to leave out, because the backup that was planned just before it failed on them.
func (n Night) Unprotected(r runs.Run) (hosts []string) {
	for _, backup := range n.missingBackups(r) {
		hosts = append(hosts, backup.Lacking...)
	}
	return hosts
}

// missingBackups returns the unsuccessful backups among those that were planned before the run r for the same time. A backup doesn't count
// if a later backup of the same machines replaces it, or if it had ended before r was planned.
func (n Night) missingBackups(r runs.Run) (missing []Earlier) {
	for i, earlier := range n.Earlier {
		backup := earlier.Run
		if !earlier.Backup || !backup.State.Final() {
			continue
		}

		wasKnownWhenPlanned := backup.Ended.Before(PlannedAt(r)) && !IsAskedAhead(backup)
		if backup.HasDoneItsWork() || backup.Mistyped() || wasKnownWhenPlanned {
			continue
		}

		failedWork := work.Of(backup.Request, backup.Cluster, backup.Plan)
		isReplaced := slices.ContainsFunc(n.Earlier[i+1:], func(next Earlier) bool {
			// The next run may not have read the cluster yet. Its file and its contents may differ, to get around the failure.
			nextWork := work.Of(next.Run.Request, backup.Cluster, next.Run.Plan)
			return nextWork.Reaches(failedWork) && !next.Run.Asked.Before(backup.Ended)
		})
		if !isReplaced {
			missing = append(missing, earlier)
		}
	}

	return missing
}

// endBecauseRunFailed makes a run void because another run before it ended without success.
func (q question) endBecauseRunFailed(other runs.Run) *Answer {
	return q.end(runs.Void, fmt.Sprintf("run %s (`%s`) came before it and %s", other.ID, other.Brief(), statewords.Of(other.State).Ended))
}

// endBecauseBackupFailed makes a run void because the backup before it ended without success. The answer names the hosts that lack their
// backup, and repeats why the backup failed, because that is what people have to fix.
func (q question) endBecauseBackupFailed(backup Earlier) *Answer {
	answer := q.endBecauseRunFailed(backup.Run)
	if len(backup.Lacking) > 0 {
		answer.Why += " on " + prose.NameOrCount(backup.Lacking, "host")
	}

	// The readers of this run may not be allowed to see another cluster.
	failedOnOwnCluster := backup.Run.State == runs.Failed && backup.Run.Request.Cluster == q.run.Request.Cluster
	if why := backup.Run.Why(); why != "" && failedOnOwnCluster {
		answer.Why += ". " + strings.TrimSuffix(prose.Sentence(why), ".")
	}
	return answer
}

// failures contains each final state that isn't known to be good, and that no person chose.
var failures = []runs.State{runs.Failed, runs.Unconfirmed, runs.Lost, runs.Void, runs.Expired}

// plannedDisruption reports whether the run is to stop roles, or destroy data, at a time that somebody chose.
func (q question) plannedDisruption() bool {
	return !q.run.At.IsZero() && disrupts(q.run) && !q.Resumes
}

// wasOpenAtPlannedTime reports whether another run hadn't ended yet when this run was due, nor when this run was planned.
func (q question) wasOpenAtPlannedTime(other runs.Run) bool {
	return !other.State.Final() || !other.Ended.Before(latest(runs.NightOf(q.run), PlannedAt(q.run)))
}
