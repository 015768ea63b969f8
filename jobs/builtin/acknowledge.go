package builtin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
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

// acknowledgeOperation returns the grammar and the help of `acknowledge`. detail is the long help, which depends on the kind of cluster.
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

// acknowledge answers `acknowledge ID`, with which a person says that they have dealt with a run. For a lost run, whose outcome is unknown,
// that unblocks the cluster's queue. A run whose node has long been unreachable becomes lost and acknowledged at once. Updates that were
// held back as suspect, because a host failed with them in this run, may be released for the other hosts.
//
// Any operator may do this, whatever the run's effect: acknowledging starts nothing, and the next runs need their own approval.
func (c call) acknowledge(ctx context.Context) (reply.Answer, error) {
	if ans, isReview, err := c.review(ctx); isReview || err != nil {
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

		// A --break-glass run skipped approval, and needs a review afterward. Without Slack, accepting its outcome counts as that review.
		_, isUnreviewed, err := report.Unreviewed.Get(tx, reviewKey(*r))
		if err != nil || !isUnreviewed {
			return err
		}
		return c.recordReview(tx, *r)
	})
	if err != nil {
		return ans, err
	}

	hasSuspectPackages := slices.ContainsFunc(suspects, machine.ClusterItem.IsAboutPackages)
	if !ans.Bad && hasSuspectPackages {
		sentences, err := c.settleSuspects(ctx, r, suspects)
		if err != nil {
			return ans, err
		}
		ans.Text += sentences
	}

	if stacks.ChangesImages(r.Request) {
		sentences, err := c.describeHeldImages(ctx, r)
		if err != nil {
			return ans, err
		}
		ans.Text += sentences
	}

	// Wake the runs that waited behind the acknowledged run, and then that run itself.
	for _, id := range c.Queues.List(ctx, runs.QueueOf(r.Request)) {
		c.Kick(id)
	}
	c.Kick(r.ID)

	return ans, nil
}

// describeHeldImages says that the images which are held back because of an update stay so, after a leading space. r is that update,
// or its undo. The result is "" if there are no such images.
func (c call) describeHeldImages(ctx context.Context, r runs.Run) (string, error) {
	var holds map[string]machine.ImageHold
	if err := c.Store.View(ctx, func(tx store.Tx) (err error) {
		holds, err = machinestore.ImageHolds(tx)
		return err
	}); err != nil {
		return "", err
	}

	for _, change := range r.SwitchedStacks() {
		for _, image := range change.Images {
			digest := image.To
			if stacks.IsUndo(r.Request) {
				digest = image.From
			}

			if _, isHeld := holds[digest]; isHeld {
				update := r.Cluster.Command(stacks.Update.Name, change.Stack)
				return " " + model.Advise("The new image of %s stays held back. If it is safe, type %s.", change.Stack, update).Text, nil
			}
		}
	}

	return "", nil
}

// acknowledgeRun records that a person accepts the outcome of a run, and takes the run out of its queue. It gives up on a running
// run whose node has long been unreachable. If there is nothing to acknowledge, the error is runs.ErrUnchanged and the answer says why.
func acknowledgeRun(tx store.Tx, r *runs.Run, vote runs.Vote) (reply.Answer, error) {
	queue, err := describeQueueWithout(tx, r)
	if err != nil {
		return reply.Answer{}, err
	}
	open, err := acceptLeftovers(tx, r)
	if err != nil {
		return reply.Answer{}, err
	}

	wasAcknowledged := r.Settled != nil
	isLost := r.State == runs.Lost
	hasKnownOutcome := r.State.Final() && !isLost
	// The first condition is true if all that changes is that the hosts' present services count as normal. The second is true if the run
	// left hosts out or made updates suspect, and has no unknown outcome to accept.
	onlyAcceptsServices := open.servicesSentence != "" && (wasAcknowledged || !open.leftUnfinished)
	onlyClosesItems := !isLost && (open.hadLeftOutHosts || open.hadSuspects)

	text := fmt.Sprintf("Run %s is acknowledged. The %s.", r.ID, queue)
	switch {
	case onlyAcceptsServices:
		text = fmt.Sprintf("Run %s is acknowledged. %sTo go on, type `retry %[1]s`.", r.ID, open.servicesSentence)
	case open.hadSuspects && wasAcknowledged:
		text = fmt.Sprintf("Run %s is acknowledged.", r.ID)
	case isLost && wasAcknowledged:
		text = fmt.Sprintf("Run %s was already acknowledged by %s. The %s.", r.ID, r.Settled.By.Name(), queue)
		return reply.Answer{Text: text}, runs.ErrUnchanged
	case isLost && open.leftUnfinished && hasBaseline(r):
		text += fmt.Sprintf(" To compare its host's services, type `retry %s`. To accept them as they are, acknowledge it again.", r.ID)
	case hasKnownOutcome && open.leftUnfinished && !wasAcknowledged:
		text = fmt.Sprintf("Run %s is acknowledged. Its node counts as unfinished until it passes its checks. %sTo check now, type `status @%s`.",
			r.ID, open.servicesSentence, r.Request.Cluster)
	case r.Unfinished() || onlyClosesItems:
		text = fmt.Sprintf("Run %s is acknowledged. The daily report and monitoring no longer name it.", r.ID)
	case !isLost:
		if why := whyNotGiveUp(r, vote.At); why != "" {
			return reply.Answer{Bad: true, Text: why}, runs.ErrUnchanged
		}
		text = giveUp(r, vote.By, queue)
	}

	if err := recordAcknowledgement(tx, r, vote); err != nil {
		return reply.Answer{}, err
	}
	return reply.Answer{Text: text + open.patchesSentence, Public: true}, nil
}

