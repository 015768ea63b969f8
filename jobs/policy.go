package jobs

import (
	"errors"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/internal/gate"
	"alsbot/runs"
	"alsbot/store"
)

// policy answers from the config and the catalogue which runs need approval, and requests it.
type policy struct {
	cfg *config.Config
	all als.Catalogue
}

// guarded reports whether policy asks for approval of a request with this
// effect. It asks for none of what only wipes a scratch cluster.
func (p policy) guarded(req als.Request, effect als.Effect) bool {
	op, _ := als.Operations.Find(req.Operation) // no procedure is for a scratch cluster only
	c, _ := p.cfg.Cluster(req.Cluster)
	if op.Guarded || op.GuardedWith != "" && req.Has(op.GuardedWith) || namedSecret(p.cfg, req.Operation) ||
		sendsBackup(p.cfg, req.Operation) {
		return true
	}
	return slices.Contains(p.cfg.Approval.Effects, string(effect)) && (!op.Scratch || !c.Scratch)
}

// namedSecret reports whether a command sends a secret to another node than the core.
// The core says which machine that is, also for an address in the config: it may call
// itself so. An approver has to see where the secret goes.
func namedSecret(cfg *config.Config, operation string) bool {
	sends := func(steps []config.Step) bool {
		return slices.ContainsFunc(steps, func(s config.Step) bool { return s.Secret != "" && s.On != als.Core })
	}
	return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool { return p.Name == operation && sends(p.Steps) }) ||
		slices.ContainsFunc(cfg.Hooks, func(h config.Hook) bool { return h.Around == operation && (sends(h.Before) || sends(h.After)) })
}

// isScratch reports whether a cluster holds nothing of value. The config has to
// say so for every name that it has for the cluster.
func isScratch(cfg *config.Config, name string) bool {
	c, ok := cfg.Cluster(name)
	return ok && !slices.ContainsFunc(cfg.Clusters, func(o config.Cluster) bool {
		return !o.Scratch && (o.Name == name || c.Scratch && addressOf(o) == addressOf(c))
	})
}

// needsApproval reports whether policy asks for approval of a run. A schedule
// was approved with the config, as long as the config still has it as it was,
// and so were the runs that follow others.
func (p policy) needsApproval(r runs.Run) bool {
	return p.guarded(r.Request, r.Effect) && !p.scheduled(r) && r.By != runs.System && !p.breaksGlass(r)
}

// scheduled reports whether the config still has the schedule that asked for a
// run, with the same command.
func (p policy) scheduled(r runs.Run) bool {
	if r.By.Source != runs.FromSchedule {
		return false
	}
	return slices.ContainsFunc(p.cfg.Schedules, func(s config.Schedule) bool {
		if s.Name != r.By.ID || s.Cluster != r.Request.Cluster {
			return false
		}
		now, err := scheduled(p.all, s)
		return err == nil && now.Text == asRequested(r)
	})
}

// quorum returns how many approvals a request needs: the larger of what policy
// asked for when it was posted and of what it asks for now.
func (p policy) quorum(a runs.Approval) int { return max(a.Quorum, p.cfg.Approval.Quorum) }

// requestApproval makes a run wait for approval of its plan, and not in the queue.
func (p policy) requestApproval(tx store.Tx, r *runs.Run) error {
	open := gate.OpenFor(*r, time.Now(), p.cfg.Approval.ExpiresAfter)
	r.Unstall()
	return errors.Join(runs.Dequeue(tx, r), runs.RequestApproval(tx, r, p.cfg.Approval.Quorum, open))
}

// requestMore opens the request of an approved run again: the config asks for more approvals
// now. Approvers see the present plan, which does what the approved one does.
func (p policy) requestMore(tx store.Tx, r *runs.Run, a runs.Approval) error {
	now := time.Now().UTC().Round(0)
	a.State, a.Quorum, a.Digest = runs.ApprovalWaiting, p.quorum(a), r.Digest
	a.Expires = now.Add(gate.OpenFor(*r, now, p.cfg.Approval.ExpiresAfter))
	r.State = runs.Awaiting
	r.Unstall()
	return errors.Join(runs.Dequeue(tx, r), runs.PutApproval(tx, a))
}

// opensIn returns how long a run has to wait for its time or its window.
func (p policy) opensIn(r runs.Run) time.Duration {
	now := time.Now()
	return gate.StartsAt(r, now, p.of(r)).Sub(now)
}

// startWords ends a sentence with when a run starts; "" if it waits for no time.
func (p policy) startWords(r runs.Run) string {
	now := time.Now()
	switch at := gate.StartsAt(r, now, p.of(r)); {
	case now.Before(r.At):
		return " on " + r.Request.Flag(als.FlagAt)
	case at.After(now):
		return " when its window opens, at " + opening(at)
	}
	return ""
}
