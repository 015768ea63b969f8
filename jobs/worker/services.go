package worker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/store"
)

// This file carries out the steps of a turn that inspect a plain host's services: the baseline, the guards and the comparison.

// serviceStep is one attempt at a lane's baseline or comparison. alsbot carries out such a step itself.
type serviceStep struct {
	*lane
	w      *Worker
	record *runs.StepRecord
}

// serviceWork does the work of a serviceStep, until waiting ends. It returns why the step fails, as a clause, or "" if the step
// succeeds.
type serviceWork func(s serviceStep, ctx, waiting context.Context) (why string, err error)

// runServiceStep carries out step i of a host, which records or compares its services, if the run may still send steps. work does that.
// If the step fails, no further host begins.
func (ro *rolling) runServiceStep(ctx context.Context, l *lane, i int, work serviceWork) error {
	begins, err := ro.w.maySend(ctx, &l.run, i)
	if begins && err == nil {
		err = ro.w.runOwnStep(ctx, l.driver, &l.run, i, func(waiting context.Context) (string, error) {
			return work(serviceStep{lane: l, w: ro.w, record: &l.run.Steps[i]}, ctx, waiting)
		})
	}

	if l.run.Steps[i].HasFailed() {
		ro.halted.Store(true)
	}
	return cmp.Or(ctx.Err(), err, ro.w.refresh(ctx, &l.run))
}

// runOnHost runs a command of package baseline on a host of a run. A failure is reported in the result.
func (w *Worker) runOnHost(ctx context.Context, r *runs.Run, host string, argv []string) model.Result {
	probes := []model.Step{roll.InspectProbe(host, argv)}
	if moved := w.movedNode(*r, probes); moved != "" {
		return model.Result{Key: probes[0].Key, Trouble: "the config has changed: " + moved}
	}
	seen, _ := w.Prober.Probe(ctx, r.Cluster, probes) // The probe tolerates every failure.
	return seen[0]
}

// observation runs an inspecting command on the step's host, and parses its output.
func (s serviceStep) observation(ctx context.Context, argv []string) baseline.Observation {
	return roll.ObservationIn(s.w.runOnHost(ctx, &s.run, s.record.Step.Node, argv))
}

// indexOfPhase returns the index of the first of a turn's steps that is in a phase, or -1.
func indexOfPhase(steps []runs.StepRecord, phase turn.Phase) int {
	return slices.IndexFunc(steps, func(s runs.StepRecord) bool { return s.Step.Turn.Phase == phase })
}

// checkOfPhase returns what a turn found out about its host's services in a phase. It is empty if the turn has no such step.
func checkOfPhase(steps []runs.StepRecord, phase turn.Phase) baseline.Check {
	if i := indexOfPhase(steps, phase); i >= 0 {
		return steps[i].Services
	}
	return baseline.Check{}
}

// takeBaseline records what runs on the host before it is changed (the baseline). If a service has only just started, it first waits to
// see whether that service lasts. It returns why the host can't be read, or "".
func (s serviceStep) takeBaseline(ctx, waiting context.Context) (why string, err error) {
	host := s.record.Step.Node
	var stored machine.State
	if err := s.w.Store.View(ctx, func(tx store.Tx) (err error) {
		stored, err = machinestore.Get(tx, machine.Name{Cluster: s.run.Request.Cluster, Node: host})
		return err
	}); err != nil {
		return "", err
	}

	plan := *s.run.Plan.Roll
	if indexOfPhase(s.run.Steps, turn.Work) < 0 { // The turn only brings its host back, so it doesn't restart the run's Unit.
		plan.Unit = ""
	}

	subjects := baseline.AllSites(s.run.Cluster.Roll.Ignore, plan.SitesOn(host))
	if len(subjects) > 0 {
		// The host asks each site several times, to find those that fail now and then.
		subjects = append(subjects, baseline.Repeatedly)
	}

	command := baseline.PrecheckCommand(append(strings.Fields(plan.Unit), subjects...)...)
	return await(waiting, s.record.Step.Patience, func() (string, bool, error) {
		observation := s.observation(waiting, command)
		if wait := observation.Immaturity(roll.RulesOf(s.run.Cluster)); wait > 0 && sleep(waiting, wait) {
			observation = s.observation(waiting, command)
		}

		inherited := stored.Left.Baseline // This is the baseline that the host failed in an earlier run, or nil.
		s.record.Services = roll.TakeBaseline(s.run.Cluster, plan, host, observation, inherited)
		if taken := s.record.Services.Baseline; taken != nil && inherited == nil {
			taken.NoteUnsteady(func(site string) bool { return stored.Services.IsUnsteady(site, time.Now()) })
		}
		// As long as the host gives no usable answer, it is asked again.
		return observation.Unread, true, nil
	})
}

