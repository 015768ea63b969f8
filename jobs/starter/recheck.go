package starter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"alsbot/executor"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/driver"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// ReplanAfterUpdate plans a run again that an earlier version of alsbot has planned and that hasn't started. It reports whether it
// did. The request continues with the new plan. If that plan does something else, approvers are asked again and told why.
func (rc *Rechecker) ReplanAfterUpdate(ctx context.Context, d *driver.Driver, r runs.Run) (made bool, err error) {
	open := r.State == runs.Awaiting || r.State == runs.Queued
	if !open || r.Plan == nil || r.Plan.Version == rc.Planner.Version {
		return false, nil
	}

	cluster, plan, err := rc.Planner.BuildForApprovers(ctx, d, r)
	if err != nil { // The driver tries again later. The check before the start reports the error.
		return false, ctx.Err()
	}

	// Keep the old plan. The check before the start handles these cases.
	if plan.Nothing != "" || r.Plan.Nothing != "" || planner.IsStopped(plan) {
		cluster = r.Cluster
		plan = *r.Plan
		plan.Version = rc.Planner.Version
	}

	diff := r.Operation().Differences(*r.Plan, plan)
	_, err = rc.Ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, now *runs.Run) error {
		if now.State != r.State || now.Digest != r.Digest {
			return runs.ErrUnchanged
		}

		AdoptPlan(now, &gate.Replan{Cluster: cluster, Plan: plan})
		a, asked, err := runs.GetApproval(tx, r.ID)
		if err != nil || !asked {
			return err
		}

		a.Same = ""
		a.Digest = now.Digest
		if len(diff) == 0 {
			a.Same = r.Digest // Buttons in Slack still carry the old digest.
		} else {
			// The request in Slack, and the file in its thread, still show the earlier plan.
			a.Outdated = true
			a.Filed = false
		}

		// No approval is lost, and approvers see the present plan.
		if len(diff) == 0 || len(a.Votes) == 0 && model.SameCommands(*r.Plan, plan) {
			return runs.PutApproval(tx, a)
		}

		now.Changed = "alsbot was updated: " + strings.Join(diff, "; ")
		a.Votes = nil
		return errors.Join(rc.Rules.RequestMore(tx, now, a), runs.Post(tx, runs.Outgoing{Kind: runs.PostReminder, Run: r.ID}))
	})

	return true, err
}

// Rechecker gets the facts for the gate that the store doesn't have: people's present access, and the present state of the cluster.
type Rechecker struct {
	Ledger   *runs.Ledger
	Log      *slog.Logger
	Commands model.Catalogue
	Rules    policy.Rules
	Rights   *access.Rights
	Queues   *queue.Manager
	Planner  *planner.Planner
}

