package worker

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"alsbot/executor"
	"alsbot/internal/gate"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/store"
)

// This file starts the turns of a guarded roll. roll.Fleet.Next chooses the node, and the gate decides whether any may go.
//
// Only the steps are stored. After a crash, they say which turns have begun, and all nodes are checked again.

const (
	// healthHolds is how long a node's last health check stays valid. In a small cluster, all nodes are checked before each turn.
	healthHolds = 5 * time.Minute
	// recentHosts is how many of the hosts that finished last are checked before each turn. A bad update shows there first.
	recentHosts = 3
)

// span is the range of a turn, or of another part, among the steps of its run: from first up to, but not including, end.
type span struct{ first, end int }

// rolling is the state of a guarded roll that is running.
type rolling struct {
	*lanes
	fleet roll.Fleet
	turns []span // turns[i] is the turn of fleet.Hosts[i]. The hosts at higher indexes have no turn.
	// hostOf maps the index of a turn's first step to the index of its host in the fleet.
	hostOf map[int]int

	checklist roll.Checklist
	health    map[string]roll.Health
	checkedAt map[string]time.Time
	finished  []string // finished lists the nodes whose turns this attempt completed, the latest last.

	suspects  []suspect.Update
	delegates delegateLocks
	// passedTrials contains the trials (see trialsOf) that hosts have passed. It is replaced and never changed, because lanes share it.
	passedTrials map[string]bool
	// turnsAtWork maps the name of each host whose turn is running to the turn's phase. The lanes share it.
	turnsAtWork sync.Map
	// sitesAwaited contains the hosts for whose lost sites the roll has waited since the last turn ended.
	sitesAwaited map[string]bool
	// noTurnFollows is closed once no further turn will begin, which ends the pauses.
	noTurnFollows chan struct{}
	endPauses     func()
}

// isTurn reports whether a step of a run belongs to a turn of a guarded roll.
func isTurn(r *runs.Run, i int) bool { return r.Plan.Roll != nil && r.Steps[i].Step.Turn.Node != "" }

// newRolling returns the state for a roll, which changes hosts in turns. The turns consist of the steps from first up to end, and each
// host's steps are consecutive.
func (w *Worker) newRolling(d *driver.Driver, r *runs.Run, first, end int) *rolling {
	ro := &rolling{
		lanes:         w.newLanes(d, r),
		fleet:         roll.FleetOf(r.Cluster, *r.Plan),
		hostOf:        map[int]int{},
		checklist:     roll.ChecklistOf(r.Cluster, r.Plan.Health),
		health:        map[string]roll.Health{},
		checkedAt:     map[string]time.Time{},
		delegates:     delegateLocksOf(r),
		noTurnFollows: make(chan struct{}),
		sitesAwaited:  map[string]bool{},
	}
	ro.endPauses = sync.OnceFunc(func() { close(ro.noTurnFollows) })

	for i := first; i < end; i++ {
		beginsTurn := i == first || r.Steps[i].Step.Turn.Node != r.Steps[i-1].Step.Turn.Node
		if beginsTurn {
			ro.hostOf[i] = len(ro.turns)
			ro.turns = append(ro.turns, span{first: i})
		}
		ro.turns[len(ro.turns)-1].end = i + 1
	}

	return ro
}

