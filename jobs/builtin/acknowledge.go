package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/jobs/worker"
	"alsbot/store"
)

var acknowledgeCommand = definition{reply: call.acknowledge, effect: model.Change,
	op: acknowledgeOperation(acknowledgeDetail("history")),
	onHosts: acknowledgeOperation(acknowledgeDetail("output ID") +
		"\n- A host has lost a service in it. The host's present services then count as normal." +
		"\n- It is a procedure that has left a host out."),
}

func acknowledgeOperation(detail string) model.Operation {
	return model.Operation{
		Name:    "acknowledge",
		Summary: "say that you have dealt with a run: its unknown outcome, its failure, or its warnings",
		Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 80, Text: "close what a run has left open"},
		Detail:  detail,
		Example: "acknowledge k3v9t2",
		Params:  runParam,
	}
}

// acknowledge accepts the unknown outcome of a lost run and unblocks its cluster's queue. A run whose node has long been
// unreachable becomes lost and acknowledged at once. Any operator may do this, whatever the run's effect: acknowledging starts
// nothing, and the next runs need their own approval.
func (c call) acknowledge(ctx context.Context) (reply.Answer, error) {
	if ans, ok, err := c.review(ctx); ok || err != nil {
		return ans, err
	}

	r, err := c.runToEnd(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	var ans reply.Answer
	var suspects []machine.ClusterItem
	_, err = c.Ledger.Transition(ctx, r.ID, c.By, func(tx store.Tx, r *runs.Run) (err error) {
		if suspects, err = suspectsOf(tx, *r); err != nil {
			return err
		}

		ans, err = acknowledgeRun(tx, r, runs.Vote{By: c.By, At: time.Now().UTC().Round(0)})
		if err != nil || c.Config.HasSlack() {
			return err
		}

		// Without Slack, whoever accepts the outcome of a break-glass run has also reviewed it.
		if _, unreviewed, err := report.Unreviewed.Get(tx, reviewKey(*r)); err != nil || !unreviewed {
			return err
		}
		return c.recordReview(tx, *r)
	})
	if err == nil && !ans.Bad && slices.ContainsFunc(suspects, machine.ClusterItem.IsAboutPackages) {
		var sentences string
		sentences, err = c.settleSuspects(ctx, r, suspects)
		ans.Text += sentences
	}

	if err == nil {
		for _, id := range append(c.Queues.List(ctx, runs.QueueOf(r.Request)), r.ID) {
			c.Kick(id)
		}
	}

	return ans, err
}

// acknowledgeRun records that a person accepts the outcome of a run, and takes the run out of its queue. It gives up on a running
// run whose node has long been unreachable. If there is nothing to acknowledge, the error is runs.ErrUnchanged and the answer says why.
func acknowledgeRun(tx store.Tx, r *runs.Run, d runs.Vote) (ans reply.Answer, err error) {
	queue, err := queueWithout(tx, r)
	text := fmt.Sprintf("Run %s is acknowledged. The %s.", r.ID, queue)
	leftUnfinished, unread := runs.LeftUnfinished(tx, *r)
	accepted, unaccepted := acceptServices(tx, r)
	excused, unexcused := machinestore.CloseAll(tx, func(item machine.Item) bool { return item.Kind == machine.LeftOut && item.Run == r.ID })
	hadSuspects, released, unreleased := acceptSuspects(tx, r)

	switch err = errors.Join(err, unread, unaccepted, unexcused, unreleased); {
	case err != nil:
		return ans, err
	case accepted != "" && (r.Settled != nil || !leftUnfinished):
		text = fmt.Sprintf("Run %s is acknowledged. %sTo go on, type `retry %[1]s`.", r.ID, accepted)
	case hadSuspects && r.Settled != nil:
		text = fmt.Sprintf("Run %s is acknowledged.", r.ID)
	case r.State == runs.Lost && r.Settled != nil:
		return reply.Answer{Text: fmt.Sprintf("Run %s was already acknowledged by %s. The %s.", r.ID, r.Settled.By.Name(), queue)},
			runs.ErrUnchanged
	case r.State == runs.Lost && leftUnfinished && hasBaseline(r):
		text += fmt.Sprintf(" To compare its host's services, type `retry %s`. To accept them as they are, acknowledge it again.", r.ID)
	case leftUnfinished && r.State.Final() && r.State != runs.Lost && r.Settled == nil:
		text = fmt.Sprintf("Run %s is acknowledged. Its node counts as unfinished until it passes its checks. %sTo check now, type `status @%s`.",
			r.ID, accepted, r.Request.Cluster)
	case r.Unfinished(), (excused || hadSuspects) && r.State != runs.Lost:
		text = fmt.Sprintf("Run %s is acknowledged. The daily report and monitoring no longer name it.", r.ID)
	case r.State != runs.Lost:
		if why := whyNotGiveUp(r, d.At); why != "" {
			return reply.Answer{Bad: true, Text: why}, runs.ErrUnchanged
		}

		i := r.InFlight()
		text = fmt.Sprintf("Gave up on run %s: its outcome is unknown, and the %s. ", r.ID, queue) +
			"Its command may still run on " + r.Steps[i].Step.Node + "; alsbot checks every 10 minutes and will post the result here."
		if ops.InstallsSoftware(r.Request) {
			text += " Updates that it has begun to install there are suspect until the node is healthy, or you acknowledge the run again."
		}

		since := r.Unresponsive.Format("2006-01-02 15:04 MST")
		r.Lose(i, fmt.Sprintf("the node has not answered since %s, and %s gave up on it", since, d.By.Name()))
	}

	r.Settled = &d
	if r.State == runs.Lost {
		r.Next = model.Advise("check %s and the output (type %s), then request what is left to do", r.ShownBy(), model.Typed("output "+r.ID))
	}

	return reply.Answer{Text: text + released, Public: true}, errors.Join(runs.Dequeue(tx, r),
		runs.Record(tx, d.By, "acknowledged", r.ID, ""), runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}))
}

