package worker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/internal/backup/archives"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// stepLimit is how long a step may run if it sets no limit of its own.
const stepLimit = 12 * time.Hour

// CancelGrace is the time between TERM and KILL when a step is cancelled.
const CancelGrace = 10 * time.Second

// storeRestored is the reason for a run whose outcome is unknown after a restore of the store.
const storeRestored = "alsbot's store was restored since this began"

// runStep runs one step to its end and records what became of it.
func (w *Worker) runStep(ctx context.Context, d *driver.Driver, r *runs.Run, i int) (executor.Exit, error) {
	switch s := r.Steps[i].Step; {
	case s.Turn.Waits():
		return executor.Exit{}, w.awaitHealth(ctx, d, r, i)
	case s.Reboots:
		return executor.Exit{}, w.runReboot(ctx, d, r, i)
	case s.Repeatable:
		return w.runStepWith(ctx, d, r, i, w.runPlainly)
	}
	return w.runStepWith(ctx, d, r, i, w.runDurably)
}

// stepRunner sends a step to its node and waits for its end.
type stepRunner func(ctx context.Context, d *driver.Driver, recorder *stepRecorder, cancelled bool) (executor.Exit, error)

// runStepWith sends step i of a run to its node with send, waits for its end, and records the result.
//
// A command that fails is no error: the failure is in the step's record. If the outcome is unknown, the exit has the state Lost and
// the step stays open. An error is driver.ErrEnded if the run has ended. After any other error, the driver tries the step again.
func (w *Worker) runStepWith(ctx context.Context, d *driver.Driver, r *runs.Run, i int, send stepRunner) (executor.Exit, error) {
	record := &r.Steps[i]
	if record.Started.IsZero() {
		record.Started = time.Now().UTC().Round(0)
	}
	durable := !record.Step.Repeatable // The command runs only once, and goes on without alsbot.
	sentBefore := record.Sent

	// Find the node, and check that it is still the machine that the plan names.
	target, err := w.target(r.Cluster, record.Step)
	target = TargetAsSent(target, *record)
	recorder := &stepRecorder{w: w, ctx: ctx, run: r.ID, cluster: r.Request.Cluster, rec: record, target: target,
		maybeSent: sentBefore, claimed: record.Begun, stale: r.Remark != "", onlyReads: r.Effect == model.Read, attempted: time.Now()}
	if err == nil {
		err = checkTarget(r, *record, target)
	}
	if err != nil {
		if sentBefore && durable {
			return executor.Exit{State: executor.Lost, Why: err.Error()}, nil
		}
		return executor.Exit{}, w.endStep(ctx, r, i, executor.Exit{}, err)
	}

	// The step of a change is stored as sent before it is sent, so that alsbot looks for its command after a crash.
	record.Sent = true
	record.Place = RunsDirID(target)
	if r.Effect != model.Read {
		if err := w.putStep(ctx, r.ID, *record); err != nil {
			return executor.Exit{}, err
		}
		w.Signal(r.ID) // Show the step now, because it may print nothing for hours.
	}
	cancelled := r.Cancel != nil && !record.Step.Always // A cancel doesn't end a clean-up step.
	exit, err := send(ctx, d, recorder, cancelled)
	if ctx.Err() == nil && exit.State == executor.Lost && record.Step.Harmless && !errors.Is(recorder.cutReason(), driver.ErrEnded) {
		recorder.showLink(nil)
		return executor.Exit{}, w.endStep(ctx, r, i, executor.Exit{}, errors.New(exit.Why))
	}
	if ctx.Err() != nil || exit.State == executor.Lost {
		return exit, nil
	}
	w.Contacts.Record(ctx, r.Request.Cluster, target, err)

	// Some errors don't tell how the command has ended. The step then stays open.
	if nodeErr, ok := errors.AsType[*executor.Error](err); ok && nodeErr.Kind == executor.Conflict {
		return executor.Exit{State: executor.Lost,
			Why: "the node holds another command of this run, so it ran before alsbot's store was restored"}, nil
	}
	if errors.Is(err, store.ErrUnavailable) { // This says nothing about the command, so the driver tries again.
		return exit, err
	}
	finished := exit.State == executor.Finished
	outputMissing := finished && record.Size < exit.Size
	if err != nil && durable && outputMissing {
		if restored, storeErr := w.restoredSince(ctx, r.Asked); restored || storeErr != nil {
			return executor.Exit{State: executor.Lost, Why: storeRestored}, storeErr
		}
	}
	if err != nil && exit.State == "" && recorder.mayRun(err) {
		// The command may be running. An error of alsbot's own, such as a bad key or a full disk, doesn't
		// end it, so the driver attaches again until the command has ended.
		recorder.showLink(err)
		return exit, err
	}

	// The step has ended. If alsbot has ended it, the reason for that is the step's error.
	if why := recorder.cutReason(); why != nil {
		err = why
	}
	away, coreUnreachable := errors.AsType[*reach.UnreachableError](reach.AsUnreachable(w.Config, r.Request.Cluster, target, err))
	if coreUnreachable && w.needsCore(*r, i) {
		return exit, w.endUnreachable(ctx, r, away)
	}
	unwatched := sentBefore || recorder.lostContact() // The command may have ended long before alsbot noticed.
	if err == nil && durable && finished && unwatched {
		record.Ended = w.endOnNode(ctx, target, *record)
		record.Late = !record.Ended.IsZero()
	}
	if err == nil && record.Step.Enforced { // Such a step fails if its result isn't as expected.
		err = w.checkExpectation(ctx, *record, exit)
	}
	return exit, w.endStep(ctx, r, i, exit, err)
}