// roll changes hosts in turns, which consist of the steps from first up to end. It returns when no turn is running, and none can begin.
// It returns a step whose outcome is unknown, if there is one.
// With many hosts, it uses ahead to start the final checks of the finished hosts while the last turns are running.
func (w *Worker) roll(ctx context.Context, d *driver.Driver, r *runs.Run, first, end int, ahead *readAhead) (*lostStep, error) {
	ro := w.newRolling(d, r, first, end)
	if err := ro.readSuspects(ctx); err != nil {
		return nil, err
	}

	// A turn that an earlier attempt left unfinished may turn out to have failed, so it ends before any new turn begins.
	ro.resumeTurns(ctx)
	for len(ro.atWork) > 0 {
		ro.awaitTurn()
	}
	if err := ro.awaitProbations(ctx); err != nil {
		return ro.lost, err
	}

	for {
		if err := ro.startTurns(ctx); err != nil { // The running turns still go on to their ends.
			ro.err = cmp.Or(ro.err, err)
			ro.halted.Store(true)
		}

		if len(ro.atWork) == 0 {
			if ro.lost == nil && ro.err == nil {
				ro.err = ro.checkAtTheEnd(ctx)
			}
			return ro.lost, ro.err
		}

		// Reading ahead gains nothing for a few hosts, and a step after the roll might change the hosts again.
		isWorthReadingAhead := len(ro.finished) > model.FewHosts && end == len(r.Steps)
		isInLastTurns := !ro.halted.Load() && !ro.hasWaitingHost()
		if isWorthReadingAhead && isInLastTurns {
			ahead.begin(ctx, w, r, ro.finished)
		}

		ro.awaitTurn()
	}
}

// resumeTurns picks up a host-by-host change after an interruption, such as a restart of alsbot. It notes which hosts are finished or
// left out, and continues the hosts whose change had only begun.
func (ro *rolling) resumeTurns(ctx context.Context) {
	skipped := ro.run.Skipped()
	for index, turnSpan := range ro.turns {
		steps := ro.run.Steps[turnSpan.first:turnSpan.end]
		hasBegun := slices.ContainsFunc(steps, func(s runs.StepRecord) bool {
			// The check that enough other hosts are healthy (Others) doesn't touch the host.
			isTouched := s.Sent || !s.Ended.IsZero()
			return isTouched && s.Step.Turn.Phase != turn.Others
		})

		hasWorkLeft := hasHiddenSitesPending(steps)
		for i, s := range steps {
			hasWorkLeft = hasWorkLeft || isLeft(s, skipped[turnSpan.first+i]) || comparesAfterFailure(ro.run, steps, i)
		}

		switch {
		case steps[0].LeftOut:
			ro.fleet.Hosts[index].Stage = roll.NoTurn
		case hasBegun && hasWorkLeft:
			ro.startTurn(ctx, index)
		case hasBegun:
			ro.fleet.Finish(index) // If the turn failed, the roll is halted, and the fleet isn't consulted again.
			ro.noteTrials(steps)
		}
	}
}

func (ro *rolling) hasWaitingHost() bool {
	return slices.ContainsFunc(ro.fleet.Hosts, func(h roll.Host) bool { return h.Stage == roll.Waiting })
}

// awaitTurn waits until the change of one host (its turn) ends, and notes all turns that have ended. If no turn will follow, it first
// ends the pauses that only delay the next host.
func (ro *rolling) awaitTurn() {
	if ro.halted.Load() || !ro.hasWaitingHost() {
		ro.endPauses()
	}
	ro.noteEnd(ro.awaitEnd())
	ro.noteEndedTurns()
}

// noteEndedTurns notes the turns that have already ended, without waiting for any.
func (ro *rolling) noteEndedTurns() {
	for l := ro.justEnded(); l != nil; l = ro.justEnded() {
		ro.noteEnd(l)
	}
}

// noteEnd notes that the change of a lane's host has ended, and counts that host as healthy. That does no harm if the change failed,
// because the run is halted then, and no further host is chosen.
func (ro *rolling) noteEnd(l *lane) {
	h := &ro.fleet.Hosts[ro.hostOf[l.first]]
	ro.fleet.Finish(ro.hostOf[l.first])
	ro.noteTrials(l.run.Steps)
	ro.finished = append(ro.finished, h.Name)

	delete(ro.health, h.Name)
	clear(ro.sitesAwaited)
	for _, s := range l.run.Steps {
		if s.Step.Turn.Phase == turn.Healthy {
			ro.checkedAt[h.Name] = s.Ended
		}
	}
}

