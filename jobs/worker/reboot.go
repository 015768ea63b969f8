package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/executor"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/clusteridentity"
	"alsbot/jobs/driver"
	"alsbot/jobs/reach"
)

// This file reboots a node once. The node's boot ID is stored before the order to reboot is sent. The node obeys only while it has that
// ID, and only another well-formed ID proves the reboot. Until then, no error of the connection says anything about the outcome.

const (
	// contactLimit limits each call to a node that may be going down, because its connection can hang instead of breaking.
	contactLimit = 20 * time.Second
	// firstContact is how long alsbot tries to read the boot ID before the order.
	firstContact = 30 * time.Second
)

// expiredStartBy is a StartBy that has passed. With it, the executor revokes a command that hasn't begun, and follows one that has.
var expiredStartBy = time.Unix(1, 0)

// reboot is one attempt to carry out a step that reboots. After a crash, the next attempt goes on from the step's record.
type reboot struct {
	w        *Worker
	r        *runs.Run
	step     int // step is the index in r.Steps.
	recorder *stepRecorder

	isOwn   bool          // This attempt found that the node is the alsbot host.
	sent    bool          // The order may have reached the node.
	running bool          // The order's command ran when alsbot last checked.
	over    bool          // The order's command has ended, or the node has lost it.
	refusal error         // why the order seems to have failed
	exit    executor.Exit // how the order failed
}

// skipNeedlessReboot ends step i without sending it, if the step reboots only when needed, and its node didn't report that need.
func (w *Worker) skipNeedlessReboot(ctx context.Context, r *runs.Run, i int) (skipped bool, err error) {
	s := &r.Steps[i]
	if s.Step.If == "" { // Step.If is the key of the probe that asks whether the node needs a reboot.
		return false, nil
	}

	var questions []runs.StepRecord
	for _, earlier := range r.Steps[:i] {
		if earlier.Step.Key == s.Step.If && earlier.Step.Node == s.Step.Node {
			questions = append(questions, earlier)
		}
	}

	answers, err := w.results(ctx, runs.Run{Steps: questions})
	if err != nil {
		return false, err
	}
	if roll.RebootWanted(s.Step, answers) {
		return false, nil
	}

	s.Started = time.Now().UTC().Round(0)
	s.Reboot.State = turn.Needless
	return true, w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
}

// runReboot carries out step i, which reboots its node, and records the result. The outcome of such a step is never unknown.
func (w *Worker) runReboot(ctx context.Context, d *driver.Driver, r *runs.Run, i int) error {
	s := &r.Steps[i]
	s.Started = cmp.Or(s.Started, time.Now().UTC().Round(0))
	target, err := w.target(r.Cluster, s.Step)
	if err != nil {
		return w.endStep(ctx, r, i, executor.Exit{}, err)
	}

	// The target is checked even for a step that has begun: another machine has another boot ID, which would pass for a reboot.
	target = TargetAsSent(target, *s)
	if err := checkTarget(r, runs.StepRecord{Step: s.Step}, target); err != nil {
		return w.endStep(ctx, r, i, executor.Exit{}, err)
	}

	rb := &reboot{w: w, r: r, step: i, sent: s.Sent}
	rb.recorder = &stepRecorder{w: w, ctx: ctx, run: r.ID, rec: s, target: target, attempted: time.Now()}
	waiting, stop := d.CancelOnDecision(ctx, w.Ledger, *r)
	defer stop()

	failure, err := rb.carryOut(ctx, waiting)
	if err != nil {
		return err
	}

	// A reboot of the alsbot host leaves a remark on the run, which is outdated now.
	isOwnHost := r.Plan.Roll != nil && r.Plan.Roll.OwnHost == s.Step.Turn.Node
	if isOwnHost && r.Remark != "" && ctx.Err() == nil {
		if err := w.remark(ctx, r, ""); err != nil {
			return err
		}
	}

	decision := context.Cause(waiting)
	isCancelledBeforeOrder := rb.isOwn && !s.Sent && errors.Is(failure, driver.ErrCancelled)
	switch {
	case ctx.Err() != nil, errors.Is(decision, driver.ErrEnded):
		return decision
	case isCancelledBeforeOrder: // The step hasn't begun, so nothing failed.
		s.Started = time.Time{}
		return nil
	case failure == nil:
		return w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
	case decision != nil:
		failure = decision
	}

	rb.withdraw(ctx)
	return w.endStep(ctx, r, i, rb.exit, failure)
}

