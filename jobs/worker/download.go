package worker

import (
	"cmp"
	"context"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
)

// This file runs the work that disturbs no host, on many hosts at once: the downloads before a roll, and backups.

// downloadsAtOnce is how many hosts download at once. They usually share one mirror.
const downloadsAtOnce = 32

// isDownload reports whether step i prepares its host without disturbing it, and may run in parallel with the steps of other hosts.
func isDownload(r *runs.Run, i int) bool { return r.Effect != model.Read && r.Steps[i].Step.Parallel }

// endOfDownloads returns the index after the steps that may run in parallel with step first, such as the downloads of packages.
// The consecutive steps of one host (a lane) run in order. If a host comes up again after other hosts, the range ends there.
// So the steps of a host always keep their order.
func endOfDownloads(r *runs.Run, first int) int {
	hasLane := map[string]bool{}
	for i := first; i < len(r.Steps); i++ {
		host := r.Steps[i].Step.Node
		comesUpAgain := hasLane[host] && host != r.Steps[i-1].Step.Node
		if !isDownload(r, i) || comesUpAgain {
			return i
		}
		hasLane[host] = true
	}
	return len(r.Steps)
}

// download runs the steps from first up to end on many hosts at once. It leaves out the hosts that fail, if the roll can do without
// them. It returns a step whose outcome is unknown, if there is one.
func (w *Worker) download(ctx context.Context, d *driver.Driver, r *runs.Run, first, end int) (*lostStep, error) {
	for {
		if lost, err := w.downloadUntilFailure(ctx, d, r, first, end); lost != nil || err != nil {
			return lost, err
		}

		hosts, err := w.hostsToLeaveOut(ctx, r, r.Steps[first:end])
		if len(hosts) == 0 || err != nil {
			return nil, err
		}

		now := time.Now().UTC().Round(0)
		if err := w.Ledger.Amend(ctx, r.ID, func(stored *runs.Run) { leaveOut(stored, hosts, now) }); err != nil {
			return nil, err
		}

		leaveOut(r, hosts, now)
	}
}

// hostsToLeaveOut returns the hosts whose downloads failed, if the run can go on without them and without the hosts that it left out
// before. Otherwise it returns none, for example if the cause of a failure also concerns the other hosts.
func (w *Worker) hostsToLeaveOut(ctx context.Context, r *runs.Run, downloads []runs.StepRecord) (hosts []string, err error) {
	var failed runs.Run
	var alreadyLeftOut []string
	for _, s := range downloads {
		switch {
		case s.LeftOut:
			alreadyLeftOut = append(alreadyLeftOut, s.Step.Node)
		case s.HasFailed() && s.Started.IsZero(): // alsbot refused to send the step, which stops the whole run.
			return nil, nil
		case s.HasFailed():
			failed.Steps = append(failed.Steps, s)
			hosts = append(hosts, s.Step.Node)
		}
	}

	results, err := w.results(ctx, failed)
	if err != nil {
		return nil, err
	}

	concernsOtherHosts := func(result model.Result) bool { return !osupdates.FailedByItself(result) }
	if len(hosts) == 0 || slices.ContainsFunc(results, concernsOtherHosts) {
		return nil, nil
	}
	// Only a run that changes its hosts in turns (a roll) can leave some out.
	if r.Cancel != nil || r.Plan.Roll == nil {
		return nil, nil
	}
	if !roll.MayLeaveOut(r.Cluster, *r.Plan, slices.Concat(alreadyLeftOut, hosts)) {
		return nil, nil
	}
	return hosts, nil
}

// leaveOut takes some hosts out of a run after their downloads failed. It marks their downloads, and the first step of their turns.
func leaveOut(r *runs.Run, hosts []string, now time.Time) {
	for i := range r.Steps {
		s := &r.Steps[i]
		beginsTurn := s.Step.Turn.Phase == turn.Others
		isMarkable := isDownload(r, i) || beginsTurn
		if !isMarkable || !slices.Contains(hosts, s.Step.Node) {
			continue
		}

		s.LeftOut = true
		if s.Ended.IsZero() {
			s.Ended = now
			s.Trouble = "its download has failed"
		}
	}
}

// downloadUntilFailure runs the remaining downloads among the steps from first up to end. Each host's steps run in order in one goroutine
// (a lane). After a failure or a cancel, no further lane begins. It returns a step whose outcome is unknown, if there is one.
func (w *Worker) downloadUntilFailure(ctx context.Context, d *driver.Driver, r *runs.Run, first, end int) (*lostStep, error) {
	ls := w.newLanes(d, r)
	for laneEnd := first; laneEnd < end; {
		laneStart := laneEnd
		for laneEnd < end && r.Steps[laneEnd].Step.Node == r.Steps[laneStart].Step.Node {
			laneEnd++
		}

		if len(ls.atWork) == downloadsAtOnce {
			ls.awaitEnd()
		}
		if isComplete := !r.Steps[laneEnd-1].Ended.IsZero(); isComplete {
			continue
		}

		if err := w.refresh(ctx, r); err != nil {
			ls.err = cmp.Or(ls.err, err)
			break
		}

		// A lane that an earlier attempt began goes on in any case.
		hasBegun := !r.Steps[laneStart].Ended.IsZero()
		isStopping := ls.halted.Load() || r.Cancel != nil
		if !hasBegun && !isLeft(r.Steps[laneStart], isStopping) {
			continue
		}

		l := ls.newLane(laneStart, laneEnd)
		ls.start(l, func() error { return ls.runInOrder(ctx, l) })
	}

	ls.finish()
	return ls.lost, ls.err
}

// runInOrder runs the steps of one host (a lane) one after the other. It stops early if the host stops answering.
func (ls *lanes) runInOrder(ctx context.Context, l *lane) error {
	for i := range l.run.Steps {
		if err := ls.runStep(ctx, l, i); err != nil {
			return err
		}
		if l.run.Steps[i].Cause == cause.Unreachable {
			return nil
		}
	}
	return nil
}
