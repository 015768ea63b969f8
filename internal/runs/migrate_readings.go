package runs

import (
	"cmp"
	"errors"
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

// readingsAreRecords is the migration to schema 5. Until then, health was rebuilt from a week of runs, and from readings that were
// stored in the form of runs. A run that can't be read only leaves a part of the health unknown, and the store still opens.
func readingsAreRecords(tx store.Tx) error {
	looks, err := takeAll[Run](tx, "looks")
	err = errors.Join(err, moveRecords(tx), moveFailedChecks(tx), moveUnfinished(tx))
	osChanges, unreplayed := replayRuns(tx)
	err = errors.Join(err, unreplayed)

	for _, key := range slices.Sorted(maps.Keys(looks)) {
		look := looks[key]
		look.Request.Cluster, _, _ = strings.Cut(key, "/")
		if !isOfPresentCore(tx, look) {
			continue
		}
		err = errors.Join(err, recordClusterReadings(tx, &look))
		if look.Verdict != nil && look.Verdict.Data.OS != nil {
			err = errors.Join(err, moveOS(tx, key, look, osChanges[look.Request.Cluster]))
		}
	}

	_, unremoved := takeAll[[]byte](tx, hostsOfReadings.Name)
	return errors.Join(err, unremoved)
}

// hostsOfReadings had the nodes of a large cluster's reading of the operating system.
var hostsOfReadings = piecesBucket[[]model.OSNode]{Name: "looks.hosts"}

// takeAll empties a bucket, and returns what it had.
func takeAll[T any](tx store.Tx, bucket string) (map[string]T, error) {
	const noLimit = 0
	all := map[string]T{}
	return all, store.Bucket[T]{Name: bucket}.DeleteFunc(tx, store.Range{}, noLimit, func(key string, value T) bool {
		all[key] = value
		return true
	})
}

func isOfPresentCore(tx store.Tx, r Run) bool {
	core, err := Core(tx, r.Request.Cluster)
	return err == nil && SameCore(r.Cluster.Core, core)
}

// moveRecords divides each machine's items into those that runs have left, and those that stand for a reading.
func moveRecords(tx store.Tx) error {
	all, err := takeAll[machine.Record](tx, "machines")
	for id, record := range all {
		s := machine.State{Left: machine.Record{Fixes: record.Fixes, Baseline: record.Baseline}}
		for _, item := range record.Items {
			switch {
			case item.Kind == machine.NeedsReboot:
				s.LeaveReboot(item)
				s.Reboot.Reason = item.Subjects
				s.Reboot.Futile = item.Futile
				s.Reboot.Blockers = item.Blockers
			case item.IsOldService():
				s.Processes = machine.ProcessReading{Since: item.Since, Old: item.Subjects, Remedy: item.Remedy}
			case item.Kind == machine.Updates && !item.Unread:
				s.Updates.Since = item.Since
				s.Updates.Packages = item.Subjects
			default:
				item.Procedure = procedureOf(tx, item)
				s.Left.Items = append(s.Left.Items, item)
			}
		}

		err = errors.Join(err, machinestore.UpdateID(tx, machine.ID(id), func(stored *machine.State) { *stored = s }))
	}

	return err
}

// procedureOf returns the procedure that has left an item, or "" if that was none or its run is gone.
func procedureOf(tx store.Tx, item machine.Item) string {
	if item.Run == "" {
		return ""
	}
	r, _, _ := Head(tx, item.Run)
	return r.procedure()
}

func moveFailedChecks(tx store.Tx) error {
	all, err := takeAll[time.Time](tx, "machines.failed_checks")
	for id, at := range all {
		err = errors.Join(err, machinestore.UpdateID(tx, machine.ID(id), func(s *machine.State) { s.FailedCheck = at }))
	}
	return err
}

// moveUnfinished turns the list of the runs that may have left a partial change into items of their clusters.
func moveUnfinished(tx store.Tx) error {
	all, err := takeAll[string](tx, "runs.unfinished")
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if r, _, _ := records.Get(tx, all[key]); r.Unfinished() {
			isListed := func(item machine.ClusterItem) bool { return item.Run == r.ID }
			err = errors.Join(err, machinestore.UpdateCluster(tx, r.Request.Cluster, isListed, r.clusterItem()))
		}
	}
	return err
}

