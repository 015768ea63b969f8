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

// Admit checks and completes a new sequence, which runs one command on the clusters of a group, its members, one after the other.
// It refuses the sequence if the command takes no group, or if the run on the first cluster would be refused.
func (c *Conductor) Admit(ctx context.Context, seq *runs.Run) error {
	for i := range seq.Members {
		member := &seq.Members[i]
		cluster, _ := c.Config.Cluster(member.Cluster)
		member.Hidden = seq.Origin.Channel != "" && !audience.OfChannel(c.Config, seq.Origin.Channel).MaySee(cluster.Name)
		// A retry of a sequence contains the clusters that are already done.
		if member.State == runs.Succeeded {
			continue
		}

		r, op, err := c.runOf(*seq, i)
		if err != nil {
			return err
		}
		if reason := whyOnlyOneCluster(*seq, op, r.Request); reason != "" {
			return model.AndNothingStarted(model.Refusal{Text: reason + ", so it takes no group",
				Next: model.Advise("Name one cluster, such as @%s", member.Cluster)})
		}

		isLast := i == len(seq.Members)-1
		if !isLast && c.isNeverConfirmed(op) {
			return model.NothingStarted(model.Refusal{
				Text: fmt.Sprintf("`%s` verifies nothing, so alsbot would never go on after @%s", op.Name, member.Cluster),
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

		member.Command = bareCommand(r.Request)
		member.Note = untouched
	}

	seq.State = runs.Running
	seq.Text = seq.Request.Command()
	return c.Store.View(ctx, func(tx store.Tx) (err error) {
		seq.Remark, err = c.warnOfLaterFreeze(tx, *seq)
		return err
	})
}

// isNeverConfirmed reports whether an operation is a procedure without `verify`. Its runs end as not confirmed at best.
func (c *Conductor) isNeverConfirmed(op model.Operation) bool {
	return slices.ContainsFunc(c.Config.Procedures, func(p config.Procedure) bool { return p.Name == op.Name && len(p.Verify) == 0 })
}

// whyOnlyOneCluster returns a clause that says why a command can't run on a group of clusters, for example because it names a host.
// It returns "" if it can. seq is the run on the group, and req is its request for one cluster.
func whyOnlyOneCluster(seq runs.Run, op model.Operation, req model.Request) string {
	if seq.Request.Has(model.FlagBreakGlass) {
		return "--" + model.FlagBreakGlass + " is for an emergency on one cluster"
	}

	isNode := func(kind model.ValueKind) bool { return kind == model.KindIP || kind == model.KindHost }
	isHostName := func(word string) bool { return !strings.HasPrefix(word, model.RolePrefix) } // A role may exist in every cluster.
	for _, flag := range op.Flags {
		if !req.Has(flag.Name) {
			continue
		}

		words := strings.Split(req.Flag(flag.Name), ",")
		namesHost := flag.Kind == model.KindHosts && slices.ContainsFunc(words, isHostName)
		if isNode(flag.Kind) || namesHost {
			return "--" + flag.Name + " names a node of one cluster"
		}
	}

	givenParams := op.Params[:min(len(op.Params), len(req.Args))]
	for _, param := range givenParams {
		switch {
		case isNode(param.Kind):
			return "`" + op.Name + "` names a node of one cluster"
		case param.Names == model.NamesBackup || param.Files != "":
			return "`" + op.Name + "` names a backup of one cluster"
		}
	}

	return ""
}

// bareCommand returns the command of a request without its cluster, its time and its reason.
func bareCommand(req model.Request) string {
	req.Cluster = ""
	req.Group = ""
	req.Reason = ""
	return req.Plain().Command()
}

// Create stores a new sequence, which runs one command on the clusters of a group in order. It refuses the sequence if an unfinished one
// has yet to run the same command on one of the clusters. Two sequences with different --at times are both allowed.
func (c *Conductor) Create(tx store.Tx, seq *runs.Run) error {
	isRunning := func(state runs.State) bool { return state == runs.Running }
	err := runs.EachActive(tx, isRunning, func(other runs.Run) error {
		isOpenSequence := other.IsSequence() && other.Cancel == nil
		haveDifferentTimes := !seq.At.IsZero() && !other.At.IsZero() && !seq.At.Equal(other.At)
		if !isOpenSequence || haveDifferentTimes {
			return nil
		}

		for _, member := range seq.Members {
			if member.State != runs.Succeeded && hasYetToDo(other, member) {
				return refuseDuplicate(other.ID, member)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	return runs.Create(tx, seq)
}

// hasYetToDo reports whether seq, a run on a group of clusters, has yet to run member's command on member's cluster.
func hasYetToDo(seq runs.Run, member runs.Member) bool {
	for _, m := range seq.Members {
		isSameWork := m.Cluster == member.Cluster && m.Command == member.Command
		if isSameWork && m.State != runs.Succeeded {
			return true
		}
	}
	return false
}

// refuseDuplicate returns the refusal of a member's command because another run is going to do the same.
func refuseDuplicate(run string, m runs.Member) error {
	return model.NothingStarted(model.Refusal{Text: fmt.Sprintf("run %s already has `%s` under way for @%s", run, m.Command, m.Cluster),
		Next: model.Advise("To see where it stands, type %s", model.Typed("run "+run))})
}

// warnOfLaterFreeze returns a warning if a freeze, which forbids changes, would stop a run on a group at one of the clusters that are still
// to come. It names the first such freeze, and returns "" if there is none.
func (c *Conductor) warnOfLaterFreeze(tx store.Tx, seq runs.Run) (string, error) {
	for i := seq.Turn() + 1; i < len(seq.Members); i++ {
		r, _, refusal := c.runOf(seq, i)
		if refusal != nil || seq.Members[i].State == runs.Succeeded {
			continue
		}

		r.Sequence.Early = false // The forecast assumes that the member's turn has come.
		r.At = seq.At            // No member starts before this time.
		answer, err := c.Queues.Forecast(tx, r)
		if err != nil {
			return "", err
		}
		if answer.Rule == gate.NotFrozen {
			return fmt.Sprintf("%s. If that still holds at its turn, this stops before @%s", clause(answer.Why), r.Request.Cluster), nil
		}
	}

	return "", nil
}
