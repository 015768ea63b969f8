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
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
)

// This file starts the turns of a guarded roll. roll.Fleet.Next chooses the node, and the gate decides whether any may go.
//
// Nothing of this is stored, apart from the steps. After a crash, the steps say which turns have begun, and all nodes are checked again.

const (
	// healthHolds is how long a node's last check counts. In a small cluster, all nodes are checked before each turn.
	healthHolds = 5 * time.Minute
	// recentHosts is how many of the hosts that finished last are checked before each turn. A bad update shows there first.
	recentHosts = 3
)

// span is the place of a turn, or of another part, among the steps of its run: from first up to end.
type span struct{ first, end int }

// rolling is a guarded roll that is under way.
type rolling struct {
	*lanes
	fleet roll.Fleet
	turns []span // turns has the turn of each of the fleet's first hosts. The other hosts have none.
	// hostOf has the index in the fleet of the host whose turn begins at an index of the run's steps.
	hostOf map[int]int

	checklist roll.Checklist
	health    map[string]roll.Health
	checkedAt map[string]time.Time
	finished  []string // finished has the nodes whose turns this attempt has completed, the latest last.

	suspects  []suspect.Update
	delegates delegateLocks
	// survived has the trials that hosts have passed: see trialsOf. It is replaced and never changed, because lanes share it.
	survived map[string]bool
	// turnsAtWork has the name of each host whose turn is at work as a key, with the turn's phase. The lanes share it.
	turnsAtWork sync.Map
	// sitesAwaited has the hosts whose lost sites have had their wait since the last turn ended.
	sitesAwaited map[string]bool
	// noTurnFollows is closed once no further turn will begin, which ends the pauses.
	noTurnFollows chan struct{}
	endPauses     func()
}

// isTurn reports whether a step of a run belongs to a turn of a guarded roll.
func isTurn(r *runs.Run, i int) bool { return r.Plan.Roll != nil && r.Steps[i].Step.Turn.Node != "" }

// roll runs the turns that the steps from first up to end consist of. It returns when no turn is at work, and none can begin.
func (w *Worker) roll(ctx context.Context, d *driver.Driver, r *runs.Run, first, end int, ahead *readAhead) (*lostStep, error) {
	ro := &rolling{
		lanes: w.newLanes(d, r), fleet: roll.FleetOf(r.Cluster, *r.Plan), hostOf: map[int]int{},
		checklist: roll.ChecklistOf(r.Cluster, r.Plan.Health), health: map[string]roll.Health{}, checkedAt: map[string]time.Time{},
		delegates: delegateLocksOf(r), noTurnFollows: make(chan struct{}), sitesAwaited: map[string]bool{},
	}
	ro.endPauses = sync.OnceFunc(func() { close(ro.noTurnFollows) })
	for i := first; i < end; i++ {
		if i == first || r.Steps[i].Step.Turn.Node != r.Steps[i-1].Step.Turn.Node {
			ro.hostOf[i] = len(ro.turns)
			ro.turns = append(ro.turns, span{first: i})
		}
		ro.turns[len(ro.turns)-1].end = i + 1
	}

	if err := ro.readSuspects(ctx); err != nil {
		return nil, err
	}
	// A turn that an earlier attempt has left may turn out to have failed, so it ends before any new one begins.
	ro.resumeTurns(ctx)
	for len(ro.atWork) > 0 {
		ro.awaitTurn()
	}
	if err := ro.awaitProbations(ctx); err != nil {
		return ro.lost, err
	}
	for {
		if err := ro.startTurns(ctx); err != nil {
			ro.err = cmp.Or(ro.err, err)
			ro.halted.Store(true)
		}
		if len(ro.atWork) == 0 {
			if ro.lost == nil && ro.err == nil {
				ro.err = ro.checkAtTheEnd(ctx)
			}
			return ro.lost, ro.err
		}
		// A few hosts are read as fast as one, and a step after the roll might change them.
		if len(ro.finished) > model.FewHosts && end == len(r.Steps) && !ro.halted.Load() && !ro.hasWaitingHost() {
			ahead.begin(ctx, w, r, ro.finished)
		}
		ro.awaitTurn()
	}
}

// resumeTurns notes which turns earlier attempts have completed, and goes on with those that they have begun.
func (ro *rolling) resumeTurns(ctx context.Context) {
	skipped := ro.run.Skipped()
	for host, at := range ro.turns {
		steps := ro.run.Steps[at.first:at.end]
		begun := slices.ContainsFunc(steps, func(s runs.StepRecord) bool {
			return s.Step.Turn.Phase != turn.Others && (s.Sent || !s.Ended.IsZero())
		})
		left := hasHiddenSitesPending(steps)
		for i, s := range steps {
			left = left || isLeft(s, skipped[at.first+i]) || comparesAfterFailure(ro.run, steps, i)
		}

		switch {
		case steps[0].LeftOut:
			ro.fleet.Hosts[host].Stage = roll.NoTurn
		case begun && left:
			ro.startTurn(ctx, host)
		case begun:
			ro.fleet.Finish(host) // If the turn has failed, the roll is halted, and nobody asks the fleet.
			ro.noteTrials(steps)
		}
	}
}

