package runs

import (
	"cmp"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/status"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/records/readings"
	"alsbot/store"
)

// This file records what runs read, and which readings they made outdated.

// recordReadings updates the readings of an ended run's cluster and machines. A verdict contains only what could be read, so its
// data counts whatever the run's outcome.
func recordReadings(tx store.Tx, r *Run) error {
	// A run on a group already recorded each cluster by itself. The status of some hosts says nothing about their cluster.
	if r.Request.Cluster == "" || status.IsOfSome(r.Request) {
		return nil
	}

	if err := recordClusterReadings(tx, r); err != nil {
		return err
	}
	if err := recordReboots(tx, r); err != nil {
		return err
	}
	if err := outdateUpdates(tx, r); err != nil {
		return err
	}

	if r.Verdict == nil {
		return nil
	}
	if r.Effect == model.Read {
		return RecordMachines(tx, r.Cluster, r.Verdict.Data)
	}

	if err := recordOS(tx, r, r.Verdict.Data.OS); err != nil {
		return err
	}
	return recordHealth(tx, r.Cluster, r.Verdict.Data.Roles)
}

// recordClusterReadings records which subjects of its cluster an ended run changed, read, or failed to read.
func recordClusterReadings(tx store.Tx, r *Run) error {
	if err := outdateReadings(tx, r); err != nil {
		return err
	}

	cluster := readings.Cluster{Name: r.Request.Cluster, Core: r.Cluster.Core}
	began := readings.Event{Run: r.ID, At: cmp.Or(r.Started, r.Asked)}
	if r.State == Failed {
		if err := cluster.Fail(tx, r.Request.Operation, began); err != nil {
			return err
		}
	}

	if r.Verdict == nil {
		return nil
	}

	seen := readings.Seen{Event: began, Summary: r.Verdict.Summary, Data: r.Verdict.Data, Includes: r.Cluster.Changed}
	if r.Effect != model.Read { // A change reads the cluster at its end, so the reading includes that change.
		seen.At = r.Ended
		seen.Includes = r.ID
	}
	return cluster.See(tx, seen)
}

// outdateReadings marks the readings of the subjects that an ended run may have changed as outdated. It does so on the run's
// cluster, and on each cluster that shares a machine with it.
func outdateReadings(tx store.Tx, r *Run) error {
	subjects := slices.Clip(Changes(*r)) // The slice may belong to the catalogue, so append must copy it.
	changedMode := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Sent && readings.ChangesMode(r.Effect, s.Step) })
	if changedMode {
		subjects = append(subjects, readings.Mode)
	}
	if len(subjects) == 0 {
		return nil
	}

	names, err := namesSharing(tx, r.Request.Cluster, cores.Name)
	if err != nil {
		return err
	}

	change := readings.Event{Run: r.ID, At: r.lastAct()}
	for _, name := range names {
		cluster := readings.Cluster{Name: name}
		for _, subject := range subjects {
			if err := cluster.Outdate(tx, subject, change); err != nil {
				return err
			}
		}
	}

	return nil
}

// lastAct returns when a run last changed the cluster, or the zero time if the run isn't over. The verification after the steps
// doesn't count, because it changes nothing and a slow node can delay it. If the end of a step is uncertain, the run's own end is
// the safe answer.
func (r *Run) lastAct() time.Time {
	if r.State == Lost || r.Ended.IsZero() {
		return r.Ended
	}

	var lastEnd time.Time
	for _, s := range r.Steps {
		hasUnknownEnd := s.Sent && s.Ended.IsZero()
		if hasUnknownEnd || s.Late { // A step is late if it ended, or waited, while alsbot wasn't watching it.
			return r.Ended
		}
		if s.Ended.After(lastEnd) {
			lastEnd = s.Ended
		}
	}

	return cmp.Or(lastEnd, r.Ended)
}

