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

// isDownload reports whether a step of a run prepares its host without disturbing it, and may run beside those of other hosts.
func isDownload(r *runs.Run, i int) bool { return r.Effect != model.Read && r.Steps[i].Step.Parallel }

// endOfDownloads returns the index after the steps that may run together with step first. Each host has one lane among them.
// If a host comes up again after other hosts, its step waits for all those lanes. So the steps of a host always keep their order.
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

// download runs the steps from first up to end on many hosts at once. It leaves out the hosts that fail, if the roll has room for that.
func (w *Worker) download(ctx context.Context, d *driver.Driver, r *runs.Run, first, end int) (*lostStep, error) {
	for {
		if lost, err := w.downloadUntilFailure(ctx, d, r, first, end); lost != nil || err != nil {
			return lost, err
		}

		hosts, err := w.dispensable(ctx, r, r.Steps[first:end])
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

// dispensable returns the hosts whose downloads have failed, if the roll can go on without all of them.
func (w *Worker) dispensable(ctx context.Context, r *runs.Run, downloads []runs.StepRecord) (hosts []string, err error) {
	var failed runs.Run
	var earlier []string
	for _, s := range downloads {
		switch {
		case s.LeftOut:
			earlier = append(earlier, s.Step.Node)
		case s.Bad() && s.Started.IsZero(): // The gate has withheld the step, which stops the whole run.
			return nil, nil
		case s.Bad():
			failed.Steps = append(failed.Steps, s)
			hosts = append(hosts, s.Step.Node)
		}
	}

	results, err := w.results(ctx, failed)
	concernsAll := slices.ContainsFunc(results, func(res model.Result) bool { return !osupdates.FailedByItself(res) })
	if len(hosts) == 0 || concernsAll || r.Cancel != nil || r.Plan.Roll == nil ||
		!roll.MayLeaveOut(r.Cluster, *r.Plan, slices.Concat(earlier, hosts)) {
		return nil, err
	}
	return hosts, err
}

// leaveOut marks the downloads and the turns of some hosts as left out.
func leaveOut(r *runs.Run, hosts []string, now time.Time) {
	for i := range r.Steps {
		if s := &r.Steps[i]; (isDownload(r, i) || s.Step.Turn.Phase == turn.Others) && slices.Contains(hosts, s.Step.Node) {
			s.LeftOut = true
			if s.Ended.IsZero() {
				s.Ended = now
				s.Trouble = "its download has failed"
			}
		}
	}
}

// downloadUntilFailure runs the downloads that are left. After a failure or a cancel, no further one begins.
func (w *Worker) downloadUntilFailure(ctx context.Context, d *driver.Driver, r *runs.Run, first, end int) (*lostStep, error) {
	all := w.newLanes(d, r)
	for i, next := first, first; i < end; i = next {
		for next < end && r.Steps[next].Step.Node == r.Steps[i].Step.Node {
			next++
		}

		if len(all.atWork) == downloadsAtOnce {
			all.awaitEnd()
		}
		if !r.Steps[next-1].Ended.IsZero() {
			continue
		}

		if err := w.refresh(ctx, r); err != nil {
			all.err = cmp.Or(all.err, err)
			break
		}

		hasBegun := !r.Steps[i].Ended.IsZero()
		if !hasBegun && !isLeft(r.Steps[i], all.halted.Load() || r.Cancel != nil) {
			continue
		}

		l := all.newLane(i, next)
		all.start(l, func() error { return all.runInOrder(ctx, l) })
	}

	all.finish()
	return all.lost, all.err
}

// runInOrder runs all steps of a lane, unless its host stops answering.
func (all *lanes) runInOrder(ctx context.Context, l *lane) error {
	for i := range l.run.Steps {
		if err := all.runStep(ctx, l, i); err != nil || l.run.Steps[i].Cause == cause.Unreachable {
			return err
		}
	}
	return nil
}