func (ro *rolling) hasWaitingHost() bool {
	return slices.ContainsFunc(ro.fleet.Hosts, func(h roll.Host) bool { return h.Stage == roll.Waiting })
}

// awaitTurn waits until a turn has ended, and notes all that have.
func (ro *rolling) awaitTurn() {
	if ro.halted.Load() || !ro.hasWaitingHost() {
		ro.endPauses()
	}
	ro.noteEnd(ro.awaitEnd())
	ro.noteEndedTurns()
}

func (ro *rolling) noteEndedTurns() {
	for l := ro.justEnded(); l != nil; l = ro.justEnded() {
		ro.noteEnd(l)
	}
}

// noteEnd counts a lane's host as healthy. If its turn has failed instead, the roll is halted, and nobody asks the fleet.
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

// startTurns starts as many turns as there is room for. If none is at work and none can begin, it waits a little for the nodes to
// recover, and then stops the roll.
func (ro *rolling) startTurns(ctx context.Context) error {
	var blockedSince time.Time
	for {
		if open, err := ro.isOpen(ctx); !open || err != nil {
			return err
		}

		next := ro.fleet.Next()
		if next.Reason == roll.Complete || next.Reason == roll.Busy {
			return nil
		}

		if next.Reason == roll.MayGo && ro.fleet.Hosts[next.Host].Returns { // Bringing a node back needs nobody's leave.
			ro.startTurn(ctx, next.Host)
			continue
		}

		began := time.Now().UTC().Round(0)
		checked, err := ro.checkBeforeTurns(ctx, next.Host)
		if errors.Is(err, errOutdated) {
			blockedSince = time.Time{}
			continue
		}
		if err != nil {
			return err
		}

		ro.noteEndedTurns()
		if open, err := ro.isOpen(ctx); !open || err != nil {
			return err
		}

		next = ro.startChecked(ctx, checked, began)
		switch {
		case next.Reason == roll.MayGo: // The node that may go has yet to be checked.
			continue
		case len(ro.atWork) > 0, next.Reason == roll.Complete:
			return nil
		}

		blockedSince = cmp.Or(blockedSince, began)
		patience := ro.run.Steps[ro.turns[next.Host].first].Step.Patience
		if next.Reason == roll.Relapsed && ro.run.Plan.Roll.Compares {
			patience = max(patience, ro.recoveryPatience())
		}

		if time.Since(blockedSince) <= patience {
			ro.driver.Sleep(ctx, verifyPause)
			continue
		}

		if !ro.fleet.LeavesOut(next) {
			return ro.stop(ctx, next.Host, errors.New(ro.fleet.Blocker(next, ro.health)))
		}

		for ; ro.fleet.LeavesOut(next); next = ro.fleet.Next() {
			if err := ro.passOver(ctx, next); err != nil {
				return err
			}
		}
	}
}

// isOpen reports whether new turns may begin, as far as the run itself is concerned.
func (ro *rolling) isOpen(ctx context.Context) (bool, error) {
	if err := cmp.Or(ctx.Err(), ro.w.refresh(ctx, ro.run)); err != nil {
		return false, err
	}
	// A step that has lost contact, or has exceeded its time limit, will probably fail.
	inDoubt := len(ro.run.Troubled) > 0 && len(ro.atWork) > 0
	return !ro.halted.Load() && ro.run.Cancel == nil && !inDoubt, nil
}

// errOutdated says that a check before a turn has waited for a lost service or site, and has to be made anew.
var errOutdated = errors.New("the check of the hosts is outdated")

// checkBeforeTurns checks the nodes whose health matters for the next turns, and asks the gate. It returns the nodes for whose
// turns that is enough. If no turn may begin any more, it stops the roll at the turn of the host next.
func (ro *rolling) checkBeforeTurns(ctx context.Context, next int) (ready []string, err error) {
	if begins, err := ro.w.maySend(ctx, ro.run, ro.turns[next].first); !begins || err != nil {
		ro.halted.Store(true)
		return nil, err
	}
	checked, ready := ro.dueForCheck()
	passed := ro.passedAmong(checked)
	waiting := ro.waitingAmong(checked)
	probes := slices.Concat(ro.checklist.Probes(checked...), inspectProbes(passed), ro.glancesAt(waiting))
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
	failed, relapsed := ro.failedAmong(waiting, seen), ro.relapsedAmong(ctx, passed, seen)
	if hasWaited, err := ro.awaitReturn(ctx, slices.Concat(failed, relapsed)); hasWaited || err != nil {
		return nil, cmp.Or(err, errOutdated)
	}
	if err := ro.failOutsideTurns(ctx, withoutLostSites(failed)...); err != nil || ro.halted.Load() {
		return nil, err
	}
	maps.Copy(ro.health, ro.checklist.Read(seen, checked...))
	for _, h := range withoutLostSites(relapsed) {
		if ro.health[h.name].Why == "" {
			ro.health[h.name] = roll.Health{Why: roll.LostClause("there", h.lost)}
		}
	}
	for _, node := range checked {
		ro.checkedAt[node] = began
	}
	// A host that has failed may not be the only one, and changes who may go.
	hasFailed := func(h roll.Host) bool { return h.Stage != roll.AtWork && !h.Unhealthy && ro.health[h.Name].Why != "" }
	if len(ready) < len(checked) && slices.ContainsFunc(ro.fleet.Hosts, hasFailed) {
		ready = nil
	}
	ro.fleet.See(ro.health)
	if err := ro.stopIfSuspect(ctx, next); err != nil || ro.halted.Load() {
		return nil, err
	}

	// The gate is asked last, so that its answer is new when a node leaves service.
	ans, err := ro.w.Recheck.Queues.ConsultGate(ctx, *ro.run, gate.NextNode, gate.Found{})
	if err == nil && ans.Ends() {
		return nil, ro.stop(ctx, next, errors.New(ans.Why))
	}
	return ready, err
}

