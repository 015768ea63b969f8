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

// recordReadings stores what an ended run saw of its cluster and machines, such as waiting updates and health. Those records are called
// readings. It also marks the readings that the run's changes made outdated. A verdict contains only what could be read, so its data
// counts whatever the run's outcome.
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
	if images := r.Verdict.Data.Images; images != nil {
		if err := RecordImages(tx, r.Request.Cluster, images.Hosts); err != nil {
			return err
		}
	}
	if r.Effect == model.Read {
		return RecordMachines(tx, r.Cluster, r.Verdict.Data)
	}

	if err := recordOS(tx, r, r.Verdict.Data.OS); err != nil {
		return err
	}
	return recordHealth(tx, r.Cluster, r.Verdict.Data.Roles)
}

// recordClusterReadings updates what is known of an ended run's cluster, by subject, such as its ALS roles or its patches.
// It records which subjects the run changed, which it failed to read, and what it saw of the others.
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

	// Includes names the last change that is known to have ended before the cluster was read.
	seen := readings.Seen{Event: began, Summary: r.Verdict.Summary, Data: r.Verdict.Data, Includes: r.Cluster.Changed}
	if r.Effect != model.Read { // A change reads the cluster at its end, so the reading includes that change.
		seen.At = r.Ended
		seen.Includes = r.ID
	}
	return cluster.See(tx, seen)
}

// outdateReadings marks what was last seen of a cluster as outdated, as far as an ended run may have changed it: for example its ALS
// roles, its patches or its maintenance mode. It does so on the run's cluster, and on each cluster that shares a machine with it.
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

// RecordMachines updates the records of a cluster's machines with what a read-only check found, such as updates, services and health.
// It leaves out a machine on which a run worked since the check began. If a change ended on the cluster since the check was planned,
// a healthy result closes no unfinished change.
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

// recordOS records what a run found out about the operating systems of its machines: waiting updates, needed reboots, and services that
// need a restart. reading is nil if the run didn't look.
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

// applyOSReading updates a machine's state with what the run found out about its operating system, such as waiting updates. event says
// when the run looked, and trace is what the run itself did to the machine. If the run only looked, its findings are ignored if
// another run worked on the machine since.
func (r *Run) applyOSReading(state *machine.State, node model.OSNode, trace roll.Trace, event readings.Event, now time.Time) {
	hadTurn := trace.Changed || trace.Drained
	if hadTurn {
		state.Updates.OutdatedBy = "" // Even if another run's findings are newer than these, they come after this run's change.
	} else if machine.IsNewer(state.Worked, event.At, now) {
		return
	}

	readings.SeeNode(state, node, event, trace.Rebooted)

	// Futile means that a reboot was already tried, and didn't help.
	needsReboot := state.Reboot.Need == machine.Needed && !state.Reboot.Futile
	if hadTurn && trace.RebootPromised && needsReboot {
		trace.BootID = state.Reboot.BootID
		r.noteRebootDue(state, trace)
	}
}

// recordHealth records which machines of a cluster a check found healthy. It closes the open items that this settles: ALS roles that
// were down, and half-done changes that a person acknowledged. roles is the check's result, also for plain hosts, and may be nil.
func recordHealth(tx store.Tx, c model.Cluster, roles *model.RoleCount) error {
	if roles == nil {
		return nil
	}

	if err := leftroles.RecordRunning(tx, c, roles); err != nil { // ALS roles that run again need no acknowledgment.
		return err
	}
	if err := recordUnhealthyPeriods(tx, c, roles); err != nil {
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
		// A baseline lists the services that have to come back. A health check doesn't compare those, so the item stays then.
		return wasAcknowledged && record.Baseline == nil
	}

	if err := machinestore.Update(tx, name, func(state *machine.State) { state.Left.CloseIf(isSettled) }); err != nil {
		return err
	}
	return readErr
}

// recordUnhealthyPeriods records when machines are unhealthy, because that time doesn't count toward the test of an update on a staging
// cluster. It tracks only the machines that may serve for such tests: the first model.MaxWitnesses plain hosts, or an ALS cluster as
// a whole. roles is the result of a health check.
func recordUnhealthyPeriods(tx store.Tx, c model.Cluster, roles *model.RoleCount) error {
	at := cmp.Or(roles.At, c.PlannedAt())
	switch {
	case c.IsHosts() && roles.Healthy != nil:
		hosts := c.NodeNames()
		witnesses := hosts[:min(len(hosts), model.MaxWitnesses)]
		passed := func(host string) bool { return slices.Contains(*roles.Healthy, host) }
		return machinestore.SeeHealth(tx, c.Name, witnesses, passed, at)
	// Busy names a run that is changing the cluster. Roles may be down on purpose then.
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
		// After is set in a run that alsbot itself requested, such as the copy after a backup.
		isRunningOrFollowUp := r.State == Running || r.After != ""
		if isChangeOfCluster && isRunningOrFollowUp {
			return true
		}
	}
	return false
}
