package runs

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/readings"
	"alsbot/store"
)

// readingsAreRecords is the migration to schema 5, which stores what was last seen of each cluster and machine, such as waiting updates,
// in records called readings. Until then, health was rebuilt from a week of runs, and from checks that were stored in the form of runs.
// A run that can't be read only leaves a part of the health unknown, and the store still opens.
func readingsAreRecords(tx store.Tx) error {
	oldReadings, err := takeAll[Run](tx, "looks") // The keys begin with the cluster's name and a slash.
	if err != nil {
		return err
	}

	if err := moveRecords(tx); err != nil {
		return err
	}
	if err := moveFailedChecks(tx); err != nil {
		return err
	}
	if err := moveUnfinished(tx); err != nil {
		return err
	}

	osChanges, err := replayRuns(tx)
	if err != nil {
		return err
	}

	for _, key := range slices.Sorted(maps.Keys(oldReadings)) {
		if err := moveReading(tx, key, oldReadings[key], osChanges); err != nil {
			return err
		}
	}

	_, err = takeAll[[]byte](tx, hostsOfReadings.Name)
	return err
}

// moveReading migrates the result of one check of a cluster, which schema 4 stored under key in the form of a run. It drops the result
// if the cluster's name now stands for another machine. osChanges contains, by cluster, the last change of the operating system.
func moveReading(tx store.Tx, key string, reading Run, osChanges map[string]readings.Event) error {
	reading.Request.Cluster, _, _ = strings.Cut(key, "/")
	if !isOfPresentCore(tx, reading) {
		return nil
	}

	if err := recordClusterReadings(tx, &reading); err != nil {
		return err
	}

	if reading.Verdict == nil || reading.Verdict.Data.OS == nil {
		return nil
	}
	return moveOS(tx, key, reading, osChanges[reading.Request.Cluster])
}

// hostsOfReadings is where schema 4 stored the nodes of a large cluster's reading of the operating system.
var hostsOfReadings = piecesBucket[[]model.OSNode]{Name: "looks.hosts"}

// takeAll empties a bucket, and returns what it contained, by key.
func takeAll[T any](tx store.Tx, bucket string) (map[string]T, error) {
	const noLimit = 0
	taken := map[string]T{}
	err := store.Bucket[T]{Name: bucket}.DeleteFunc(tx, store.Range{}, noLimit, func(key string, value T) bool {
		taken[key] = value
		return true
	})
	return taken, err
}

// isOfPresentCore reports whether a run was on the core that its cluster has now. It reports false if the core can't be read.
func isOfPresentCore(tx store.Tx, r Run) bool {
	core, err := Core(tx, r.Request.Cluster)
	return err == nil && SameCore(r.Cluster.Core, core)
}

// moveRecords converts each machine's record of schema 4 to a machine.State.
func moveRecords(tx store.Tx) error {
	oldRecords, err := takeAll[machine.Record](tx, "machines")
	if err != nil {
		return err
	}

	for id, record := range oldRecords {
		state := stateFromRecord(tx, record)
		if err := machinestore.UpdateID(tx, machine.ID(id), func(stored *machine.State) { *stored = state }); err != nil {
			return err
		}
	}

	return nil
}

// stateFromRecord converts a machine's record of schema 4, in which all that the machine needed was a list of items. A needed reboot,
// services that need a restart, and waiting updates get their own fields in the state. What runs left, such as a drain, stays an item.
func stateFromRecord(tx store.Tx, record machine.Record) machine.State {
	state := machine.State{Left: machine.Record{Fixes: record.Fixes, Baseline: record.Baseline}}
	for _, item := range record.Items {
		switch {
		case item.Kind == machine.NeedsReboot:
			state.LeaveReboot(item)
			state.Reboot.Reason = item.Subjects
			state.Reboot.Futile = item.Futile
			state.Reboot.Blockers = item.Blockers
		case item.IsOldService():
			state.Processes = machine.ProcessReading{Since: item.Since, Old: item.Subjects, Remedy: item.Remedy}
		// An Unread item only says that a run skipped the machine.
		case item.Kind == machine.Updates && !item.Unread:
			state.Updates.Since = item.Since
			state.Updates.Packages = item.Subjects
		default:
			item.Procedure = procedureOf(tx, item)
			state.Left.Items = append(state.Left.Items, item)
		}
	}
	return state
}

// procedureOf returns the name of the config's procedure whose run left an open item, such as a drain, on a machine.
// It returns "" if no procedure did, or if the item's run is gone.
func procedureOf(tx store.Tx, item machine.Item) string {
	if item.Run == "" {
		return ""
	}
	r, _, _ := Head(tx, item.Run)
	return r.procedure()
}

