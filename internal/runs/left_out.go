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

// recordLeftOut notes on each host that a host-by-host change skipped or couldn't reach that it missed the change, so that the host
// isn't forgotten. The note is an open item in the host's record. After `os patch`, the host counts as lacking updates until its
// updates are read again. No check can show whether a host had a procedure from the config, so that item stays until the procedure
// succeeds on the host.
func recordLeftOut(tx store.Tx, r *Run) error {
	item := machine.Item{Since: time.Now().UTC().Round(0), Run: r.ID, Procedure: r.procedure()}
	isOSPatch := item.Procedure == "" && r.Request.Operation == osupdates.Patch.Name
	wasCarriedOut := !r.Started.IsZero() || r.State == Succeeded
	switch {
	// The run is a procedure that reached at least one host.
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

	// CatchUp is the command that succeeded on the other hosts, so the item of a failed run has none.
	// Such an item must not replace one which says that the host missed a successful run.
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

// redirectRetries is called when a host-by-host procedure from the config ends. Earlier runs of it, with other arguments, may have left
// work open on some hosts, such as a failed deployment of an older version. A retry of those runs would bring the older arguments to
// hosts that already got the newer ones. So their open items get this run's command as the way to catch up.
func redirectRetries(tx store.Tx, r *Run) error {
	// catchUp is empty if this run failed.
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

// hasRolledOut reports whether the run is a host-by-host procedure from the config that has changed a machine. If the run continues an
// earlier run, which may have made the changes, it is enough that it began to work on a host.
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

// wasDoneEarlier reports whether a host already got this run's procedure, so that skipping it leaves nothing to do. The host may have
// got it from the run that this run retries, or through another cluster of the same change on a group.
func (r *Run) wasDoneEarlier(host string) bool {
	if r.procedure() == "" {
		return false
	}
	// Covers is true for a host that another cluster of the group took care of.
	if r.Cluster.Covers(host) {
		return true
	}

	return slices.ContainsFunc(r.Cluster.History.Rolls.Nodes, func(earlier turn.Progress) bool {
		return earlier.Node == host && earlier.State == turn.Done
	})
}