// carryOut orders the reboot, unless the node is excluded from reboots, and waits for it. failure is the reason why the step fails, or
// nil. err is a fault of alsbot's own, after which the driver tries again. waiting ends when a person cancels or ends the run.
func (rb *reboot) carryOut(ctx, waiting context.Context) (failure, err error) {
	s := rb.recorder.rec
	if err := rb.w.adoptNeverReboot(ctx, rb.r); err != nil {
		return nil, err
	}

	rb.w.adoptSelfReboot(rb.r)
	if !s.Sent {
		bootID, failure := rb.firstBootID(waiting)
		if failure != nil {
			return failure, nil
		}

		if !rb.mayReboot(bootID) {
			s.Reboot.State = turn.RebootExcluded
			return nil, nil
		}

		rb.isOwn = ownhost.Has(bootID)
		if rb.isOwn {
			if failure, err := rb.awaitOthers(ctx, waiting, bootID); !s.Sent || err != nil {
				return failure, err
			}
		}

		s.Reboot = turn.Reboot{State: turn.Ordered, From: bootID}
		s.Place = RunsDirID(rb.recorder.target)
	}

	if err := cmp.Or(rb.recorder.loadEarlierOutput(), rb.w.beginStep(ctx, rb.r, rb.step)); err != nil {
		return nil, err
	}
	return rb.awaitNewBoot(ctx, waiting)
}

// awaitNewBoot sends the order to reboot, and waits until the node has a new boot ID. failure is the reason why the step fails, or nil.
// err is a fault of alsbot's own, such as an error of the store. waiting ends when a person cancels or ends the run.
func (rb *reboot) awaitNewBoot(ctx, waiting context.Context) (failure, err error) {
	s := rb.recorder.rec
	mayPass := false // The last failure may go away by waiting.
	check := func() (string, bool, error) {
		// The check returns why the node hasn't rebooted yet, or "", and whether to keep waiting.
		failure, mayPass = rb.inspect(waiting)
		if failure == nil {
			return "", false, nil
		}
		return failure.Error(), mayPass && !rb.running, rb.w.recordHeartbeat(ctx, rb.r.ID, s)
	}

	for {
		if _, err := await(waiting, s.Step.Patience, check); err != nil {
			return failure, err
		}

		// The patience counts from the end of the order's command. While that command runs, each wait begins anew.
		isStillOrdering := failure != nil && mayPass && rb.running
		if !isStillOrdering || waiting.Err() != nil {
			return failure, nil
		}
	}
}

// adoptNeverReboot adds to a run the nodes that the config has put into os.never_reboot since the run was planned, under any of
// their names. It stores them, because the verdict says why a node was excluded.
func (w *Worker) adoptNeverReboot(ctx context.Context, r *runs.Run) error {
	c, _ := w.Config.Cluster(r.Request.Cluster)
	excluded := slices.Clone(r.Cluster.OS.NeverReboot)
	for _, node := range clusteridentity.OSOf(w.Config, c).NeverReboot {
		if !slices.Contains(excluded, node) {
			excluded = append(excluded, node)
		}
	}

	if len(excluded) == len(r.Cluster.OS.NeverReboot) {
		return nil
	}

	r.Cluster.OS.NeverReboot = excluded
	return w.Ledger.AmendOutline(ctx, r.ID, func(stored *runs.Run) { stored.Cluster.OS.NeverReboot = excluded })
}

// firstBootID reads the boot ID that the node has before the order. It retries for a while, unless the node's host key has changed.
func (rb *reboot) firstBootID(ctx context.Context) (id string, failure error) {
	_, err := await(ctx, firstContact, func() (string, bool, error) {
		id, failure = rb.bootID(ctx)
		if failure == nil {
			return "", false, nil
		}
		// The bool asks for another try.
		return failure.Error(), !hasOtherHostKey(failure), nil
	})
	return id, cmp.Or(err, failure)
}

// bootID asks the node for its boot ID. It records no lost contact, which is expected during a reboot.
func (rb *reboot) bootID(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, contactLimit)
	defer cancel()

	out := &reach.Tail{Keep: promptTail, Limit: reach.MaxResultSize}
	argv := roll.BootProbe(rb.recorder.rec.Step.Node).Command()
	if _, err := rb.w.Runner.Exec(ctx, rb.recorder.target, argv, out); err != nil {
		return "", err
	}
	if id := turn.BootID(out.Bytes()); id != "" {
		return id, nil
	}
	return "", errors.New("its boot ID can't be read")
}

// hasOtherHostKey reports whether an error says that a node presented another host key than the known one.
func hasOtherHostKey(err error) bool {
	var e *executor.Error
	return errors.As(err, &e) && e.Kind == executor.HostKey
}