// moveFailedChecks moves the time of each machine's failed check from its own bucket of schema 4 into the machine's state.
func moveFailedChecks(tx store.Tx) error {
	failedAt, err := takeAll[time.Time](tx, "machines.failed_checks")
	if err != nil {
		return err
	}

	for id, at := range failedAt {
		if err := machinestore.UpdateID(tx, machine.ID(id), func(state *machine.State) { state.FailedCheck = at }); err != nil {
			return err
		}
	}
	return nil
}

// moveUnfinished migrates the runs that may have left a change half done from schema 4's single list to the lists of their clusters.
func moveUnfinished(tx store.Tx) error {
	runIDs, err := takeAll[string](tx, "runs.unfinished")
	if err != nil {
		return err
	}

	for _, key := range slices.Sorted(maps.Keys(runIDs)) {
		r, _, _ := records.Get(tx, runIDs[key]) // A run that can't be read must not keep the store from opening.
		if !r.Unfinished() {
			continue
		}

		// The list may name a run twice, so the new item replaces any earlier item of the run.
		isOfRun := func(item machine.ClusterItem) bool { return item.Run == r.ID }
		if err := machinestore.UpdateCluster(tx, r.Request.Cluster, isOfRun, r.clusterItem()); err != nil {
			return err
		}
	}
	return nil
}

// replayRuns rebuilds, for schema 5, what was last seen of each cluster. It goes through the last week's runs, and through the last
// changes, which may have been requested earlier. It returns, by cluster, the last change of the operating system.
func replayRuns(tx store.Tx) (osChanges map[string]readings.Event, err error) {
	ids, err := takeRunsToReplay(tx)
	if err != nil {
		return nil, err
	}

	osChanges = map[string]readings.Event{}
	for _, id := range ids {
		r, ok, err := records.Get(tx, id)
		if err != nil || !ok { // A run that can't be read must not keep the store from opening.
			continue
		}

		endedOnCluster := r.State.Final() && r.Request.Cluster != ""
		if !endedOnCluster || !isOfPresentCore(tx, r) {
			continue
		}

		if err := replayRun(tx, &r); err != nil {
			return nil, err
		}
		if err := noteOSChange(tx, &r, osChanges); err != nil {
			return nil, err
		}
	}

	return osChanges, nil
}

// takeRunsToReplay returns the runs from which the migration to schema 5 rebuilds each cluster's health: the last changes of each
// cluster, followed by the last week's runs. It also deletes the obsolete entries with keys CLUSTER/SUBJECT from the bucket changed.
// The entries about a whole cluster and about its replaced data stay.
func takeRunsToReplay(tx store.Tx) (ids []string, err error) {
	const noLimit = 0
	if err := changed.DeleteFunc(tx, store.Range{}, noLimit, func(key, id string) bool {
		ids = append(ids, id)
		return strings.Contains(key, "/") && !strings.HasSuffix(key, replacedData)
	}); err != nil {
		return nil, err
	}

	lastWeek := store.Range{From: TimeKey(time.Now().Add(-readings.MaxAge))}
	err = byTime.Scan(tx, lastWeek, func(_, id string) bool {
		ids = append(ids, id)
		return true
	})
	return ids, err
}

// replayRun records, for the migration to schema 5, what an ended run saw of its cluster, and which half-done changes it completed.
// If a check after the run's end found ALS roles down again, it records that too.
func replayRun(tx store.Tx, r *Run) error {
	if err := recordClusterReadings(tx, r); err != nil {
		return err
	}
	if err := closeRedone(tx, r); err != nil {
		return err
	}

	if r.Rechecked == nil {
		return nil
	}
	cluster := readings.Cluster{Name: r.Request.Cluster, Core: r.Cluster.Core}
	return cluster.SeeFallen(tx, readings.Event{Run: r.ID, At: r.Rechecked.At}, r.Rechecked.Text)
}

// noteOSChange enters a run that changed the operating system into lastChanges, for its own cluster and for each cluster that shares
// a machine with it. An entry about a later change stays.
func noteOSChange(tx store.Tx, r *Run, lastChanges map[string]readings.Event) error {
	if r.Started.IsZero() || !readings.ChangesOS(r.Effect, r.Request.Operation) {
		return nil
	}

	clusters, err := namesSharing(tx, r.Request.Cluster, cores.Name)
	if err != nil {
		return err
	}

	for _, cluster := range clusters {
		if at := r.lastAct(); at.After(lastChanges[cluster].At) {
			lastChanges[cluster] = readings.Event{Run: r.ID, At: at}
		}
	}
	return nil
}