// outdateUpdates marks the list of updates as outdated on each machine that an ended run patched or rebooted. If the run read the
// machine again afterwards, recordOS removes the mark.
func outdateUpdates(tx store.Tx, r *Run) error {
	if !readings.ChangesOS(r.Effect, r.Request.Operation) {
		return nil
	}

	for node, trace := range r.traces() {
		if !trace.Changed {
			continue
		}

		if err := machinestore.Update(tx, r.machineName(node), func(state *machine.State) {
			state.Updates.OutdatedBy = r.ID
			if ops.InstallsSoftware(r.Request) {
				state.Patched = r.Ended
			}
		}); err != nil {
			return err
		}
	}

	return nil
}

// RecordMachines updates the records of a cluster's machines with what a read found. It leaves out a machine on which a run worked
// since the read began. If a change ended on the cluster since the read was planned, the read closes no unfinished change.
func RecordMachines(tx store.Tx, c model.Cluster, data model.Data) error {
	read := &Run{ID: c.Run, Effect: model.Read, Request: model.Request{Cluster: c.Name}, Cluster: c}
	if err := recordOS(tx, read, data.OS); err != nil {
		return err
	}
	if data.Roles == nil {
		return nil
	}

	if data.Roles.Services != nil {
		if err := machinestore.SeeServices(tx, c.Name, *data.Roles.Services, data.Roles.At); err != nil {
			return err
		}
	}

	if checkResults, ok := data.CheckResults(); ok {
		check := problemstore.Check{Cluster: c.Name, At: cmp.Or(data.Roles.At, c.PlannedAt()), CheckResults: checkResults}
		check.IsBackingUp = func() bool { return isChanging(tx, c.Name) }
		if err := problemstore.See(tx, check); err != nil {
			return err
		}
	}

	lastChange, err := LastChange(tx, c.Name)
	if err != nil {
		return err
	}
	if lastChange != c.Changed { // A change ended after the read was planned, so the health that it saw may be stale.
		return nil
	}
	return recordHealth(tx, c, data.Roles)
}

// recordOS records the waiting updates, the needed reboots and the old code that a run read on its machines. reading may be nil.
func recordOS(tx store.Tx, r *Run, reading *model.OSReading) error {
	if reading == nil {
		return nil
	}

	now := time.Now().UTC().Round(0)
	event := readings.Event{Run: r.ID, At: cmp.Or(reading.At, now)}
	traces := r.traces()
	for _, node := range reading.Nodes {
		apply := func(state *machine.State) { r.applyOSReading(state, node, traces[node.Node], event, now) }
		if err := machinestore.Update(tx, r.machineName(node.Node), apply); err != nil {
			return err
		}
	}

	// The cluster counts as read only if the run asked for the updates of at least one node.
	hasListedUpdates := slices.ContainsFunc(reading.Nodes, func(n model.OSNode) bool { return !n.Unlisted })
	if !hasListedUpdates {
		return nil
	}

	cluster := readings.Cluster{Name: r.Request.Cluster, Core: r.Cluster.Core}
	return cluster.SeeSubject(tx, readings.OS, readings.Seen{Event: event})
}

// applyOSReading updates a machine's state with what the run read of its operating system. trace is what the run's own turn did to
// the machine, and event identifies the reading. Without such a turn, a reading is ignored if another run worked there since.
func (r *Run) applyOSReading(state *machine.State, node model.OSNode, trace roll.Trace, event readings.Event, now time.Time) {
	hadTurn := trace.Changed || trace.Drained
	if hadTurn {
		state.Updates.OutdatedBy = "" // Even if another run's reading is newer than this one, it comes after the turn.
	} else if machine.IsNewer(state.Worked, event.At, now) {
		return
	}

	readings.SeeNode(state, node, event, trace.Rebooted)

	needsReboot := state.Reboot.Need == machine.Needed && !state.Reboot.Futile
	if hadTurn && trace.RebootPromised && needsReboot {
		trace.BootID = state.Reboot.BootID
		r.noteRebootDue(state, trace)
	}
}