// compare inspects a changed host until it is clear whether everything that ran before (the baseline) runs again. A watch judges each
// inspection, and may ask for services to be started or restarted. compare returns what is still lost, as a clause, or "".
func (s serviceStep) compare(ctx, waiting context.Context) (why string, err error) {
	before := checkOfPhase(s.run.Steps, turn.Baseline)
	if before.Baseline == nil {
		return "", nil
	}

	host := s.record.Step.Node
	watch := s.comparisonWatch(before)

	// The services' configs are tested again only if one of them is suspect.
	command := baseline.InspectCommand
	hasExemptUnits := slices.ContainsFunc(s.run.Steps, func(other runs.StepRecord) bool { return len(other.Step.Exempt) > 0 })
	if before.Inherited || hasExemptUnits {
		command = baseline.PrecheckCommand
	}

	isWhole := true // No inspection has found a service down so far.
	for {
		// The inactive units matter only once something is down. The quick inspection comes first, because usually nothing is down.
		var observation baseline.Observation
		if isWhole {
			observation = s.observation(waiting, baseline.OnlyActive(command(watch.Subjects()...)))
			isWhole = watch.Baseline.IsWhole(observation, watch.Ignore)
		}
		if !isWhole {
			observation = s.observation(waiting, command(watch.Subjects()...))
		}

		next := watch.See(observation, time.Now())
		s.noteOtherTurns(watch, host)
		if moved := s.w.findMovedServices(waiting, &s.run, host, watch.Check.Lost); len(moved) > 0 {
			watch.Settled = append(watch.Settled, moved...)
			next.Wait = time.Second // The watch decides again, without the services that other hosts took over.
		}

		if next.Wait == 0 {
			break
		}

		// The three kinds of repair are independent, so each gets its try.
		err := errors.Join(
			s.start(ctx, waiting, next.Start),
			s.retry(ctx, waiting, next.Retry),
			s.w.restartInTurn(ctx, waiting, s.lane, s.record, watch, next),
		)
		if err := cmp.Or(err, s.w.recordHeartbeat(ctx, s.run.ID, s.record)); err != nil {
			return "", err
		}

		if !sleep(waiting, next.Wait) {
			break
		}
	}

	if waiting.Err() == nil {
		s.record.Services = watch.Check
		why = s.w.explainLosses(waiting, &s.run, host, &s.record.Services)
	}

	return why, nil
}

// comparisonWatch returns the watch that decides whether a changed host again runs what it ran before. before contains that earlier state,
// and its Baseline must not be nil.
func (s serviceStep) comparisonWatch(before baseline.Check) *baseline.Watch {
	var endedBeforeReboot []baseline.Loss
	for _, other := range s.run.Steps {
		if other.Step.Turn.Phase == turn.Work {
			endedBeforeReboot = append(endedBeforeReboot, other.Services.Reported...)
		}
	}

	watch := s.watchOf(s.record, *before.Baseline)
	watch.Settled = endedBeforeReboot
	watch.Check.Started = s.record.Services.Started
	watch.Check.Retried = s.record.Services.Retried

	// The host is watched for a crash loop if it failed in an earlier run (Inherited), or is the first with a restart or a version.
	isUntried := func(trial string) bool { return !s.passedTrials[trial] }
	watch.IsTrial = func(restarted []string) bool {
		return before.Inherited || slices.ContainsFunc(trialsOf(s.run.Steps, restarted), isUntried)
	}
	return watch
}