// closeRedone closes the unfinished changes that earlier runs of a procedure left, if the successful run r of that procedure did the
// work again, even with other arguments.
func closeRedone(tx store.Tx, r *Run) error {
	if r.State != Succeeded || !r.hasRolledOut() {
		return nil
	}

	isRedone := func(item machine.Item) bool {
		if item.Kind != machine.Unfinished || !item.IsOfProcedure(r.procedure()) {
			return false
		}
		earlier, ok, _ := Head(tx, item.Run)
		return ok && earlier.State.Final() && !earlier.Ended.After(r.Started)
	}

	for node, trace := range r.traces() {
		if !trace.Changed || !trace.Healthy {
			continue
		}
		if err := machinestore.Update(tx, r.machineName(node), func(state *machine.State) { state.Left.CloseIf(isRedone) }); err != nil {
			return err
		}
	}

	// The cluster has its own list of half-done changes, from which only a run on the whole cluster removes any.
	isOnWholeCluster := !r.Request.Has(model.FlagNode)
	return machinestore.UpdateCluster(tx, r.Request.Cluster, func(item machine.ClusterItem) bool {
		return isOnWholeCluster && isRedone(item.Item)
	})
}

// moveOS migrates a cluster's last check of the operating system, such as waiting updates, into the states of its machines. Schema 4
// stored that check, reading, under key in the form of a run. lastChange is the cluster's last change of the operating system.
// If it came after the check, the results are marked as outdated.
func moveOS(tx store.Tx, key string, reading Run, lastChange readings.Event) error {
	inventory := *reading.Verdict.Data.OS
	// The nodes of a large cluster were stored apart.
	if len(inventory.Nodes) == 0 {
		inventory.Nodes, _ = hostsOfReadings.Get(tx, key) // Hosts whose reading is damaged count as not read.
	}

	cluster := readings.Cluster{Name: reading.Request.Cluster, Core: reading.Cluster.Core}
	if err := cluster.SeeSubject(tx, readings.OS, readings.Seen{Run: reading.ID, At: reading.Started}); err != nil {
		return err
	}

	outdatedBy := ""
	includesChange := lastChange.Run == reading.ID || lastChange.Run == reading.Cluster.Changed
	if !includesChange && lastChange.At.After(reading.Started) {
		outdatedBy = lastChange.Run
	}

	surveyed := lastSurvey(tx, cluster.Name)
	reading.Cluster = surveyed // machineName needs the list of nodes.
	if !surveyed.IsHosts() && surveyed.HasNodeList() {
		if err := machinestore.Update(tx, reading.machineName(model.Core), func(state *machine.State) {
			state.Nodes = machine.NodeReading{Names: surveyed.NodeNames(), Core: surveyed.CoreIP()}
		}); err != nil {
			return err
		}
	}

	event := readings.Event{Run: reading.ID, At: cmp.Or(inventory.At, reading.Started)}
	// Schema 4 marked a reading with this text if the machines' records contained its items. Those items may be newer than the reading.
	hasItems := reading.Text == "in records"
	for _, node := range inventory.Nodes {
		if err := machinestore.Update(tx, reading.machineName(node.Node), func(state *machine.State) {
			if !state.Updates.At.After(event.At) {
				moveNode(state, node, event, hasItems)
				state.Updates.OutdatedBy = outdatedBy
			}
		}); err != nil {
			return err
		}
	}

	return nil
}

// moveNode migrates what a check of schema 4 found on a node, such as waiting updates, into its machine's state. event identifies that
// check. If hasItems is true, the state already says which security updates and which reboot the machine needs. That may be newer than
// the check, which must not bring back needs that have ended since.
func moveNode(state *machine.State, node model.OSNode, event readings.Event, hasItems bool) {
	before := state.Updates
	node.SecurityNames = before.Packages
	if hasItems && len(before.Packages) == 0 {
		node.Security = 0
		node.HeldSecurity = 0
		node.Names = nil
	}

	state.Updates = readings.UpdatesOf(node, event)
	state.Updates.Since = before.Since
	state.Processes.Unknown = node.OldCodeUnknown

	isRebootStale := hasItems && node.Reboot == model.RebootNeeded
	if state.Reboot.Need != machine.Needed && !isRebootStale {
		state.SeeReboot(node.RebootNeed(), event.At)
	}
}

// lastSurvey returns a cluster as the newest run with a list of its nodes saw it.
func lastSurvey(tx store.Tx, cluster string) (c model.Cluster) {
	// An error does no harm: without this survey, the next survey names the nodes.
	_ = Latest(tx, cluster, func(r Run) bool {
		c = r.Cluster
		return !c.HasNodeList()
	})
	return c
}
