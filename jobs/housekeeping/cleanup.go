package housekeeping

import (
	"context"
	"crypto/rand"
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

// remoteFiles marks a run that ended and whose commands' files are still on their nodes. It is written with the run's end, and deleted
// once the nodes are clean.
type remoteFiles struct {
	// Notified is true once the channel knows that a run which somebody gave up on may still be running.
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
	// lateOutputLimit is the time limit for fetching what a run printed after somebody gave up on it.
	lateOutputLimit = 5 * time.Minute
)

// unreachable contains the nodes that didn't answer during one cleanup, so that each is asked once.
type unreachable map[executor.Target]bool

// noteRemoteFiles is called when a run ends. If any of its steps left files on a node, such as their output, it records that the run
// needs a cleanup.
func noteRemoteFiles(tx store.Tx, r *runs.Run) error {
	if !slices.ContainsFunc(r.Steps, runs.StepRecord.OnNode) {
		return nil
	}
	return remoteFilesOf.Put(tx, r.ID, remoteFiles{})
}

// clean removes a finished run's files from its nodes. What can't be removed now is tried again by cleanup. down contains the nodes that
// are known to be unreachable, and clean adds to it.
func (hk *Housekeeper) clean(ctx context.Context, r runs.Run, down unreachable) {
	if !slices.ContainsFunc(r.Steps, runs.StepRecord.OnNode) {
		return
	}

	stepsByNode := map[string][]runs.StepRecord{}
	for _, s := range r.Steps {
		stepsByNode[s.Step.Node] = append(stepsByNode[s.Step.Node], s)
	}
	nodes := slices.Sorted(maps.Keys(stepsByNode))

	var filesAreLeft atomic.Bool
	var mu sync.Mutex // guards down
	downBefore := maps.Clone(down)
	fanout.Each(nodes, func(node string) string { return node }, func(_ int, node string) {
		// The nodes are cleaned concurrently, so each works on a set of its own, which is merged afterwards.
		downHere := unreachable{}
		if target, err := hk.prober.Target(r.Cluster, node); err == nil && downBefore[target] {
			downHere[target.InCluster("")] = true
		}
		if !hk.cleanNode(ctx, &r, stepsByNode[node], downHere) {
			filesAreLeft.Store(true)
		}

		mu.Lock()
		defer mu.Unlock()
		maps.Copy(down, downHere)
	})

	if filesAreLeft.Load() || ctx.Err() != nil {
		return
	}

	err := hk.st.Update(ctx, func(tx store.Tx) error { return remoteFilesOf.Delete(tx, r.ID) })
	hk.logUnlessDone(ctx, "noting that the nodes of run "+r.ID+" are clean", err)
}

// cleanNode removes the files of some steps from their node, and reports whether all are gone.
func (hk *Housekeeper) cleanNode(ctx context.Context, r *runs.Run, steps []runs.StepRecord, down unreachable) bool {
	allClean := true
	for _, s := range steps {
		if s.OnNode() && !hk.cleanStep(ctx, r, s, down) {
			allClean = false
		}

		// The run never reached this step, which would have removed its temporary files.
		isSkippedCleanup := s.Ended.IsZero() && s.Step.RemovesTemporary()
		if isSkippedCleanup && !hk.removeTemporary(ctx, r, s, down) {
			allClean = false
		}
	}
	return allClean
}

// cleanStep removes one step's files from its node, and reports whether they are gone. It skips a node in down, and adds the node to down
// if it fails.
func (hk *Housekeeper) cleanStep(ctx context.Context, r *runs.Run, s runs.StepRecord, down unreachable) bool {
	target, err := hk.prober.Target(r.Cluster, s.Step.Node)
	target = worker.TargetAsSent(target, s) // Use the runs directory to which the step was sent, whatever the config says now.
	key := target.InCluster("")
	if err == nil {
		if down[key] {
			return false
		}
		err = hk.exec.Clean(ctx, target, s.ID)
	}

	if ctx.Err() == nil { // A success is passed on too, because it ends an earlier warning.
		hk.logNode(r, s, err)
	}
	if err != nil {
		down[key] = true
		return false
	}
	return true
}

// removeTemporary runs a step that removes a run's temporary files from a node, after the run ended without reaching that step.
// It reports whether the node answered. It skips a node in down, and adds the node to down if it doesn't answer.
func (hk *Housekeeper) removeTemporary(ctx context.Context, r *runs.Run, s runs.StepRecord, down unreachable) bool {
	target, err := hk.prober.Target(r.Cluster, s.Step.Node)
	if err != nil || down[target.InCluster("")] {
		return false
	}

	results, err := hk.prober.Probe(ctx, r.Cluster, []model.Step{s.Step}) // Probe applies the step's time limit.
	if ctx.Err() == nil {
		hk.logNode(r, s, err)
	}
	if err != nil {
		down[target.InCluster("")] = true
		return false
	}

	if status := results[0].Exit; status != 0 {
		hk.log.Warn("removing temporary files of a run", "run", r.ID, "node", target.Name, "step", s.Step.Line(), "status", status,
			"output", string(results[0].Output))
	}
	return true
}

// uncleaned returns finished runs whose files are still on nodes. It starts at a random ID, so that every run gets its chance. With an
// error, it returns the runs that it found before the error.
func (hk *Housekeeper) uncleaned(ctx context.Context) (ended []runs.Run, err error) {
	startID := runs.NewID(rand.Text())
	err = hk.st.View(ctx, func(tx store.Tx) error {
		ended = nil
		countByCluster := map[string]int{}
		var readErr error
		collect := func(id string, _ remoteFiles) (goOn bool) {
			var r runs.Run
			r, _, readErr = runs.Get(tx, id)

			// A run is lost if its outcome is unknown. Its files stay until somebody acknowledges it.
			isUnacknowledged := r.State == runs.Lost && r.Settled == nil
			mayBeCleaned := r.State.Final() && !isUnacknowledged
			if mayBeCleaned && countByCluster[r.Cluster.Name] < cleanupShare {
				countByCluster[r.Cluster.Name]++
				ended = append(ended, r)
			}
			return readErr == nil && len(ended) < cleanupAtOnce
		}

		if err := remoteFilesOf.Scan(tx, store.Range{From: startID}, collect); err != nil {
			return err
		}
		if readErr != nil || len(ended) >= cleanupAtOnce {
			return readErr
		}

		// Wrap around to the IDs before the start.
		collectUpToStart := func(id string, files remoteFiles) bool { return id < startID && collect(id, files) }
		if err := remoteFilesOf.Scan(tx, store.Range{}, collectUpToStart); err != nil {
			return err
		}
		return readErr
	})

	return ended, err
}

// cleanup tries again to remove the files that finished runs left on their nodes. For an acknowledged run whose outcome is unknown, it
// first asks the nodes what became of its commands.
func (hk *Housekeeper) cleanup(ctx context.Context) error {
	ended, err := hk.uncleaned(ctx) // The runs that were found are cleaned in spite of an error.
	byCluster := map[string][]runs.Run{}
	for _, r := range ended {
		byCluster[r.Cluster.Name] = append(byCluster[r.Cluster.Name], r)
	}

	// Clusters are cleaned in parallel, so that a slow node delays no other cluster.
	var clusters errgroup.Group
	clusters.SetLimit(cleanupAtOnce)
	for _, clusterRuns := range byCluster {
		clusters.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, cleanupLimit)
			defer cancel()

			down := unreachable{}
			for _, r := range clusterRuns {
				if ctx.Err() == nil && hk.resolveLostSteps(ctx, &r, down) {
					hk.clean(ctx, r, down)
				}
			}
			return nil
		})
	}

	_ = clusters.Wait() // Failures on nodes are only logged.
	return err
}

// resolveLostSteps asks the nodes what became of a run's lost steps, which are those whose outcome is unknown, and posts the answers.
// It returns false as long as there may be more to learn. down contains the nodes that are known to be unreachable.
func (hk *Housekeeper) resolveLostSteps(ctx context.Context, r *runs.Run, down unreachable) (allKnown bool) {
	first := r.LostStep()
	if first < 0 {
		return true
	}

	var files remoteFiles
	err := hk.st.View(ctx, func(tx store.Tx) (err error) {
		files, _, err = remoteFilesOf.Get(tx, r.ID)
		return err
	})
	if err != nil {
		return false
	}
	if files.Found { // The final answers of the nodes were already posted.
		return true
	}

	allKnown = true
	for i, s := range r.Steps {
		isLost := s.Unknown && s.OnNode()
		if i != first && !isLost {
			continue
		}

		known, err := hk.resolveLostStep(ctx, r, i, down)
		if err != nil && ctx.Err() == nil {
			hk.logNode(r, s, err)
		}
		allKnown = allKnown && known
	}

	return allKnown
}
