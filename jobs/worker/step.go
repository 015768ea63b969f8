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

// runStep runs step i to its end, in the manner that its kind needs, and records the result. A command that fails is no error: the
// failure is in the step's record. If the outcome is unknown, the exit has the state Lost.
func (w *Worker) runStep(ctx context.Context, d *driver.Driver, r *runs.Run, i int) (executor.Exit, error) {
	switch s := r.Steps[i].Step; {
	case s.Turn.Waits():
		return executor.Exit{}, w.awaitHealth(ctx, d, r, i)
	case s.Reboots:
		return executor.Exit{}, w.runReboot(ctx, d, r, i)
	case s.Repeatable:
		// A step that is safe to repeat runs as a plain SSH command. Any other keeps running on its node without alsbot.
		return w.runStepWith(ctx, d, r, i, w.runPlainly)
	}
	return w.runStepWith(ctx, d, r, i, w.runDurably)
}

// stepRunner sends a step to its node and waits for its end. cancelled is true if the run was cancelled before this attempt.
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
	sentBefore := record.Sent

	target, err := w.checkedTarget(r, *record)
	if err != nil {
		if sentBefore && !record.Step.Repeatable { // The command may be running on the machine that is now out of reach.
			return executor.Exit{State: executor.Lost, Why: err.Error()}, nil
		}
		return executor.Exit{}, w.endStep(ctx, r, i, executor.Exit{}, err)
	}

	recorder := &stepRecorder{
		w:              w,
		ctx:            ctx,
		run:            r.ID,
		cluster:        r.Request.Cluster,
		rec:            record,
		target:         target,
		maybeSent:      sentBefore,
		claimed:        record.Begun,
		hasStaleRemark: r.Remark != "",
		onlyReads:      r.Effect == model.Read,
		attempted:      time.Now(),
	}

	// The step of a change is stored as sent before it is sent, so that alsbot searches for its command after a crash.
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
	return w.handleAttempt(ctx, r, i, stepAttempt{recorder: recorder, sentBefore: sentBefore, exit: exit, err: err})
}

// checkedTarget returns how the node of a step is reached. It fails if that is no longer the machine that the plan names.
func (w *Worker) checkedTarget(r *runs.Run, s runs.StepRecord) (executor.Target, error) {
	target, err := w.target(r.Cluster, s.Step)
	if err != nil {
		return target, err
	}

	target = TargetAsSent(target, s)
	return target, checkTarget(r, s, target)
}

// stepAttempt is one call of a stepRunner, with its results.
type stepAttempt struct {
	recorder   *stepRecorder
	sentBefore bool // An earlier attempt had already sent the step.
	exit       executor.Exit
	err        error
}

// handleAttempt decides what an attempt to run step i on its node means. If it shows how the command ended, the step ends. Otherwise the
// step stays open: an exit with the state Lost means that its outcome is unknown, and after an error the step is tried again.
func (w *Worker) handleAttempt(ctx context.Context, r *runs.Run, i int, attempt stepAttempt) (executor.Exit, error) {
	record := &r.Steps[i]
	recorder := attempt.recorder
	exit, err := attempt.exit, attempt.err
	if ctx.Err() != nil {
		return exit, nil
	}

	if exit.State == executor.Lost {
		runHasEnded := errors.Is(recorder.cutReason(), driver.ErrEnded)
		if !record.Step.Harmless || runHasEnded {
			return exit, nil
		}

		// A harmless step changes no live data, so with an unknown outcome it simply fails.
		recorder.showContact(nil)
		return executor.Exit{}, w.endStep(ctx, r, i, executor.Exit{}, errors.New(exit.Why))
	}

	w.Contacts.Record(ctx, r.Request.Cluster, recorder.target, err)

	// Some errors don't show how the command ended. The step then stays open.
	if nodeErr, ok := errors.AsType[*executor.Error](err); ok && nodeErr.Kind == executor.Conflict {
		return executor.Exit{State: executor.Lost,
			Why: "the node holds another command of this run, so it ran before alsbot's store was restored"}, nil
	}
	if errors.Is(err, store.ErrUnavailable) { // This says nothing about the command, so the driver tries again.
		return exit, err
	}

	durable := !record.Step.Repeatable // The command runs only once, and goes on without alsbot.
	outputMissing := exit.State == executor.Finished && record.Size < exit.Size
	if err != nil && durable && outputMissing {
		if restored, storeErr := w.restoredSince(ctx, r.Asked); restored || storeErr != nil {
			return executor.Exit{State: executor.Lost, Why: storeRestored}, storeErr
		}
	}

	failedWithoutExit := err != nil && exit.State == ""
	if failedWithoutExit && recorder.mayRun(err) {
		// The command may be running. An error of alsbot's own, such as a bad key or a full disk, doesn't
		// end it, so the driver attaches again until the command has ended.
		recorder.showContact(err)
		return exit, err
	}

	return exit, w.recordEnd(ctx, r, i, attempt)
}

