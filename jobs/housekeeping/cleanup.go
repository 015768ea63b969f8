package housekeeping

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/worker"
	"alsbot/store"
)

// remoteFiles marks a run that has ended and whose commands' files are still on
// their nodes. It is written with the run's end and deleted once its nodes are
// clean.
type remoteFiles struct {
	// Notified is true once the channel knows that a run somebody gave up on
	// still runs.
	Notified bool `json:"told,omitempty"`
	// Found is true once the final answer about each lost step has been posted. The record stays while another node of the run
	// can't be cleaned.
	Found bool `json:"found,omitempty"`
}

var remoteFilesOf = store.Bucket[remoteFiles]{Name: "leftovers"} // The key is the run's ID.

const (
	// One cleanup handles at most cleanupAtOnce runs.
	cleanupAtOnce = 200
	// The cleanup of one cluster may take cleanupLimit.
	cleanupLimit = 8 * time.Minute
	// One cluster gets at most cleanupShare of the runs, because its nodes may refuse forever.
	cleanupShare = 50
	// lateOutput is the time limit for fetching what a run has printed since somebody gave up on it.
	lateOutput = 5 * time.Minute
)

// unreachable holds the nodes that did not answer during one cleanup, so that
// each is asked once.
type unreachable map[executor.Target]bool

// noteRemoteFiles records that a run leaves files on nodes.
func noteRemoteFiles(tx store.Tx, r *runs.Run) error {
	if !slices.ContainsFunc(r.Steps, runs.StepRecord.OnNode) {
		return nil
	}
	return remoteFilesOf.Put(tx, r.ID, remoteFiles{})
}

// clean removes a finished run's files from its nodes. What can't be removed
// now is tried again by cleanup.
func (u *Housekeeper) clean(ctx context.Context, r runs.Run, down unreachable) {
	if !slices.ContainsFunc(r.Steps, runs.StepRecord.OnNode) {
		return
	}

	var left atomic.Bool
	var mu sync.Mutex // guards down
	byNode := map[string][]runs.StepRecord{}
	for _, s := range r.Steps {
		byNode[s.Step.Node] = append(byNode[s.Step.Node], s)
	}

	before := maps.Clone(down)
	fanout.Each(slices.Sorted(maps.Keys(byNode)), func(node string) string { return node }, func(_ int, node string) {
		silent := unreachable{}
		if t, err := u.prober.Target(r.Cluster, node); err == nil && before[t] {
			silent[t.InCluster("")] = true
		}
		if !u.cleanNode(ctx, &r, byNode[node], silent) {
			left.Store(true)
		}
		mu.Lock()
		defer mu.Unlock()
		maps.Copy(down, silent)
	})

	if left.Load() || ctx.Err() != nil {
		return
	}

	u.logUnlessDone(ctx, "noting that the nodes of run "+r.ID+" are clean",
		u.st.Update(ctx, func(tx store.Tx) error { return remoteFilesOf.Delete(tx, r.ID) }))
}

// cleanNode removes the files of some steps from their node, and reports whether all are gone.
func (u *Housekeeper) cleanNode(ctx context.Context, r *runs.Run, steps []runs.StepRecord, down unreachable) bool {
	allClean := true
	for _, s := range steps {
		if s.OnNode() && !u.cleanStep(ctx, r, s, down) {
			allClean = false
		}
		if s.Ended.IsZero() && s.Step.RemovesTemporary() && !u.removeTemporary(ctx, r, s, down) {
			allClean = false
		}
	}
	return allClean
}

// cleanStep removes one step's files from its node, and reports whether they
// are gone.
func (u *Housekeeper) cleanStep(ctx context.Context, r *runs.Run, s runs.StepRecord, down unreachable) bool {
	t, err := u.prober.Target(r.Cluster, s.Step.Node)
	t = worker.TargetAsSent(t, s) // Use the runs directory to which the step was sent, whatever the config says now.
	if err == nil && down[t.InCluster("")] {
		return false
	}

	if err == nil {
		err = u.exec.Clean(ctx, t, s.ID)
	}
	if ctx.Err() == nil {
		u.logNode(r, s, err)
	}
	if err != nil {
		down[t.InCluster("")] = true
	}

	return err == nil
}

