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

// This file reboots a node once. The node's boot ID is stored before the order is sent, the node obeys only while it has that ID,
// and only another well-formed ID proves the reboot. Until then, no error of the connection says anything about the outcome.

const (
	// contactLimit limits each call to a node that may be going down, because its connection can hang instead of breaking.
	contactLimit = 20 * time.Second
	// firstContact is how long alsbot tries to read the boot ID before the order.
	firstContact = 30 * time.Second
)

// reboot is one attempt to carry out a step that reboots. After a crash, the next attempt goes on from the step's record.
type reboot struct {
	w        *Worker
	r        *runs.Run
	step     int // step is the index in r.Steps.
	recorder *stepRecorder

	isOwn   bool          // This attempt has found that the node is the alsbot host.
	sent    bool          // The order may have reached the node.
	running bool          // The order's command ran when alsbot last checked.
	over    bool          // The order's command has ended, or the node has lost it.
	refusal error         // why the order seems to have failed
	exit    executor.Exit // how the order has failed
}

// skipNeedlessReboot ends a step that reboots only if needed, unless its node has said that it needs it.
func (w *Worker) skipNeedlessReboot(ctx context.Context, r *runs.Run, i int) (skipped bool, err error) {
	s := &r.Steps[i]
	if s.Step.If == "" { // Step.If is the key of the probe that asks whether the node needs a reboot.
		return false, nil
	}

	asked := runs.Run{Steps: slices.DeleteFunc(slices.Clone(r.Steps[:i]), func(o runs.StepRecord) bool {
		return o.Step.Key != s.Step.If || o.Step.Node != s.Step.Node
	})}
	answers, err := w.results(ctx, asked)
	if err != nil || roll.RebootWanted(s.Step, answers) {
		return false, err
	}

	s.Started = time.Now().UTC().Round(0)
	s.Reboot.State = turn.Needless
	return true, w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
}

// runReboot carries out a step that reboots its node, and records what became of it. Its outcome is never unknown.
func (w *Worker) runReboot(ctx context.Context, d *driver.Driver, r *runs.Run, i int) error {
	s := &r.Steps[i]
	s.Started = cmp.Or(s.Started, time.Now().UTC().Round(0))
	target, err := w.target(r.Cluster, s.Step)
	target = TargetAsSent(target, *s)
	if err == nil { // This holds for a begun step too: another machine has another boot ID, which would pass for a reboot.
		err = checkTarget(r, runs.StepRecord{Step: s.Step}, target)
	}
	if err != nil {
		return w.endStep(ctx, r, i, executor.Exit{}, err)
	}

	b := &reboot{w: w, r: r, step: i, sent: s.Sent}
	b.recorder = &stepRecorder{w: w, ctx: ctx, run: r.ID, rec: s, target: target, attempted: time.Now()}
	waiting, stop := d.CancelOnDecision(ctx, w.Ledger, *r)
	defer stop()

	trouble, err := b.carryOut(ctx, waiting)
	if err == nil && ctx.Err() == nil && r.Remark != "" && r.Plan.Roll != nil && r.Plan.Roll.OwnHost == s.Step.Turn.Node {
		err = w.remark(ctx, r, "")
	}

	switch cause := context.Cause(waiting); {
	case err != nil, ctx.Err() != nil, errors.Is(cause, driver.ErrEnded):
		return cmp.Or(err, cause)
	case b.isOwn && !s.Sent && errors.Is(trouble, driver.ErrCancelled): // The step hasn't begun, so nothing has failed.
		s.Started = time.Time{}
		return nil
	case trouble == nil:
		return w.endStep(ctx, r, i, executor.Exit{State: executor.Finished}, nil)
	case cause != nil:
		trouble = cause
	}

	b.withdraw(ctx)
	return w.endStep(ctx, r, i, b.exit, trouble)
}