// watchOf returns a watch that checks whether a lane's host runs the services and sites in b. The watch knows what this run has done to
// the host so far: starts, restarts, a reboot and changed packages. That includes what was done before a crash of alsbot.
func (l *lane) watchOf(comparison *runs.StepRecord, b baseline.Baseline) *baseline.Watch {
	watch := roll.WatchOf(l.run.Cluster, comparison.Step, b)
	watch.StartedBefore = startedServices(l.revived)
	watch.RestartedBefore = baseline.Revived(l.revived)
	watch.Check.Revivals = comparison.Services.Revivals

	for _, s := range l.run.Steps {
		watch.HasRebooted = watch.HasRebooted || s.Reboot.State == turn.Rebooted
		watch.Packages = append(watch.Packages, osupdates.ChangedBy(s.Step)...)
		if unit, isRestart := baseline.RestartedBy(s.Step.Argv); isRestart {
			watch.RestartedBefore = append(watch.RestartedBefore, unit)
		}
	}

	return watch
}

// comparesAfterFailure reports whether step i, which compares a host's services with their state before the change, runs although an
// earlier step failed. That is so after a refused reboot, a package that dpkg refused, a failed restart during a repair, or a stack
// that didn't start.
func comparesAfterFailure(r *runs.Run, steps []runs.StepRecord, i int) bool {
	isOpenComparison := steps[i].Step.Turn.Phase == turn.Compare && steps[i].Ended.IsZero()
	if !isOpenComparison || r.Cancel != nil {
		return false
	}

	return slices.ContainsFunc(steps, func(s runs.StepRecord) bool {
		// The installation is complete, and a service that it stopped must not wait for the refused reboot.
		onlyRebootFailed := s.Step.If != "" && s.Reboot.State == turn.Refused
		// The comparison shows whether anything has to be undone.
		onlyPackageRefused := osupdates.LeftDpkgWhole(s.Result())
		// The comparison shows what the restart cost or brought back.
		restartFailedInRepair := r.Plan.Roll.Rescues && osupdates.HasLostARestart(s.Result())
		// The comparison shows which containers are down, with their logs, also in the host's other stacks.
		_, isSwitch := stacks.SwitchedBy(s.Step)
		switchFailed := isSwitch && s.Exit != nil && s.HasFailed()

		return onlyRebootFailed || onlyPackageRefused || restartFailedInRepair || switchFailed
	})
}

// start starts some stopped services on the step's host. It records them first, so that no crash of alsbot leads to a second start.
func (s serviceStep) start(ctx, waiting context.Context, services []string) error {
	if len(services) == 0 {
		return nil
	}

	s.record.Services.Started = slices.Concat(s.record.Services.Started, services)
	if err := s.w.putStep(ctx, s.run.ID, *s.record); err != nil {
		return err
	}

	// The next observation shows what came of the order.
	s.w.runOnHost(waiting, &s.run, s.record.Step.Node, baseline.StartCommand(services...))
	return nil
}

// retry restarts some services and containers that don't work after the host's change. It records them first, so that no crash of alsbot
// leads to a second restart.
func (s serviceStep) retry(ctx, waiting context.Context, lost []baseline.Loss) error {
	if len(lost) == 0 {
		return nil
	}

	s.record.Services.Retried = slices.Concat(s.record.Services.Retried, lost)
	if err := s.w.putStep(ctx, s.run.ID, *s.record); err != nil {
		return err
	}

	// The next observation shows what came of the order.
	s.w.runOnHost(waiting, &s.run, s.record.Step.Node, baseline.RenewCommand(baseline.NamesOf(lost)...))
	return nil
}

// explainLosses collects evidence about what has stopped working on a host. It adds to check the journal of the first lost service, and
// the services behind the lost websites. It returns what is lost as a clause, or "" if nothing is.
func (w *Worker) explainLosses(ctx context.Context, r *runs.Run, host string, check *baseline.Check) string {
	if len(check.Lost) == 0 {
		return ""
	}

	if first := check.Lost[0]; first.HasLog() {
		const maxLines, maxLength = 20, 400
		lines := printed.Lines(w.runOnHost(ctx, r, host, baseline.JournalCommand(first.Name)).Output)
		for _, line := range lines[max(0, len(lines)-maxLines):] {
			check.Journal = append(check.Journal, printed.Printable(line, maxLength))
		}
	}

	if slices.ContainsFunc(check.LostServices(), baseline.IsSite) {
		check.Backends = w.inspectBehindSites(ctx, r, host).Backends(check.Lost)
	}
	return roll.LostClause("on "+host, check.Lost)
}

