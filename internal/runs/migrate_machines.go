package runs

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model/turn"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// machinesHaveRecords is the migration to schema 4, which gives each machine a record of what it still needs. It moves there what was
// kept by run and cluster: drained hosts, half-done changes, and ALS roles that need a restart. An earlier version would overlook
// a drained host, so it must refuse the store.
func machinesHaveRecords(tx store.Tx) error {
	if err := moveRolls(tx); err != nil {
		return err
	}
	if err := adoptOpenRuns(tx); err != nil {
		return err
	}
	return moveOldCode(tx)
}

// adoptOpenRuns brings the unended runs into schema 4. It indexes each by its planned start (its night), and writes into the records
// of machines what host-by-host changes did there so far.
func adoptOpenRuns(tx store.Tx) error {
	ids, err := Active(tx)
	if err != nil {
		return err
	}

	for _, id := range ids {
		r, ok, err := records.Get(tx, id)
		if err != nil || !ok { // The engine reports a run that can't be read. Such a run must not keep the store from opening.
			continue
		}

		if err := addToNight(tx, r); err != nil {
			return err
		}
		if err := recordTurns(tx, &r, nil); err != nil {
			return err
		}
	}
	return nil
}

// rollsOfSchema3 is what rolls left unfinished on a cluster, as schema 3 stored it in the bucket "runs.rolls".
type rollsOfSchema3 struct {
	Drained []string `json:"drained"`
	// Stopped contains the last run of each command that didn't finish its roll, the newest first.
	Stopped []struct {
		Command string          `json:"command"`
		Run     string          `json:"run"`
		Nodes   []turn.Progress `json:"nodes"`
	} `json:"stopped"`
}

// moveRolls migrates what host-by-host changes (rolls) left behind according to schema 3: drained nodes and half-changed nodes.
// Each becomes an open item in the record of its machine, and the old bucket is emptied.
func moveRolls(tx store.Tx) error {
	rolls := store.Bucket[rollsOfSchema3]{Name: "runs.rolls"}
	leftByCluster := map[string]rollsOfSchema3{}
	if err := rolls.Scan(tx, store.Range{}, func(cluster string, left rollsOfSchema3) bool {
		leftByCluster[cluster] = left
		return true
	}); err != nil {
		return err
	}

	for cluster, left := range leftByCluster {
		if err := moveDrained(tx, cluster, left.Drained); err != nil {
			return err
		}
		if err := moveStopped(tx, cluster, left); err != nil {
			return err
		}
		if err := rolls.Delete(tx, cluster); err != nil {
			return err
		}
	}

	return nameRetriedRuns(tx, leftByCluster)
}

// moveDrained migrates the list of a cluster's drained nodes from schema 3. Each node gets an open item in its machine's record.
// The item names the last run that drained the node, if the store still has that run.
func moveDrained(tx store.Tx, cluster string, nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}

	drainedBy := map[string]Run{}
	var newest Run // The newest run with a list of nodes knows which node is the core of an ALS cluster.
	if err := byCluster.Scan(tx, store.Range{Prefix: cluster + "/", Reverse: true}, func(_, id string) bool {
		r, _, _ := records.Get(tx, id) // A run that can't be read only leaves an item without its origin.
		if newest.ID == "" && len(r.Cluster.Nodes) > 0 {
			newest = r
		}

		for node, trace := range r.traces() {
			lacksOrigin := slices.Contains(nodes, node) && drainedBy[node].ID == ""
			if lacksOrigin && trace.Drained && r.State.Final() {
				drainedBy[node] = r
			}
		}
		return len(drainedBy) < len(nodes)
	}); err != nil {
		return err
	}

	for _, node := range nodes {
		item := machine.Item{Kind: machine.Drained, Since: time.Now().UTC().Round(0), Pending: true}
		if r, ok := drainedBy[node]; ok {
			item = r.pendingItem(machine.Drained)
			item.Since = r.Ended
		}

		name := machine.Name{Cluster: cluster, Node: newest.Cluster.StepNode(node)}
		if err := openItem(tx, name, item); err != nil {
			return err
		}
	}

	return nil
}

// openItem adds an open item to the record of a machine.
func openItem(tx store.Tx, name machine.Name, item machine.Item) error {
	return machinestore.Update(tx, name, func(state *machine.State) { state.Left.Open(item) })
}

// moveStopped migrates a cluster's stopped host-by-host changes from schema 3. A node that such a run began to change, and didn't see
// healthy afterwards, gets an open item about an unfinished change in its machine's record.
func moveStopped(tx store.Tx, cluster string, left rollsOfSchema3) error {
	for _, stopped := range left.Stopped {
		r, ok, err := records.Get(tx, stopped.Run)
		if err != nil || !ok { // A run that can't be read must not keep the store from opening.
			continue
		}
		if r.Plan == nil || r.Plan.Roll == nil {
			continue
		}

		traces := r.traces()
		for _, progress := range stopped.Nodes {
			trace := traces[progress.Node]
			// A retry may only have continued a change that the run before it began.
			wasBegunEarlier := slices.ContainsFunc(r.Plan.Roll.Earlier, func(earlier turn.Progress) bool {
				return earlier.Node == progress.Node && earlier.State == turn.Begun
			})
			wasChanged := trace.Changed || wasBegunEarlier
			isUnfinished := progress.State == turn.Begun && wasChanged && !trace.Healthy
			if !isUnfinished {
				continue
			}

			item := r.pendingItem(machine.Unfinished)
			item.Since = r.Ended
			name := machine.Name{Cluster: cluster, Node: r.Cluster.StepNode(progress.Node)}
			if err := openItem(tx, name, item); err != nil {
				return err
			}
		}
	}

	return nil
}

// nameRetriedRuns sets RetryOf in each unended retry of schema 3 that has no plan yet, and so doesn't say which run it continues.
// That run is the stopped host-by-host change with the same command, which leftByCluster lists.
func nameRetriedRuns(tx store.Tx, leftByCluster map[string]rollsOfSchema3) error {
	ids, err := Active(tx)
	if err != nil {
		return err
	}

	for _, id := range ids {
		r, _, _ := records.Get(tx, id) // A run that can't be read is no retry.
		if !r.Retry || r.retryOf() != "" {
			continue
		}

		command := itemCommand(r.Request) + " " + r.Request.Definition
		for _, stopped := range leftByCluster[r.Request.Cluster].Stopped {
			if stopped.Command != command {
				continue
			}

			r.RetryOf = stopped.Run
			if err := records.Put(tx, id, r); err != nil {
				return err
			}
		}
	}

	return nil
}
