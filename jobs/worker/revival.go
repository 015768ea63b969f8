package worker

import (
	"cmp"
	"context"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file starts a service that a host lost during the turn of another host. Such a start, or the restart of the service behind a lost
// site, is a revival. It is followed by a probation, in which the service must keep working. No turn runs meanwhile, because the host's
// own update may be what crashes the service.

// revive starts services that stopped on the failed hosts while another host was being changed, as far as alsbot may start them.
// It then watches them for a while (the probation), and halts the run if one doesn't last.
// hasWaited is true if it waited, so that the caller's observations are outdated.
func (ro *rolling) revive(ctx context.Context, failed []checkedHost) (hasWaited bool, err error) {
	var hosts []string
	for _, h := range failed {
		if slices.ContainsFunc(h.lost, baseline.Loss.IsOfService) {
			hosts = append(hosts, h.name)
		}
	}

	if ro.halted.Load() || len(hosts) == 0 {
		return false, nil
	}
	if len(ro.revivable(ctx, hosts)) == 0 {
		return false, nil
	}

	// A running turn may still keep away what the service needs, which would waste the service's only start.
	for len(ro.atWork) > 0 {
		hasWaited = true
		ro.awaitTurn()
	}

	// A large roll checks only a few hosts before a turn. Now all are inspected, so that hosts with the same trouble share one probation.
	due := ro.revivable(ctx, ro.run.Cluster.NodeNames())
	if goesOn, err := ro.mayStartTurns(ctx); !goesOn || err != nil {
		return false, err
	}
	if len(due) == 0 {
		return hasWaited, nil
	}
	if err := ro.recordRevivals(ctx, due); err != nil {
		return false, err
	}

	var orders []model.Step
	for _, p := range ro.probations() {
		orders = append(orders, roll.InspectProbe(p.name, baseline.StartCommand(p.watch.Baseline.Names()...)))
	}

	ro.runOnEach(ctx, orders) // The next observation shows what came of the orders.
	return true, ro.awaitProbations(ctx)
}

// runOnEach runs some probes from roll.InspectProbe, and returns their results by host. It runs none if the config now leads one of
// the hosts to another machine.
func (ro *rolling) runOnEach(ctx context.Context, probes []model.Step) map[string]model.Results {
	if len(probes) == 0 || ro.w.movedNode(*ro.run, probes) != "" {
		return nil
	}
	seen, _ := ro.w.Prober.Probe(ctx, ro.run.Cluster, probes) // The probes tolerate every failure.
	return seen.ByNode()
}

// bystander is a host that has passed its turn, or waits for it.
type bystander struct {
	name  string
	index int // index is the host's position in the fleet.
	watch *baseline.Watch
}

// watchBetweenTurns returns a watch that checks whether the host at an index still runs the services and sites in b, while other hosts
// are being changed. The watch knows which services alsbot has already started or restarted there.
func (ro *rolling) watchBetweenTurns(index int, b baseline.Baseline) *baseline.Watch {
	comparison := ro.comparisonOf(index)
	revivals := ro.revivalsOn(ro.fleet.Hosts[index].Name)

	watch := roll.WatchOf(ro.run.Cluster, comparison.Step, b)
	watch.Baseline.Sites = b.Sites // The host is in service.
	watch.StartedBefore = append(startedServices(revivals), baseline.HadStopped(&b, comparison.Services.Started)...)
	watch.RestartedBefore = baseline.Revived(revivals)
	return watch
}

// findBystanders returns those of some hosts that may have lost a service or a site through the change of another host, such as
// a database server. They are either finished or still waiting. Each comes with a watch for what it should be running.
func (ro *rolling) findBystanders(hosts []string) (bystanders []bystander) {
	for _, h := range ro.hostsThatPassed(hosts) {
		if ro.othersHaveWorkedAfter(ro.comparisonOf(h.index)) {
			bystanders = append(bystanders, bystander{h.name, h.index, ro.watchBetweenTurns(h.index, h.baseline)})
		}
	}

	for _, index := range ro.waitingHostIndexes(hosts) {
		if hasFailed := ro.run.Steps[ro.turns[index].first].HasFailed(); hasFailed {
			continue
		}

		// A waiting host's state hasn't been recorded yet, so the services and sites that the plan noted stand in for it.
		name := ro.fleet.Hosts[index].Name
		noted := baseline.Of(ro.run.Plan.Roll.NotedOn(name)...)
		noted.Sites = ro.run.Plan.Roll.SitesOn(name)
		bystanders = append(bystanders, bystander{name, index, ro.watchBetweenTurns(index, noted.BetweenTurns())})
	}

	return bystanders
}

// othersHaveWorkedAfter reports whether another host than the step's is being changed now, or has been since the step ended.
func (ro *rolling) othersHaveWorkedAfter(step *runs.StepRecord) bool {
	for i := len(ro.run.Steps) - 1; i >= 0; i-- {
		other := &ro.run.Steps[i]
		// The health check stands for the end of a host's change.
		endsOtherTurn := other.Step.Turn.Phase == turn.Healthy && other.Step.Turn.Node != step.Step.Turn.Node
		if endsOtherTurn && !other.Ended.Before(step.Ended) {
			return true
		}
	}
	return len(ro.atWork) > 0
}

// revivable inspects some hosts that aren't being changed, and returns the stopped services that alsbot may start there now.
// Such a service may have stopped because of another host's change.
func (ro *rolling) revivable(ctx context.Context, hosts []string) (due []baseline.Revival) {
	bystanders := ro.findBystanders(hosts)
	var probes []model.Step
	for _, h := range bystanders {
		probes = append(probes, h.inspectProbe())
	}

	seen := ro.runOnEach(ctx, probes)
	for _, h := range bystanders {
		for _, loss := range h.watch.Revivable(roll.ObservationOf(seen[h.name], h.name)) {
			due = append(due, baseline.Revival{Host: h.name, Loss: loss})
		}
	}

	return due
}

// inspectProbe returns the probe that reads what the host's watch needs.
func (b bystander) inspectProbe() model.Step {
	return roll.InspectProbe(b.name, baseline.InspectCommand(b.watch.Subjects()...))
}

// recordOfRevivals returns the step in which new revivals are stored: the last step of the first complete turn. That step exists,
// because a roll has bystanders only once a turn is complete.
func (ro *rolling) recordOfRevivals() *runs.StepRecord {
	index := slices.IndexFunc(ro.fleet.Hosts, func(h roll.Host) bool { return h.Stage == roll.Finished })
	return &ro.run.Steps[ro.turns[index].end-1]
}

// recordRevivals stores which services alsbot is about to start or restart on hosts outside their turns. It is called before the orders
// are sent, so that no crash of alsbot leads to a second order.
func (ro *rolling) recordRevivals(ctx context.Context, due []baseline.Revival) error {
	record := ro.recordOfRevivals()
	record.Services.Revivals = slices.Concat(record.Services.Revivals, due)
	return ro.w.putStep(ctx, ro.run.ID, *record)
}

// stepsWithRevivals returns the steps which record that alsbot started or restarted a service to bring it or its site back (a revival).
// It skips the hosts that are being changed, because other goroutines own their steps.
func (ro *rolling) stepsWithRevivals() (steps []*runs.StepRecord) {
	for index, turnSpan := range ro.turns {
		if ro.fleet.Hosts[index].Stage == roll.AtWork {
			continue
		}
		for i := turnSpan.first; i < turnSpan.end; i++ {
			if len(ro.run.Steps[i].Services.Revivals) > 0 {
				steps = append(steps, &ro.run.Steps[i])
			}
		}
	}
	return steps
}

// revivals returns the recorded starts and restarts with which alsbot tried to bring back a service or a site in this run.
// It skips those that are stored with a host that is being changed.
func (ro *rolling) revivals() (revivals []baseline.Revival) {
	for _, s := range ro.stepsWithRevivals() {
		revivals = append(revivals, s.Services.Revivals...)
	}
	return revivals
}

// revivalsOn returns the starts and restarts with which alsbot tried to bring back a service or a site on one host.
func (ro *rolling) revivalsOn(host string) (revivals []baseline.Revival) {
	for _, revival := range ro.revivals() {
		if revival.Host == host {
			revivals = append(revivals, revival)
		}
	}
	return revivals
}

// startedServices returns the services that alsbot started because they were down. It omits restarts that were meant to repair a site.
func startedServices(revivals []baseline.Revival) (services []string) {
	for _, revival := range revivals {
		// Service is set only for a site, and names the service behind it.
		if revival.Service == "" {
			services = append(services, revival.Loss.Name)
		}
	}
	return services
}

// probation is a host whose started services must still prove that they last.
type probation struct {
	bystander
	lost     []baseline.Loss
	answered time.Time // answered is when the host last answered an inspection.
}

// probations returns the hosts on which alsbot started or restarted a service to bring it back, and that have yet to prove that it keeps
// running. It finds them in the run's steps, so they survive a crash of alsbot.
func (ro *rolling) probations() (open []*probation) {
	var hosts []string
	lost := map[string][]baseline.Loss{}
	for _, revival := range ro.revivals() {
		if !revival.Lasted {
			hosts = append(hosts, revival.Host)
			lost[revival.Host] = append(lost[revival.Host], revival.Loss)
		}
	}

	for _, h := range ro.findBystanders(hosts) {
		h.watch = h.watch.OnProbation(lost[h.name])
		if baseline.OnlySites(lost[h.name]) {
			// Beside names the host whose change may have broken the sites.
			h.watch.Check.Beside = ro.lastChangedHost(checkedHost{name: h.name, index: h.index})
		}
		open = append(open, &probation{bystander: h, lost: lost[h.name], answered: time.Now()})
	}

	return open
}

// awaitProbations watches the services that alsbot started to bring them back, until each has run for long enough (its probation).
// If one stops again, or the run is cancelled, each host that is still being watched fails. After a crash of alsbot, the wait begins again.
func (ro *rolling) awaitProbations(ctx context.Context) error {
	open := ro.probations()
	if len(open) == 0 {
		return nil
	}

	clear(ro.checkedAt) // After the wait, all hosts need a new health check.
	if err := ro.w.remark(ctx, ro.run, probationRemark(open)); err != nil {
		return err
	}

	for len(open) > 0 {
		goesOn, err := ro.mayStartTurns(ctx)
		if err != nil {
			return err
		}
		if !goesOn {
			break
		}

		if open, err = ro.observe(ctx, open); err != nil {
			return err
		}
	}

	for _, p := range open {
		failed := checkedHost{name: p.name, index: p.index, lost: p.lost, beside: p.watch.Check.Beside}
		if err := ro.failOutsideTurns(ctx, failed); err != nil {
			return err
		}
	}

	return ro.w.remark(ctx, ro.run, "")
}

// observe inspects once each host on which a service that alsbot brought back must prove that it lasts (a probation). It then sleeps until
// the next inspection is due. It returns the probations that go on or that failed, and halts the run if one failed.
func (ro *rolling) observe(ctx context.Context, open []*probation) (remaining []*probation, err error) {
	waiting, stop := ro.driver.CancelOnDecision(ctx, ro.w.Ledger, *ro.run)
	defer stop()

	var probes []model.Step
	for _, p := range open {
		probes = append(probes, p.inspectProbe())
	}

	seen := ro.runOnEach(waiting, probes)
	if waiting.Err() != nil {
		return open, ctx.Err()
	}

	var lasted []string
	pause := baseline.ProbationPause
	for _, p := range open {
		wait := p.see(roll.ObservationOf(seen[p.name], p.name))
		switch {
		case wait > 0: // The probation goes on.
		case len(p.watch.Check.Lost) > 0:
			if len(p.watch.Check.LostServices()) > 0 { // A host that doesn't answer keeps the losses that it had.
				p.lost = p.watch.Check.Lost
			}
			ro.halted.Store(true)
		default:
			lasted = append(lasted, p.name)
			continue
		}

		pause = min(pause, wait)
		remaining = append(remaining, p)
	}

	if err := cmp.Or(ro.noteLasted(ctx, lasted), ro.recordRollHeartbeat(ctx)); err != nil {
		return remaining, err
	}

	if len(remaining) > 0 {
		sleep(waiting, pause)
	}
	return remaining, nil
}

// see judges one inspection of a host whose restarted services must prove that they last. It returns the time until the next inspection,
// or 0 if the result is clear. It ignores a short loss of contact, which says nothing about a service.
func (p *probation) see(observation baseline.Observation) time.Duration {
	// An observation without systemd units means that the host gave no answer.
	if observation.HasUnits() {
		p.answered = time.Now()
	} else if time.Since(p.answered) < p.watch.Patience+baseline.ProbationPause {
		return verifyPause
	}
	return p.watch.See(observation, time.Now()).Wait
}

// noteLasted records that the services which alsbot started or restarted on some hosts, to bring them back, have run for long enough.
func (ro *rolling) noteLasted(ctx context.Context, hosts []string) error {
	for _, s := range ro.stepsWithRevivals() {
		updated := slices.Clone(s.Services.Revivals)
		for i, revival := range updated {
			updated[i].Lasted = revival.Lasted || slices.Contains(hosts, revival.Host)
		}

		if slices.Equal(updated, s.Services.Revivals) {
			continue
		}

		s.Services.Revivals = updated
		if err := ro.w.putStep(ctx, ro.run.ID, *s); err != nil {
			return err
		}
	}

	return nil
}

// recordRollHeartbeat records that alsbot is still there while it waits between two hosts. Otherwise the wait would look as if alsbot had
// been down, and the next host would be refused. After a real absence it records nothing, so that the refusal stands.
func (ro *rolling) recordRollHeartbeat(ctx context.Context) error {
	if i := indexOfPhase(ro.run.Steps, turn.Others); i < 0 || ro.w.Rules.MaySendStep(*ro.run, i).Ends() {
		return nil
	}
	return ro.w.recordHeartbeat(ctx, ro.run.ID, ro.recordOfRevivals())
}

// probationRemark returns the text that tells people why a run waits: alsbot brought back services, and watches whether they last.
func probationRemark(open []*probation) string {
	var started []string
	for _, p := range open {
		for _, loss := range p.lost {
			started = append(started, loss.Subject()+" on "+p.name)
		}
	}

	if baseline.OnlySites(open[0].lost) {
		return "restarted the service behind " + prose.UpToThree(started) + ". The roll goes on after " +
			prose.Duration(open[0].watch.Observe) + " without a failure"
	}
	return "started " + prose.UpToThree(started) + ", which had stopped. The roll goes on after " +
		prose.Duration(open[0].watch.Observe) + " without a failure"
}

// remark stores the text that shows people why a run waits. The text "" removes an earlier remark.
func (w *Worker) remark(ctx context.Context, r *runs.Run, text string) error {
	defer w.Signal(r.ID)
	r.Remark = text
	return w.Ledger.AmendOutline(ctx, r.ID, func(stored *runs.Run) {
		if !stored.State.Final() {
			stored.Remark = text
		}
	})
}