// removeTemporary runs a clean-up step that a lost run never reached, and reports whether the node answered.
func (u *Housekeeper) removeTemporary(ctx context.Context, r *runs.Run, s runs.StepRecord, down unreachable) bool {
	t, err := u.prober.Target(r.Cluster, s.Step.Node)
	if err != nil || down[t.InCluster("")] {
		return false
	}

	seen, err := u.prober.Probe(ctx, r.Cluster, []model.Step{s.Step}) // Probe applies the step's time limit.
	if ctx.Err() == nil {
		u.logNode(r, s, err)
	}
	if err != nil {
		down[t.InCluster("")] = true
		return false
	}

	if status := seen[0].Exit; status != 0 {
		u.log.Warn("removing temporary files of a run", "run", r.ID, "node", t.Name, "step", s.Step.Line(), "status", status, "output",
			string(seen[0].Output))
	}
	return true
}

// uncleaned returns finished runs whose files are still on nodes. It starts at a random ID, so that every run gets a turn.
func (u *Housekeeper) uncleaned(ctx context.Context) (ended []runs.Run, err error) {
	from := runs.NewID(rand.Text())
	err = u.st.View(ctx, func(tx store.Tx) error {
		ended = nil
		share := map[string]int{}
		var bad error
		take := func(id string, _ remoteFiles) bool {
			r, _, err := runs.Get(tx, id)
			bad = err
			unacknowledged := r.State == runs.Lost && r.Settled == nil
			if r.State.Final() && !unacknowledged && share[r.Cluster.Name] < cleanupShare {
				share[r.Cluster.Name]++
				ended = append(ended, r)
			}
			return bad == nil && len(ended) < cleanupAtOnce
		}

		err := remoteFilesOf.Scan(tx, store.Range{From: from}, take)
		if err == nil && bad == nil && len(ended) < cleanupAtOnce {
			err = remoteFilesOf.Scan(tx, store.Range{}, func(id string, f remoteFiles) bool { return id < from && take(id, f) })
		}
		return errors.Join(err, bad)
	})

	return ended, err
}

// cleanup retries what could not be cleaned, and finds out what became of lost runs that were acknowledged.
func (u *Housekeeper) cleanup(ctx context.Context) error {
	ended, err := u.uncleaned(ctx)
	byCluster := map[string][]runs.Run{}
	for _, r := range ended {
		byCluster[r.Cluster.Name] = append(byCluster[r.Cluster.Name], r)
	}

	// Clusters are cleaned in parallel, so that a slow node delays no other cluster.
	var clusters errgroup.Group
	clusters.SetLimit(cleanupAtOnce)
	for _, some := range byCluster {
		clusters.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, cleanupLimit)
			defer cancel()
			down := unreachable{}
			for _, r := range some {
				if ctx.Err() == nil && u.outcomeKnown(ctx, &r, down) {
					u.clean(ctx, r, down)
				}
			}
			return nil
		})
	}

	return errors.Join(err, clusters.Wait())
}

// outcomeKnown finds out what became of the lost steps of a run. It
// returns false as long as there may be more to learn.
func (u *Housekeeper) outcomeKnown(ctx context.Context, r *runs.Run, down unreachable) bool {
	first := r.LostStep()
	if first < 0 {
		return true
	}

	var left remoteFiles
	err := u.st.View(ctx, func(tx store.Tx) (err error) { left, _, err = remoteFilesOf.Get(tx, r.ID); return err })
	if err != nil || left.Found { // With Found, the final answers of the nodes have already been posted.
		return err == nil
	}

	allKnown := true
	for i, s := range r.Steps {
		if i != first && (!s.Unknown || !s.OnNode()) {
			continue
		}
		known, err := u.resolveLostStep(ctx, r, i, down)
		if err != nil && ctx.Err() == nil {
			u.logNode(r, s, err)
		}
		allKnown = allKnown && known
	}

	return allKnown
}
