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
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/store"
)

// This file carries out the steps of a turn that look at a plain host's services: the baseline, the guards and the comparison.

// ownStep is one attempt at a step of a lane that alsbot carries out itself.
type ownStep struct {
	*lane
	w      *Worker
	record *runs.StepRecord
}

// ownWork does the work of an ownStep, until waiting ends. It returns, as a clause, why the step fails; "" if it doesn't.
type ownWork func(s ownStep, ctx, waiting context.Context) (why string, err error)

// runOwnStep carries out step i of a lane.
func (ro *rolling) runOwnStep(ctx context.Context, l *lane, i int, work ownWork) error {
	begins, err := ro.w.maySend(ctx, &l.run, i)
	if begins && err == nil {
		err = ro.w.runOwnStep(ctx, l.driver, &l.run, i, func(waiting context.Context) (string, error) {
			return work(ownStep{lane: l, w: ro.w, record: &l.run.Steps[i]}, ctx, waiting)
		})
	}
	if l.run.Steps[i].Bad() {
		ro.halted.Store(true)
	}
	return cmp.Or(ctx.Err(), err, ro.w.refresh(ctx, &l.run))
}

// ask runs a command of package baseline on a host of a run. The result says what has gone wrong, if anything.
func (w *Worker) ask(ctx context.Context, r *runs.Run, host string, argv []string) model.Result {
	probes := []model.Step{roll.InspectProbe(host, argv)}
	if moved := w.movedNode(*r, probes); moved != "" {
		return model.Result{Key: probes[0].Key, Trouble: "the config has changed: " + moved}
	}
	seen, _ := w.Prober.Probe(ctx, r.Cluster, probes) // The probe tolerates every failure.
	return seen[0]
}

func (s ownStep) observation(ctx context.Context, argv []string) baseline.Observation {
	return roll.ObservationIn(s.w.ask(ctx, &s.run, s.record.Step.Node, argv))
}

// inPhase returns the index of the first of a turn's steps that is in a phase, or -1.
func inPhase(steps []runs.StepRecord, phase turn.Phase) int {
	return slices.IndexFunc(steps, func(s runs.StepRecord) bool { return s.Step.Turn.Phase == phase })
}

// checkIn returns what a turn has found out in a phase. It is empty if the turn has no such step.
func checkIn(steps []runs.StepRecord, phase turn.Phase) baseline.Check {
	if i := inPhase(steps, phase); i >= 0 {
		return steps[i].Services
	}
	return baseline.Check{}
}

// takeBaseline records what runs on the host. If a service has only just started, it first waits to see whether that one lasts.
func (s ownStep) takeBaseline(ctx, waiting context.Context) (why string, err error) {
	host := s.record.Step.Node
	var known machine.State
	if err := s.w.Store.View(ctx, func(tx store.Tx) (err error) {
		known, err = machinestore.Get(tx, machine.Name{Cluster: s.run.Request.Cluster, Node: host})
		return err
	}); err != nil {
		return "", err
	}

	plan := *s.run.Plan.Roll
	if inPhase(s.run.Steps, turn.Work) < 0 { // The turn only brings its host back, and restarts nothing.
		plan.Unit = ""
	}

	subjects := baseline.AllSites(s.run.Cluster.Roll.Ignore, plan.SitesOn(host))
	if len(subjects) > 0 {
		subjects = append(subjects, baseline.Repeatedly)
	}

	command := baseline.PrecheckCommand(append(strings.Fields(plan.Unit), subjects...)...)
	return await(waiting, s.record.Step.Patience, func() (string, bool, error) {
		look := s.observation(waiting, command)
		if wait := look.Immaturity(roll.RulesOf(s.run.Cluster)); wait > 0 && sleep(waiting, wait) {
			look = s.observation(waiting, command)
		}
		s.record.Services = roll.TakeBaseline(s.run.Cluster, plan, host, look, known.Left.Baseline)
		if b := s.record.Services.Baseline; b != nil && known.Left.Baseline == nil {
			b.NoteUnsteady(func(site string) bool { return known.Services.IsUnsteady(site, time.Now()) })
		}
		return look.Unread, true, nil
	})
}