// leftovers describes what a run had left open on machines when somebody acknowledged it.
type leftovers struct {
	leftUnfinished   bool   // The run left a partial change on a machine, and no later run completed the change.
	hadLeftOutHosts  bool   // The run was a procedure that left a host out.
	hadSuspects      bool   // The run had suspect updates.
	servicesSentence string // servicesSentence names the hosts whose services now count as normal. It is "" if there are none.
	patchesSentence  string // patchesSentence names the released ALS patches, after a leading space. It is "" if there are none.
}

// acceptLeftovers closes what a run left open on hosts, because a person acknowledges the run. That covers services that changed, hosts
// that the run left out, and updates that are held back because a host failed with them. It returns what was open.
func acceptLeftovers(tx store.Tx, r *runs.Run) (open leftovers, err error) {
	if open.leftUnfinished, err = runs.LeftUnfinished(tx, *r); err != nil {
		return leftovers{}, err
	}
	if open.servicesSentence, err = acceptServices(tx, r); err != nil {
		return leftovers{}, err
	}

	wasLeftOutByRun := func(item machine.Item) bool { return item.Kind == machine.LeftOut && item.Run == r.ID }
	if open.hadLeftOutHosts, err = machinestore.CloseAll(tx, wasLeftOutByRun); err != nil {
		return leftovers{}, err
	}

	if open.hadSuspects, open.patchesSentence, err = acceptSuspects(tx, r); err != nil {
		return leftovers{}, err
	}
	return open, nil
}

// giveUp marks a run as lost because the node of its current step doesn't answer, and returns the text of the answer. The caller has
// checked whyNotGiveUp. queue is the result of describeQueueWithout.
func giveUp(r *runs.Run, by runs.Principal, queue string) string {
	i := r.InFlight()
	text := fmt.Sprintf("Gave up on run %s: its outcome is unknown, and the %s. ", r.ID, queue) +
		"Its command may still run on " + r.Steps[i].Step.Node + "; alsbot checks every 10 minutes and will post the result here."
	if ops.InstallsSoftware(r.Request) {
		text += " Updates that it has begun to install there are suspect until the node is healthy, or you acknowledge the run again."
	}

	since := r.Unresponsive.Format("2006-01-02 15:04 MST")
	r.Lose(i, fmt.Sprintf("the node has not answered since %s, and %s gave up on it", since, by.Name()))
	return text
}

// recordAcknowledgement marks a run as acknowledged, takes it out of its queue, writes the audit entry and has its message updated.
func recordAcknowledgement(tx store.Tx, r *runs.Run, vote runs.Vote) error {
	r.Settled = &vote
	if r.State == runs.Lost {
		r.Next = model.Advise("check %s and the output (type %s), then request what is left to do", r.ShownBy(), model.Typed("output "+r.ID))
	}

	if err := runs.Dequeue(tx, r); err != nil {
		return err
	}
	if err := runs.Record(tx, vote.By, "acknowledged", r.ID, ""); err != nil {
		return err
	}
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID})
}

// awaitsAcknowledgement reports whether a run is lost and nobody acknowledged it yet.
func awaitsAcknowledgement(r runs.Run) bool { return r.State == runs.Lost && r.Settled == nil }

