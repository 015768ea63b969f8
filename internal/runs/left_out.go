package runs

import (
	"errors"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records what an ended roll means for the hosts that it hasn't reached.

// recordLeftOut keeps the hosts in sight that a roll has left out. After `os patch`, each counts as lacking updates until a
// reading says otherwise. A procedure leaves no such trace, so its item stays until the procedure succeeds there.
func recordLeftOut(tx store.Tx, r *Run) (err error) {
	item := machine.Item{Since: time.Now().UTC().Round(0), Run: r.ID, Procedure: r.procedure()}
	switch {
	case r.hasRolledOut():
		item.Kind = machine.LeftOut
		item.Command = itemCommand(r.Request)
		item.CatchUp = r.catchUp()
	case item.Procedure == "" && r.Request.Operation == osupdates.Patch.Name && (!r.Started.IsZero() || r.State == Succeeded):
		item.Kind = machine.Updates
		item.Unread = true
	default:
		return nil
	}

	// The item of a run that has failed must not hide that the host has missed a good one.
	goesFirst := func(old machine.Item) bool {
		return old.Kind == machine.LeftOut && old.IsOfProcedure(item.Procedure) && old.CatchUp != "" && item.CatchUp == ""
	}
	for _, host := range slices.DeleteFunc(slices.Clone(r.LeftOut()), r.wasDoneEarlier) {
		err = errors.Join(err, machinestore.Update(tx, r.machineName(host), func(s *machine.State) {
			if !slices.ContainsFunc(s.Left.Items, goesFirst) {
				s.Left.Open(item)
			}
		}))
	}

	return err
}

// redirectRetries gives a procedure's command to the items that it has left earlier with other arguments. A retry of those runs would
// bring the older arguments to hosts that have had the newer ones.
func redirectRetries(tx store.Tx, r *Run) error {
	if !r.hasRolledOut() || r.catchUp() == "" {
		return nil
	}

	records, err := machinestore.Of(tx, r.Request.Cluster)
	for node, record := range records {
		for _, item := range record.Items {
			if !item.IsOfProcedure(r.procedure()) || item.Kind == machine.LeftOut {
				continue
			}
			earlier, _, unread := Head(tx, item.Run)
			if earlier.Request.Cluster == r.Request.Cluster && !slices.Equal(earlier.Request.Args, r.Request.Args) {
				item.CatchUp = r.catchUp()
				err = errors.Join(err, machinestore.Update(tx, r.machineName(node), func(s *machine.State) { s.Left.Open(item) }))
			}
			err = errors.Join(err, unread)
		}
	}

	return err
}

// catchUp returns the run's command without a choice of hosts. It is "" if the run has failed, so that nobody is told to spread it.
func (r *Run) catchUp() string {
	if !r.State.isWithoutFault() {
		return ""
	}
	onAnyHost := r.Request.Plain()
	delete(onAnyHost.Flags, model.FlagNode)
	return itemCommand(onAnyHost)
}

// isWithoutFault reports whether a run has ended with nothing known to be wrong. A procedure that verifies nothing ends unconfirmed.
func (s State) isWithoutFault() bool { return s == Succeeded || s == Unconfirmed }

// hasRolledOut reports whether the run is a rolling procedure that has changed a machine, or has gone on with one that had.
func (r *Run) hasRolledOut() bool {
	if r.procedure() == "" {
		return false
	}
	for _, t := range r.traces() {
		if t.Changed || len(r.Plan.Roll.Earlier) > 0 {
			return true
		}
	}
	return false
}

// wasDoneEarlier reports whether a host has had this run's procedure: before a retry, or under another name in a sequence.
func (r *Run) wasDoneEarlier(host string) bool {
	isDone := func(was turn.Progress) bool { return was.Node == host && was.State == turn.Done }
	return r.procedure() != "" && (r.Cluster.Covers(host) || slices.ContainsFunc(r.Cluster.History.Rolls.Nodes, isDone))
}