// recordHealth records which machines of a cluster a reading found healthy, and closes the open items that this settles: ALS roles
// that were down, and unfinished changes that a person acknowledged. roles may be nil.
func recordHealth(tx store.Tx, c model.Cluster, roles *model.RoleCount) error {
	if roles == nil {
		return nil
	}

	if err := leftroles.RecordRunning(tx, c, roles); err != nil { // ALS roles that run again need no acknowledgment.
		return err
	}
	if err := recordSpells(tx, c, roles); err != nil {
		return err
	}

	passed := func(host string) bool { return roles.Healthy != nil && slices.Contains(*roles.Healthy, host) }
	if c.IsHosts() && roles.Down > 0 {
		unhealthy := slices.DeleteFunc(c.NodeNames(), passed)
		if err := machinestore.NoteFailedChecks(tx, c.Name, unhealthy, roles.At); err != nil {
			return err
		}
	}

	machines, err := machinestore.Of(tx, c.Name)
	if err != nil {
		return err
	}

	isHealthyALS := !c.IsHosts() && roles.Down == 0 // An ALS cluster is healthy only as a whole.
	for node, record := range machines {
		isHealthy := isHealthyALS || passed(node)
		if !isHealthy || !record.Has(machine.Unfinished) {
			continue
		}
		if err := closeAcknowledged(tx, machine.Name{Cluster: c.Name, Node: node}, record, roles.At); err != nil {
			return err
		}
	}

	return nil
}

// closeAcknowledged closes the unfinished changes of a machine that was found healthy at a time, if a person had acknowledged their
// run by then. A run that retention removed can't be acknowledged any more, so the machine's health is enough for its item.
func closeAcknowledged(tx store.Tx, name machine.Name, record machine.Record, healthyAt time.Time) error {
	var readErr error
	isSettled := func(item machine.Item) bool {
		if !isUnfinishedTurn(item) {
			return false
		}

		r, exists, err := Head(tx, item.Run)
		if err != nil {
			readErr = err
			return false
		}
		if !exists {
			return true
		}

		wasAcknowledged := r.Settled != nil && !r.Settled.At.After(healthyAt)
		// A reading compares no services, so it can't end a baseline that nobody accepted.
		return wasAcknowledged && record.Baseline == nil
	}

	if err := machinestore.Update(tx, name, func(state *machine.State) { state.Left.CloseIf(isSettled) }); err != nil {
		return err
	}
	return readErr
}

// recordSpells records the periods in which those machines are unhealthy that may serve to test updates: the first
// model.MaxWitnesses plain hosts, or an ALS cluster as a whole. It ignores an ALS cluster on which a change is running.
func recordSpells(tx store.Tx, c model.Cluster, roles *model.RoleCount) error {
	at := cmp.Or(roles.At, c.PlannedAt())
	switch {
	case c.IsHosts() && roles.Healthy != nil:
		hosts := c.NodeNames()
		witnesses := hosts[:min(len(hosts), model.MaxWitnesses)]
		passed := func(host string) bool { return slices.Contains(*roles.Healthy, host) }
		return machinestore.SeeHealth(tx, c.Name, witnesses, passed, at)
	case !c.IsHosts() && c.Busy == "":
		var down []string
		if roles.NotRunning != nil {
			down = *roles.NotRunning
		}
		passed := func(string) bool { return roles.Down == 0 }
		return machinestore.SeeHealth(tx, c.Name, []string{model.Core}, passed, at, down...)
	}

	return nil
}

// isChanging reports whether a change is running on a cluster, or alsbot is about to copy or prune a backup there. Either may fill
// a disk for a while. Runs that can't be read count as no change, because it is safer to report a full disk.
func isChanging(tx store.Tx, cluster string) bool {
	ids, _ := Active(tx)
	for _, id := range ids {
		// The head is quick to read, but lacks the run's effect.
		if r, _, _ := Head(tx, id); r.Request.Cluster != cluster {
			continue
		}

		r, _, _ := Get(tx, id)
		isChangeOfCluster := r.Request.Cluster == cluster && r.Effect != model.Read
		isRunningOrFollowUp := r.State == Running || r.After != ""
		if isChangeOfCluster && isRunningOrFollowUp {
			return true
		}
	}
	return false
}
