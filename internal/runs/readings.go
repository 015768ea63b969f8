package runs

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/status"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/records/readings"
	"alsbot/store"
)

// This file records what runs have read, and which readings they have outdated.

// recordReadings updates the readings of an ended run's cluster and machines. A verdict has only what could be read, so it counts
// whatever the run's outcome.
func recordReadings(tx store.Tx, r *Run) error {
	// A run on a group has recorded each cluster by itself. The status of some hosts says nothing about their cluster.
	if r.Request.Cluster == "" || status.IsOfSome(r.Request) {
		return nil
	}

	err := errors.Join(recordClusterReadings(tx, r), recordReboots(tx, r), outdateUpdates(tx, r))
	switch {
	case r.Verdict == nil:
		return err
	case r.Effect == model.Read:
		return errors.Join(err, RecordMachines(tx, r.Cluster, r.Verdict.Data))
	}

	return errors.Join(err, recordOS(tx, r, r.Verdict.Data.OS), recordHealth(tx, r.Cluster, r.Verdict.Data.Roles))
}

// recordClusterReadings records which subjects an ended run has changed, has read, or has failed to read.
func recordClusterReadings(tx store.Tx, r *Run) error {
	err := outdateReadings(tx, r)
	cluster := readings.Cluster{Name: r.Request.Cluster, Core: r.Cluster.Core}
	began := readings.Event{Run: r.ID, At: cmp.Or(r.Started, r.Asked)}
	if r.State == Failed {
		err = errors.Join(err, cluster.Fail(tx, r.Request.Operation, began))
	}

	if r.Verdict == nil {
		return err
	}

	seen := readings.Seen{Event: began, Summary: r.Verdict.Summary, Data: r.Verdict.Data, Includes: r.Cluster.Changed}
	if r.Effect != model.Read {
		seen.At = r.Ended
		seen.Includes = r.ID
	}

	return errors.Join(err, cluster.See(tx, seen))
}

// outdateReadings marks the subjects that an ended run may have changed, on each cluster that has one of its machines.
func outdateReadings(tx store.Tx, r *Run) error {
	subjects := slices.Clip(Changes(*r))
	if slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Sent && readings.ChangesMode(r.Effect, s.Step) }) {
		subjects = append(subjects, readings.Mode)
	}

	if len(subjects) == 0 {
		return nil
	}

	change := readings.Event{Run: r.ID, At: r.lastAct()}
	names, err := namesSharing(tx, r.Request.Cluster, cores.Name)
	for _, name := range names {
		for _, of := range subjects {
			err = errors.Join(err, readings.Cluster{Name: name}.Outdate(tx, of, change))
		}
	}

	return err
}

// lastAct returns when a run last changed the cluster, or the zero time if the run isn't over. The verification after the steps
// doesn't count, because it changes nothing and a slow node can delay it.
func (r *Run) lastAct() (at time.Time) {
	for _, s := range r.Steps {
		// A step is late if it ended, or waited, while alsbot wasn't watching it. The run's own end is the safe answer then, and
		// whenever the end of a step is unknown.
		if s.Late || r.State == Lost || r.Ended.IsZero() || s.Sent && s.Ended.IsZero() {
			return r.Ended
		}
		if s.Ended.After(at) {
			at = s.Ended
		}
	}

	return cmp.Or(at, r.Ended)
}

// outdateUpdates marks the updates of the machines that an ended run has patched or rebooted. Its own reading lifts the mark.
func outdateUpdates(tx store.Tx, r *Run) (err error) {
	if !readings.ChangesOS(r.Effect, r.Request.Operation) {
		return nil
	}

	for node, t := range r.traces() {
		if t.Changed {
			err = errors.Join(err, machinestore.Update(tx, r.machineName(node), func(s *machine.State) {
				s.Updates.OutdatedBy = r.ID
				if ops.InstallsSoftware(r.Request) {
					s.Patched = r.Ended
				}
			}))
		}
	}

	return err
}

// RecordMachines changes the records of a cluster's machines by what a read has found. It leaves out a machine on which a run has
// worked since the read began. If a change has ended on the cluster since the read was planned, the read ends no unfinished change.
func RecordMachines(tx store.Tx, c model.Cluster, d model.Data) error {
	read := &Run{ID: c.Run, Effect: model.Read, Request: model.Request{Cluster: c.Name}, Cluster: c}
	err := recordOS(tx, read, d.OS)
	if d.Roles == nil {
		return err
	}

	if d.Roles.Services != nil {
		err = errors.Join(err, machinestore.SeeServices(tx, c.Name, *d.Roles.Services, d.Roles.At))
	}

	if checkResults, has := d.CheckResults(); has {
		check := problemstore.Check{Cluster: c.Name, At: cmp.Or(d.Roles.At, c.PlannedAt()), CheckResults: checkResults}
		check.IsBackingUp = func() bool { return isChanging(tx, c.Name) }
		err = errors.Join(err, problemstore.See(tx, check))
	}

	last, unread := LastChange(tx, c.Name)
	if unread != nil || last != c.Changed {
		return errors.Join(err, unread)
	}
	return errors.Join(err, recordHealth(tx, c, d.Roles))
}

