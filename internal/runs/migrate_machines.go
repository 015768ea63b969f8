package runs

import (
	"errors"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model/turn"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// machinesHaveRecords is the migration to schema 4. It moves what was kept by run and cluster into the records of machines. An
// earlier version would overlook a drained host, so it must refuse the store.
func machinesHaveRecords(tx store.Tx) error {
	return errors.Join(
		moveRolls(tx),
		adoptOpenRuns(tx),
		moveOldCode(tx),
	)
}

// adoptOpenRuns enters the open runs into their nights, and records what running rolls have done to their machines so far.
func adoptOpenRuns(tx store.Tx) error {
	ids, err := Active(tx)
	for _, id := range ids {
		r, kept, unread := records.Get(tx, id)
		if !kept || unread != nil { // The engine reports a run that can't be read. It must not keep the store from opening.
			continue
		}
		err = errors.Join(err, addToNight(tx, r), recordTurns(tx, &r, nil))
	}
	return err
}

// rollsOfSchema3 is what rolls had left unfinished on a cluster, as schema 3 has it in the bucket "runs.rolls".
type rollsOfSchema3 struct {
	Drained []string `json:"drained"`
	// Stopped has the last run of each command that didn't finish its roll, the newest first.
	Stopped []struct {
		Command string          `json:"command"`
		Run     string          `json:"run"`
		Nodes   []turn.Progress `json:"nodes"`
	} `json:"stopped"`
}

// moveRolls turns the drained nodes and the stopped rolls into open items, and empties their bucket.
func moveRolls(tx store.Tx) error {
	rolls := store.Bucket[rollsOfSchema3]{Name: "runs.rolls"}
	all := map[string]rollsOfSchema3{}
	err := rolls.Scan(tx, store.Range{}, func(cluster string, left rollsOfSchema3) bool {
		all[cluster] = left
		return true
	})
	for cluster, left := range all {
		err = errors.Join(err, moveDrained(tx, cluster, left.Drained), moveStopped(tx, cluster, left), rolls.Delete(tx, cluster))
	}
	return errors.Join(err, nameRetriedRuns(tx, all))
}

// moveDrained opens an item for each drained node of a cluster. The item names the last run that has drained the node, if that is kept.
func moveDrained(tx store.Tx, cluster string, nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}

	drainedBy := map[string]Run{}
	var newest Run // This run knows which node is the core of an ALS cluster.
	err := byCluster.Scan(tx, store.Range{Prefix: cluster + "/", Reverse: true}, func(_, id string) bool {
		r, _, _ := records.Get(tx, id) // A run that can't be read only leaves an item without its origin.
		if newest.ID == "" && len(r.Cluster.Nodes) > 0 {
			newest = r
		}
		for node, t := range r.tracesBefore() {
			if t.Drained && r.State.Final() && drainedBy[node].ID == "" && slices.Contains(nodes, node) {
				drainedBy[node] = r
			}
		}
		return len(drainedBy) < len(nodes)
	})

	for _, node := range nodes {
		item := machine.Item{Kind: machine.Drained, Since: time.Now().UTC().Round(0), Pending: true}
		if r, known := drainedBy[node]; known {
			item = r.pendingItem(machine.Drained)
			item.Since = r.Ended
		}
		name := machine.Name{Cluster: cluster, Node: newest.Cluster.StepNode(node)}
		err = errors.Join(err, machinestore.Update(tx, name, func(s *machine.State) { s.Left.Open(item) }))
	}

	return err
}

// moveStopped opens an item for each node on which a stopped roll has begun its change, and which it hasn't seen healthy since.
func moveStopped(tx store.Tx, cluster string, left rollsOfSchema3) (err error) {
	for _, stopped := range left.Stopped {
		r, kept, unread := records.Get(tx, stopped.Run)
		if !kept || unread != nil || r.Plan == nil || r.Plan.Roll == nil {
			continue
		}

		traces := r.tracesBefore()
		for _, at := range stopped.Nodes {
			begunEarlier := slices.ContainsFunc(r.Plan.Roll.Earlier, func(was turn.Progress) bool {
				return was.Node == at.Node && was.State == turn.Begun
			})
			if t := traces[at.Node]; at.State != turn.Begun || t.Healthy || !t.Changed && !begunEarlier {
				continue
			}
			item := r.pendingItem(machine.Unfinished)
			item.Since = r.Ended
			name := machine.Name{Cluster: cluster, Node: r.Cluster.StepNode(at.Node)}
			err = errors.Join(err, machinestore.Update(tx, name, func(s *machine.State) { s.Left.Open(item) }))
		}
	}

	return err
}

// nameRetriedRuns gives each open retry that has no plan yet the run that it was going to continue.
func nameRetriedRuns(tx store.Tx, all map[string]rollsOfSchema3) error {
	ids, err := Active(tx)
	for _, id := range ids {
		r, _, _ := records.Get(tx, id) // A run that can't be read is no retry.
		if !r.Retry || r.retryOf() != "" {
			continue
		}
		for _, stopped := range all[r.Request.Cluster].Stopped {
			if stopped.Command == itemCommand(r.Request)+" "+r.Request.Definition {
				r.RetryOf = stopped.Run
				err = errors.Join(err, records.Put(tx, id, r))
			}
		}
	}

	return err
}
