package builtin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
	"alsbot/jobs/sequence"
	"alsbot/store"
)

// This file contains what `cancel`, `retry`, `run` and `output` do with the record of a change on a group.

// cancelSequence cancels a sequence: a change on a group, which requests a run on one cluster after the other. It stops further requests,
// and then cancels the open run. It needs an operator of the cluster whose turn it is, because such a person could also stop the sequence
// by cancelling the run on that cluster.
func (c call) cancelSequence(ctx context.Context, seq runs.Run) (ans reply.Answer, err error) {
	turn := min(seq.Turn(), len(seq.Members)-1) // If all members are done, the last one counts.
	if err := c.Rights.RequireRole(ctx, c.By, reply.Operator, seq.Members[turn].Cluster); err != nil {
		return ans, err
	}

	vote := runs.Vote{By: c.By, At: time.Now().UTC().Round(0)}
	seq, err = c.Ledger.Transition(ctx, seq.ID, c.By, func(tx store.Tx, r *runs.Run) (err error) {
		ans = reply.Answer{}
		if r.State.Final() || r.Cancel != nil {
			ans, err = cancelRun(tx, r, &vote) // Here it only says why there is nothing to cancel.
			return err
		}

		r.Cancel = &vote
		if err := runs.Record(tx, vote.By, "cancel", r.ID, ""); err != nil {
			return err
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID})
	})
	// An answer at this point says that there was nothing to cancel.
	if err != nil || ans.Text != "" {
		return ans, err
	}
	defer c.Kick(seq.ID)

	ans.Text = fmt.Sprintf("Run %s requests no further cluster. %s", seq.ID, sequence.Progress(seq))
	member, hasOpenRun := memberWithOpenRun(seq)
	if !hasOpenRun {
		return ans, nil
	}

	ofMember, err := c.cancelStored(ctx, member.Run, vote)
	if err != nil {
		return reply.Answer{}, err
	}
	ans.Text += " On @" + member.Cluster + ": " + ofMember.Text
	return ans, nil
}

// memberWithOpenRun returns the cluster at which a change on a group stands: the first member that hasn't done its work. ok is true if that
// cluster has a run that hasn't ended.
func memberWithOpenRun(seq runs.Run) (member runs.Member, ok bool) {
	turn := seq.Turn()
	if turn == len(seq.Members) {
		return runs.Member{}, false
	}
	member = seq.Members[turn]
	return member, member.Run != "" && !member.State.Final()
}

// CancelMember cancels one cluster's run on behalf of a person who cancelled the change on its group. vote says who that was, and when.
func (h *Handler) CancelMember(ctx context.Context, id string, vote runs.Vote) error {
	_, err := h.cancelStored(ctx, id, vote)
	return err
}

// hasUsedItsTime reports whether a run is a change on a group that began work on a cluster, and so got past its --at. The remaining
// clusters have no start time of their own.
func hasUsedItsTime(r runs.Run) bool {
	return slices.ContainsFunc(r.Members, func(m runs.Member) bool { return m.Began || m.State == runs.Succeeded })
}

// describeSequence adds to the text of `run ID` what concerns a sequence, a change that takes the clusters of a group one after the other.
// The sequence itself gets a table of its clusters. The run on one of those clusters gets its position in the sequence.
func describeSequence(rec *record, r runs.Run) {
	if place := r.Sequence; place != nil {
		rec.add("sequence", "run "+place.Run+", cluster "+place.String())
	}
	if !r.IsSequence() {
		return
	}

	rec.add("continues", r.Continues)
	name := "members" // Only the first line of the table carries the field's name.
	for row := range strings.Lines(prose.Table(sequence.Table(r)[1:])) {
		rec.add(name, strings.TrimRight(row, "\n"))
		name = ""
	}
}

// outputOfSequence answers `output` for a sequence, which prints nothing itself.
func outputOfSequence(seq runs.Run) reply.Answer {
	t := table(sequence.Table(seq))
	return t.answer(fmt.Sprintf("Each cluster of run %s has a run of its own. To see what one has printed, type `output ID`.", seq.ID))
}
