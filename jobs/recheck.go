package jobs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/executor"
	"alsbot/internal/gate"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

// rechecker gets the facts for the gate that the store doesn't have: people's present access, and the present state of the cluster.
type rechecker struct {
	ledger  *runs.Ledger
	log     *slog.Logger
	all     als.Catalogue
	rules   policy
	rights  *rights
	queues  *queues
	planner *planner
}

// decide asks the gate, and again with each lookup or reading that the gate wants. The error is errDecided
// if people have decided about the run meanwhile.
func (rc *rechecker) decide(ctx context.Context, d *driver, r runs.Run, moment gate.Moment, found gate.Found) (gate.Answer, gate.Found, error) {
	for {
		ans, err := rc.queues.consultGate(ctx, r, moment, found)
		switch {
		case err != nil:
		case ans.For == gate.Lookup:
			found.Rights, err = rc.lookUp(ctx, r)
		case ans.For == gate.Read:
			found.Reading, err = rc.read(ctx, d, r)
		default:
			return ans, found, nil
		}
		if err != nil {
			return ans, found, err
		}
	}
}

// lookUp asks Slack afresh, and about all of them at once, whether the requester and the approvers still have their access.
func (rc *rechecker) lookUp(ctx context.Context, r runs.Run) (*gate.Rights, error) {
	_, a, err := rc.ledger.Load(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	checks := []func() gate.Rights{func() gate.Rights { return rc.stillHas(ctx, r, r.By, reply.Operator) }}
	if a != nil {
		for _, vote := range a.Votes {
			checks = append(checks, func() gate.Rights { return rc.stillHas(ctx, r, vote.By, reply.Approver) })
		}
	}
	checks = append(checks, func() gate.Rights { return rc.stillInvited(ctx, r) })
	found := make([]gate.Rights, len(checks))
	var g errgroup.Group
	for i, check := range checks {
		g.Go(func() error { found[i] = check(); return ctx.Err() })
	}
	if g.Wait() != nil {
		return nil, errDecided
	}
	if i := slices.IndexFunc(found, func(one gate.Rights) bool { return one.Lost != "" }); i >= 0 {
		return &found[i], nil
	}
	if i := slices.IndexFunc(found, func(one gate.Rights) bool { return one.Unknown != "" }); i >= 0 {
		rc.log.Warn("looking up rights", "run", r.ID, "error", found[i].Unknown)
		return &found[i], nil
	}
	return &gate.Rights{}, nil
}

// stillHas looks up whether a person has the role with which they have made a run possible.
func (rc *rechecker) stillHas(ctx context.Context, r runs.Run, person runs.Principal, role reply.Role) gate.Rights {
	if why := rc.rights.ownVote(person, r.By); role == reply.Approver && why != "" {
		return gate.Rights{Lost: why}
	}
	switch ok, err := rc.rights.may(ctx, person, role, r.Request.Cluster, Fresh); {
	case err != nil:
		return gate.Rights{Unknown: fmt.Sprintf("alsbot couldn't look up the access of %s in Slack (%v)", person.Name(), err)}
	case !ok:
		return gate.Rights{Lost: fmt.Sprintf("%s no longer has %s access on @%s", person.Name(), role, r.Request.Cluster)}
	}
	return gate.Rights{}
}

// stillInvited looks up whether the requester is among the people for whom the config has a procedure.
func (rc *rechecker) stillInvited(ctx context.Context, r runs.Run) gate.Rights {
	op, _ := rc.all.Find(r.Request.Operation) // If the config no longer has the procedure, the plan says so.
	switch ok, err := rc.rights.invited(ctx, r.By, op, Fresh); {
	case err != nil:
		return gate.Rights{Unknown: fmt.Sprintf("alsbot couldn't look up the access of %s in Slack (%v)", r.By.Name(), err)}
	case !ok:
		return gate.Rights{Lost: fmt.Sprintf("`%s` is no longer available to %s", op.Name, r.By.Name())}
	}
	return gate.Rights{}
}

// read plans a run again. It returns an error only for what says nothing about the cluster.
func (rc *rechecker) read(ctx context.Context, d *driver, r runs.Run) (*gate.Reading, error) {
	plan := rc.planner.planForApprovers
	if r.State == runs.Running { // A rejection of a later request changes nothing for a run whose hooks have run.
		plan = rc.planner.planFor
	}
	cluster, now, err := plan(ctx, d, r)
	if errors.Is(err, errDecided) || errors.Is(err, store.ErrUnavailable) {
		return nil, err
	}
	return reading(r, cluster, now, err), nil
}

// reading puts the result of planning a run into the gate's terms.
func reading(r runs.Run, cluster als.Cluster, plan als.Plan, err error) *gate.Reading {
	out := &gate.Reading{Cluster: cluster, Plan: plan}
	var refusal *als.Refusal
	var away *unreachableError
	var node *executor.Error
	switch {
	case err == nil:
		out.NoContact, out.CoreDown = missingNodes(r, plan)
	case errors.As(err, &refusal):
		out.Failed = refusal.Text
	case errors.As(err, &away):
		out.Failed, out.NoContact, out.CoreDown = away.says, away.says, true
	default:
		out.Failed = "alsbot couldn't check the cluster again: " + err.Error()
		if errors.As(err, &node) && (node.Kind == executor.Unreachable || node.Kind == executor.Interrupted) {
			name, _, _ := strings.Cut(node.Node, " (@")
			out.NoContact = kato.NodeName(name) + " doesn't answer"
		}
	}
	return out
}

// missingNodes names a node that didn't answer the checks of a plan, if that may be why the plan stops or differs
// from the run's. A node that didn't answer for the run's plan either is no news.
func missingNodes(r runs.Run, plan als.Plan) (says string, core bool) {
	missing := plan.Unreached
	if r.Plan != nil {
		missing = slices.DeleteFunc(slices.Clone(missing), func(node string) bool { return slices.Contains(r.Plan.Unreached, node) })
	}
	switch differs := isStopped(plan) || r.Plan != nil && len(als.Differences(*r.Plan, plan)) > 0; {
	case !differs || len(missing) == 0:
		return "", false
	case slices.Contains(missing, als.Core):
		return "@" + r.Request.Cluster + " is unreachable", true
	}
	return missing[0] + " is unreachable", false
}

// adopt gives a run the plan of a reading, if there is one, which does what the run's plan does. The run is then
// judged by the last probes before its start.
func adopt(r *runs.Run, now *gate.Reading) {
	if now == nil {
		return
	}
	r.Cluster, r.Plan, r.Digest = now.Cluster, &now.Plan, now.Plan.Digest()
	for i := range r.Steps {
		if !r.Steps[i].Sent {
			r.Steps[i].Step = now.Plan.Steps[i]
		}
	}
}
