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

// ReplanAfterUpdate plans a waiting run again if an earlier version of alsbot planned it, and reports whether it did. The request
// continues with the new plan. If that plan does something else, the approvers are asked again, and see the reason.
func (rc *Rechecker) ReplanAfterUpdate(ctx context.Context, d *driver.Driver, r runs.Run) (made bool, err error) {
	isWaiting := r.State == runs.Awaiting || r.State == runs.Queued
	hasOldPlan := r.Plan != nil && r.Plan.Version != rc.Planner.Version
	if !isWaiting || !hasOldPlan {
		return false, nil
	}

	cluster, plan, err := rc.Planner.BuildForApprovers(ctx, d, r)
	if err != nil { // The driver tries again later. The check before the start reports the error.
		return false, ctx.Err()
	}

	// Keep the old plan if either plan has no work, or if the new one is stopped. The check before the start handles these cases.
	// Nothing says why a plan has nothing to do, and is "" if it has steps.
	lacksWork := plan.Nothing != "" || r.Plan.Nothing != ""
	if lacksWork || planner.IsStopped(plan) {
		cluster = r.Cluster
		plan = *r.Plan
		plan.Version = rc.Planner.Version
	}

	differences := r.Operation().Differences(*r.Plan, plan)
	_, err = rc.Ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, stored *runs.Run) error {
		if stored.State != r.State || stored.Digest != r.Digest {
			return runs.ErrUnchanged
		}

		AdoptPlan(stored, &gate.Replan{Cluster: cluster, Plan: plan})

		approval, wasRequested, err := runs.GetApproval(tx, r.ID)
		if err != nil || !wasRequested {
			return err
		}

		approval.Digest = stored.Digest
		if len(differences) == 0 {
			approval.Same = r.Digest // Buttons in Slack still carry the old digest.
			return runs.PutApproval(tx, approval)
		}

		// The request in Slack, and the file in its thread, still show the earlier plan.
		approval.Same = ""
		approval.Outdated = true
		approval.Filed = false
		if len(approval.Votes) == 0 && model.SameCommands(*r.Plan, plan) { // No approval is lost, and approvers will see the present plan.
			return runs.PutApproval(tx, approval)
		}

		stored.Changed = "alsbot was updated: " + strings.Join(differences, "; ")
		approval.Votes = nil
		if err := rc.Rules.RequestMore(tx, stored, approval); err != nil {
			return err
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostReminder, Run: r.ID})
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

// Decide finds out whether a run may start, by asking the gate, which contains the rules for that. If the gate needs people's present
// rights or a new plan, Decide gets them and asks again. It returns the gate's last answer, and found with the new facts.
// The error is driver.ErrInterrupted if a person cancelled or ended the run meanwhile.
func (rc *Rechecker) Decide(ctx context.Context, d *driver.Driver, r runs.Run, moment gate.Moment, found gate.Found) (gate.Answer,
	gate.Found, error) {
	for {
		answer, err := rc.Queues.ConsultGate(ctx, r, moment, found)
		if err != nil {
			return answer, found, err
		}

		switch {
		case answer.For == gate.Lookup && rc.readingFollows(ctx, r, moment, found):
			found, err = rc.lookUpAndRead(ctx, d, r)
		case answer.For == gate.Lookup:
			found.Rights, err = rc.lookUp(ctx, r)
		case answer.For == gate.Read:
			found.Reading, err = rc.read(ctx, d, r)
		default:
			return answer, found, nil
		}
		if err != nil {
			return answer, found, err
		}
	}
}

// readingFollows reports whether a run will have to be planned again if everybody still has their access. Both can then be checked at
// the same time. It is false while Slack doesn't answer, so that the cluster isn't read at each attempt.
func (rc *Rechecker) readingFollows(ctx context.Context, r runs.Run, moment gate.Moment, found gate.Found) bool {
	found.Rights = &gate.Rights{} // The zero value means that everybody has their access.
	answer, err := rc.Queues.ConsultGate(ctx, r, moment, found)
	if err != nil {
		return false
	}

	slackAnswers := r.Unsure.IsZero()
	return answer.For == gate.Read && slackAnswers
}

// lookUpAndRead asks Slack for people's present rights while it plans a run again from its cluster's state (the reading). It returns no
// reading if somebody may lack access, or if Slack took longer than the cluster: the reading has to be the last thing before a start.
func (rc *Rechecker) lookUpAndRead(ctx context.Context, d *driver.Driver, r runs.Run) (found gate.Found, err error) {
	readCtx, cancelRead := context.WithCancel(ctx)
	defer cancelRead()

	var allowed atomic.Bool
	var g errgroup.Group
	g.Go(func() (err error) {
		found.Rights, err = rc.lookUp(ctx, r)
		// Empty Rights mean that everybody has their access.
		if err == nil && *found.Rights == (gate.Rights{}) {
			allowed.Store(true)
		} else {
			cancelRead()
		}
		return err
	})

	reading, readErr := rc.read(readCtx, d, r)
	wasAllowedFirst := allowed.Load()
	if err := g.Wait(); err != nil {
		return found, err
	}
	if !wasAllowedFirst { // The reading is dropped, together with its error.
		return found, nil
	}

	found.Reading = reading
	return found, readErr
}