// startTurns begins to change as many hosts as may be out of service at once, each after a health check. If no host is being changed and
// none can begin, it waits a while for the nodes to recover. Then it leaves out the hosts that can't have a turn, or stops the run.
func (ro *rolling) startTurns(ctx context.Context) error {
	var blockedSince time.Time
	for {
		if goesOn, err := ro.mayStartTurns(ctx); !goesOn || err != nil {
			return err
		}

		next := ro.fleet.Next()
		if next.Reason == roll.Complete || next.Reason == roll.Busy {
			return nil
		}

		if next.Reason == roll.MayGo && ro.fleet.Hosts[next.Host].Returns { // A turn that only brings a node back needs no check.
			ro.startTurn(ctx, next.Host)
			continue
		}

		began := time.Now().UTC().Round(0)
		ready, err := ro.checkBeforeTurns(ctx, next.Host)
		if errors.Is(err, errOutdated) {
			blockedSince = time.Time{}
			continue
		}
		if err != nil {
			return err
		}

		ro.noteEndedTurns()
		if goesOn, err := ro.mayStartTurns(ctx); !goesOn || err != nil {
			return err
		}

		next = ro.startChecked(ctx, ready, began)
		switch {
		case next.Reason == roll.MayGo: // The node that may go has yet to be checked.
			continue
		case len(ro.atWork) > 0, next.Reason == roll.Complete:
			return nil
		}

		blockedSince = cmp.Or(blockedSince, began)
		if time.Since(blockedSince) <= ro.patienceFor(next) {
			ro.driver.Sleep(ctx, verifyPause)
			continue
		}

		if !ro.fleet.LeavesOut(next) {
			return ro.stop(ctx, next.Host, errors.New(ro.fleet.Blocker(next, ro.health)))
		}

		for ro.fleet.LeavesOut(next) {
			if err := ro.passOver(ctx, next); err != nil {
				return err
			}
			next = ro.fleet.Next()
		}
	}
}

// patienceFor returns how long to wait when the next host can't begin its change for the reason in blocked. A host that failed after its
// own change (Relapsed) gets at least the time that its services need to recover.
func (ro *rolling) patienceFor(blocked roll.Decision) time.Duration {
	patience := ro.run.Steps[ro.turns[blocked.Host].first].Step.Patience
	if blocked.Reason == roll.Relapsed && ro.run.Plan.Roll.Compares {
		return max(patience, ro.recoveryPatience())
	}
	return patience
}

// mayStartTurns refreshes the run, and reports whether its own state allows new turns. It doesn't consider the health of the hosts.
func (ro *rolling) mayStartTurns(ctx context.Context) (bool, error) {
	if err := cmp.Or(ctx.Err(), ro.w.refresh(ctx, ro.run)); err != nil {
		return false, err
	}

	// A step that has lost contact, or has exceeded its time limit, will probably fail.
	mayFailSoon := len(ro.run.Troubled) > 0 && len(ro.atWork) > 0
	return !ro.halted.Load() && ro.run.Cancel == nil && !mayFailSoon, nil
}

// errOutdated says that a check before a turn waited for a lost service or site, and must be repeated.
var errOutdated = errors.New("the check of the hosts is outdated")