// stopIfSuspect stops the roll at the turn of a host if one of its updates has become suspect in another cluster since the plan.
func (ro *rolling) stopIfSuspect(ctx context.Context, next int) error {
	err := ro.readSuspects(ctx)
	for _, u := range suspect.Among(*ro.run.Plan, ro.suspects) {
		if u.Since.After(ro.run.Cluster.Now) {
			ro.run.Steps[ro.turns[next].first].Cause = cause.Suspect
			return ro.stop(ctx, next, &model.Refusal{Text: u.Clause(), Next: u.HowToResume()})
		}
	}
	return err
}

// dueForCheck returns the nodes to check before the next turns: those that would go, their role mates, those that finished last,
// those with a revival, and those whose last check is too old. If none would go, it adds the nodes that are in the way.
// ready has those that may then go.
func (ro *rolling) dueForCheck() (nodes, ready []string) {
	ready = ro.fleet.WouldGo()
	due := slices.Concat(ready, ro.fleet.MatesOf(ready), ro.finished[max(0, len(ro.finished)-recentHosts):])
	for _, r := range ro.revivals() {
		due = append(due, r.Host)
	}

	checksAll := len(ro.fleet.Hosts) <= model.FewHosts || !ro.run.Cluster.IsHosts()
	for _, h := range ro.fleet.Hosts {
		countsForNothing := h.Skipped && len(h.Roles) == 0
		if h.Stage == roll.AtWork || countsForNothing {
			continue
		}
		outdated := time.Since(ro.checkedAt[h.Name]) > healthHolds
		if checksAll || outdated || (len(ready) == 0 && h.Unhealthy) || slices.Contains(due, h.Name) {
			nodes = append(nodes, h.Name)
		}
	}

	if checksAll {
		return nodes, nodes
	}
	return nodes, ready
}

// startChecked starts the turns that may begin, as long as their nodes have just been checked. It returns the first decision that it
// hasn't carried out.
func (ro *rolling) startChecked(ctx context.Context, checked []string, began time.Time) roll.Decision {
	for {
		next := ro.fleet.Next()
		if next.Reason != roll.MayGo || !slices.Contains(checked, ro.fleet.Hosts[next.Host].Name) {
			return next
		}
		if check := &ro.run.Steps[ro.turns[next.Host].first]; check.Step.Turn.Phase == turn.Others {
			*check = runs.StepRecord{Step: check.Step, ID: check.ID, Blob: check.Blob, Sent: true, Exit: new(int),
				Started: began, Ended: time.Now().UTC().Round(0), Unhealthy: ro.fleet.Hosts[next.Host].Unhealthy}
		}
		ro.startTurn(ctx, next.Host)
	}
}

// stop records in the first step of a waiting turn why no further turn begins. The turns at work go on.
func (ro *rolling) stop(ctx context.Context, host int, why error) error {
	ro.halted.Store(true)
	first := ro.turns[host].first
	ro.run.Steps[first].Started = time.Now().UTC().Round(0)
	return ro.w.endStep(ctx, ro.run, first, executor.Exit{}, why)
}

// passOver records that a host gets no turn, because it is unfit or its role can't spare it.
func (ro *rolling) passOver(ctx context.Context, d roll.Decision) error {
	h := &ro.fleet.Hosts[d.Host]
	h.Stage = roll.NoTurn
	first := ro.turns[d.Host].first
	ro.run.Steps[first].LeftOut = true
	why := ro.health[h.Name].Why
	if d.Reason == roll.TooFew {
		ro.run.Steps[first].Cause = cause.TooFew
		why = ro.fleet.Blocker(d, ro.health)
	} else if !h.Silent {
		ro.run.Steps[first].Cause = cause.Unhealthy
	}

	return ro.w.endStep(ctx, ro.run, first, executor.Exit{}, errors.New(why))
}