// lookUp asks Slack whether the requester and the approvers still have their access. It uses no cache, and asks about all of them
// at once. It returns the first lost access, or else the first failed lookup, or else empty Rights.
func (rc *Rechecker) lookUp(ctx context.Context, r runs.Run) (*gate.Rights, error) {
	_, approval, err := rc.Ledger.Load(ctx, r.ID)
	if err != nil {
		return nil, err
	}

	checks := []func() gate.Rights{func() gate.Rights { return rc.stillHas(ctx, r, r.By, reply.Operator) }}
	if approval != nil {
		for _, vote := range approval.Votes {
			checks = append(checks, func() gate.Rights { return rc.stillHas(ctx, r, vote.By, reply.Approver) })
		}
	}

	checks = append(checks, func() gate.Rights { return rc.mayStillRequest(ctx, r) })

	results := make([]gate.Rights, len(checks))
	var g errgroup.Group
	for i, check := range checks {
		g.Go(func() error {
			results[i] = check()
			return ctx.Err()
		})
	}
	if g.Wait() != nil {
		return nil, driver.ErrInterrupted
	}

	for _, rights := range results {
		if rights.Lost != "" {
			return &rights, nil
		}
	}

	for _, rights := range results {
		if rights.Unknown != "" {
			rc.Log.Warn("looking up rights", "run", r.ID, "error", rights.Unknown)
			return &rights, nil
		}
	}

	return &gate.Rights{}, nil
}