// checkBeforeTurns checks the health and the services of the nodes that matter before the next hosts leave service, and whether the run
// may still go on. It returns the nodes whose change may begin on the strength of that check.
// If none may begin any more, it stops the run at the host with the index next.
func (ro *rolling) checkBeforeTurns(ctx context.Context, next int) (ready []string, err error) {
	if begins, err := ro.w.maySend(ctx, ro.run, ro.turns[next].first); !begins || err != nil {
		ro.halted.Store(true)
		return nil, err
	}

	checked, ready := ro.nodesDueForCheck()
	passed := ro.hostsThatPassed(checked)
	waiting := ro.waitingHostIndexes(checked)
	probes := slices.Concat(ro.checklist.Probes(checked...), inspectProbes(passed), ro.glanceProbes(waiting))
	if moved := ro.w.movedNode(*ro.run, probes); moved != "" {
		return nil, ro.stop(ctx, next, errors.New("the config has changed: "+moved))
	}

	began := time.Now()
	probing, stop := ro.driver.CancelOnDecision(ctx, ro.w.Ledger, *ro.run)
	seen, err := ro.w.probeHealth(probing, ro.run.Cluster, ro.checklist, probes)
	decision := context.Cause(probing)
	stop()
	if errors.Is(decision, driver.ErrCancelled) {
		return nil, ro.stop(ctx, next, decision)
	}
	if err := cmp.Or(decision, err); err != nil {
		return nil, err
	}

	failed := ro.findFailedWaitingHosts(waiting, seen)
	relapsed := ro.findRelapsedHosts(ctx, passed, seen)
	if err := ro.handleLosses(ctx, failed, relapsed); err != nil || ro.halted.Load() {
		return nil, err
	}

	ro.noteHealth(checked, seen, relapsed, began)
	if len(ready) < len(checked) && ro.hasNewFailure() { // The failed host may not be the only one, and it changes who may go.
		ready = nil
	}
	ro.fleet.RecordHealth(ro.health)

	if err := ro.stopIfSuspect(ctx, next); err != nil || ro.halted.Load() {
		return nil, err
	}

	// The gate is asked last, so that its answer is new when a node leaves service.
	answer, err := ro.w.Recheck.Queues.ConsultGate(ctx, *ro.run, gate.NextNode, gate.Found{})
	if err != nil {
		return nil, err
	}
	if answer.Ends() {
		return nil, ro.stop(ctx, next, errors.New(answer.Why))
	}
	return ready, nil
}

// handleLosses lets services and sites come back that have stopped on hosts before (failed) or after (relapsed) their own change.
// It returns errOutdated if it waited for that. Otherwise it fails each waiting host that has lost more than sites, which halts the run.
func (ro *rolling) handleLosses(ctx context.Context, failed, relapsed []checkedHost) error {
	hasWaited, err := ro.awaitReturn(ctx, slices.Concat(failed, relapsed))
	if err != nil {
		return err
	}
	if hasWaited {
		return errOutdated
	}

	return ro.failOutsideTurns(ctx, lostMoreThanSites(failed)...)
}

// noteHealth notes the health of the nodes that were checked at a time. relapsed contains the finished hosts on which something has
// stopped working since. They count as unhealthy even if their health checks passed, unless only websites are affected.
func (ro *rolling) noteHealth(checked []string, seen model.Results, relapsed []checkedHost, at time.Time) {
	maps.Copy(ro.health, ro.checklist.Read(seen, checked...))
	for _, h := range lostMoreThanSites(relapsed) {
		// An empty reason means that the host is healthy.
		if ro.health[h.name].Why == "" {
			ro.health[h.name] = roll.Health{Why: roll.LostClause("there", h.lost)}
		}
	}

	for _, node := range checked {
		ro.checkedAt[node] = at
	}
}

// hasNewFailure reports whether a host that isn't being changed failed its last health check, while the choice of the next hosts (the
// fleet) still takes it for healthy.
func (ro *rolling) hasNewFailure() bool {
	return slices.ContainsFunc(ro.fleet.Hosts, func(h roll.Host) bool {
		countsAsHealthy := h.Stage != roll.AtWork && !h.Unhealthy
		return countsAsHealthy && ro.health[h.Name].Why != ""
	})
}

// stopIfSuspect stops the run at the host with the index next, if a host of another cluster has failed with one of the plan's updates
// since the plan was made.
func (ro *rolling) stopIfSuspect(ctx context.Context, next int) error {
	if ro.run.Plan.Images != nil {
		return ro.stopIfHeld(ctx, next)
	}

	err := ro.readSuspects(ctx) // The updates that could be read stop the roll even after an error.
	for _, update := range suspect.Among(*ro.run.Plan, ro.suspects) {
		if update.Since.After(ro.run.Cluster.Now) {
			ro.run.Steps[ro.turns[next].first].Cause = cause.Suspect
			return ro.stop(ctx, next, &model.Refusal{Text: update.Clause(), Next: update.HowToResume()})
		}
	}
	return err
}

