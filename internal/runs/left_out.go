package runs

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records what the end of a roll means for the hosts that the roll didn't reach.

// recordLeftOut opens an item on each host that a roll left out, so that the host isn't forgotten. After `os patch`, such a host
// counts as lacking updates until a reading says otherwise. No reading can show whether a host had a procedure, so that item stays
// until the procedure succeeds on the host.
func recordLeftOut(tx store.Tx, r *Run) error {
	item := machine.Item{Since: time.Now().UTC().Round(0), Run: r.ID, Procedure: r.procedure()}
	isOSPatch := item.Procedure == "" && r.Request.Operation == osupdates.Patch.Name
	wasCarriedOut := !r.Started.IsZero() || r.State == Succeeded
	switch {
	case r.hasRolledOut():
		item.Kind = machine.LeftOut
		item.Command = itemCommand(r.Request)
		item.CatchUp = r.catchUp()
	case isOSPatch && wasCarriedOut:
		item.Kind = machine.Updates
		item.Unread = true
	default:
		return nil
	}

	// The item of a failed run has no CatchUp. It must not replace an item which says that the host missed a successful run.
	takesPrecedence := func(old machine.Item) bool {
		missedSameProcedure := old.Kind == machine.LeftOut && old.IsOfProcedure(item.Procedure)
		return missedSameProcedure && old.CatchUp != "" && item.CatchUp == ""
	}
	openUnlessPreceded := func(state *machine.State) {
		if !slices.ContainsFunc(state.Left.Items, takesPrecedence) {
			state.Left.Open(item)
		}
	}

	for _, host := range r.LeftOut() {
		if r.wasDoneEarlier(host) {
			continue
		}
		if err := machinestore.Update(tx, r.machineName(host), openUnlessPreceded); err != nil {
			return err
		}
	}

	return nil
}

// redirectRetries is called when a rolling procedure ends. It finds the open items that the same procedure left earlier with other
// arguments, and sets their CatchUp to this run's command. A retry of the earlier runs would bring the older arguments to
// hosts that already got the newer ones.
func redirectRetries(tx store.Tx, r *Run) error {
	if !r.hasRolledOut() || r.catchUp() == "" {
		return nil
	}

	machines, err := machinestore.Of(tx, r.Request.Cluster)
	if err != nil {
		return err
	}

	for node, record := range machines {
		for _, item := range record.Items {
			if !item.IsOfProcedure(r.procedure()) || item.Kind == machine.LeftOut {
				continue
			}

			earlier, _, err := Head(tx, item.Run)
			if err != nil {
				return err
			}
			if earlier.Request.Cluster != r.Request.Cluster || slices.Equal(earlier.Request.Args, r.Request.Args) {
				continue
			}

			item.CatchUp = r.catchUp()
			if err := machinestore.Update(tx, r.machineName(node), func(s *machine.State) { s.Left.Open(item) }); err != nil {
				return err
			}
		}
	}

	return nil
}

// catchUp returns the command with which other hosts can catch up on this run: the run's own command without --node. It returns ""
// if the run failed, so that nobody is advised to spread a failing command.
func (r *Run) catchUp() string {
	if !r.State.isWithoutFault() {
		return ""
	}
	onAnyHost := r.Request.Plain()
	delete(onAnyHost.Flags, model.FlagNode)
	return itemCommand(onAnyHost)
}

// isWithoutFault reports whether a run ended with nothing known to be wrong. A procedure that verifies nothing ends unconfirmed.
func (s State) isWithoutFault() bool { return s == Succeeded || s == Unconfirmed }

// hasRolledOut reports whether the run is a rolling procedure that changed a machine, or that began a turn in continuing an earlier run.
func (r *Run) hasRolledOut() bool {
	if r.procedure() == "" {
		return false
	}
	for _, trace := range r.traces() {
		if trace.Changed || len(r.Plan.Roll.Earlier) > 0 {
			return true
		}
	}
	return false
}

// wasDoneEarlier reports whether a host already got this run's procedure: from the run that this run retries, or as a part of
// another cluster in the same sequence.
func (r *Run) wasDoneEarlier(host string) bool {
	if r.procedure() == "" {
		return false
	}
	if r.Cluster.Covers(host) {
		return true
	}

	return slices.ContainsFunc(r.Cluster.History.Rolls.Nodes, func(earlier turn.Progress) bool {
		return earlier.Node == host && earlier.State == turn.Done
	})
}