// endOnNode returns when a command ended, by the clock of its node. It is for commands that ended while alsbot had no contact. It
// returns the zero time if the time is unknown.
func (w *Worker) endOnNode(ctx context.Context, t executor.Target, s runs.StepRecord) (at time.Time) {
	held, err := w.Runner.List(ctx, t)
	if i := slices.IndexFunc(held, func(h executor.Held) bool { return h.ID == s.ID }); err == nil && i >= 0 {
		at = held[i].At
	}
	if at.Before(s.Started) || time.Since(at) < gate.StartBy { // The clocks differ, or the command has only just ended.
		return time.Time{}
	}
	return at
}

// mayRun reports whether the command may be running on its node although the
// attempt to run it ended with err.
func (k *stepRecorder) mayRun(err error) bool {
	if k.rec.Step.Repeatable { // Such a step is a plain exec, to which alsbot can't attach again.
		return false
	}
	return k.rec.Begun || k.maybeSent && !refusedByNode(err)
}

// refusedByNode reports whether the node has answered that the command didn't begin. A node that has no record of the command, or a
// different one, doesn't prove that an earlier start never arrived.
func refusedByNode(err error) bool {
	var e *executor.Error
	return errors.As(err, &e) && e.Kind == executor.Space
}

// RunsDirID identifies the directory in which a target keeps its commands.
func RunsDirID(t executor.Target) string { return reach.RunsDirID(t) }

// TargetAsSent returns a target with the runs_dir to which a step was sent. The config may name another directory by now.
func TargetAsSent(t executor.Target, s runs.StepRecord) executor.Target {
	if dir, _, ok := strings.Cut(s.Place, " of "); ok {
		t.RunsDir = dir
	}
	return t
}

// checkTarget refuses to send a step to another machine than the plan names. The config may have changed, and an approval holds for
// one machine only. If an earlier start has reached the old machine, the command would also run twice.
func checkTarget(r *runs.Run, s runs.StepRecord, t executor.Target) error {
	// The node has already claimed a step that has begun, and a step that reads a copy runs on the alsbot host.
	if s.Begun || s.Step.Copy != nil || r.Effect == model.Read {
		return nil
	}
	if moved := r.Plan.Moved(reach.TargetOf(s.Step.Node, t)); moved != "" {
		return errors.New("the config has changed: " + moved)
	}
	return nil
}

// runPlainly runs a read over a plain exec; after a crash it simply runs again.
func (w *Worker) runPlainly(ctx context.Context, d *driver.Driver, recorder *stepRecorder, cancelled bool) (executor.Exit, error) {
	reading, stop := w.untilDecision(ctx, d, recorder.run, recorder.rec.Step)
	defer stop()
	return w.readPatiently(ctx, reading, recorder, cancelled)
}

// untilDecision returns a context that ends when a person cancels or ends the run of a step.
func (w *Worker) untilDecision(ctx context.Context, d *driver.Driver, run string, s model.Step) (reading context.Context, stop func()) {
	r := runs.Run{ID: run}
	if s.Always { // A cancel doesn't end a clean-up step.
		r.Cancel = &runs.Vote{}
	}
	return d.CancelOnDecision(ctx, w.Ledger, r)
}

// readUntil runs a read until it ends, its time is up, or the context from untilDecision ends.
func (w *Worker) readUntil(ctx, reading context.Context, recorder *stepRecorder, cancelled bool) (executor.Exit, error) {
	if cancelled {
		return executor.Exit{}, driver.ErrCancelled
	}
	if err := w.forgetOutput(ctx, recorder.rec); err != nil {
		return executor.Exit{}, err
	}

	sctx, cancel := context.WithTimeout(reading, recorder.limit())
	defer cancel()

	status, err := w.read(sctx, recorder)
	if why := context.Cause(sctx); errors.Is(why, driver.ErrCancelled) || errors.Is(why, driver.ErrEnded) {
		recorder.setCut(why)
	} else if err != nil && sctx.Err() != nil && ctx.Err() == nil {
		err = reach.TooSlow(recorder.limit(), recorder.last.Bytes())
	}

	return executor.Exit{State: executor.Finished, Status: status, Size: recorder.rec.Size}, err
}

