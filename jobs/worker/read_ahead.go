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

// This file reads the finished hosts of a large roll for its verdict, while the last turns are at work. Nothing of it is stored.

// readAhead has the early results of a run's verification. The zero value has none.
type readAhead struct {
	stop func()
	done chan struct{}
	// seen may be read once done is closed. Each host's first result is its stamp, which was read before the others.
	seen model.Results
}

// begin starts to read some hosts, unless it has done so before. It first leaves the last turns a moment to get going.
func (a *readAhead) begin(ctx context.Context, w *Worker, r *runs.Run, hosts []string) {
	if a.done != nil {
		return
	}

	var stamps, readings []model.Step
	for _, s := range tolerant(r.Plan.Verify) {
		if osupdates.HoldsWithStamp(s) && slices.Contains(hosts, s.Node) {
			stamps = append(stamps, osupdates.StampProbe(s.Node))
			s.Last = true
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

// end stops the reading, and returns its results by host. A second call returns none.
func (a *readAhead) end() map[string]model.Results {
	if a.done == nil {
		return nil
	}
	a.stop()
	<-a.done
	defer func() { a.seen = nil }()
	return a.seen.ByNode()
}

// probeForVerdict runs the verification of a run. A host's early results count if the run has gone well, if they are settled and
// no older than a health check may be, and if the host's stamp is still the same. All other hosts are read now.
func (w *Worker) probeForVerdict(ctx context.Context, r runs.Run, ahead *readAhead) (model.Results, error) {
	probes := tolerant(r.Plan.Verify)
	early := ahead.end()
	isUseless := func(res model.Result) bool { return !osupdates.IsSettled(res) || time.Since(res.Began) > healthHolds }
	if len(early) == 0 || r.Cancel != nil || slices.ContainsFunc(r.Steps, runs.StepRecord.Bad) {
		return w.Prober.Probe(ctx, r.Cluster, probes)
	}

	var stamps []model.Step
	for host, results := range early {
		if slices.ContainsFunc(results, isUseless) {
			delete(early, host)
		} else {
			stamps = append(stamps, osupdates.StampProbe(host))
		}
	}

	now, _ := w.Prober.Probe(ctx, r.Cluster, stamps) // The probes tolerate every failure.
	for _, stamp := range now {
		if !stamp.OK() || !bytes.Equal(stamp.Output, early[stamp.Node][0].Output) {
			delete(early, stamp.Node)
		}
	}

	var seen model.Results
	probes = slices.DeleteFunc(probes, func(s model.Step) bool {
		res, isKnown := early[s.Node].Find(s.Key, s.Node)
		if isKnown {
			seen = append(seen, res)
		}
		return isKnown
	})

	rest, err := w.Prober.Probe(ctx, r.Cluster, probes)
	return append(seen, rest...), err
}