// recordOS records the waiting updates, the reboots and the old code that a run has read. seen may be nil.
func recordOS(tx store.Tx, r *Run, seen *model.OSReading) (err error) {
	if seen == nil {
		return nil
	}

	now := time.Now().UTC().Round(0)
	read := readings.Event{Run: r.ID, At: cmp.Or(seen.At, now)}
	traces := r.traces()
	for _, n := range seen.Nodes {
		t := traces[n.Node]
		hadTurn := t.Changed || t.Drained
		err = errors.Join(err, machinestore.Update(tx, r.machineName(n.Node), func(s *machine.State) {
			if hadTurn {
				s.Updates.OutdatedBy = "" // Even if another run's reading is newer than this one, it comes after the turn.
			} else if machine.IsNewer(s.Worked, read.At, now) {
				return
			}
			readings.SeeNode(s, n, read, t.Rebooted)
			if hadTurn && t.RebootPromised && s.Reboot.Need == machine.Needed && !s.Reboot.Futile {
				t.BootID = s.Reboot.BootID
				r.noteRebootDue(s, t)
			}
		}))
	}

	if !slices.ContainsFunc(seen.Nodes, func(n model.OSNode) bool { return !n.Unlisted }) {
		return err
	}

	cluster := readings.Cluster{Name: r.Request.Cluster, Core: r.Cluster.Core}
	return errors.Join(err, cluster.SeeSubject(tx, readings.OS, readings.Seen{Event: read}))
}

// recordHealth closes the unfinished changes of the machines that a reading has found healthy, if a person had acknowledged their
// run by then. A run that retention has removed can't be acknowledged any more, so the reading is enough. seen may be nil.
func recordHealth(tx store.Tx, c model.Cluster, seen *model.RoleCount) error {
	if seen == nil {
		return nil
	}
	if err := leftroles.RecordRunning(tx, c, seen); err != nil { // ALS roles that run again need no acknowledgement.
		return err
	}

	passes := func(host string) bool { return seen.Healthy != nil && slices.Contains(*seen.Healthy, host) }
	if err := recordSpells(tx, c, seen); err != nil {
		return err
	}

	if c.IsHosts() && seen.Down > 0 {
		unhealthy := slices.DeleteFunc(slices.Clone(c.NodeNames()), passes)
		if err := machinestore.NoteFailedChecks(tx, c.Name, unhealthy, seen.At); err != nil {
			return err
		}
	}

	all, err := machinestore.Of(tx, c.Name)
	for node, record := range all {
		healthy := passes(node) || !c.IsHosts() && seen.Down == 0
		if !healthy || !record.Has(machine.Unfinished) {
			continue
		}

		acknowledged := func(item machine.Item) bool {
			if !isUnfinishedTurn(item) {
				return false
			}
			left, kept, unread := Head(tx, item.Run)
			err = errors.Join(err, unread)
			// A reading compares no services, so it can't end a baseline that nobody has accepted.
			isAccepted := left.Settled != nil && !left.Settled.At.After(seen.At) && record.Baseline == nil
			return unread == nil && (!kept || isAccepted)
		}

		name := machine.Name{Cluster: c.Name, Node: node}
		failed := machinestore.Update(tx, name, func(s *machine.State) { s.Left.CloseIf(acknowledged) })
		err = errors.Join(err, failed)
	}

	return err
}

// recordSpells records which of the machines that may test updates are unwell. An ALS cluster is well only as a whole.
func recordSpells(tx store.Tx, c model.Cluster, seen *model.RoleCount) error {
	at := cmp.Or(seen.At, c.PlannedAt())
	switch {
	case c.IsHosts() && seen.Healthy != nil:
		hosts := c.NodeNames()
		passes := func(host string) bool { return slices.Contains(*seen.Healthy, host) }
		return machinestore.SeeHealth(tx, c.Name, hosts[:min(len(hosts), model.MaxWitnesses)], passes, at)
	case !c.IsHosts() && c.Busy == "":
		down := *cmp.Or(seen.NotRunning, new([]string))
		return machinestore.SeeHealth(tx, c.Name, []string{model.Core}, func(string) bool { return seen.Down == 0 }, at, down...)
	}

	return nil
}

// isChanging reports whether a change is at work on a cluster, or alsbot is about to copy or prune a backup there.
func isChanging(tx store.Tx, cluster string) bool {
	ids, _ := Active(tx) // If the runs can't be read, a full disk is rather reported.
	return slices.ContainsFunc(ids, func(id string) bool {
		r, _, _ := Head(tx, id)
		if r.Request.Cluster == cluster {
			r, _, _ = Get(tx, id)
		}
		return r.Request.Cluster == cluster && r.Effect != model.Read && (r.State == Running || r.After != "")
	})
}
