package builtin

import (
	"context"
	"errors"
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

// This file has what `cancel`, `retry`, `run` and `output` do with the record of a change on a group.

// cancelSequence keeps an open sequence from requesting further runs, and then cancels the run that it has open. Whoever may cancel
// that run may do this, because that would stop the sequence too.
func (c call) cancelSequence(ctx context.Context, seq runs.Run) (ans reply.Answer, err error) {
	if err := c.Rights.RequireRole(ctx, c.By, reply.Operator, seq.Members[min(seq.Turn(), len(seq.Members)-1)].Cluster); err != nil {
		return ans, err
	}

	d := runs.Vote{By: c.By, At: time.Now().UTC().Round(0)}
	seq, err = c.Ledger.Transition(ctx, seq.ID, c.By, func(tx store.Tx, r *runs.Run) (err error) {
		ans = reply.Answer{}
		if r.State.Final() || r.Cancel != nil {
			ans, err = cancelRun(tx, r, &d) // It only says why there is nothing to cancel.
			return err
		}
		r.Cancel = &d
		return errors.Join(runs.Record(tx, d.By, "cancel", r.ID, ""), runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}))
	})
	if err != nil || ans.Text != "" {
		return ans, err
	}
	defer c.Kick(seq.ID)

	ans.Text = fmt.Sprintf("Run %s requests no further cluster. %s", seq.ID, sequence.Progress(seq))
	if i := seq.Turn(); i < len(seq.Members) && seq.Members[i].Run != "" && !seq.Members[i].State.Final() {
		m := seq.Members[i]
		there, err := c.cancelStored(ctx, m.Run, d)
		ans.Text += " On @" + m.Cluster + ": " + there.Text
		return ans, err
	}

	return ans, nil
}

// CancelMember cancels the run of a member for a person who has cancelled its sequence.
func (h *Handler) CancelMember(ctx context.Context, id string, d runs.Vote) error {
	_, err := h.cancelStored(ctx, id, d)
	return err
}

// hasUsedItsTime reports whether a run is a sequence that has got past its --at. What is left of it has no time of its own.
func hasUsedItsTime(r runs.Run) bool {
	return slices.ContainsFunc(r.Members, func(m runs.Member) bool { return m.Began || m.State == runs.Succeeded })
}

// describeSequence adds the members of a sequence to its description, and the place in its sequence to that of a member's run.
func describeSequence(d *record, r runs.Run) {
	if p := r.Sequence; p != nil {
		d.add("sequence", "run "+p.Run+", cluster "+p.String())
	}
	if !r.IsSequence() {
		return
	}

	d.add("continues", r.Continues)
	name := "members"
	for row := range strings.Lines(prose.Table(sequence.Table(r)[1:])) {
		d.add(name, strings.TrimRight(row, "\n"))
		name = ""
	}
}

// outputOfSequence answers `output` for a sequence, which prints nothing itself.
func outputOfSequence(seq runs.Run) reply.Answer {
	t := table(sequence.Table(seq))
	return t.answer(fmt.Sprintf("Each cluster of run %s has a run of its own. To see what one has printed, type `output ID`.", seq.ID))
}
