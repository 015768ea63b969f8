package worker

import (
	"cmp"
	"context"
	"os"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/configured"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/queue"
	"alsbot/store"
)

// This file has what precedes a reboot of the alsbot host. The reboot ends alsbot, and its next start goes on as after a crash.

const (
	// othersPatience is how long that reboot waits for other runs. Its host is drained meanwhile, and runs old code.
	othersPatience = time.Hour
	// noticePatience is how long the order waits for the message that announces it.
	noticePatience = 15 * time.Second
)

// adoptSelfReboot gives a run the os.reboot_self of the present config.
func (w *Worker) adoptSelfReboot(r *runs.Run) {
	c, _ := w.Config.Cluster(r.Request.Cluster)
	r.Cluster.SelfReboot = configured.SelfReboot(w.Config, c)
}

// mayReboot reports whether the step may reboot its node in the boot with a certain ID. The alsbot host may have booted since the
// plan, so the run's record of its ID isn't enough. It reboots only if the plan has said so.
func (b *reboot) mayReboot(id string) bool {
	node := b.recorder.rec.Step.Node
	isPlanned := queue.OwnReboot(*b.r) == b.step && b.r.Cluster.SelfReboot.HoldsOn(node)
	return roll.MayReboot(b.r.Cluster, node, id) && (isPlanned || !ownhost.Has(id))
}

// awaitOthers stores the order to reboot the alsbot host, once no other run is at work. If it leaves the step unsent without a
// trouble, the step's state says why the host doesn't reboot.
func (b *reboot) awaitOthers(ctx, waiting context.Context, from string) (trouble, err error) {
	s, before := b.recorder.rec, &b.r.Steps[b.step-1]
	for shown := ""; ; {
		var other string
		if err := b.w.Store.View(ctx, func(tx store.Tx) (err error) {
			other, err = queue.AtWorkBeside(tx, b.r.ID)
			return err
		}); err != nil {
			return nil, err
		}

		switch {
		case other == "":
			if shown != "" { // The guard's last look at the host is old by now.
				if begins, err := b.w.heedGuard(ctx, b.r, b.step); err != nil || !begins && b.r.Cancel == nil {
					return nil, err
				}
			}

			if b.withholdIfConfigIsBad() {
				return nil, nil
			}
			if err := b.announce(ctx, from); err != nil || s.Sent {
				return nil, err
			}
		case time.Since(before.Ended) > othersPatience:
			s.Started = time.Now().UTC().Round(0)
			s.Reboot.State = turn.Yielded
			return nil, nil
		case other != shown:
			shown = other
			err = b.w.remark(ctx, b.r, "the reboot of "+model.NodeName(s.Step.Turn.Node)+" waits for run "+other+", because alsbot runs there")
		}

		if err == nil && time.Since(before.Watched) >= watchEvery { // The gate must not take this wait for an absence.
			before.Watched = time.Now().UTC().Round(0)
			err = b.w.putStep(ctx, b.r.ID, *before)
		}
		if err != nil || b.r.Cancel != nil || !sleep(waiting, verifyPause) {
			return cmp.Or(context.Cause(waiting), driver.ErrCancelled), err
		}
	}
}

// withholdIfConfigIsBad leaves the reboot out if somebody has broken the config's file since alsbot has read it. alsbot wouldn't start
// again, and nobody would hear of that. The mistake isn't quoted, because the run's viewers may not read the config.
func (b *reboot) withholdIfConfigIsBad() (withheld bool) {
	const unit = "alsbot.service"
	if b.w.Config.Path == "" || roll.RulesOf(b.r.Cluster).Ignore.HasUnit(unit) {
		return false
	}
	if _, err := config.LoadWithoutSecrets(b.w.Config.Path, os.Environ()); err == nil {
		return false
	}

	s := b.recorder.rec
	s.Started = time.Now().UTC().Round(0)
	s.Reboot.State = turn.Withheld
	s.Services.RestartRisks = []baseline.RestartRisk{{Kind: baseline.BadConfig, Name: unit, Complaint: "alsbot check finds a mistake"}}
	return true
}

// announce stores the order together with its message, unless a run has begun to work or somebody has cancelled this one.
// The gate starts no run after that transaction.
func (b *reboot) announce(ctx context.Context, from string) error {
	s := *b.recorder.rec
	s.Sent, s.Started = true, time.Now().UTC().Round(0)
	s.Reboot = turn.Reboot{State: turn.Ordered, From: from}
	s.Place = RunsDirID(b.recorder.target)
	host := model.NodeName(s.Step.Turn.Node)
	notice := "⏳ alsbot reboots its own host " + host + " now, for run " + b.r.ID +
		". It is away meanwhile, and checks the host afterwards."
	stored := false
	now, err := b.w.Ledger.Transition(ctx, b.r.ID, runs.System, func(tx store.Tx, r *runs.Run) error {
		other, err := queue.AtWorkBeside(tx, r.ID)
		if stored = other == "" && r.Cancel == nil && !r.State.Final(); !stored || err != nil {
			return cmp.Or(err, runs.ErrUnchanged)
		}
		r.Steps[slices.IndexFunc(r.Steps, func(o runs.StepRecord) bool { return o.ID == s.ID })] = s
		r.Remark = "alsbot is away while " + host + " reboots"
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster, Text: notice})
	})
	if err != nil || !stored {
		return err
	}

	*b.recorder.rec, b.r.Remark = s, now.Remark
	b.w.Signal(b.r.ID)
	return b.awaitNotice(ctx, notice)
}

// awaitNotice gives a message a short time to leave the outbox. It also sees a cancel of that time.
func (b *reboot) awaitNotice(ctx context.Context, notice string) error {
	_, err := await(ctx, noticePatience, func() (unsent string, waits bool, err error) {
		err = b.w.Store.View(ctx, func(tx store.Tx) error {
			return runs.EachUnsent(tx, runs.PostChannel, func(row runs.Outgoing) {
				if row.Text == notice {
					unsent = notice
				}
			})
		})
		return unsent, true, err
	})

	return cmp.Or(ctx.Err(), err, b.w.refresh(ctx, b.r))
}
