// Package policy reads from the config which runs need approval and when they may start. It knows no person: see package access.
//
// Rules.ApprovalFor returns the rules of a run, which are never weaker than at its request. Without Slack, CheckApprovable refuses what
// nobody could approve.
package policy

import (
	"cmp"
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

// Guards reports whether a request with this effect, such as a restart, needs approval, whoever makes it. An operation that only wipes a
// scratch cluster, which the config marks as holding nothing of value, needs none.
func (p Rules) Guards(req model.Request, effect model.Effect) bool {
	cluster, _ := p.Config.Cluster(req.Cluster)
	op := ops.OperationOn(configured.Kind(cluster), req) // No procedure from the config is Guarded, or limited to scratch clusters.

	// Some operations need approval whatever the config says: always, or with the flag that GuardedWith names.
	hasGuardedFlag := op.GuardedWith != "" && req.Has(op.GuardedWith)
	if op.Guarded || hasGuardedFlag {
		return true
	}

	// An approver has to see where a secret or a backup goes, if it goes to another node than an ALS cluster's main node, the core.
	// This doesn't apply to plain hosts, because the config itself names the address of each, as it does for a core.
	if !cluster.IsHosts() {
		if SendsSecret(p.Config, req.Operation) || sendsBackup(p.Config, req.Operation) {
			return true
		}
	}

	onlyWipesScratch := op.Scratch && cluster.Scratch
	return slices.Contains(p.Config.ApprovalOf(req.Cluster).Effects, string(effect)) && !onlyWipesScratch
}

// SendsSecret reports whether a command sends a secret to another node than the core, the main node of an ALS cluster. The command may do
// so as a procedure from the config, or through its hooks. An approver has to see where the secret goes, because the core decides which
// machine a node's name stands for. That is true even for an address in the config, which the core may claim as its own.
func SendsSecret(cfg *config.Config, operation string) bool {
	for _, procedure := range cfg.Procedures {
		if procedure.Name == operation && anySendsSecret(procedure.Steps) {
			return true
		}
	}

	for _, hook := range cfg.Hooks {
		if hook.Around != operation {
			continue
		}
		if anySendsSecret(hook.Before) || anySendsSecret(hook.After) {
			return true
		}
	}
	return false
}

// anySendsSecret reports whether one of the steps sends a secret to another node than the core.
func anySendsSecret(steps []config.Step) bool {
	return slices.ContainsFunc(steps, func(step config.Step) bool { return step.Secret != "" && step.On != model.Core })
}

// IsScratch reports whether a cluster holds nothing of value, and so may be wiped. The config must say `scratch` for it, and for every
// other ALS cluster that is the same machine under another name.
func IsScratch(cfg *config.Config, name string) bool {
	cluster, isKnown := cfg.Cluster(name)
	if !isKnown || !cluster.Scratch {
		return false
	}

	for _, otherName := range cfg.Machines().Sharing(cluster.Name) {
		other, _ := cfg.Cluster(otherName)
		if !other.Scratch && !other.IsHosts() { // Plain hosts have no key `scratch`.
			return false
		}
	}
	return true
}

// NeedsApproval reports whether a run needs approval. A scheduled run needs none as long as the config has its schedule unchanged.
// Follow-up runs, which alsbot requests itself, and break-glass runs need none either. A run that once needed approval keeps
// needing it.
func (p Rules) NeedsApproval(r runs.Run) bool {
	if r.Quorum > 0 { // The run needed approval before.
		return true
	}
	if !p.Guards(r.Request, r.Effect) {
		return false
	}
	exempt := p.fromCurrentSchedule(r) || r.By == runs.System || p.breaksGlass(r)
	return !exempt
}

// fromCurrentSchedule reports whether the config still has the schedule that requested a run, with the same cluster and command. The config
// then stands for the run's approval. A schedule with `ask` doesn't count, because it asks people to approve each run.
func (p Rules) fromCurrentSchedule(r runs.Run) bool {
	i := p.ScheduleOf(r)
	if i < 0 {
		return false
	}
	sched := p.Config.Schedules[i]
	if sched.Cluster != r.Request.Cluster || sched.Ask != 0 {
		return false
	}

	present, err := ScheduledRun(p.Config, p.Commands, sched)
	return err == nil && present.Text == asRequested(r)
}

// Quorum returns how many approvals a request needs: the number at the time of the request or the present number, whichever is
// larger.
func (p Rules) Quorum(r runs.Run, a runs.Approval) int { return max(a.Quorum, p.ApprovalFor(r).Quorum) }

// RequestApproval takes a run out of its queue, and makes it wait for approval of its plan.
func (p Rules) RequestApproval(tx store.Tx, r *runs.Run) error {
	p.KeepRules(r)
	rules := p.ApprovalFor(*r)
	openFor := gate.OpenFor(*r, time.Now(), rules.ExpiresAfter)
	// Remove any remark that the run waits for Slack or for a node.
	r.Unstall()

	if err := runs.Dequeue(tx, r); err != nil {
		return err
	}
	return runs.RequestApproval(tx, r, rules.Quorum, openFor)
}

// RequestMore reopens the request of an approved run, because it needs more approvals now. Approvers see the present plan.
func (p Rules) RequestMore(tx store.Tx, r *runs.Run, approval runs.Approval) error {
	now := time.Now().UTC().Round(0)
	approval.State = runs.ApprovalWaiting
	approval.Quorum = p.Quorum(*r, approval)
	approval.Digest = r.Digest
	approval.Expires = now.Add(gate.OpenFor(*r, now, p.ApprovalFor(*r).ExpiresAfter))
	r.State = runs.Awaiting
	// Remove any remark that the run waits for Slack or for a node.
	r.Unstall()

	if err := runs.Dequeue(tx, r); err != nil {
		return err
	}
	return runs.PutApproval(tx, approval)
}

// asRequested returns a run's command as it was requested, with `latest` if it had that word.
func asRequested(r runs.Run) string { return cmp.Or(r.Typed, r.Text) }

// ReadOnly reports whether a run changes nothing.
func ReadOnly(r runs.Run) bool { return r.Effect == model.Read || r.Request.Dry }

// sendsBackup reports whether a procedure from the config may bring a backup to another node than the core, the main node of an ALS
// cluster. As with `backups put --node`, an approver has to see where the backup goes.
func sendsBackup(cfg *config.Config, operation string) bool {
	takesBackup := func(param config.Param) bool { return param.Files != "" }
	isOffCore := func(step config.Step) bool { return step.On != model.Core }
	for _, procedure := range cfg.Procedures {
		if procedure.Name != operation {
			continue
		}
		if slices.ContainsFunc(procedure.Params, takesBackup) && slices.ContainsFunc(procedure.Steps, isOffCore) {
			return true
		}
	}
	return false
}

// AnswersPrivately reports whether the result of a read-only command is shown only to the person who typed it. That is so if the config
// makes the reads of its cluster private, or those of any cluster if the request names none. Names of files are always private.
func (p Rules) AnswersPrivately(ask reply.Ask, req model.Request, effect model.Effect) bool {
	// A mention is answered in its thread, which others see.
	isInThread := ask.Origin.Thread != "" && !p.OperationOf(req).Confidential
	isChange := effect != model.Read && !req.Dry
	if isChange || !isPerson(ask.By) || isInThread {
		return false
	}
	if p.OperationOf(req).ListsFiles {
		return true
	}

	return slices.ContainsFunc(p.Config.Clusters, func(c config.Cluster) bool {
		isMeant := req.Cluster == "" || c.Name == req.Cluster
		return isMeant && c.Reads == config.ReadsPrivate
	})
}

// isPerson reports whether a requester is a person, in Slack or on the command line.
func isPerson(by runs.Principal) bool {
	return by.Source == runs.FromSlack || by.Source == runs.FromLocal
}