// compare looks at the host until its watch has a result.
func (s ownStep) compare(ctx, waiting context.Context) (why string, err error) {
	before := checkIn(s.run.Steps, turn.Baseline)
	if before.Baseline == nil {
		return "", nil
	}

	host := s.record.Step.Node
	var ended []baseline.Loss
	for _, other := range s.run.Steps {
		if other.Step.Turn.Phase == turn.Work {
			ended = append(ended, other.Services.Reported...)
		}
	}

	watch := s.watchOf(s.record, *before.Baseline)
	watch.Settled = ended
	watch.Check.Started, watch.Check.Retried = s.record.Services.Started, s.record.Services.Retried
	watch.IsTrial = func(restarted []string) bool {
		return before.Inherited || slices.ContainsFunc(trialsOf(s.run.Steps, restarted), func(trial string) bool { return !s.passedTrials[trial] })
	}

	// The configs are tested again only if one of them is in doubt.
	command := baseline.InspectCommand
	if before.Inherited || slices.ContainsFunc(s.run.Steps, func(other runs.StepRecord) bool { return len(other.Step.Exempt) > 0 }) {
		command = baseline.PrecheckCommand
	}

	for isWhole := true; ; {
		// The inactive units matter only once something is down. The quick look comes first, because usually nothing is.
		var look baseline.Observation
		if isWhole {
			look = s.observation(waiting, baseline.OnlyActive(command(watch.Subjects()...)))
			isWhole = watch.Baseline.IsWhole(look, watch.Ignore)
		}

		if !isWhole {
			look = s.observation(waiting, command(watch.Subjects()...))
		}

		next := watch.See(look, time.Now())
		s.showOthersTo(watch, host)
		if moved := s.w.movesAmong(waiting, &s.run, host, watch.Check.Lost); len(moved) > 0 {
			watch.Settled = append(watch.Settled, moved...)
			next.Wait = time.Second
		}

		if next.Wait == 0 {
			break
		}

		err := errors.Join(s.start(ctx, waiting, next.Start), s.retry(ctx, waiting, next.Retry),
			s.w.restartInTurn(ctx, waiting, s.lane, s.record, watch, next))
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

// watchOf returns the watch for a lane's comparison. It knows what the roll has done to the host so far, also before a crash of alsbot.
func (l *lane) watchOf(compare *runs.StepRecord, b baseline.Baseline) *baseline.Watch {
	watch := roll.WatchOf(l.run.Cluster, compare.Step, b)
	watch.StartedBefore, watch.RestartedBefore = startedBy(l.revived), baseline.Revived(l.revived)
	watch.Check.Revivals = compare.Services.Revivals
	for _, s := range l.run.Steps {
		watch.HasRebooted = watch.HasRebooted || s.Reboot.State == turn.Rebooted
		watch.Packages = append(watch.Packages, osupdates.ChangedBy(s.Step)...)
		if unit, isRestart := baseline.RestartedBy(s.Step.Argv); isRestart {
			watch.RestartedBefore = append(watch.RestartedBefore, unit)
		}
	}

	return watch
}

// comparesAfterFailure reports whether step i of a turn is a comparison that runs although the turn has failed. If only the reboot
// was refused, the installation is complete, and a service that it has stopped must not wait for that reboot.
// If dpkg has only refused a package, the comparison shows whether anything has to be undone. If a restart has failed in a repair,
// it shows what that step has cost or brought back.
func comparesAfterFailure(r *runs.Run, steps []runs.StepRecord, i int) bool {
	wasRefused := slices.ContainsFunc(steps, func(s runs.StepRecord) bool {
		return s.Step.If != "" && s.Reboot.State == turn.Refused || osupdates.LeftDpkgWhole(s.Result()) ||
			r.Plan.Roll.Rescues && osupdates.HasLostARestart(s.Result())
	})
	return steps[i].Step.Turn.Phase == turn.Compare && steps[i].Ended.IsZero() && wasRefused && r.Cancel == nil
}

// start orders the start of some services. They are on record first, so that no crash of alsbot leads to a second order.
func (s ownStep) start(ctx, waiting context.Context, services []string) error {
	if len(services) == 0 {
		return nil
	}
	s.record.Services.Started = slices.Concat(s.record.Services.Started, services)
	if err := s.w.putStep(ctx, s.run.ID, *s.record); err != nil {
		return err
	}
	s.w.ask(waiting, &s.run, s.record.Step.Node, baseline.StartCommand(services...)) // The next look shows what came of it.
	return nil
}

// retry orders the restart of the services and containers of some losses. They are on record first, as in start.
func (s ownStep) retry(ctx, waiting context.Context, lost []baseline.Loss) error {
	if len(lost) == 0 {
		return nil
	}

	s.record.Services.Retried = slices.Concat(s.record.Services.Retried, lost)
	if err := s.w.putStep(ctx, s.run.ID, *s.record); err != nil {
		return err
	}

	s.w.ask(waiting, &s.run, s.record.Step.Node, baseline.RenewCommand(baseline.NamesOf(lost)...)) // The next look shows what came of it.

	return nil
}

// explainLosses adds the journal of the first lost service to a check, and what is behind its lost sites. It returns the losses as a
// clause; "" if there are none.
func (w *Worker) explainLosses(ctx context.Context, r *runs.Run, host string, check *baseline.Check) string {
	if len(check.Lost) == 0 {
		return ""
	}

	if first := check.Lost[0]; first.HasLog() {
		const maxLines, maxLength = 20, 400
		lines := printed.Lines(w.ask(ctx, r, host, baseline.JournalCommand(first.Name)).Output)
		for _, line := range lines[max(0, len(lines)-maxLines):] {
			check.Journal = append(check.Journal, printed.Printable(line, maxLength))
		}
	}

	if slices.ContainsFunc(check.LostServices(), baseline.IsSite) {
		check.Backends = w.inspectBehindSites(ctx, r, host).Backends(check.Lost)
	}
	return roll.LostClause("on "+host, check.Lost)
}

// movesAmong returns those of a host's losses whose services other hosts have taken over. It asks those only if that is possible.
func (w *Worker) movesAmong(ctx context.Context, r *runs.Run, host string, lost []baseline.Loss) []baseline.Loss {
	var probes []model.Step
	if slices.ContainsFunc(lost, func(loss baseline.Loss) bool { return loss.MayHaveMoved }) {
		for _, other := range r.Cluster.NodeNames() {
			if other != host {
				probes = append(probes, roll.InspectProbe(other, baseline.OnlyActive(baseline.InspectCommand())))
			}
		}
	}

	if len(probes) == 0 || w.movedNode(*r, probes) != "" {
		return nil
	}

	seen, _ := w.Prober.Probe(ctx, r.Cluster, probes) // The probes tolerate every failure.
	return roll.Moves(r.Plan.Roll, lost, seen, time.Since(r.Started)+time.Second)
}

// heedGuard looks at a host just before step i of its turn, if that step has a guard. It returns false if it has ended the step.
func (w *Worker) heedGuard(ctx context.Context, r *runs.Run, i int) (begins bool, err error) {
	s := &r.Steps[i]
	before := checkIn(r.Steps, turn.Baseline)
	if s.Step.Guard == "" || s.Sent || before.Baseline == nil {
		return true, nil
	}

	risks := before.RestartRisks
	if r.Steps[i-1].Step.Turn.Phase != turn.Baseline {
		command := baseline.PrecheckCommand(subjectsBeforeRestart(before)...)
		if s.Step.Guard == turn.ExemptsUnits { // Only running services are in the way of a restart.
			command = baseline.OnlyActive(command)
		}

		// If the host gives no answer, the hazards of the baseline still hold.
		if look := roll.ObservationIn(w.ask(ctx, r, s.Step.Node, command)); look.HasUnits() {
			risks = look.RestartRisks(roll.RulesOf(r.Cluster))
			noteBeforeRestart(r, s, before, look)
			if s.Step.Reboots { // After the reboot, nothing would show that a container had ended by itself.
				_, reported := before.Baseline.Compare(look, r.Cluster.Roll.Ignore)
				s.Services.Reported = slices.DeleteFunc(reported, func(loss baseline.Loss) bool { return loss.Kind != baseline.Ended })
			}
		}
	}

	// Somebody may have cancelled the run during the look.
	if err := cmp.Or(ctx.Err(), w.refresh(ctx, r)); err != nil {
		return false, err
	}

	s.Services.RestartRisks = roll.BlockingRisks(*r.Plan.Roll, s.Step, risks)
	switch {
	case r.Cancel != nil:
		return false, nil
	case len(s.Services.RestartRisks) == 0:
	case s.Step.Guard == turn.StopsTurn:
		return false, w.withhold(ctx, r, i, errors.New("it wasn't sent, because a service wouldn't start again"))
	case s.Step.Guard == turn.SkipsReboot:
		s.Started = time.Now().UTC().Round(0)
		s.Reboot.State = turn.Withheld
		return false, w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
	}

	for _, h := range s.Services.RestartRisks {
		s.Step.Exempt = slices.Concat(s.Step.Exempt, h.Units)
	}

	return true, nil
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