// stillHas looks up whether a person still has the role with which they requested or approved a run.
func (rc *Rechecker) stillHas(ctx context.Context, r runs.Run, person runs.Principal, role reply.Role) gate.Rights {
	// OwnVote returns a reason if the approver is the requester. The config may have linked their accounts since.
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

// read plans a run again from the present state of its cluster, for the decision whether it may start. A failure to plan is part of the
// result. read returns an error only if the failure says nothing about the cluster.
func (rc *Rechecker) read(ctx context.Context, d *driver.Driver, r runs.Run) (*gate.Replan, error) {
	build := rc.Planner.BuildForApprovers
	if r.State == runs.Running { // A rejection of a later request changes nothing for a run whose hooks have run.
		build = rc.Planner.BuildUntilCancelled
	}

	cluster, newPlan, err := build(ctx, d, r)
	if errors.Is(err, driver.ErrInterrupted) || driver.WaitsForStore(err) {
		return nil, err
	}

	if r.State == runs.Running {
		newPlan = withScriptsOf(*r.Plan, newPlan)
	}

	reading := Replan(r, cluster, newPlan, err)
	if moved := rc.movedNode(r, cluster.HostChanges); reading.NoContact != "" && moved != "" {
		// Contact at the new address would end the run too.
		reading.Failed = "the config has changed: " + moved
		reading.NoContact = ""
	}

	return reading, nil
}

// movedNode checks whether the config now reaches a node of a run's plan differently than the plan says. It returns the first
// difference as a clause, or "". It ignores the hosts that the run has dropped.
func (rc *Rechecker) movedNode(r runs.Run, dropped turn.HostChanges) string {
	c := rc.Rules.GatePolicy(r).Cluster
	for _, planned := range r.Plan.Targets {
		target, err := reach.Target(c, r.Cluster.Nodes, planned.Node)
		if err != nil || dropped.Has(planned.Node) {
			continue
		}
		if moved := r.Plan.Moved(reach.TargetOf(planned.Node, target)); moved != "" {
			return moved
		}
	}
	return ""
}

// Replan wraps a run's new plan for the decision whether it may start, and notes any reason to wait. err is the error of planning, or nil.
func Replan(r runs.Run, cluster model.Cluster, plan model.Plan, err error) *gate.Replan {
	reading := &gate.Replan{Cluster: cluster, Plan: plan}
	if err != nil {
		notePlanningError(reading, err)
	} else {
		noteReasonToWait(reading, r)
	}
	return reading
}

// notePlanningError notes in reading why a run couldn't be planned again. If the cause is a node that doesn't answer, it sets NoContact.
func notePlanningError(reading *gate.Replan, err error) {
	if refusal, ok := errors.AsType[*model.Refusal](err); ok {
		reading.Failed = refusal.Text
		return
	}

	if unreachable, ok := errors.AsType[*reach.UnreachableError](err); ok {
		reading.Failed = unreachable.Sentence
		reading.NoContact = unreachable.Sentence
		reading.CoreDown = true
		return
	}

	reading.Failed = "alsbot couldn't check the cluster again: " + err.Error()
	nodeErr, ok := errors.AsType[*executor.Error](err)
	if !ok {
		return
	}
	if nodeErr.Kind == executor.Unreachable || nodeErr.Kind == executor.Interrupted {
		reading.NoContact = reach.NodeName(nodeErr) + " doesn't answer"
	}
}

// noteReasonToWait notes in reading whether a run's new plan may get better by waiting (NoContact), for example for a node that doesn't
// answer. It also notes whether the run could go on without what is missing (CanGoOn).
func noteReasonToWait(reading *gate.Replan, r runs.Run) {
	cluster, plan := reading.Cluster, reading.Plan
	if suspect.Stops(plan) { // The plan stops at an update with which a host failed. It is no reason to wait if that host is down.
		return
	}

	isStopped := planner.IsStopped(plan)
	isBeforeAsking := r.Plan == nil && gate.IsAskedAhead(r) // This is the first plan of a schedule that requests its approval ahead.
	// Staging is the cluster that tests updates first. Suspended means that a version would count as tested once staging is repaired.
	stagingIsBroken := cluster.Tested != nil && cluster.Tested.Suspended
	if isBeforeAsking && stagingIsBroken && !isStopped {
		reading.NoContact = cluster.Tested.Blocker()
		reading.CanGoOn = plan.Nothing == ""
		return
	}

	reading.NoContact, reading.CoreDown = missingNodes(r, plan)
	reading.CanGoOn = leavesOutMore(r, plan) && !isStopped
	if isBeforeAsking && reading.NoContact == "" {
		reading.NoContact, reading.SkipsDead = unreadBeforeAsking(cluster, plan)
		testsAreKnown := cluster.Tested == nil || cluster.Tested.Known
		reading.CanGoOn = !isStopped && testsAreKnown
	}

	noHostAnswers := cluster.IsHosts() && len(plan.Unreached) == len(cluster.Nodes)
	if reading.NoContact != "" && noHostAnswers {
		reading.NoContact = "@" + cluster.Name + " is unreachable"
		reading.CoreDown = true
	}
}

// missingNodes returns a clause about a node that didn't answer the checks of a new plan, if that may be why the plan stops or differs
// from the run's plan. Otherwise it returns "". isCore is true if the core didn't answer.
func missingNodes(r runs.Run, plan model.Plan) (clause string, isCore bool) {
	missing := newlyUnreached(r, plan)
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

// newlyUnreached returns the nodes that didn't answer the checks of a new plan. It omits the nodes that didn't answer for the run's plan
// either, and those that the run can do without.
func newlyUnreached(r runs.Run, plan model.Plan) (nodes []string) {
	if r.Plan == nil {
		return plan.Unreached
	}

	for _, node := range plan.Unreached {
		isExcluded := false
		if plan.Roll != nil {
			isExcluded = slices.Contains(plan.Roll.Skipped, node) || plan.Roll.HostChanges.Has(node)
		}

		isDispensable := isExcluded && !planner.IsStopped(plan) && !leavesOutMore(r, plan)
		if !isDispensable && !slices.Contains(r.Plan.Unreached, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// unreadBeforeAsking returns a reason why a schedule should wait before it asks for approval, or "". The reason is something that its
// first plan couldn't read, such as an unreachable host, and would have to leave out until the schedule's next time.
// skipsDead is true if that is a dead host, and the plan has work for the other hosts.
func unreadBeforeAsking(c model.Cluster, plan model.Plan) (clause string, skipsDead bool) {
	var missing []string
	for _, node := range plan.Unreached {
		isLeftOut := plan.Roll != nil && slices.Contains(plan.Roll.LeftOut, node)
		if isLeftOut && !slices.Contains(plan.Roll.Skipped, node) {
			missing = append(missing, node)
		}
	}
	missing = append(missing, plan.Roll.SkippedAs(turn.Down)...)

	switch {
	case len(skipped.Of(plan)[model.Unread]) > 0:
		return "alsbot can't confirm the tests on @" + c.Tested.On, false
	case len(missing) > 0:
		return missing[0] + " is unreachable", plan.Nothing == ""
	}

	return osupdates.Unanswered(plan), false
}

// leavesOutMore reports whether a new plan leaves out a host that the run's plan includes.
func leavesOutMore(r runs.Run, plan model.Plan) bool {
	return r.Plan != nil && len(model.NewlyLeftOut(*r.Plan, plan)) > 0
}

// AdoptPlan gives a run the plan that was just made again from its cluster's state, unless reading is nil. That plan must do the same as
// the run's plan. The run is then judged against the last probes before its start.
func AdoptPlan(r *runs.Run, reading *gate.Replan) {
	if reading == nil {
		return
	}

	// A backup may find other databases after its hooks, and the steps of a run that has begun are fixed.
	onSameNode := func(record runs.StepRecord, s model.Step) bool { return record.Step.Node == s.Node }
	if len(r.Steps) > 0 && !slices.EqualFunc(r.Steps, reading.Plan.Steps, onSameNode) {
		hostbackup.NoteLateSeries(r.Plan, reading.Plan)
		return
	}

	r.Cluster = reading.Cluster
	r.Plan = &reading.Plan
	r.Digest = reading.Plan.Digest()
	for i := range r.Steps {
		if !r.Steps[i].Sent {
			r.Steps[i].Step = reading.Plan.Steps[i]
		}
	}
}
