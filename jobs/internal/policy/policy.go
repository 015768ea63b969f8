// Package policy reads from the config which runs need approval and when they may start. It knows no person: see package access.
package policy

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/internal/gate"
	"alsbot/jobs/internal/identity"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

// Rules answers from the config and the catalogue which runs need approval, and requests it.
type Rules struct {
	Config   *config.Config
	Commands als.Catalogue
}

// Guards reports whether policy asks for approval of a request with this
// effect. It asks for none of what only wipes a scratch cluster.
func (p Rules) Guards(req als.Request, effect als.Effect) bool {
	op, _ := als.Operations.Find(req.Operation) // no procedure is for a scratch cluster only
	c, _ := p.Config.Cluster(req.Cluster)
	if op.Guarded || op.GuardedWith != "" && req.Has(op.GuardedWith) || SendsSecret(p.Config, req.Operation) ||
		sendsBackup(p.Config, req.Operation) {
		return true
	}
	return slices.Contains(p.Config.Approval.Effects, string(effect)) && (!op.Scratch || !c.Scratch)
}

// SendsSecret reports whether a command sends a secret to another node than the core.
// The core says which machine that is, also for an address in the config: it may call
// itself so. An approver has to see where the secret goes.
func SendsSecret(cfg *config.Config, operation string) bool {
	sends := func(steps []config.Step) bool {
		return slices.ContainsFunc(steps, func(s config.Step) bool { return s.Secret != "" && s.On != als.Core })
	}
	return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool { return p.Name == operation && sends(p.Steps) }) ||
		slices.ContainsFunc(cfg.Hooks, func(h config.Hook) bool { return h.Around == operation && (sends(h.Before) || sends(h.After)) })
}

// IsScratch reports whether a cluster holds nothing of value. The config has to
// say so for every name that it has for the cluster.
func IsScratch(cfg *config.Config, name string) bool {
	c, ok := cfg.Cluster(name)
	return ok && !slices.ContainsFunc(cfg.Clusters, func(o config.Cluster) bool {
		return !o.Scratch && (o.Name == name || c.Scratch && identity.Address(o) == identity.Address(c))
	})
}

// NeedsApproval reports whether policy asks for approval of a run. A schedule
// was approved with the config, as long as the config still has it as it was,
// and so were the runs that follow others.
func (p Rules) NeedsApproval(r runs.Run) bool {
	return p.Guards(r.Request, r.Effect) && !p.fromCurrentSchedule(r) && r.By != runs.System && !p.breaksGlass(r)
}

// fromCurrentSchedule reports whether the config still has the schedule that asked for a
// run, with the same command.
func (p Rules) fromCurrentSchedule(r runs.Run) bool {
	if r.By.Source != runs.FromSchedule {
		return false
	}
	return slices.ContainsFunc(p.Config.Schedules, func(s config.Schedule) bool {
		if s.Name != r.By.ID || s.Cluster != r.Request.Cluster {
			return false
		}
		now, err := ScheduledRun(p.Commands, s)
		return err == nil && now.Text == asRequested(r)
	})
}

// Quorum returns how many approvals a request needs: the larger of what policy
// asked for when it was posted and of what it asks for now.
func (p Rules) Quorum(a runs.Approval) int { return max(a.Quorum, p.Config.Approval.Quorum) }

// RequestApproval makes a run wait for approval of its plan, and not in the queue.
func (p Rules) RequestApproval(tx store.Tx, r *runs.Run) error {
	open := gate.OpenFor(*r, time.Now(), p.Config.Approval.ExpiresAfter)
	r.Unstall()
	return errors.Join(runs.Dequeue(tx, r), runs.RequestApproval(tx, r, p.Config.Approval.Quorum, open))
}

// RequestMore opens the request of an approved run again: the config asks for more approvals
// now. Approvers see the present plan, which does what the approved one does.
func (p Rules) RequestMore(tx store.Tx, r *runs.Run, a runs.Approval) error {
	now := time.Now().UTC().Round(0)
	a.State, a.Quorum, a.Digest = runs.ApprovalWaiting, p.Quorum(a), r.Digest
	a.Expires = now.Add(gate.OpenFor(*r, now, p.Config.Approval.ExpiresAfter))
	r.State = runs.Awaiting
	r.Unstall()
	return errors.Join(runs.Dequeue(tx, r), runs.PutApproval(tx, a))
}

// asRequested returns a run's command as it was requested, with `latest` if it had that word.
func asRequested(r runs.Run) string { return cmp.Or(r.Typed, r.Text) }

// ReadOnly reports whether a run changes nothing.
func ReadOnly(r runs.Run) bool { return r.Effect == als.Read || r.Request.Dry }

// sendsBackup reports whether a procedure may bring a backup to another node than the core. As with
// `backups put --node`, an approver has to see where the backup goes.
func sendsBackup(cfg *config.Config, operation string) bool {
	return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool {
		return p.Name == operation && slices.ContainsFunc(p.Params, func(param config.Param) bool { return param.Files != "" }) &&
			slices.ContainsFunc(p.Steps, func(s config.Step) bool { return s.On != als.Core })
	})
}

// AnswersPrivately reports whether only the person who typed a read, in Slack or on
// the command line, sees what it finds.
func (p Rules) AnswersPrivately(a reply.Ask, req als.Request, effect als.Effect) bool {
	person := a.By.Source == runs.FromSlack || a.By.Source == runs.FromLocal
	if effect != als.Read && !req.Dry || !person || a.Origin.Thread != "" { // a mention is answered in its thread
		return false
	}
	return slices.ContainsFunc(p.Config.Clusters, func(c config.Cluster) bool {
		return (req.Cluster == "" || c.Name == req.Cluster) && c.Reads == config.ReadsPrivate
	})
}
