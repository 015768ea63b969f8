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

// This file prepares a reboot of the alsbot host. The reboot ends alsbot, and its next start goes on as after a crash.

const (
	// othersPatience is how long that reboot waits for other runs. The host stays drained meanwhile, and runs old code.
	othersPatience = time.Hour
	// noticePatience is how long the order to reboot waits for the message that announces it.
	noticePatience = 15 * time.Second
)

// adoptSelfReboot gives a run the os.reboot_self of the present config.
func (w *Worker) adoptSelfReboot(r *runs.Run) {
	c, _ := w.Config.Cluster(r.Request.Cluster)
	r.Cluster.SelfReboot = configured.SelfReboot(w.Config, c)
}

// mayReboot reports whether the step may reboot its node, whose present boot ID is bootID. The alsbot host reboots only if the plan
// says so. That host may have booted since the plan, so the boot ID in the run's record isn't enough to recognize it.
func (rb *reboot) mayReboot(bootID string) bool {
	node := rb.recorder.rec.Step.Node
	isPlanned := queue.OwnReboot(*rb.r) == rb.step && rb.r.Cluster.SelfReboot.HoldsOn(node)
	if !roll.MayReboot(rb.r.Cluster, node, bootID) {
		return false
	}
	return isPlanned || !ownhost.Has(bootID)
}

// awaitOthers stores the order to reboot the host on which alsbot runs, once no other run is working. bootID is that host's present
// boot ID. failure says why the step fails, and err is a fault of alsbot's own. After othersPatience, the reboot is left out (Yielded).
// If it leaves the step unsent and returns no failure, the step's record says why the host doesn't reboot.
func (rb *reboot) awaitOthers(ctx, waiting context.Context, bootID string) (failure, err error) {
	s := rb.recorder.rec
	previous := &rb.r.Steps[rb.step-1]
	shownRun := "" // This is the other run that the run's remark names.

	for {
		otherRun, err := rb.otherWorkingRun(ctx)
		if err != nil {
			return nil, err
		}

		switch {
		case otherRun == "":
			hasWaited := shownRun != ""
			if isDecided, err := rb.tryToAnnounce(ctx, bootID, hasWaited); isDecided || err != nil {
				return nil, err
			}
		case time.Since(previous.Ended) > othersPatience:
			s.Started = time.Now().UTC().Round(0)
			s.Reboot.State = turn.Yielded
			return nil, nil
		case otherRun != shownRun:
			shownRun = otherRun
			remark := "the reboot of " + model.NodeName(s.Step.Turn.Node) + " waits for run " + otherRun + ", because alsbot runs there"
			if err := rb.w.remark(ctx, rb.r, remark); err != nil {
				return nil, err
			}
		}

		if time.Since(previous.Watched) >= watchEvery { // Without this heartbeat, the wait would look as if alsbot had been down.
			previous.Watched = time.Now().UTC().Round(0)
			if err := rb.w.putStep(ctx, rb.r.ID, *previous); err != nil {
				return nil, err
			}
		}

		if rb.r.Cancel != nil || !sleep(waiting, verifyPause) {
			return cmp.Or(context.Cause(waiting), driver.ErrCancelled), nil
		}
	}
}

// otherWorkingRun returns the ID of another run that a reboot of the alsbot host would interrupt, or "".
func (rb *reboot) otherWorkingRun(ctx context.Context) (id string, err error) {
	err = rb.w.Store.View(ctx, func(tx store.Tx) (err error) {
		id, err = queue.AtWorkBeside(tx, rb.r.ID)
		return err
	})
	return id, err
}

// tryToAnnounce makes the last checks before a reboot of the alsbot host, and stores the order if they pass. isDecided is true if the
// order is stored, or if a check has withheld the reboot. It is false if another run began or this run was cancelled in the meantime.
func (rb *reboot) tryToAnnounce(ctx context.Context, bootID string, hasWaited bool) (isDecided bool, err error) {
	if hasWaited { // The last check that the host's services would start again is old by now.
		begins, err := rb.w.checkGuard(ctx, rb.r, rb.step)
		if err != nil {
			return false, err
		}
		if !begins && rb.r.Cancel == nil {
			return true, nil
		}
	}

	if rb.withholdIfConfigIsBad() {
		return true, nil
	}
	if err := rb.announce(ctx, bootID); err != nil {
		return false, err
	}
	return rb.recorder.rec.Sent, nil
}

// withholdIfConfigIsBad leaves the reboot out if somebody has broken the config file since alsbot read it. alsbot wouldn't start
// again, and nobody would be notified. The mistake isn't quoted, because the run's viewers may not read the config.
func (rb *reboot) withholdIfConfigIsBad() (withheld bool) {
	const unit = "alsbot.service"
	if rb.w.Config.Path == "" || roll.RulesOf(rb.r.Cluster).Ignore.HasUnit(unit) {
		return false
	}
	if _, err := config.LoadWithoutSecrets(rb.w.Config.Path, os.Environ()); err == nil {
		return false
	}

	s := rb.recorder.rec
	s.Started = time.Now().UTC().Round(0)
	s.Reboot.State = turn.Withheld
	s.Services.RestartRisks = []baseline.RestartRisk{{Kind: baseline.BadConfig, Name: unit, Complaint: "alsbot check finds a mistake"}}
	return true
}

// announce stores the order to reboot together with the message that announces it. It stores nothing if another run has begun to work,
// or if this run was cancelled or ended. The gate starts no run after that transaction. bootID is the host's present boot ID.
func (rb *reboot) announce(ctx context.Context, bootID string) error {
	s := *rb.recorder.rec
	s.Sent = true
	s.Started = time.Now().UTC().Round(0)
	s.Reboot = turn.Reboot{State: turn.Ordered, From: bootID}
	s.Place = RunsDirID(rb.recorder.target)

	host := model.NodeName(s.Step.Turn.Node)
	notice := "⏳ alsbot reboots its own host " + host + " now, for run " + rb.r.ID +
		". It is away meanwhile, and checks the host afterwards."

	mayOrder := false
	updated, err := rb.w.Ledger.Transition(ctx, rb.r.ID, runs.System, func(tx store.Tx, r *runs.Run) error {
		otherRun, err := queue.AtWorkBeside(tx, r.ID)
		if err != nil {
			return err
		}

		mayOrder = otherRun == "" && r.Cancel == nil && !r.State.Final()
		if !mayOrder {
			return runs.ErrUnchanged
		}

		i := slices.IndexFunc(r.Steps, func(stored runs.StepRecord) bool { return stored.ID == s.ID })
		r.Steps[i] = s
		r.Remark = "alsbot is away while " + host + " reboots"
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster, Text: notice})
	})
	if err != nil || !mayOrder {
		return err
	}

	*rb.recorder.rec = s
	rb.r.Remark = updated.Remark
	rb.w.Signal(rb.r.ID)
	return rb.awaitNotice(ctx, notice)
}

// awaitNotice gives a message a short time to leave the outbox. It then refreshes the run, so that a cancel during that time counts.
func (rb *reboot) awaitNotice(ctx context.Context, notice string) error {
	_, err := await(ctx, noticePatience, func() (unsent string, waits bool, err error) {
		// The wait goes on as long as unsent isn't empty.
		err = rb.w.Store.View(ctx, func(tx store.Tx) error {
			return runs.EachUnsent(tx, runs.PostChannel, func(row runs.Outgoing) {
				if row.Text == notice {
					unsent = notice
				}
			})
		})
		return unsent, true, err
	})
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return err
	}

	return rb.w.refresh(ctx, rb.r)
}
