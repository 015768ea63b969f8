package sequence

import (
	"context"
	"slices"

	"alsbot/internal/runs"
	"alsbot/store"
)

// This file handles the members of a sequence with --at whose runs are requested before their turns. Their approvers are then asked
// during the day, and what brings service back doesn't depend on other clusters. The gate keeps these runs in the group's order.

// requestEarly creates the run for a later cluster of a group before that cluster's turn, if the run on the group has --at.
// It does so for the next run that needs approval, so that approvers are asked during the day, or that brings service back, as `start`
// does. It reports whether it created one. A run that would be refused waits for its turn.
func (c *Conductor) requestEarly(ctx context.Context, seq runs.Run) (requested bool, err error) {
	if seq.At.IsZero() || seq.Cancel != nil {
		return false, nil
	}

	for i := seq.Turn() + 1; i < len(seq.Members); i++ {
		if seq.Members[i].Run != "" {
			continue
		}

		r, op, refusal := c.runOf(seq, i)
		if refusal != nil {
			continue
		}
		if !op.Resumes && !c.Queues.Rules.NeedsApproval(r) {
			continue
		}

		if r, refusal = c.admittedRun(ctx, seq, i); refusal == nil {
			return true, c.create(ctx, seq, i, r)
		}
	}

	return false, nil
}

// followEarly updates seq, a run on a group, with the states of the runs that it created in advance for its later clusters. If seq is
// cancelled, it cancels one of these runs. hasChanged is true if it changed anything, and anyOpen if one of the runs has yet to end.
func (c *Conductor) followEarly(ctx context.Context, seq runs.Run) (hasChanged, anyOpen bool, err error) {
	members := slices.Clone(seq.Members)
	for i := seq.Turn() + 1; i < len(members); i++ {
		if members[i].Run == "" || members[i].State.Final() {
			continue
		}

		r, approval, err := c.Ledger.Load(ctx, members[i].Run)
		if err != nil {
			return false, false, err
		}

		isOpen := !r.State.Final()
		lacksCancellation := seq.Cancel != nil && r.Cancel == nil
		if isOpen && lacksCancellation {
			return true, true, c.Cancel(ctx, r.ID, *seq.Cancel)
		}

		members[i] = withRunState(members[i], r, approval, "waiting for its turn")

		// A run that ended only because the sequence stopped before it is shown like a member without a run.
		endedWithoutStart := !isOpen && r.Started.IsZero() && r.State != runs.Succeeded
		sequenceStops := hasEnded(members[seq.Turn()]) || seq.Cancel != nil
		if endedWithoutStart && sequenceStops {
			members[i].Note = untouched
		}

		anyOpen = anyOpen || isOpen
	}

	if slices.EqualFunc(members, seq.Members, hasSameProgress) {
		return false, anyOpen, nil
	}

	return true, anyOpen, c.change(ctx, seq, func(_ store.Tx, seq *runs.Run) error {
		seq.Members = members
		return nil
	})
}

// hasEnded reports whether a member's run is over, or was refused.
func hasEnded(m runs.Member) bool { return m.State != "" && m.State.Final() }