// findMovedServices returns those of a host's stopped services that other hosts have taken over, as under a cluster manager.
// It inspects the other hosts only if one of the services is of a kind that can move.
func (w *Worker) findMovedServices(ctx context.Context, r *runs.Run, host string, lost []baseline.Loss) []baseline.Loss {
	if !slices.ContainsFunc(lost, func(loss baseline.Loss) bool { return loss.MayHaveMoved }) {
		return nil
	}

	var probes []model.Step
	for _, other := range r.Cluster.NodeNames() {
		if other != host {
			probes = append(probes, roll.InspectProbe(other, baseline.OnlyActive(baseline.InspectCommand())))
		}
	}

	if len(probes) == 0 || w.movedNode(*r, probes) != "" {
		return nil
	}

	seen, _ := w.Prober.Probe(ctx, r.Cluster, probes) // The probes tolerate every failure.
	return roll.Moves(r.Plan.Roll, lost, seen, time.Since(r.Started)+time.Second)
}

// checkGuard inspects a host just before step i, if the step's Guard asks for that. If a service wouldn't start again, for example because
// its config is broken, the Guard says what follows. The host's change stops, the reboot is skipped, or the service isn't restarted.
// begins is false if checkGuard ended the step, or if the run was cancelled.
func (w *Worker) checkGuard(ctx context.Context, r *runs.Run, i int) (begins bool, err error) {
	s := &r.Steps[i]
	before := checkOfPhase(r.Steps, turn.Baseline)
	if s.Step.Guard == "" || s.Sent || before.Baseline == nil {
		return true, nil
	}

	risks := before.RestartRisks
	if baselineIsFresh := r.Steps[i-1].Step.Turn.Phase == turn.Baseline; !baselineIsFresh {
		risks = w.inspectForGuard(ctx, r, s, before)
	}

	// Somebody may have cancelled the run during the inspection.
	if err := cmp.Or(ctx.Err(), w.refresh(ctx, r)); err != nil {
		return false, err
	}

	s.Services.RestartRisks = roll.BlockingRisks(*r.Plan.Roll, s.Step, risks)
	switch {
	case r.Cancel != nil:
		return false, nil
	case len(s.Services.RestartRisks) == 0: // Nothing blocks the step.
	case s.Step.Guard == turn.StopsTurn:
		return false, w.withhold(ctx, r, i, errors.New("it wasn't sent, because a service wouldn't start again"))
	case s.Step.Guard == turn.SkipsReboot:
		s.Started = time.Now().UTC().Round(0)
		s.Reboot.State = turn.Withheld
		return false, w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
	}

	for _, risk := range s.Services.RestartRisks {
		s.Step.Exempt = slices.Concat(s.Step.Exempt, risk.Units)
	}

	return true, nil
}

// inspectForGuard inspects a host just before the step s, and returns the reasons why services wouldn't start again, such as a broken
// config. It also notes in s what the later comparison of the services needs to know. before is the host's state before its change.
func (w *Worker) inspectForGuard(ctx context.Context, r *runs.Run, s *runs.StepRecord, before baseline.Check) []baseline.RestartRisk {
	command := baseline.PrecheckCommand(subjectsBeforeRestart(before)...)
	if s.Step.Guard == turn.ExemptsUnits { // Only running services can block a restart.
		command = baseline.OnlyActive(command)
	}

	observation := roll.ObservationIn(w.runOnHost(ctx, r, s.Step.Node, command))
	if !observation.HasUnits() { // The host gave no answer, so the restart risks of the baseline still hold.
		return before.RestartRisks
	}

	risks := observation.RestartRisks(roll.RulesOf(r.Cluster))
	noteBeforeRestart(r, s, before, observation)

	if s.Step.Reboots { // After the reboot, nothing would show that a container had ended by itself.
		_, reported := before.Baseline.Compare(observation, r.Cluster.Roll.Ignore)
		s.Services.Reported = slices.DeleteFunc(reported, func(loss baseline.Loss) bool { return loss.Kind != baseline.Ended })
	}

	return risks
}

// sleep waits, and returns false if ctx has ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