// carryOut returns the trouble with which the step fails, or nil. err is a fault of alsbot's own, after which the driver tries again.
func (b *reboot) carryOut(ctx, waiting context.Context) (trouble, err error) {
	s := b.recorder.rec
	if err := b.w.adoptNeverReboot(ctx, b.r); err != nil {
		return nil, err
	}

	b.w.adoptSelfReboot(b.r)
	if !s.Sent {
		from, trouble := b.firstBootID(waiting)
		if trouble != nil {
			return trouble, nil
		}

		if !b.mayReboot(from) {
			s.Reboot.State = turn.RebootExcluded
			return nil, nil
		}

		if b.isOwn = ownhost.Has(from); b.isOwn {
			if trouble, err := b.awaitOthers(ctx, waiting, from); !s.Sent || err != nil {
				return trouble, err
			}
		}

		s.Reboot = turn.Reboot{State: turn.Ordered, From: from}
		s.Place = RunsDirID(b.recorder.target)
	}

	if err := cmp.Or(b.recorder.loadEarlierOutput(), b.w.beginStep(ctx, b.r, b.step)); err != nil {
		return nil, err
	}

	for again := true; again && err == nil; {
		_, err = await(waiting, s.Step.Patience, func() (why string, waits bool, err error) {
			trouble, waits = b.inspect(waiting)
			if trouble == nil {
				return "", false, nil
			}
			again = waits
			return trouble.Error(), waits && !b.running, b.w.recordHeartbeat(ctx, b.r.ID, s)
		})
		again = again && trouble != nil && b.running && waiting.Err() == nil // The patience counts from the end of the command.
	}

	return trouble, err
}

// adoptNeverReboot adds to a run the nodes that the config has put into os.never_reboot since the run was planned, under any of
// their names. It stores them, because the verdict says why a node was spared.
func (w *Worker) adoptNeverReboot(ctx context.Context, r *runs.Run) error {
	configured, _ := w.Config.Cluster(r.Request.Cluster)
	spared := slices.Clone(r.Cluster.OS.NeverReboot)
	for _, node := range clusteridentity.OSOf(w.Config, configured).NeverReboot {
		if !slices.Contains(spared, node) {
			spared = append(spared, node)
		}
	}

	if len(spared) == len(r.Cluster.OS.NeverReboot) {
		return nil
	}

	r.Cluster.OS.NeverReboot = spared
	return w.Ledger.AmendOutline(ctx, r.ID, func(stored *runs.Run) { stored.Cluster.OS.NeverReboot = spared })
}

// firstBootID reads the ID that the node has before the order.
func (b *reboot) firstBootID(ctx context.Context) (id string, trouble error) {
	_, err := await(ctx, firstContact, func() (string, bool, error) {
		id, trouble = b.bootID(ctx)
		if trouble == nil {
			return "", false, nil
		}
		return trouble.Error(), !hasOtherHostKey(trouble), nil
	})
	return id, cmp.Or(err, trouble)
}

// bootID asks the node for its boot ID. It records no lost contact, which is expected during a reboot.
func (b *reboot) bootID(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, contactLimit)
	defer cancel()
	out := &reach.Tail{Keep: promptTail, Limit: reach.MaxResultSize}
	if _, err := b.w.Runner.Exec(ctx, b.recorder.target, roll.BootProbe(b.recorder.rec.Step.Node).Command(), out); err != nil {
		return "", err
	}
	if id := turn.BootID(out.Bytes()); id != "" {
		return id, nil
	}
	return "", errors.New("its boot ID can't be read")
}

func hasOtherHostKey(err error) bool {
	var e *executor.Error
	return errors.As(err, &e) && e.Kind == executor.HostKey
}

