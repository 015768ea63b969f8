package worker

import (
	"bytes"
	"context"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
)

// This file reads the finished hosts of a large roll for its verdict, while the last turns are running. None of the results is stored.

// readAhead contains the early results of a run's verification. The zero value contains none.
type readAhead struct {
	stop func()
	done chan struct{}
	// seen may be read once done is closed. Each host's first result is its stamp, which was read before the others. As long as a host's
	// stamp stays the same, its other results are still valid.
	seen model.Results
}

// begin starts the final checks of some finished hosts in the background, while the last hosts of a run are still being changed.
// It first gives those changes a moment to start. A second call does nothing.
func (a *readAhead) begin(ctx context.Context, w *Worker, r *runs.Run, hosts []string) {
	if a.done != nil {
		return
	}

	var stamps, readings []model.Step
	for _, s := range tolerant(r.Plan.Verify) {
		// A stamp changes when its host reboots or dpkg changes anything. It shows later whether the early results are still valid.
		if osupdates.HoldsWithStamp(s) && slices.Contains(hosts, s.Node) {
			stamps = append(stamps, osupdates.StampProbe(s.Node))
			s.Last = true // The readings follow the stamps.
			readings = append(readings, s)
		}
	}

	ctx, a.stop = context.WithCancel(ctx)
	a.done = make(chan struct{})
	cluster := r.Cluster
	go func() {
		defer close(a.done)
		if sleep(ctx, verifyPause) {
			a.seen, _ = w.Prober.Probe(ctx, cluster, append(model.UniqueSteps(stamps), readings...)) // The probes tolerate every failure.
		}
	}()
}

// end stops the final checks that were started early in the background, and returns their results by host. A second call returns none.
func (a *readAhead) end() map[string]model.Results {
	if a.done == nil {
		return nil
	}

	a.stop()
	<-a.done
	byHost := a.seen.ByNode()
	a.seen = nil
	return byHost
}

// probeForVerdict runs the final checks that show whether a run had its effect. ahead may contain results from hosts that finished early.
// If the run went well, those that are still valid are used. All other checks run now.
func (w *Worker) probeForVerdict(ctx context.Context, r runs.Run, ahead *readAhead) (model.Results, error) {
	probes := tolerant(r.Plan.Verify)
	early := ahead.end()
	wentWell := r.Cancel == nil && !slices.ContainsFunc(r.Steps, runs.StepRecord.HasFailed)
	if len(early) == 0 || !wentWell {
		return w.Prober.Probe(ctx, r.Cluster, probes)
	}

	w.dropStaleResults(ctx, r.Cluster, early)

	var seen model.Results
	var remaining []model.Step
	for _, s := range probes {
		if result, isKnown := early[s.Node].Find(s.Key, s.Node); isKnown {
			seen = append(seen, result)
		} else {
			remaining = append(remaining, s)
		}
	}

	rest, err := w.Prober.Probe(ctx, r.Cluster, remaining)
	return append(seen, rest...), err
}

// dropStaleResults deletes from early the hosts whose final checks, which ran ahead of time, have to be repeated. A host's results are
// valid if they found nothing pending, and are no older than a health check may be. The host's stamp, its first result, must also be
// unchanged. A stamp changes when the host reboots or dpkg changes anything.
func (w *Worker) dropStaleResults(ctx context.Context, c model.Cluster, early map[string]model.Results) {
	isUseless := func(result model.Result) bool {
		return !osupdates.IsSettled(result) || time.Since(result.Began) > healthHolds
	}
	var stampProbes []model.Step
	for host, results := range early {
		if slices.ContainsFunc(results, isUseless) {
			delete(early, host)
		} else {
			stampProbes = append(stampProbes, osupdates.StampProbe(host))
		}
	}

	stamps, _ := w.Prober.Probe(ctx, c, stampProbes) // The probes tolerate every failure.
	for _, stamp := range stamps {
		isUnchanged := stamp.OK() && bytes.Equal(stamp.Output, early[stamp.Node][0].Output)
		if !isUnchanged {
			delete(early, stamp.Node)
		}
	}
}
