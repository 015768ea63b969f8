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

// This file starts a service that a host has lost during the turn of another host, and waits for its probation, or for that of a site
// whose service was restarted. No turn is at work meanwhile, because the host's own update may be what crashes the service.

// revive starts the lost services that alsbot may start, if one of some hosts has such a service, and waits for their probation.
// It returns true if it has waited, so that the caller's looks are outdated. The roll is halted if a service hasn't lasted.
func (ro *rolling) revive(ctx context.Context, failed []checkedHost) (hasWaited bool, err error) {
	var hosts []string
	for _, h := range failed {
		if slices.ContainsFunc(h.lost, baseline.Loss.IsOfService) {
			hosts = append(hosts, h.name)
		}
	}

	if ro.halted.Load() || len(hosts) == 0 || len(ro.revivable(ctx, hosts)) == 0 {
		return false, nil
	}

	// A turn at work may still keep away what the service needs, and would waste the one start.
	for len(ro.atWork) > 0 {
		hasWaited = true
		ro.awaitTurn()
	}

	// A large roll checks only a few hosts before a turn. All that have the same trouble share one probation.
	due := ro.revivable(ctx, ro.run.Cluster.NodeNames())
	if open, err := ro.isOpen(ctx); !open || err != nil {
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

	ro.askEach(ctx, orders) // The next look shows what came of them.
	return true, ro.awaitProbations(ctx)
}

// askEach runs some probes from roll.InspectProbe, and returns their results by host. It runs none if one of the hosts has moved.
func (ro *rolling) askEach(ctx context.Context, probes []model.Step) map[string]model.Results {
	if len(probes) == 0 || ro.w.movedNode(*ro.run, probes) != "" {
		return nil
	}
	seen, _ := ro.w.Prober.Probe(ctx, ro.run.Cluster, probes) // The probes tolerate every failure.
	return seen.ByNode()
}

// bystander is a host that has passed its turn, or waits for it.
type bystander struct {
	name  string
	host  int // host is its index in the fleet.
	watch *baseline.Watch
}

// watchBetweenTurns returns the watch for one of the fleet's hosts outside its turn.
func (ro *rolling) watchBetweenTurns(host int, b baseline.Baseline) *baseline.Watch {
	compared, revivals := ro.comparisonOf(host), ro.revivalsOn(ro.fleet.Hosts[host].Name)
	watch := roll.WatchOf(ro.run.Cluster, compared.Step, b)
	watch.Baseline.Sites = b.Sites // The host is in service.
	watch.StartedBefore = append(startedBy(revivals), baseline.HadStopped(&b, compared.Services.Started)...)
	watch.RestartedBefore = baseline.Revived(revivals)
	return watch
}

// bystandersAmong returns those of some hosts that the turn of another host may have cost a service or a site.
func (ro *rolling) bystandersAmong(hosts []string) (all []bystander) {
	for _, h := range ro.passedAmong(hosts) {
		if ro.othersHaveWorkedAfter(ro.comparisonOf(h.index)) {
			all = append(all, bystander{h.name, h.index, ro.watchBetweenTurns(h.index, h.baseline)})
		}
	}

	for _, host := range ro.waitingAmong(hosts) {
		if name := ro.fleet.Hosts[host].Name; !ro.run.Steps[ro.turns[host].first].Bad() {
			b := baseline.Of(ro.run.Plan.Roll.NotedOn(name)...)
			b.Sites = ro.run.Plan.Roll.SitesOn(name)
			all = append(all, bystander{name, host, ro.watchBetweenTurns(host, b.BetweenTurns())})
		}
	}

	return all
}

// othersHaveWorkedAfter reports whether the turn of another host has been at work since a step ended.
func (ro *rolling) othersHaveWorkedAfter(own *runs.StepRecord) bool {
	for i := len(ro.run.Steps) - 1; i >= 0; i-- {
		s := &ro.run.Steps[i]
		if at := s.Step.Turn; at.Phase == turn.Healthy && at.Node != own.Step.Turn.Node && !s.Ended.Before(own.Ended) {
			return true
		}
	}
	return len(ro.atWork) > 0
}

// revivable looks at some hosts, and returns the starts that are due there.
func (ro *rolling) revivable(ctx context.Context, hosts []string) (due []baseline.Revival) {
	bystanders := ro.bystandersAmong(hosts)
	var probes []model.Step
	for _, h := range bystanders {
		probes = append(probes, h.observation())
	}

	seen := ro.askEach(ctx, probes)
	for _, h := range bystanders {
		for _, loss := range h.watch.Revivable(roll.ObservationOf(seen[h.name], h.name)) {
			due = append(due, baseline.Revival{Host: h.name, Loss: loss})
		}
	}

	return due
}

func (h bystander) observation() model.Step {
	return roll.InspectProbe(h.name, baseline.InspectCommand(h.watch.Subjects()...))
}

// recordOfRevivals returns the step that keeps new revivals. A roll has bystanders only once a turn is complete.
func (ro *rolling) recordOfRevivals() *runs.StepRecord {
	host := slices.IndexFunc(ro.fleet.Hosts, func(h roll.Host) bool { return h.Stage == roll.Finished })
	return &ro.run.Steps[ro.turns[host].end-1]
}

func (ro *rolling) recordRevivals(ctx context.Context, due []baseline.Revival) error {
	record := ro.recordOfRevivals()
	record.Services.Revivals = slices.Concat(record.Services.Revivals, due)
	return ro.w.putStep(ctx, ro.run.ID, *record)
}

// withRevivals returns the steps of the complete turns that have revivals on record.
func (ro *rolling) withRevivals() (steps []*runs.StepRecord) {
	for host, at := range ro.turns {
		for i := at.first; i < at.end && ro.fleet.Hosts[host].Stage != roll.AtWork; i++ {
			if len(ro.run.Steps[i].Services.Revivals) > 0 {
				steps = append(steps, &ro.run.Steps[i])
			}
		}
	}
	return steps
}

// revivals returns all that those steps have.
func (ro *rolling) revivals() (all []baseline.Revival) {
	for _, s := range ro.withRevivals() {
		all = append(all, s.Services.Revivals...)
	}
	return all
}

func (ro *rolling) revivalsOn(host string) []baseline.Revival {
	return slices.DeleteFunc(ro.revivals(), func(r baseline.Revival) bool { return r.Host != host })
}

// startedBy returns the services that some revivals have found down.
func startedBy(all []baseline.Revival) (services []string) {
	for _, r := range all {
		if r.Service == "" {
			services = append(services, r.Loss.Name)
		}
	}
	return services
}

// probation is a host whose started services have yet to last.
type probation struct {
	bystander
	lost     []baseline.Loss
	answered time.Time
}

// probations returns those that are open according to the run's steps.
func (ro *rolling) probations() (open []*probation) {
	var hosts []string
	lost := map[string][]baseline.Loss{}
	for _, r := range ro.revivals() {
		if !r.Lasted {
			hosts = append(hosts, r.Host)
			lost[r.Host] = append(lost[r.Host], r.Loss)
		}
	}

	for _, h := range ro.bystandersAmong(hosts) {
		h.watch = h.watch.OnProbation(lost[h.name])
		if baseline.OnlySites(lost[h.name]) {
			h.watch.Check.Beside = ro.lastAtWork(checkedHost{name: h.name, index: h.host})
		}
		open = append(open, &probation{bystander: h, lost: lost[h.name], answered: time.Now()})
	}

	return open
}

// awaitProbations waits until each started service has lasted. After a crash of alsbot, the probations begin anew. If one fails,
// or the run is cancelled, each host whose probation is still open fails with its losses.
func (ro *rolling) awaitProbations(ctx context.Context) error {
	open := ro.probations()
	if len(open) == 0 {
		return nil
	}

	clear(ro.checkedAt)
	if err := ro.w.remark(ctx, ro.run, probationRemark(open)); err != nil {
		return err
	}

	for len(open) > 0 {
		goesOn, err := ro.isOpen(ctx)
		if goesOn {
			open, err = ro.observe(ctx, open)
		}
		if err != nil {
			return err
		}
		if !goesOn {
			break
		}
	}

	for _, p := range open {
		if err := ro.failOutsideTurns(ctx, checkedHost{name: p.name, index: p.host, lost: p.lost, beside: p.watch.Check.Beside}); err != nil {
			return err
		}
	}

	return ro.w.remark(ctx, ro.run, "")
}

// observe takes one look at each probation, and waits for the time of the next. It returns those that haven't ended well, and halts
// the roll if one has failed.
func (ro *rolling) observe(ctx context.Context, open []*probation) (left []*probation, err error) {
	waiting, stop := ro.driver.CancelOnDecision(ctx, ro.w.Ledger, *ro.run)
	defer stop()

	var probes []model.Step
	for _, p := range open {
		probes = append(probes, p.observation())
	}

	seen := ro.askEach(waiting, probes)
	if waiting.Err() != nil {
		return open, ctx.Err()
	}

	var lasted []string
	pause := baseline.ProbationPause
	for _, p := range open {
		wait := p.see(roll.ObservationOf(seen[p.name], p.name))
		switch {
		case wait > 0:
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
		left = append(left, p)
	}

	if err = cmp.Or(ro.noteLasted(ctx, lasted), ro.noteAttendance(ctx)); err == nil && len(left) > 0 {
		sleep(waiting, pause)
	}
	return left, err
}

// see returns the time until the next look, or 0 if the watch has its result. A short loss of contact says nothing about a service.
func (p *probation) see(look baseline.Observation) time.Duration {
	if look.HasUnits() {
		p.answered = time.Now()
	} else if time.Since(p.answered) < p.watch.Patience+baseline.ProbationPause {
		return verifyPause
	}
	return p.watch.See(look, time.Now()).Wait
}

// noteLasted records that the probations of some hosts have ended well.
func (ro *rolling) noteLasted(ctx context.Context, hosts []string) error {
	for _, s := range ro.withRevivals() {
		now := slices.Clone(s.Services.Revivals)
		for i, r := range now {
			now[i].Lasted = r.Lasted || slices.Contains(hosts, r.Host)
		}

		if slices.Equal(now, s.Services.Revivals) {
			continue
		}

		s.Services.Revivals = now
		if err := ro.w.putStep(ctx, ro.run.ID, *s); err != nil {
			return err
		}
	}

	return nil
}

// noteAttendance keeps the gate from taking a probation for an absence of alsbot. After a real absence, the gap stays on record.
func (ro *rolling) noteAttendance(ctx context.Context) error {
	if i := inPhase(ro.run.Steps, turn.Others); i < 0 || ro.w.Rules.MaySendStep(*ro.run, i).Ends() {
		return nil
	}
	return ro.w.recordHeartbeat(ctx, ro.run.ID, ro.recordOfRevivals())
}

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

// remark shows people why a run waits.
func (w *Worker) remark(ctx context.Context, r *runs.Run, text string) error {
	defer w.Signal(r.ID)
	r.Remark = text
	return w.Ledger.AmendOutline(ctx, r.ID, func(now *runs.Run) {
		if !now.State.Final() {
			now.Remark = text
		}
	})
}