// inspect reads the boot ID, and sends or follows the order while the node has its old ID. failure is nil once the node has rebooted.
// Otherwise it is the reason why the step fails if alsbot stops waiting now. waits is true if waiting may help.
func (rb *reboot) inspect(ctx context.Context) (failure error, waits bool) {
	s := rb.recorder.rec
	id, err := rb.bootID(ctx)
	rb.running = false

	switch {
	case err == nil && id != s.Reboot.From:
		s.Reboot.State = turn.Rebooted
		return nil, false
	case rb.r.Cancel != nil && !s.Step.Always: // A cancel doesn't end a clean-up step.
		return driver.ErrCancelled, false
	case hasOtherHostKey(err):
		return &model.Refusal{Text: "the node's host key has changed", Next: model.Advise(
			"find out why, and if the new key is the node's own, run %s on the alsbot host",
			model.Typed("alsbot trust "+rb.r.Cluster.Name))}, false
	case err != nil:
		return &model.Refusal{Text: "the node didn't come back within " + prose.Duration(s.Step.Patience),
			Next: model.Advise("look at the console of %s", model.NodeName(s.Step.Node))}, true
	case rb.refusal != nil: // The node is still up, so the order hasn't just been cut off by the shutdown.
		s.Reboot.State = turn.Refused
		return rb.refusal, false
	case !rb.over:
		rb.order(ctx)
	}

	isOverdue := rb.running && rb.recorder.timeLeft() < 0
	if isOverdue {
		return reach.TooSlow(rb.recorder.limit(), nil), false
	}
	return fmt.Errorf("the node still has its old boot ID after %s", prose.Duration(s.Step.Patience)), true
}

// order sends the command that reboots the node, or follows it for a while if it was sent before. The node starts it only once.
// It notes in rb whether the command runs, has ended, or has failed.
func (rb *reboot) order(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, contactLimit)
	defer cancel()

	s := rb.recorder.rec
	startBy := rb.recorder.startBy()
	forbidden := !rb.mayReboot(s.Reboot.From)
	if forbidden {
		// A deadline in the past revokes a command that hasn't begun.
		startBy = expiredStartBy
	}

	exit, err := rb.w.Runner.Run(ctx, rb.recorder.target, executor.Command{
		ID: s.ID, Argv: roll.RebootOrder(s.Step, s.Reboot.From), Input: rb.w.Config.Secret(s.Step.Secret).Reveal(),
		Offset: s.Size, Started: s.Begun, StartBy: startBy, Sent: rb.sent,
	}, expectingOutage{rb.recorder})
	rb.sent = true
	// The state is empty until the command's end is known.
	rb.over = exit.State != ""
	rb.running = exit.State == "" && s.Begun && ctx.Err() != nil

	const firstSignalStatus = 128 // A shutdown ends the order's command with a signal, which is no failure.
	hasFailed := exit.State == executor.Finished && exit.Status != 0 && exit.Status < firstSignalStatus
	neverBegan := exit.State == executor.NotBegun || exit.State == executor.Revoked

	switch {
	case hasFailed:
		rb.exit = exit
		rb.refusal = rb.w.checkExpectation(rb.recorder.ctx, *s, exit)
	case neverBegan && forbidden:
		rb.refusal = errors.New("the order wasn't sent, because os.never_reboot now lists the node")
		// AllowSelf has advice if the node is excluded only because alsbot runs there.
		if !roll.AllowSelf(rb.r.Cluster, s.Step.Node).Empty() {
			rb.refusal = errors.New("the order wasn't sent, because os.reboot_self is now off")
		}
	case neverBegan:
		rb.refusal = errors.New("the order wasn't sent in time")
	case !s.Begun && isStartError(err):
		rb.refusal = err
	}
}

// isStartError reports whether an error means that a command couldn't be started on its node.
func isStartError(err error) bool {
	nodeErr, ok := errors.AsType[*executor.Error](err)
	if !ok {
		return false
	}

	kinds := []executor.Kind{executor.Setup, executor.Unsafe, executor.Space, executor.Foreign, executor.Conflict}
	return slices.Contains(kinds, nodeErr.Kind)
}

// withdraw cancels an order to reboot that may still run or begin on the node. A node that doesn't answer is left alone.
func (rb *reboot) withdraw(ctx context.Context) {
	if !rb.sent || rb.over {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, contactLimit)
	defer cancel()
	if err := rb.w.Runner.Cancel(ctx, rb.recorder.target, rb.recorder.rec.ID, CancelGrace); err != nil {
		rb.w.Log.Info("withdrawing the order to reboot", "run", rb.r.ID, "node", rb.recorder.target.Name, "error", err)
	}
}

// expectingOutage records a command whose node is going to drop the connection.
type expectingOutage struct{ *stepRecorder }

// Link implements executor.Sink. A lost connection is expected, so nobody is notified.
func (expectingOutage) Link(error) {}

// Orphan implements executor.Sink. The exit status doesn't matter.
func (expectingOutage) Orphan() {}
