package sequence

import (
	"context"
	"slices"

	"alsbot/internal/runs"
	"alsbot/store"
)

// This file has the members of a sequence with --at whose runs are requested before their turns. Their approvers are then asked by
// day, and what brings service back doesn't depend on other clusters. The gate keeps those runs in the group's order.

// requestEarly creates the run of one member before its turn, and reports whether it has. A member that would be refused waits for its turn.
func (c *Conductor) requestEarly(ctx context.Context, seq runs.Run) (requested bool, err error) {
	if seq.At.IsZero() || seq.Cancel != nil {
		return false, nil
	}

	for i := seq.Turn() + 1; i < len(seq.Members); i++ {
		if seq.Members[i].Run != "" {
			continue
		}
		r, op, refused := c.runOf(seq, i)
		if refused != nil || (!op.Resumes && !c.Queues.Rules.NeedsApproval(r)) {
			continue
		}
		if r, refused = c.admitted(ctx, seq, i); refused == nil {
			return true, c.create(ctx, seq, i, r)
		}
	}

	return false, nil
}

// followEarly copies the states of the later members' runs into the sequence. moved is true if one of them is news, and open if one
// of them has yet to end.
func (c *Conductor) followEarly(ctx context.Context, seq runs.Run) (moved, open bool, err error) {
	members := slices.Clone(seq.Members)
	for i := seq.Turn() + 1; i < len(members); i++ {
		if members[i].Run == "" || members[i].State.Final() {
			continue
		}

		r, a, err := c.Ledger.Load(ctx, members[i].Run)
		if err != nil {
			return false, false, err
		}
		if !r.State.Final() && r.Cancel == nil && seq.Cancel != nil {
			return true, true, c.Cancel(ctx, r.ID, *seq.Cancel)
		}

		members[i] = standing(members[i], r, a, "waiting for its turn")
		if r.State.Final() && r.Started.IsZero() && (hasEnded(members[seq.Turn()]) || seq.Cancel != nil) && r.State != runs.Succeeded {
			members[i].Note = untouched
		}

		open = open || !r.State.Final()
	}

	if slices.EqualFunc(members, seq.Members, standsAlike) {
		return false, open, nil
	}

	return true, open, c.change(ctx, seq, func(_ store.Tx, seq *runs.Run) error {
		seq.Members = members
		return nil
	})
}

// hasEnded reports whether a member's run is over, or was refused.
func hasEnded(m runs.Member) bool { return m.State != "" && m.State.Final() }
