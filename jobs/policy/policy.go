// Package policy reads from the config which runs need approval and when they may start. It knows no person: see package access.
//
// Rules.ApprovalFor returns the rules of a run, which are never weaker than at its request. Without Slack, CheckApprovable refuses what
// nobody could approve.
package policy

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// Rules answers from the config and the catalogue which runs need approval and when they may start.
type Rules struct {
	Config   *config.Config
	Commands model.Catalogue
}

// Guards reports whether a request with this effect needs approval, whoever makes it. An operation that only wipes a scratch
// cluster needs none.
func (p Rules) Guards(req model.Request, effect model.Effect) bool {
	c, _ := p.Config.Cluster(req.Cluster)
	op := ops.OperationOn(configured.Kind(c), req) // No procedure is guarded, or limited to scratch clusters.
	// Some operations need approval whatever the config says: always, or with the flag that GuardedWith names.
	if op.Guarded || op.GuardedWith != "" && req.Has(op.GuardedWith) {
		return true
	}

	// The config itself names the address of every plain host, as it does for a core.
	if !c.IsHosts() && (SendsSecret(p.Config, req.Operation) || sendsBackup(p.Config, req.Operation)) {
		return true
	}
	return slices.Contains(p.Config.ApprovalOf(req.Cluster).Effects, string(effect)) && (!op.Scratch || !c.Scratch)
}

// SendsSecret reports whether a command sends a secret to another node than the core. An approver has to see where the secret goes,
// because the core decides which machine a node's name stands for. That holds even for an address in the config, which the core may
// claim as its own.
func SendsSecret(cfg *config.Config, operation string) bool {
	sends := func(steps []config.Step) bool {
		return slices.ContainsFunc(steps, func(s config.Step) bool { return s.Secret != "" && s.On != model.Core })
	}
	return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool { return p.Name == operation && sends(p.Steps) }) ||
		slices.ContainsFunc(cfg.Hooks, func(h config.Hook) bool { return h.Around == operation && (sends(h.Before) || sends(h.After)) })
}

// IsScratch reports whether a cluster holds nothing of value. Every entry of the config that leads to the same core must say
// `scratch`.
func IsScratch(cfg *config.Config, name string) bool {
	c, ok := cfg.Cluster(name)
	return ok && c.Scratch && !slices.ContainsFunc(cfg.Machines().Sharing(c.Name), func(name string) bool {
		other, _ := cfg.Cluster(name)
		return !other.Scratch && !other.IsHosts() // Plain hosts have no key `scratch`.
	})
}

// NeedsApproval reports whether a run needs approval. A scheduled run needs none as long as the config has its schedule unchanged.
// Follow-up runs, which alsbot requests itself, and break-glass runs need none either. A run that has needed approval once keeps
// needing it.
func (p Rules) NeedsApproval(r runs.Run) bool {
	if r.Quorum > 0 { // The run has needed approval before.
		return true
	}
	if !p.Guards(r.Request, r.Effect) {
		return false
	}
	exempt := p.fromCurrentSchedule(r) || r.By == runs.System || p.breaksGlass(r)
	return !exempt
}

// fromCurrentSchedule reports whether the config still has the schedule that requested a run, with the same command.
func (p Rules) fromCurrentSchedule(r runs.Run) bool {
	i := p.ScheduleOf(r)
	if i < 0 || p.Config.Schedules[i].Cluster != r.Request.Cluster {
		return false
	}
	now, err := ScheduledRun(p.Config, p.Commands, p.Config.Schedules[i])
	return err == nil && now.Text == asRequested(r) && p.Config.Schedules[i].Ask == 0
}

// Quorum returns how many approvals a request needs: the number at the time of the request or the present number, whichever is
// larger.
func (p Rules) Quorum(r runs.Run, a runs.Approval) int { return max(a.Quorum, p.ApprovalFor(r).Quorum) }

// RequestApproval takes a run out of its queue, and makes it wait for approval of its plan.
func (p Rules) RequestApproval(tx store.Tx, r *runs.Run) error {
	p.KeepRules(r)
	rules := p.ApprovalFor(*r)
	open := gate.OpenFor(*r, time.Now(), rules.ExpiresAfter)
	r.Unstall()
	return errors.Join(runs.Dequeue(tx, r), runs.RequestApproval(tx, r, rules.Quorum, open))
}

// RequestMore reopens the request of an approved run, because it needs more approvals now. Approvers see the present plan.
func (p Rules) RequestMore(tx store.Tx, r *runs.Run, a runs.Approval) error {
	now := time.Now().UTC().Round(0)
	a.State = runs.ApprovalWaiting
	a.Quorum = p.Quorum(*r, a)
	a.Digest = r.Digest
	a.Expires = now.Add(gate.OpenFor(*r, now, p.ApprovalFor(*r).ExpiresAfter))
	r.State = runs.Awaiting
	r.Unstall()
	return errors.Join(runs.Dequeue(tx, r), runs.PutApproval(tx, a))
}

// asRequested returns a run's command as it was requested, with `latest` if it had that word.
func asRequested(r runs.Run) string { return cmp.Or(r.Typed, r.Text) }

// ReadOnly reports whether a run changes nothing.
func ReadOnly(r runs.Run) bool { return r.Effect == model.Read || r.Request.Dry }

// sendsBackup reports whether a procedure may bring a backup to another node than the core. As with
// `backups put --node`, an approver has to see where the backup goes.
func sendsBackup(cfg *config.Config, operation string) bool {
	return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool {
		return p.Name == operation && slices.ContainsFunc(p.Params, func(param config.Param) bool { return param.Files != "" }) &&
			slices.ContainsFunc(p.Steps, func(s config.Step) bool { return s.On != model.Core })
	})
}

// AnswersPrivately reports whether the result of a read is shown only to the person who typed it.
func (p Rules) AnswersPrivately(a reply.Ask, req model.Request, effect model.Effect) bool {
	person := a.By.Source == runs.FromSlack || a.By.Source == runs.FromLocal
	// A mention is answered in its thread, which others see.
	isInThread := a.Origin.Thread != "" && !p.OperationOf(req).Confidential
	isChange := effect != model.Read && !req.Dry
	if isChange || !person || isInThread {
		return false
	}

	return slices.ContainsFunc(p.Config.Clusters, func(c config.Cluster) bool {
		return (req.Cluster == "" || c.Name == req.Cluster) && c.Reads == config.ReadsPrivate
	})
}
