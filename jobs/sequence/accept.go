package sequence

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Admit completes a new sequence. It refuses the sequence if its command takes no group, or if its first run would be refused.
func (c *Conductor) Admit(ctx context.Context, seq *runs.Run) error {
	for i := range seq.Members {
		m := &seq.Members[i]
		cluster, _ := c.Config.Cluster(m.Cluster)
		m.Hidden = seq.Origin.Channel != "" && !audience.OfChannel(c.Config, seq.Origin.Channel).MaySee(cluster.Name)
		if m.State == runs.Succeeded {
			continue
		}

		r, op, err := c.runOf(*seq, i)
		if err != nil {
			return err
		}
		if what := forOneCluster(*seq, op, r.Request); what != "" {
			return model.AndNothingStarted(model.Refusal{Text: what + ", so it takes no group",
				Next: model.Advise("Name one cluster, such as @%s", m.Cluster)})
		}

		if i < len(seq.Members)-1 && c.isNeverConfirmed(op) {
			return model.NothingStarted(model.Refusal{
				Text: fmt.Sprintf("`%s` verifies nothing, so alsbot would never go on after @%s", op.Name, m.Cluster),
				Next: model.Advise("Add `verify` to the procedure in alsbot's config, or name one cluster at a time")})
		}

		if err := c.Queues.Rules.CheckApprovable(r); err != nil {
			return err
		}

		if isFirst(*seq, i) {
			if err := c.Queues.Admit(ctx, &r); err != nil {
				return err
			}
			seq.At = r.At
			if !r.At.IsZero() { // The time is now written in full, in the zone of the first cluster.
				seq.Request = withStart(seq.Request, r.Request.Flag(model.FlagAt))
			}
		}

		m.Command = actOf(r.Request)
		m.Note = untouched
	}

	seq.State = runs.Running
	seq.Text = seq.Request.Command()
	return c.Store.View(ctx, func(tx store.Tx) (err error) {
		seq.Remark, err = c.frozenLater(tx, *seq)
		return err
	})
}

// isNeverConfirmed reports whether an operation is a procedure without `verify`. Its runs end as not confirmed at best.
func (c *Conductor) isNeverConfirmed(op model.Operation) bool {
	return slices.ContainsFunc(c.Config.Procedures, func(p config.Procedure) bool { return p.Name == op.Name && len(p.Verify) == 0 })
}

// forOneCluster says which part of a member's request makes sense on one cluster only. It returns "" if there is none.
func forOneCluster(seq runs.Run, op model.Operation, req model.Request) string {
	if seq.Request.Has(model.FlagBreakGlass) {
		return "--" + model.FlagBreakGlass + " is for an emergency on one cluster"
	}

	isNode := func(k model.ValueKind) bool { return k == model.KindIP || k == model.KindHost }
	for _, f := range op.Flags {
		// A role may exist in every cluster of a group.
		namesHost := f.Kind == model.KindHosts && slices.ContainsFunc(strings.Split(req.Flag(f.Name), ","), func(word string) bool {
			return !strings.HasPrefix(word, model.RolePrefix)
		})
		if req.Has(f.Name) && (isNode(f.Kind) || namesHost) {
			return "--" + f.Name + " names a node of one cluster"
		}
	}

	for _, p := range op.Params[:min(len(op.Params), len(req.Args))] {
		switch {
		case isNode(p.Kind):
			return "`" + op.Name + "` names a node of one cluster"
		case p.Names == model.NamesBackup || p.Files != "":
			return "`" + op.Name + "` names a backup of one cluster"
		}
	}

	return ""
}

// actOf returns what a request does, without its cluster, its time and its reason.
func actOf(req model.Request) string {
	req.Cluster = ""
	req.Group = ""
	req.Reason = ""
	return req.Plain().Command()
}

// Create stores a new sequence. It refuses one that would repeat what an open sequence has yet to do on some cluster.
func (c *Conductor) Create(tx store.Tx, seq *runs.Run) error {
	err := runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(other runs.Run) error {
		twoTimes := !seq.At.IsZero() && !other.At.IsZero() && !seq.At.Equal(other.At)
		if !other.IsSequence() || other.Cancel != nil || twoTimes {
			return nil
		}

		for _, m := range seq.Members {
			if m.State != runs.Succeeded && slices.ContainsFunc(other.Members, func(o runs.Member) bool {
				return o.State != runs.Succeeded && o.Cluster == m.Cluster && o.Command == m.Command
			}) {
				return refuseDuplicate(other.ID, m)
			}
		}

		return nil
	})
	if err != nil {
		return err
	}

	return runs.Create(tx, seq)
}

// refuseDuplicate returns the refusal of a member's command because another run is going to do the same.
func refuseDuplicate(run string, m runs.Member) error {
	return model.NothingStarted(model.Refusal{Text: fmt.Sprintf("run %s already has `%s` under way for @%s", run, m.Command, m.Cluster),
		Next: model.Advise("To see where it stands, type %s", model.Typed("run "+run))})
}

// frozenLater warns of the first freeze that would stop a sequence at a later member. It returns "" if there is none.
func (c *Conductor) frozenLater(tx store.Tx, seq runs.Run) (string, error) {
	for i := seq.Turn() + 1; i < len(seq.Members); i++ {
		r, _, refused := c.runOf(seq, i)
		if refused != nil || seq.Members[i].State == runs.Succeeded {
			continue
		}

		r.Sequence.Early = false // The forecast assumes that its turn has come.
		r.At = seq.At            // No member starts before this time.
		if ans, err := c.Queues.Forecast(tx, r); err != nil {
			return "", err
		} else if ans.Rule == gate.NotFrozen {
			return fmt.Sprintf("%s. If that still holds at its turn, this stops before @%s", clause(ans.Why), r.Request.Cluster), nil
		}
	}

	return "", nil
}