// recordEnd ends step i with the results of the attempt in which its command ended.
func (w *Worker) recordEnd(ctx context.Context, r *runs.Run, i int, attempt stepAttempt) error {
	record := &r.Steps[i]
	recorder := attempt.recorder
	failure := cmp.Or(recorder.cutReason(), attempt.err) // If alsbot ended the step, its reason is the step's failure.

	explained := reach.AsUnreachable(w.Config, r.Request.Cluster, recorder.target, failure)
	if unreachable, ok := errors.AsType[*reach.UnreachableError](explained); ok && w.needsCore(*r, i) {
		return w.endUnreachable(ctx, r, unreachable)
	}
	if failure != nil {
		return w.endStep(ctx, r, i, attempt.exit, failure)
	}

	finishedOnNode := !record.Step.Repeatable && attempt.exit.State == executor.Finished
	unwatched := attempt.sentBefore || recorder.lostContact() // The command may have ended long before alsbot noticed.
	if finishedOnNode && unwatched {
		record.Ended = w.endOnNode(ctx, recorder.target, *record)
		record.Late = !record.Ended.IsZero()
	}

	if record.Step.Enforced { // Such a step fails if its result isn't as expected.
		failure = w.checkExpectation(ctx, *record, attempt.exit)
	}
	return w.endStep(ctx, r, i, attempt.exit, failure)
}

// endOnNode returns when a command ended, by the clock of its node. It is for commands that ended while alsbot had no contact.
// It returns the zero time if the time is unknown or implausible, or if the command has only just ended.
func (w *Worker) endOnNode(ctx context.Context, t executor.Target, s runs.StepRecord) time.Time {
	commands, err := w.Runner.List(ctx, t)
	if err != nil {
		return time.Time{}
	}

	i := slices.IndexFunc(commands, func(h executor.Held) bool { return h.ID == s.ID })
	if i < 0 {
		return time.Time{}
	}

	ended := commands[i].At
	clocksDiffer := ended.Before(s.Started)
	if clocksDiffer || time.Since(ended) < gate.StartBy {
		return time.Time{}
	}
	return ended
}

// mayRun reports whether the command may be running on its node although the
// attempt to run it ended with err.
func (sr *stepRecorder) mayRun(err error) bool {
	if sr.rec.Step.Repeatable { // Such a step is a plain exec, to which alsbot can't attach again.
		return false
	}
	if sr.rec.Begun {
		return true
	}
	return sr.maybeSent && !refusedByNode(err)
}

// refusedByNode reports whether the node answered that the command didn't begin. A node that has no record of the command, or a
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
// one machine only. If an earlier start reached the old machine, the command would also run twice.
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

// runPlainly runs a step that is safe to repeat as a plain SSH command, which ends with its connection. After a crash it simply runs again.
func (w *Worker) runPlainly(ctx context.Context, d *driver.Driver, recorder *stepRecorder, cancelled bool) (executor.Exit, error) {
	reading, stop := w.untilDecision(ctx, d, recorder.run, recorder.rec.Step)
	defer stop()
	return w.readPatiently(ctx, reading, recorder, cancelled)
}

// untilDecision returns a context that ends when a person cancels or ends the run of a step.
func (w *Worker) untilDecision(ctx context.Context, d *driver.Driver, run string, s model.Step) (reading context.Context, stop func()) {
	r := runs.Run{ID: run}
	if s.Always { // A cancel doesn't end a clean-up step. CancelOnDecision ignores a cancel that the run already has.
		r.Cancel = &runs.Vote{}
	}
	return d.CancelOnDecision(ctx, w.Ledger, r)
}

