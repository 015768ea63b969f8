package runs

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file updates a failed roll when the hosts that it left out of service are back. Without that, the roll's message would
// keep saying that they are out of service.

// Back records when the nodes that a failed roll left out of service were back in service. The audit log doesn't cover it.
type Back struct {
	At    time.Time `json:"at"`
	Nodes []string  `json:"nodes"`
}

// backWithin is how long after its end a failed roll is still updated when its hosts come back.
const backWithin = 14 * 24 * time.Hour

// noteBackInService is called when a run ends. A failed host-by-host change may have left hosts drained or half changed, and this run
// may have repaired them. Each recent failed run of the cluster whose hosts are all back in service gets its message updated.
func noteBackInService(tx store.Tx, ended *Run) error {
	isStartedChange := ended.Effect != model.Read && !ended.Started.IsZero()
	if !isStartedChange || ops.BacksUp(ended.Request) {
		return nil
	}

	var failed []string
	searched := 0
	if err := LatestHeads(tx, ended.Request.Cluster, func(r Run) bool {
		failedAfterStart := r.State == Failed && !r.Started.IsZero()
		isRecent := ended.Ended.Sub(r.Ended) < backWithin
		if r.ID != ended.ID && failedAfterStart && isRecent {
			failed = append(failed, r.ID)
		}
		searched++
		return searched < recentRuns
	}); err != nil {
		return err
	}

	for _, id := range failed {
		if err := noteBack(tx, id, ended.Ended); err != nil {
			return err
		}
	}
	return nil
}

// noteBack updates the message of a failed host-by-host change once all nodes that it left drained or half changed are back in service.
// It records those nodes and the time in Run.Back. It leaves alone a run whose message already reports a repair.
func noteBack(tx store.Tx, id string, now time.Time) error {
	r, _, err := Get(tx, id)
	if err != nil {
		return err
	}

	isAlreadyReported := r.Back != nil || r.Repair.Works || r.Repair.InProgress()
	if isAlreadyReported {
		return nil
	}

	nodes := r.leftOutOfService()
	if len(nodes) == 0 {
		return nil
	}
	for _, node := range nodes {
		state, err := machinestore.Get(tx, r.machineName(node))
		if err != nil {
			return err
		}
		// The node is still drained, or still has an unfinished change.
		if state.Left.IsOut() {
			return nil
		}
	}

	if err := amend(tx, id, func(r *Run) {
		r.Back = &Back{At: now, Nodes: nodes}
		if stacks.ChangesImages(r.Request) { // Its advice was a repair of those nodes.
			r.Repair.Host = ""
			r.advise(model.Advice{})
		}
	}); err != nil {
		return err
	}
	return Post(tx, Outgoing{Kind: PostRun, Run: id})
}

// leftOutOfService returns the sorted nodes that a host-by-host change drained or changed, and that weren't in service at its end.
func (r *Run) leftOutOfService() []string {
	traces := r.traces()
	var nodes []string
	for _, node := range slices.Sorted(maps.Keys(traces)) {
		trace := traces[node]
		wasTouched := trace.Drained || trace.Changed
		// A node has relapsed if it failed a check, or lost a service, while other nodes were being changed.
		stayedInService := trace.InService && !trace.Relapsed
		if wasTouched && !stayedInService {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
