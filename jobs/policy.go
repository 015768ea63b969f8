package jobs

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
)

// policy answers from the config which runs need approval and when they may
// start.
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
	return errors.Join(runs.Dequeue(tx, r), runs.RequestApproval(tx, r, p.cfg.Approval.Quorum, p.openFor(*r)))
}

// requestMore opens the request of an approved run again: the config asks for more approvals
// now. Approvers see the present plan, which does what the approved one does.
func (p policy) requestMore(tx store.Tx, r *runs.Run, a runs.Approval) error {
	r.State = runs.Awaiting
	r.RightsKnown()
	a.State, a.Quorum, a.Digest = runs.ApprovalWaiting, p.quorum(a), r.Digest
	a.Expires = time.Now().UTC().Round(0).Add(p.openFor(*r))
	return errors.Join(runs.Dequeue(tx, r), runs.PutApproval(tx, a))
}

// outdated returns the present name of a run's cluster if that has another one since, and the run
// stayed behind; "" if not. Such a run ends, but doesn't start.
func (p policy) outdated(r runs.Run) string {
	if c, _ := p.cfg.Cluster(r.Request.Cluster); c.Name != r.Request.Cluster {
		return c.Name
	}
	return ""
}

// startsAt returns when a run may start: at its time, in one of its cluster's windows, or now. Windows bind what
// restarts or destroys.
func (p policy) startsAt(r runs.Run, now time.Time) time.Time {
	if r.At.After(now) || !p.windowed(r) {
		return latest(r.At, now)
	}
	c, _ := p.cfg.Cluster(r.Request.Cluster)
	return now.Add(c.Opens(now))
}

// opensIn returns how long a run has to wait until then.
func (p policy) opensIn(r runs.Run) time.Duration {
	now := time.Now()
	return p.startsAt(r, now).Sub(now)
}

// startWords ends a sentence with when a run starts; "" if it waits for no time.
func (p policy) startWords(r runs.Run) string {
	switch wait := p.opensIn(r); {
	case time.Now().Before(r.At):
		return " on " + r.Request.Flag(als.FlagAt)
	case wait > 0:
		return " when its window opens, at " + opening(wait)
	}
	return ""
}

// openFor returns how long the request for a run's approval stays open.
func (p policy) openFor(r runs.Run) time.Duration {
	if r.At.IsZero() {
		return p.cfg.Approval.ExpiresAfter
	}
	return min(p.cfg.Approval.ExpiresAfter, time.Until(r.At.Add(startBy)))
}

// windowed reports whether a run may start in its cluster's windows only.
func (p policy) windowed(r runs.Run) bool {
	c, ok := p.cfg.Cluster(r.Request.Cluster)
	return ok && len(c.Windows) > 0 && (r.Effect == als.Restart || r.Effect == als.Destroy) && !p.breaksGlass(r)
}

// enqueue queues a run. It joins its cluster's queue when its window opens, and
// blocks nobody before.
func (p policy) enqueue(tx store.Tx, r *runs.Run) error {
	r.State = runs.Queued
	r.RightsKnown()
	if p.opensIn(*r) > 0 {
		err := runs.Dequeue(tx, r)
		r.Queued, r.Waited = time.Now().UTC().Round(0), true
		return errors.Join(err, TellOwners(p.cfg)(tx, r))
	}
	return runs.Enqueue(tx, r)
}

// route decides where a run with a new plan goes.
func (p policy) route(tx store.Tx, r *runs.Run) error {
	if f, stop := r.Plan.Stopped(); stop {
		r.State, r.Trouble, r.Next = runs.Failed, f.Text, f.Fix
		return nil
	}
	later := time.Now().Before(r.At) && !r.Request.Dry
	switch {
	case r.Plan.Nothing != "" && later && !p.needsApproval(*r): // as with maintenance off after a maintenance on that is to come
		return p.enqueue(tx, r)
	case r.Plan.Nothing != "":
		r.State = runs.Succeeded
		r.Next = r.Plan.Next
		v := heed(als.Verdict{Outcome: als.Succeeded, Summary: "Nothing to do: " + r.Plan.Nothing, Whole: true, Next: r.Plan.Next}, *r.Plan)
		v.Data.Maintenance = map[string]string{"maintenance on": "on", "maintenance off": "off"}[r.Request.Operation] // The checks found this mode.
		if later {
			v.Concern, v.Summary = true, v.Summary+". Nothing will start later, either."
		}
		r.Verdict = &v
	case r.Request.Dry:
		r.State = runs.Succeeded
		r.Verdict = &als.Verdict{Outcome: als.Succeeded, Summary: "This is what would happen. Nothing ran.",
			Report: describe(*r.Plan), Whole: true}
	case r.Effect == als.Read:
		start(r)
	case p.needsApproval(*r):
		return p.requestApproval(tx, r)
	case r.Shown != "" && r.Shown != r.Digest:
		return runs.Invalidate(tx, r, "the cluster has changed since the form showed the plan")
	default:
		return p.enqueue(tx, r)
	}
	return nil
}

// heed adds to good news the worst that the checks before it found, such as
// that the list of nodes could not be read.
func heed(v als.Verdict, p als.Plan) als.Verdict {
	if found := p.WorstFirst(); v.Outcome == als.Succeeded && len(found) > 0 {
		return v.WithFinding(found[0])
	}
	return v
}

// start makes a run running, with a record for each of its plan's steps.
func start(r *runs.Run) {
	r.State, r.Started = runs.Running, time.Now().UTC().Round(0)
	r.RightsKnown()
	r.Steps = make([]runs.StepRecord, len(r.Plan.Steps))
	for i, s := range r.Plan.Steps {
		id := fmt.Sprintf("%s-%d", r.ID, i+1)
		r.Steps[i] = runs.StepRecord{Step: s, ID: id, Blob: id}
	}
}

// describe shows the findings and the plan as text.
func describe(p als.Plan) string {
	var b strings.Builder
	for _, f := range p.Findings {
		fmt.Fprintf(&b, "%s: %s\n", f.Level, strings.TrimSuffix(f.Text+". "+f.Fix.Text, ". "))
	}
	return b.String() + p.Text()
}