// queueWithout says whether a cluster's queue stays blocked once a run is acknowledged.
func queueWithout(tx store.Tx, r *runs.Run) (string, error) {
	lost, err := runs.LostRuns(tx, r.Request.Cluster)
	own, bad := runs.LostRuns(tx, runs.QueueOf(r.Request)) // Runs that copy backups have their own queue.
	for _, id := range append(lost, own...) {
		if id != r.ID {
			return fmt.Sprintf("@%s queue is still blocked: the outcome of run %s is unknown", r.Request.Cluster, id),
				errors.Join(err, bad)
		}
	}
	return "@" + r.Request.Cluster + " queue is unblocked", errors.Join(err, bad)
}

// whyNotGiveUp says why nobody may give up on a running run now; "" if they may.
func whyNotGiveUp(r *runs.Run, now time.Time) string {
	from := r.Unresponsive.Add(worker.GiveUpAfter)
	switch {
	case r.State != runs.Running:
		return fmt.Sprintf("Run %s isn't `lost` (%s), so there is nothing to acknowledge. To see it, type `run %s`.", r.ID, r.State, r.ID)
	case r.Unresponsive.IsZero() || r.InFlight() < 0: // The node is reachable, or no step is under way.
		return fmt.Sprintf("Run %s is still running. Wait for it to end, or type `cancel %s`.", r.ID, r.ID)
	case now.Before(from):
		return fmt.Sprintf("No contact with the node of run %s since %s. Most nodes come back, and alsbot keeps trying; "+
			"you can give up on the run from %s.",
			r.ID, r.Unresponsive.Format("15:04 MST"), from.Format("15:04 MST"))
	}

	return ""
}

// review records that an approver has reviewed a break-glass run of somebody else. Without Slack nobody is an approver, so any
// operator may review it, also its requester. ok is false if the call means something else: the run needs no review, or has an
// outcome to acknowledge.
func (c call) review(ctx context.Context) (ans reply.Answer, ok bool, err error) {
	r, _, err := c.namedRun(ctx)
	awaitsAcknowledgement := r.State == runs.Lost && r.Settled == nil
	if err != nil || !r.Request.Has(model.FlagBreakGlass) || !r.State.Final() || awaitsAcknowledgement {
		return ans, false, err
	}

	no := c.Rights.RequireRole(ctx, c.By, reply.Approver, r.Request.Cluster)
	if c.Rights.SamePerson(c.By, r.By) {
		no = &model.Refusal{Text: "You started this alone, so another approver has to review it"}
	}

	if no != nil && r.Unfinished() { // A person who may not review the run may still acknowledge its partial change.
		return ans, false, nil
	}

	text := fmt.Sprintf("%s has reviewed run %s, which %s started alone.", c.By.Name(), r.ID, r.By.Name())
	if !c.Config.HasSlack() {
		if r.Unfinished() {
			return ans, false, nil
		}
		no = c.Rights.RequireRole(ctx, c.By, reply.Operator, r.Request.Cluster)
		text = fmt.Sprintf("Run %s is acknowledged. The audit log says that no approver has reviewed it.", r.ID)
	}

	_, err = c.Ledger.Transition(ctx, r.ID, c.By, func(tx store.Tx, _ *runs.Run) (err error) {
		_, ok, err = report.Unreviewed.Get(tx, reviewKey(r))
		if !ok || err != nil {
			return cmp.Or(err, runs.ErrUnchanged)
		}
		if no != nil {
			return no
		}
		return c.recordReview(tx, r)
	})

	return reply.Answer{Text: text, Public: true}, ok, err
}

func reviewKey(r runs.Run) string { return r.Request.Cluster + "/" + r.ID }

// recordReview ends a break-glass run's need of a review. The audit entry says so if the reviewer is no approver.
func (c call) recordReview(tx store.Tx, r runs.Run) error {
	detail := c.req.Reason
	if !c.Config.HasSlack() {
		who := "an operator"
		if c.Rights.SamePerson(c.By, r.By) {
			who = "its own requester"
		}
		detail = "by " + who + " and no approver, because the config has no Slack"
		if c.req.Reason != "" {
			detail += ": " + c.req.Reason
		}
	}

	return errors.Join(report.Unreviewed.Delete(tx, reviewKey(r)), runs.Record(tx, c.By, "reviewed", r.ID, detail))
}

// acknowledgeDetail returns the help for all kinds of cluster. shows is a command that shows what a run has done.
func acknowledgeDetail(shows string) string {
	return "If alsbot can't tell whether a run finished, the run is `lost` and blocks the cluster's queue. " +
		"Check the cluster first: `status` and `" + shows + "` show what happened. Then acknowledge the run to unblock the queue.\n" +
		"You can also acknowledge a run in these cases:\n" +
		"- Its node has been unreachable for 10 minutes. " +
		"alsbot then gives up on the run, but the command may still be running there.\n" +
		"- It started a change and didn't succeed. " +
		"The daily report, monitoring and later requests warn of this for a week, or until the same command succeeds, or until " +
		"you acknowledge it.\n" +
		"- A machine has failed with its updates. That releases them for all other machines, " +
		"unless they were undone, downgraded by hand or put into os.exclude.\n" +
		"- It used --break-glass. The daily report lists it until an approver other than the requester acknowledges it. " +
		"Without Slack, the requester can."
}