// inspect reads the boot ID, and sends or follows the order while the node has its old one. It returns nil once the node has rebooted.
// Otherwise it returns the trouble with which the step ends if alsbot stops waiting now.
func (b *reboot) inspect(ctx context.Context) (trouble error, waits bool) {
	s := b.recorder.rec
	id, err := b.bootID(ctx)
	b.running = false
	switch {
	case err == nil && id != s.Reboot.From:
		s.Reboot.State = turn.Rebooted
		return nil, false
	case b.r.Cancel != nil && !s.Step.Always: // A cancel doesn't end a clean-up step.
		return driver.ErrCancelled, false
	case hasOtherHostKey(err):
		return &model.Refusal{Text: "the node's host key has changed", Next: model.Advise(
			"find out why, and if the new key is the node's own, run %s on the alsbot host",
			model.Typed("alsbot trust "+b.r.Cluster.Name))}, false
	case err != nil:
		return &model.Refusal{Text: "the node didn't come back within " + prose.Duration(s.Step.Patience),
			Next: model.Advise("look at the console of %s", model.NodeName(s.Step.Node))}, true
	case b.refusal != nil: // The node is still up, so the order hasn't just been cut off by the shutdown.
		s.Reboot.State = turn.Refused
		return b.refusal, false
	case !b.over:
		b.order(ctx)
	}

	if b.running && b.recorder.left() < 0 {
		return reach.TooSlow(b.recorder.limit(), nil), false
	}
	return fmt.Errorf("the node still has its old boot ID after %s", prose.Duration(s.Step.Patience)), true
}

// order starts the order on the node, or attaches to it for a while. It is a durable command, so the node starts it only once.
func (b *reboot) order(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, contactLimit)
	defer cancel()

	s := b.recorder.rec
	startBy := b.recorder.startBy()
	forbidden := !b.mayReboot(s.Reboot.From)
	if forbidden { // After StartBy, the executor revokes an order that hasn't begun, and follows one that has.
		startBy = time.Unix(1, 0)
	}

	exit, err := b.w.Runner.Run(ctx, b.recorder.target, executor.Command{
		ID: s.ID, Argv: roll.RebootOrder(s.Step, s.Reboot.From), Input: b.w.Config.Secret(s.Step.Secret).Reveal(),
		Offset: s.Size, Started: s.Begun, StartBy: startBy, Sent: b.sent,
	}, expectingOutage{b.recorder})
	b.sent = true
	b.over = exit.State != ""
	b.running = exit.State == "" && s.Begun && ctx.Err() != nil
	const bySignal = 128 // A shutdown ends the command that has ordered it.
	var refused *executor.Error

	switch {
	case exit.State == executor.Finished && exit.Status != 0 && exit.Status < bySignal:
		b.exit = exit
		b.refusal = b.w.checkExpectation(b.recorder.ctx, *s, exit)
	case forbidden && (exit.State == executor.NotBegun || exit.State == executor.Revoked):
		b.refusal = errors.New("the order wasn't sent, because os.never_reboot now lists the node")
		if !roll.AllowSelf(b.r.Cluster, s.Step.Node).Empty() {
			b.refusal = errors.New("the order wasn't sent, because os.reboot_self is now off")
		}
	case exit.State == executor.NotBegun, exit.State == executor.Revoked:
		b.refusal = errors.New("the order wasn't sent in time")
	// These errors mean that the order couldn't be started on the node.
	case !s.Begun && errors.As(err, &refused) &&
		slices.Contains([]executor.Kind{executor.Setup, executor.Unsafe, executor.Space, executor.Foreign, executor.Conflict}, refused.Kind):
		b.refusal = err
	}
}

// withdraw ends an order that may still run or begin. A node that doesn't answer is left alone.
func (b *reboot) withdraw(ctx context.Context) {
	if !b.sent || b.over {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, contactLimit)
	defer cancel()
	if err := b.w.Runner.Cancel(ctx, b.recorder.target, b.recorder.rec.ID, CancelGrace); err != nil {
		b.w.Log.Info("withdrawing the order to reboot", "run", b.r.ID, "node", b.recorder.target.Name, "error", err)
	}
}

// expectingOutage records a command whose node is going to drop the connection.
type expectingOutage struct{ *stepRecorder }

// Link implements executor.Sink. A lost connection is no news.
func (expectingOutage) Link(error) {}

// Orphan implements executor.Sink. The exit status doesn't matter.
func (expectingOutage) Orphan() {}