// describeQueueWithout returns a clause that says whether the queue of a run's cluster stays blocked once the run is acknowledged.
func describeQueueWithout(tx store.Tx, r *runs.Run) (string, error) {
	lostInCluster, err := runs.LostRuns(tx, r.Request.Cluster)
	if err != nil {
		return "", err
	}
	lostInOwnQueue, err := runs.LostRuns(tx, runs.QueueOf(r.Request)) // Runs that copy backups have their own queue.
	if err != nil {
		return "", err
	}

	for _, id := range append(lostInCluster, lostInOwnQueue...) {
		if id != r.ID {
			return fmt.Sprintf("@%s queue is still blocked: the outcome of run %s is unknown", r.Request.Cluster, id), nil
		}
	}
	return "@" + r.Request.Cluster + " queue is unblocked", nil
}

// whyNotGiveUp returns the reason why nobody may give up on a run now, or "" if giving up is allowed.
func whyNotGiveUp(r *runs.Run, now time.Time) string {
	allowedFrom := r.Unresponsive.Add(worker.GiveUpAfter)
	switch {
	case r.State != runs.Running:
		return fmt.Sprintf("Run %s isn't `lost` (%s), so there is nothing to acknowledge. To see it, type `run %s`.", r.ID, r.State, r.ID)
	case r.Unresponsive.IsZero() || r.InFlight() < 0: // The node is reachable, or no step is in progress.
		return fmt.Sprintf("Run %s is still running. Wait for it to end, or type `cancel %s`.", r.ID, r.ID)
	case now.Before(allowedFrom):
		return fmt.Sprintf("No contact with the node of run %s since %s. Most nodes come back, and alsbot keeps trying; "+
			"you can give up on the run from %s.",
			r.ID, r.Unresponsive.Format("15:04 MST"), allowedFrom.Format("15:04 MST"))
	}

	return ""
}

// review handles `acknowledge` for a run that skipped approval with --break-glass. It records that an approver other than the requester
// has looked at the run afterward. Without Slack nobody is an approver, so any operator may review the run, also its requester.
// isReview is false if the call is an ordinary acknowledgement: the run needs no review, or has an outcome to acknowledge.
func (c call) review(ctx context.Context) (ans reply.Answer, isReview bool, err error) {
	r, _, err := c.namedRun(ctx)
	if err != nil {
		return ans, false, err
	}
	isEndedBreakGlass := r.Request.Has(model.FlagBreakGlass) && r.State.Final()
	if !isEndedBreakGlass || awaitsAcknowledgement(r) {
		return ans, false, nil
	}

	refusal := c.Rights.RequireRole(ctx, c.By, reply.Approver, r.Request.Cluster)
	if c.Rights.SamePerson(c.By, r.By) {
		refusal = &model.Refusal{Text: "You started this alone, so another approver has to review it"}
	}
	if refusal != nil && r.Unfinished() { // A person who may not review the run may still acknowledge its partial change.
		return ans, false, nil
	}

	text := fmt.Sprintf("%s has reviewed run %s, which %s started alone.", c.By.Name(), r.ID, r.By.Name())
	if !c.Config.HasSlack() {
		if r.Unfinished() {
			return ans, false, nil
		}
		refusal = c.Rights.RequireRole(ctx, c.By, reply.Operator, r.Request.Cluster)
		text = fmt.Sprintf("Run %s is acknowledged. The audit log says that no approver has reviewed it.", r.ID)
	}

	// The refusal applies only if the run still needs a review. Otherwise the call is an ordinary acknowledgement.
	needsReview := false
	_, err = c.Ledger.Transition(ctx, r.ID, c.By, func(tx store.Tx, _ *runs.Run) (err error) {
		if _, needsReview, err = report.Unreviewed.Get(tx, reviewKey(r)); err != nil {
			return err
		}
		if !needsReview {
			return runs.ErrUnchanged
		}
		if refusal != nil {
			return refusal
		}
		return c.recordReview(tx, r)
	})

	return reply.Answer{Text: text, Public: true}, needsReview, err
}

// reviewKey returns the key of a break-glass run in report.Unreviewed.
func reviewKey(r runs.Run) string { return r.Request.Cluster + "/" + r.ID }

// recordReview takes a run that skipped approval with --break-glass off the list of unreviewed runs, and writes the audit entry.
// Without Slack, that entry says that the reviewer was no approver.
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

	if err := report.Unreviewed.Delete(tx, reviewKey(r)); err != nil {
		return err
	}
	return runs.Record(tx, c.By, "reviewed", r.ID, detail)
}

// acknowledgeDetail returns the part of the long help that applies to all kinds of cluster. showCommand is a command that shows what a
// run did.
func acknowledgeDetail(showCommand string) string {
	return "If alsbot can't tell whether a run finished, the run is `lost` and blocks the cluster's queue. " +
		"Check the cluster first: `status` and `" + showCommand + "` show what happened. Then acknowledge the run to unblock the queue.\n" +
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