// replayRuns records the readings of the last week's runs, and of the last changes, which may have been requested earlier.
// It returns, by cluster, the last change of the operating system.
func replayRuns(tx store.Tx) (osChanges map[string]readings.Event, err error) {
	const noLimit = 0
	var ids []string
	err = errors.Join(
		changed.DeleteFunc(tx, store.Range{}, noLimit, func(key, id string) bool {
			ids = append(ids, id)
			return strings.Contains(key, "/") && !strings.HasSuffix(key, replacedData)
		}),
		byTime.Scan(tx, store.Range{From: TimeKey(time.Now().Add(-readings.MaxAge))}, func(_, id string) bool {
			ids = append(ids, id)
			return true
		}),
	)

	osChanges = map[string]readings.Event{}
	for _, id := range ids {
		r, kept, unread := records.Get(tx, id)
		if !kept || unread != nil || !r.State.Final() || r.Request.Cluster == "" || !isOfPresentCore(tx, r) {
			continue
		}

		err = errors.Join(err, recordClusterReadings(tx, &r), closeRedone(tx, &r))
		if later := r.Rechecked; later != nil {
			cluster := readings.Cluster{Name: r.Request.Cluster, Core: r.Cluster.Core}
			err = errors.Join(err, cluster.SeeFallen(tx, readings.Event{Run: r.ID, At: later.At}, later.Text))
		}

		if r.Started.IsZero() || !readings.ChangesOS(r.Effect, r.Request.Operation) {
			continue
		}

		names, unread := namesSharing(tx, r.Request.Cluster, cores.Name)
		err = errors.Join(err, unread)
		for _, name := range names {
			if at := r.lastAct(); at.After(osChanges[name].At) {
				osChanges[name] = readings.Event{Run: r.ID, At: at}
			}
		}
	}

	return osChanges, err
}

// closeRedone closes the unfinished changes that a later success of their procedure has made up for, with other arguments.
func closeRedone(tx store.Tx, r *Run) (err error) {
	if r.State != Succeeded || !r.hasRolledOut() {
		return nil
	}

	isRedone := func(item machine.Item) bool {
		if item.Kind != machine.Unfinished || !item.IsOfProcedure(r.procedure()) {
			return false
		}
		earlier, kept, _ := Head(tx, item.Run)
		return kept && earlier.State.Final() && !earlier.Ended.After(r.Started)
	}

	for node, t := range r.tracesBefore() {
		if t.Changed && t.Healthy {
			err = errors.Join(err, machinestore.Update(tx, r.machineName(node), func(s *machine.State) { s.Left.CloseIf(isRedone) }))
		}
	}

	return errors.Join(err, machinestore.UpdateCluster(tx, r.Request.Cluster, func(item machine.ClusterItem) bool {
		return !r.Request.Has(model.FlagNode) && isRedone(item.Item)
	}))
}

// moveOS gives each machine its part of a cluster's last reading of the operating system.
func moveOS(tx store.Tx, key string, look Run, change readings.Event) (err error) {
	seen := *look.Verdict.Data.OS
	if len(seen.Nodes) == 0 {
		seen.Nodes, _ = hostsOfReadings.Get(tx, key) // Hosts whose reading is damaged count as not read.
	}

	cluster := readings.Cluster{Name: look.Request.Cluster, Core: look.Cluster.Core}
	err = cluster.SeeSubject(tx, readings.OS, readings.Seen{Run: look.ID, At: look.Started})
	if change.Run == look.ID || change.Run == look.Cluster.Changed || !change.At.After(look.Started) {
		change = readings.Event{}
	}

	look.Cluster = lastSurvey(tx, cluster.Name)
	if c := look.Cluster; !c.IsHosts() && c.HasNodeList() {
		err = errors.Join(err, machinestore.Update(tx, look.machineName(model.Core), func(s *machine.State) {
			s.Nodes = machine.NodeReading{Names: c.NodeNames(), Core: c.CoreIP()}
		}))
	}

	read := readings.Event{Run: look.ID, At: cmp.Or(seen.At, look.Started)}
	hasItems := look.Text == "in records" // This marked a reading whose items the machines have. Those may be newer.
	for _, n := range seen.Nodes {
		err = errors.Join(err, machinestore.Update(tx, look.machineName(n.Node), func(s *machine.State) {
			if !s.Updates.At.After(read.At) {
				moveNode(s, n, read, hasItems)
				s.Updates.OutdatedBy = change.Run
			}
		}))
	}

	return err
}

// moveNode adds a node's counts to a machine's state. With hasItems, the state already says what the machine needs.
func moveNode(s *machine.State, n model.OSNode, read readings.Event, hasItems bool) {
	was := s.Updates
	n.SecurityNames = was.Packages
	if hasItems && len(was.Packages) == 0 {
		n.Security = 0
		n.HeldSecurity = 0
		n.Names = nil
	}

	s.Updates = readings.UpdatesOf(n, read)
	s.Updates.Since = was.Since
	s.Processes.Unknown = n.OldCodeUnknown
	if s.Reboot.Need != machine.Needed && (!hasItems || n.Reboot != model.RebootNeeded) {
		s.SeeReboot(n.RebootNeed(), read.At)
	}
}

// lastSurvey returns a cluster as the newest run with a list of its nodes has seen it.
func lastSurvey(tx store.Tx, cluster string) (c model.Cluster) {
	_ = Latest(tx, cluster, func(r Run) bool { // Without a survey, the next one names the nodes.
		c = r.Cluster
		return !c.HasNodeList()
	})
	return c
}