// stopIfHeld stops the run at the host with the index next, if one of the plan's images has been held back since the plan was made.
func (ro *rolling) stopIfHeld(ctx context.Context, next int) error {
	var holds map[string]machine.ImageHold
	if err := ro.w.Store.View(ctx, func(tx store.Tx) (err error) {
		holds, err = machinestore.ImageHolds(tx)
		return err
	}); err != nil {
		return err
	}

	for _, image := range ro.run.Plan.Images.Software() {
		if hold, isHeld := holds[image.Version]; isHeld && hold.Since.After(ro.run.Cluster.Now) {
			return ro.stop(ctx, next, errors.New(hold.Clause(ro.run.Request.Cluster)+" ("+image.Name+")"))
		}
	}
	return nil
}

// nodesDueForCheck returns the nodes whose health is checked before more hosts leave service. In a small or an ALS cluster, those are all.
// Otherwise they are the next nodes, those that share a role with them, those that finished last, and those whose last check is too old.
// Nodes on which alsbot brought a service back count too. If no node could go next, so do the unhealthy nodes, which block the others.
// ready contains the nodes that may go after the check.
func (ro *rolling) nodesDueForCheck() (nodes, ready []string) {
	ready = ro.fleet.WouldGo()
	finishedLast := ro.finished[max(0, len(ro.finished)-recentHosts):]
	due := slices.Concat(ready, ro.fleet.MatesOf(ready), finishedLast)
	for _, revival := range ro.revivals() {
		due = append(due, revival.Host)
	}

	checksAll := len(ro.fleet.Hosts) <= model.FewHosts || !ro.run.Cluster.IsHosts()
	for _, h := range ro.fleet.Hosts {
		countsForNothing := h.Skipped && len(h.Roles) == 0
		if h.Stage == roll.AtWork || countsForNothing {
			continue
		}

		isOutdated := time.Since(ro.checkedAt[h.Name]) > healthHolds
		blocksOthers := len(ready) == 0 && h.Unhealthy
		if checksAll || isOutdated || blocksOthers || slices.Contains(due, h.Name) {
			nodes = append(nodes, h.Name)
		}
	}

	if checksAll {
		return nodes, nodes
	}
	return nodes, ready
}

// startChecked begins to change the hosts that may go next, as long as they are among those whose health was just checked. began is when
// that check began. It returns the first decision about the next host that it didn't carry out.
func (ro *rolling) startChecked(ctx context.Context, checked []string, began time.Time) roll.Decision {
	for {
		next := ro.fleet.Next()
		if next.Reason != roll.MayGo || !slices.Contains(checked, ro.fleet.Hosts[next.Host].Name) {
			return next
		}

		// The roll's check counts as the turn's first step.
		if check := &ro.run.Steps[ro.turns[next.Host].first]; check.Step.Turn.Phase == turn.Others {
			*check = runs.StepRecord{Step: check.Step, ID: check.ID, Blob: check.Blob, Sent: true, Exit: new(int),
				Started: began, Ended: time.Now().UTC().Round(0), Unhealthy: ro.fleet.Hosts[next.Host].Unhealthy}
		}
		ro.startTurn(ctx, next.Host)
	}
}

// stop halts the roll, and records why in the first step of the waiting host at an index of the fleet. The running turns go on.
func (ro *rolling) stop(ctx context.Context, index int, why error) error {
	ro.halted.Store(true)
	first := ro.turns[index].first
	ro.run.Steps[first].Started = time.Now().UTC().Round(0)
	return ro.w.endStep(ctx, ro.run, first, executor.Exit{}, why)
}

// passOver leaves a host out of the run, and records why. Either the host is unhealthy or silent, or too few others have its role.
func (ro *rolling) passOver(ctx context.Context, decision roll.Decision) error {
	h := &ro.fleet.Hosts[decision.Host]
	h.Stage = roll.NoTurn
	first := ro.turns[decision.Host].first
	ro.run.Steps[first].LeftOut = true

	why := ro.health[h.Name].Why
	if decision.Reason == roll.TooFew {
		ro.run.Steps[first].Cause = cause.TooFew
		why = ro.fleet.Blocker(decision, ro.health)
	} else if !h.Silent {
		ro.run.Steps[first].Cause = cause.Unhealthy
	}

	return ro.w.endStep(ctx, ro.run, first, executor.Exit{}, errors.New(why))
}