// readUntil runs once a step that is safe to repeat, until it ends or its time is up. The context reading ends, and interrupts the step,
// when a person cancels or ends the run. With cancelled, the step doesn't begin.
func (w *Worker) readUntil(ctx, reading context.Context, recorder *stepRecorder, cancelled bool) (executor.Exit, error) {
	if cancelled {
		return executor.Exit{}, driver.ErrCancelled
	}
	if err := w.forgetOutput(ctx, recorder.rec); err != nil {
		return executor.Exit{}, err
	}

	limited, cancel := context.WithTimeout(reading, recorder.limit())
	defer cancel()

	status, err := w.read(limited, recorder)
	decision := context.Cause(limited)
	timedOut := limited.Err() != nil && ctx.Err() == nil
	switch {
	case errors.Is(decision, driver.ErrCancelled), errors.Is(decision, driver.ErrEnded):
		recorder.setCut(decision)
	case err != nil && timedOut:
		err = reach.TooSlow(recorder.limit(), recorder.tail.Bytes())
	}

	return executor.Exit{State: executor.Finished, Status: status, Size: recorder.rec.Size}, err
}

// forgetOutput removes the output of an earlier attempt of a step, including bytes that a crash kept from being counted. Otherwise
// they would follow a shorter output.
func (w *Worker) forgetOutput(ctx context.Context, s *runs.StepRecord) error {
	s.Size = 0
	storedSize, err := w.Store.BlobSize(ctx, s.Blob)
	if err != nil || storedSize == 0 {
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
	if err != nil {
		return err
	}
	if givenUp {
		return driver.ErrEnded
	}
	return nil
}

// endStep records the end of step i. failure is the reason why the step failed apart from its exit status, or nil.
func (w *Worker) endStep(ctx context.Context, r *runs.Run, i int, exit executor.Exit, failure error) error {
	s := &r.Steps[i]
	if s.Ended.IsZero() {
		s.Ended = time.Now().UTC().Round(0)
	}

	// A command that runs on without alsbot leaves its exit status on the node, whatever became of its output.
	isStatusValid := failure == nil || !s.Step.Repeatable
	if exit.State == executor.Finished && isStatusValid {
		s.Exit = &exit.Status
	}

	if failure != nil {
		s.Trouble, s.Fix = reach.Explain(failure)
		s.Cause = cmp.Or(s.Cause, cause.Other)
		if errors.Is(failure, driver.ErrCancelled) {
			s.Cause = cause.Cancelled
		}
	}

	if r.Effect == model.Read {
		return nil // A run that only reads stores its steps at its end.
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

// read runs a repeatable step once, and returns its exit status. The step's output goes to the store. The courier carries out the steps
// that read, search, load or save an archive.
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
	case s.Secret != "" && recorder.onlyReads:
		input := strings.NewReader(w.Config.Secret(s.Secret).Reveal() + "\n")
		return w.Runner.Feed(ctx, recorder.target, s.Command(), input, recorder)
	}

	return w.Runner.Exec(ctx, recorder.target, recorder.rec.Step.Command(), recorder)
}

// needsCore reports whether a read-only run should end at once if its step i can't reach the core node of its ALS cluster. That is so for
// the first step, unless the step may fail or a clean-up step (Always) exists. A run about backups goes on too, because its result records
// which archives are out of reach.
func (w *Worker) needsCore(r runs.Run, i int) bool {
	beginsRead := r.Effect == model.Read && i == 0
	if !beginsRead || r.Steps[i].Step.Tolerate {
		return false
	}

	readsArchives := w.Rules.OperationOf(r.Request).Archives
	hasCleanUp := slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Step.Always })
	return !readsArchives && !hasCleanUp
}

// endUnreachable fails a read-only run whose first step couldn't reach the core node of its ALS cluster. It returns driver.ErrEnded once
// the end is on record.
func (w *Worker) endUnreachable(ctx context.Context, r *runs.Run, unreachable *reach.UnreachableError) error {
	if err := w.endStep(ctx, r, 0, executor.Exit{}, unreachable); err != nil {
		return err
	}

	_, err := w.Ledger.Transition(ctx, r.ID, runs.System, func(_ store.Tx, stored *runs.Run) error {
		if stored.State.Final() {
			return runs.ErrUnchanged
		}
		stored.Steps = r.Steps
		summary := unreachable.Sentence + ". Nothing changed."
		conclude(stored, model.Verdict{Outcome: model.Failed, Summary: summary, Next: unreachable.NextStep(r.ID)})
		return nil
	})
	if err != nil {
		return err
	}

	return driver.ErrEnded
}