// Decide asks the gate, makes each lookup or reading that the gate wants, and asks again. The error is driver.ErrInterrupted if a
// person has cancelled or ended the run in the meantime.
func (rc *Rechecker) Decide(ctx context.Context, d *driver.Driver, r runs.Run, moment gate.Moment, found gate.Found) (gate.Answer,
	gate.Found, error) {
	for {
		ans, err := rc.Queues.ConsultGate(ctx, r, moment, found)
		switch {
		case err != nil:
		case ans.For == gate.Lookup && rc.readingFollows(ctx, r, moment, found):
			found, err = rc.lookUpAndRead(ctx, d, r)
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

// readingFollows reports whether the gate will want a reading if everybody has their access. It is false while Slack doesn't answer,
// so that the cluster isn't read at each attempt.
func (rc *Rechecker) readingFollows(ctx context.Context, r runs.Run, moment gate.Moment, found gate.Found) bool {
	found.Rights = &gate.Rights{}
	ans, err := rc.Queues.ConsultGate(ctx, r, moment, found)
	slackAnswers := r.Unsure.IsZero()
	return err == nil && ans.For == gate.Read && slackAnswers
}

// lookUpAndRead looks up rights while it reads the cluster. It returns no reading if somebody may lack access, or if Slack took
// longer than the cluster: the reading has to be the last thing before a start.
func (rc *Rechecker) lookUpAndRead(ctx context.Context, d *driver.Driver, r runs.Run) (found gate.Found, err error) {
	reading, cancel := context.WithCancel(ctx)
	defer cancel()

	var allowed atomic.Bool
	var g errgroup.Group
	g.Go(func() (err error) {
		found.Rights, err = rc.lookUp(ctx, r)
		if err == nil && *found.Rights == (gate.Rights{}) {
			allowed.Store(true)
		} else {
			cancel()
		}
		return err
	})

	now, unread := rc.read(reading, d, r)
	newest := allowed.Load()
	if err := g.Wait(); err != nil || !newest {
		return found, err
	}

	found.Reading = now
	return found, unread
}

// lookUp asks Slack whether the requester and the approvers still have their access. It uses no cache, and asks about all of them
// at once.
func (rc *Rechecker) lookUp(ctx context.Context, r runs.Run) (*gate.Rights, error) {
	_, a, err := rc.Ledger.Load(ctx, r.ID)
	if err != nil {
		return nil, err
	}

	checks := []func() gate.Rights{func() gate.Rights { return rc.stillHas(ctx, r, r.By, reply.Operator) }}
	if a != nil {
		for _, vote := range a.Votes {
			checks = append(checks, func() gate.Rights { return rc.stillHas(ctx, r, vote.By, reply.Approver) })
		}
	}

	checks = append(checks, func() gate.Rights { return rc.mayStillRequest(ctx, r) })
	found := make([]gate.Rights, len(checks))
	var g errgroup.Group
	for i, check := range checks {
		g.Go(func() error { found[i] = check(); return ctx.Err() })
	}

	if g.Wait() != nil {
		return nil, driver.ErrInterrupted
	}
	if i := slices.IndexFunc(found, func(one gate.Rights) bool { return one.Lost != "" }); i >= 0 {
		return &found[i], nil
	}

	if i := slices.IndexFunc(found, func(one gate.Rights) bool { return one.Unknown != "" }); i >= 0 {
		rc.Log.Warn("looking up rights", "run", r.ID, "error", found[i].Unknown)
		return &found[i], nil
	}

	return &gate.Rights{}, nil
}

// stillHas looks up whether a person still has the role with which they requested or approved a run.
func (rc *Rechecker) stillHas(ctx context.Context, r runs.Run, person runs.Principal, role reply.Role) gate.Rights {
	if why := rc.Rights.OwnVote(person, r); role == reply.Approver && why != "" {
		return gate.Rights{Lost: why}
	}
	switch ok, err := rc.Rights.May(ctx, person, role, r.Request.Cluster, access.Fresh); {
	case err != nil:
		return gate.Rights{Unknown: fmt.Sprintf("alsbot couldn't look up the access of %s in Slack (%v)", person.Name(), err)}
	case !ok:
		return gate.Rights{Lost: fmt.Sprintf("%s no longer has %s access on @%s", person.Name(), role, r.Request.Cluster)}
	}
	return gate.Rights{}
}

// mayStillRequest looks up whether the requester is still on the `who` list of a procedure.
func (rc *Rechecker) mayStillRequest(ctx context.Context, r runs.Run) gate.Rights {
	op, _ := rc.Commands.Find(r.Request.Operation) // If the config no longer has the procedure, the plan says so.
	switch ok, err := rc.Rights.MayRequest(ctx, r.By, op, access.Fresh); {
	case err != nil:
		return gate.Rights{Unknown: fmt.Sprintf("alsbot couldn't look up the access of %s in Slack (%v)", r.By.Name(), err)}
	case !ok:
		return gate.Rights{Lost: fmt.Sprintf("`%s` is no longer available to %s", op.Name, r.By.Name())}
	}
	return gate.Rights{}
}

// read plans a run again. It returns an error only if the failure says nothing about the cluster.
func (rc *Rechecker) read(ctx context.Context, d *driver.Driver, r runs.Run) (*gate.Replan, error) {
	plan := rc.Planner.BuildForApprovers
	if r.State == runs.Running { // A rejection of a later request changes nothing for a run whose hooks have run.
		plan = rc.Planner.BuildUntilCancelled
	}

	cluster, now, err := plan(ctx, d, r)
	if errors.Is(err, driver.ErrInterrupted) || driver.WaitsForStore(err) {
		return nil, err
	}

	if r.State == runs.Running {
		now = withScriptsOf(*r.Plan, now)
	}

	reading := Reading(r, cluster, now, err)
	if moved := rc.movedNode(r, cluster.HostChanges); reading.NoContact != "" && moved != "" {
		// Contact at the new address would end the run too.
		reading.Failed = "the config has changed: " + moved
		reading.NoContact = ""
	}

	return reading, nil
}

// movedNode says how the config now reaches a node of a run's plan otherwise than the plan says; "" if it doesn't.
// It ignores the hosts that the run has dropped.
func (rc *Rechecker) movedNode(r runs.Run, dropped turn.HostChanges) string {
	c := rc.Rules.GatePolicy(r).Cluster
	for _, planned := range r.Plan.Targets {
		t, err := reach.Target(c, r.Cluster.Nodes, planned.Node)
		if moved := r.Plan.Moved(reach.TargetOf(planned.Node, t)); err == nil && moved != "" && !dropped.Has(planned.Node) {
			return moved
		}
	}
	return ""
}

// Reading puts the result of planning a run into the gate's terms.
func Reading(r runs.Run, cluster model.Cluster, plan model.Plan, err error) *gate.Replan {
	out := &gate.Replan{Cluster: cluster, Plan: plan}
	var refusal *model.Refusal
	var away *reach.UnreachableError
	var node *executor.Error

	switch {
	case err == nil && suspect.Stops(plan): // A dead victim is no reason to wait.
	case err == nil && r.Plan == nil && gate.IsAskedAhead(r) && cluster.Tested != nil && cluster.Tested.Suspended && !planner.IsStopped(plan):
		out.NoContact, out.CanGoOn = cluster.Tested.Blocker(), plan.Nothing == ""
	case err == nil:
		out.NoContact, out.CoreDown = missingNodes(r, plan)
		out.CanGoOn = leavesOutMore(r, plan) && !planner.IsStopped(plan)
		if r.Plan == nil && gate.IsAskedAhead(r) && out.NoContact == "" {
			out.NoContact, out.SkipsDead = unreadBeforeAsking(cluster, plan)
			out.CanGoOn = !planner.IsStopped(plan) && (cluster.Tested == nil || cluster.Tested.Known)
		}
		if out.NoContact != "" && cluster.IsHosts() && len(plan.Unreached) == len(cluster.Nodes) {
			out.NoContact = "@" + cluster.Name + " is unreachable"
			out.CoreDown = true
		}
	case errors.As(err, &refusal):
		out.Failed = refusal.Text
	case errors.As(err, &away):
		out.Failed = away.Sentence
		out.NoContact = away.Sentence
		out.CoreDown = true
	default:
		out.Failed = "alsbot couldn't check the cluster again: " + err.Error()
		if errors.As(err, &node) && (node.Kind == executor.Unreachable || node.Kind == executor.Interrupted) {
			out.NoContact = reach.NodeName(node) + " doesn't answer"
		}
	}

	return out
}

// missingNodes names a node that didn't answer the checks of a plan, if that may be why the plan stops or differs from the run's
// plan. It ignores nodes that didn't answer for the run's plan either, and those that the run does without.
func missingNodes(r runs.Run, plan model.Plan) (says string, core bool) {
	missing := plan.Unreached
	if r.Plan != nil {
		missing = slices.DeleteFunc(slices.Clone(missing), func(node string) bool {
			isExcluded := plan.Roll != nil && (slices.Contains(plan.Roll.Skipped, node) || plan.Roll.HostChanges.Has(node))
			return slices.Contains(r.Plan.Unreached, node) || isExcluded && !planner.IsStopped(plan) && !leavesOutMore(r, plan)
		})
	}

	hasChanged := r.Plan != nil && len(r.Operation().Differences(*r.Plan, plan)) > 0
	differs := planner.IsStopped(plan) || leavesOutMore(r, plan) || hasChanged
	switch {
	case !differs || len(missing) == 0:
		return "", false
	case slices.Contains(missing, model.Core):
		return "@" + r.Request.Cluster + " is unreachable", true
	}
	return missing[0] + " is unreachable", false
}

// unreadBeforeAsking says what a schedule's first plan couldn't read, and would have to leave out for the whole week; "" if nothing.
// skipsDead is true if that is a dead host, and the plan has work for the others.
func unreadBeforeAsking(c model.Cluster, plan model.Plan) (says string, skipsDead bool) {
	missing := slices.DeleteFunc(slices.Clone(plan.Unreached), func(node string) bool {
		return plan.Roll == nil || !slices.Contains(plan.Roll.LeftOut, node) || slices.Contains(plan.Roll.Skipped, node)
	})
	missing = append(missing, plan.Roll.SkippedAs(turn.Down)...)
	switch {
	case len(skipped.Of(plan)[model.Unread]) > 0:
		return "alsbot can't confirm the tests on @" + c.Tested.On, false
	case len(missing) > 0:
		return missing[0] + " is unreachable", plan.Nothing == ""
	}

	return osupdates.Unanswered(plan), false
}

// leavesOutMore reports whether a new plan leaves out a host that the run's plan has.
func leavesOutMore(r runs.Run, plan model.Plan) bool {
	return r.Plan != nil && len(model.NewlyLeftOut(*r.Plan, plan)) > 0
}

// AdoptPlan gives a run the plan of a new reading, if there is one. That plan must do the same as the run's plan. The run is then
// judged against the last probes before its start.
func AdoptPlan(r *runs.Run, now *gate.Replan) {
	if now == nil {
		return
	}

	// A backup may find other databases after its hooks, and the steps of a run that has begun are fixed.
	onSameNode := func(own runs.StepRecord, s model.Step) bool { return own.Step.Node == s.Node }
	if len(r.Steps) > 0 && !slices.EqualFunc(r.Steps, now.Plan.Steps, onSameNode) {
		hostbackup.NoteLateSeries(r.Plan, now.Plan)
		return
	}

	r.Cluster = now.Cluster
	r.Plan = &now.Plan
	r.Digest = now.Plan.Digest()
	for i := range r.Steps {
		if !r.Steps[i].Sent {
			r.Steps[i].Step = now.Plan.Steps[i]
		}
	}
}