// forgetOutput removes the output of an earlier attempt of a step, including bytes that a crash kept from being counted. Otherwise
// they would follow a shorter output.
func (w *Worker) forgetOutput(ctx context.Context, s *runs.StepRecord) error {
	s.Size = 0
	n, err := w.Store.BlobSize(ctx, s.Blob)
	if err != nil || n == 0 {
		return err
	}
	return w.Store.DeleteBlob(ctx, s.Blob)
}

// interruption returns driver.ErrCancelled or driver.ErrEnded if a person has cancelled or ended the run of a step, and otherwise
// nil.
func (w *Worker) interruption(ctx context.Context, recorder *stepRecorder) error {
	r, err := w.Ledger.LoadOutline(ctx, recorder.run)
	switch {
	case err != nil:
		return nil
	case r.State.Final():
		return driver.ErrEnded
	case r.Cancel != nil && !recorder.rec.Step.Always: // A cancel doesn't end a clean-up step.
		return driver.ErrCancelled
	}
	return nil
}

// putStep stores the record of one step. It returns driver.ErrEnded if the run has ended and the step has not, which means that
// somebody gave up on the run.
func (w *Worker) putStep(ctx context.Context, id string, s runs.StepRecord) error {
	givenUp, err := w.Ledger.PutStep(ctx, id, s)
	if err == nil && givenUp {
		return driver.ErrEnded
	}
	return err
}

// endStep records how a step ended.
func (w *Worker) endStep(ctx context.Context, r *runs.Run, i int, exit executor.Exit, trouble error) error {
	s := &r.Steps[i]
	if s.Ended.IsZero() {
		s.Ended = time.Now().UTC().Round(0)
	}

	// The exit status of a durable command is known, whatever became of its
	// output.
	if exit.State == executor.Finished && (trouble == nil || !s.Step.Repeatable) {
		s.Exit = &exit.Status
	}

	if trouble != nil {
		s.Trouble, s.Fix = reach.Explain(trouble)
		s.Cause = cmp.Or(s.Cause, cause.Other)
		if errors.Is(trouble, driver.ErrCancelled) {
			s.Cause = cause.Cancelled
		}
	}

	if r.Effect == model.Read {
		return nil // The steps of a read are stored only with its verdict.
	}
	if err := w.putStep(ctx, r.ID, *s); err != nil {
		return err
	}

	w.Signal(r.ID)
	return nil
}

// target returns how the node of a step is reached. A step that reads a copy runs on the alsbot host.
func (w *Worker) target(cluster model.Cluster, s model.Step) (executor.Target, error) {
	if s.Copy != nil {
		return executor.Target{Name: model.Here}, nil
	}
	return w.Prober.Target(cluster, s.Node)
}

// read runs a repeatable step once. Its output goes to the store. A step that reads, loads or saves an archive goes to the courier.
func (w *Worker) read(ctx context.Context, recorder *stepRecorder) (int, error) {
	switch s := recorder.rec.Step; {
	case s.Copy != nil:
		return 0, w.Courier.readCopy(ctx, recorder, *s.Copy)
	case archives.IsStream(s):
		return w.Courier.search(ctx, recorder, *s.Load)
	case s.Load != nil:
		return w.Courier.load(ctx, recorder, *s.Load)
	case s.Save != nil:
		return w.Courier.save(ctx, recorder, *s.Save)
	}

	return w.Runner.Exec(ctx, recorder.target, recorder.rec.Step.Command(), recorder)
}

// needsCore reports whether step i is the first of a read that has nothing to report if the step can't be sent.
// A read of archives does have something: its verdict records which archives are out of reach.
func (w *Worker) needsCore(r runs.Run, i int) bool {
	op := w.Rules.OperationOf(r.Request)
	goesOn := func(s runs.StepRecord) bool { return s.Step.Always }
	return r.Effect == model.Read && i == 0 && !r.Steps[i].Step.Tolerate && !op.Archives && !slices.ContainsFunc(r.Steps, goesOn)
}

// endUnreachable ends a read whose first step couldn't reach the core. It returns driver.ErrEnded once the end is on record.
func (w *Worker) endUnreachable(ctx context.Context, r *runs.Run, away *reach.UnreachableError) error {
	if err := w.endStep(ctx, r, 0, executor.Exit{}, away); err != nil {
		return err
	}

	_, err := w.Ledger.Transition(ctx, r.ID, runs.System, func(_ store.Tx, now *runs.Run) error {
		if now.State.Final() {
			return runs.ErrUnchanged
		}
		now.Steps = r.Steps
		conclude(now, model.Verdict{Outcome: model.Failed, Summary: away.Sentence + ". Nothing changed.", Next: away.NextStep(r.ID)})
		return nil
	})

	return cmp.Or(err, driver.ErrEnded)
}
