package outbox

import (
	"context"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Nobody may approve a plan that they can't read in full. A request whose plan doesn't fit into its message is therefore posted
// without an Approve button. The transaction that records the message also adds a row for a file with the whole plan
// (send_plan.go). Once Slack has the file, the message gets its button. If an update of alsbot changes the plan, all this happens
// again.

// sendApproval posts or updates the message that asks for a run's approval. The run and its request may share one message. Once such a
// request is decided, sendApproval leaves the message alone, because the run's own updates take over.
func (s *attempt) sendApproval(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if a == nil {
		return nil
	}

	location, wasSent, err := s.index.find(ctx, s.msg.key)
	if err != nil {
		return err
	}
	runLocation, _, err := s.index.find(ctx, runKey(r.ID))
	if err != nil {
		return err
	}

	// The run and the request share a message if they have the same location, or if neither is posted and they go to the same place.
	isPosted := location.TS != ""
	isShared := location == runLocation
	if isShared && !isPosted {
		isShared = s.joinsRequest(ctx, r, s.requestChannel(r, location, wasSent))
	}

	if isShared && !view.IsOpenRequest(r, *a) {
		if !isPosted { // The request was decided before Slack got it, so the run needs a row for its first message.
			s.msg.inTx = func(tx store.Tx) error { return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}) }
		}
		return nil
	}

	return s.showApproval(ctx, r, *a, location, isShared)
}

// showApproval updates the request at location, or posts it if location has no TS. isShared is true if the run has no other message.
// If the approvers' channel refuses the request, it goes to the next channel that accepts it, because nobody can approve a request that
// they don't see. If all channels refuse it, the requester is notified.
func (s *attempt) showApproval(ctx context.Context, r runs.Run, a runs.Approval, location slackapi.MessageRef, isShared bool) error {
	channels := s.approvalChannels(r)
	if location.TS != "" {
		channels = append([]string{location.Channel}, channels...)
	}

	updated := s.approvalMessage(ctx, r, a, isShared)
	// updated is for editing the existing message, and fresh for posting a new one. A plan that is too long gets a file in the thread, and
	// a new message has no such file yet. So fresh is rendered without it, and then has no Approve button.
	a.Unshown = s.render.WhyPlanIsIncomplete(r)
	a.Filed = false
	fresh := s.approvalMessage(ctx, r, a, isShared)
	// The same holds for an outdated request, whose message and file show an earlier plan.
	if a.Outdated {
		updated = fresh
	}

	refusalCode := noApprovalChannel
	for _, channel := range channels {
		err := s.updateOrPost(ctx, location, slackapi.MessageRef{Channel: channel}, updated, fresh)
		if s.logIfRefused(err, channel) {
			refusalCode = slackapi.Classify(err).Code
			location = slackapi.MessageRef{}
			continue
		}
		if err != nil {
			return err
		}

		// s.msg.at is set only if a new message was posted.
		if posted := s.msg.at; posted != nil {
			s.msg.misplaced = posted.Channel != channels[0]
			s.recordNewRequest(ctx, r, a, *posted, isShared)
		} else if a.Outdated { // The message was updated, and now shows the new plan.
			s.msg.inTx = func(tx store.Tx) error { return recordUnshown(tx, a) }
		}
		return nil
	}

	s.notifyRequester(s.graceCtx, r, fresh, refusalCode)
	s.msg.at = &slackapi.MessageRef{Channel: s.msg.queue, Refused: refusalCode}
	s.msg.misplaced = true
	return nil
}

// recordNewRequest arranges what is stored once a new approval request counts as sent: its channel, and whether it shows the whole plan.
// If isShared is true, the request is also recorded as the run's message. shown is the approval as the message shows it.
func (s *attempt) recordNewRequest(ctx context.Context, r runs.Run, shown runs.Approval, posted slackapi.MessageRef, isShared bool) {
	s.msg.inTx = func(tx store.Tx) error {
		if err := runs.SetPosted(tx, r.ID, posted.Channel); err != nil {
			return err
		}
		return recordUnshown(tx, shown)
	}

	// If the expected channel refused the request, it is in another channel now. The run then gets a message of its own.
	if isShared && s.joinsRequest(ctx, r, posted.Channel) {
		s.msg.andThen(func(tx store.Tx) error { return messages.Put(tx, runKey(r.ID), posted) })
	}
}

// recordUnshown records whether an approval request in Slack shows all of its new plan. If it doesn't, recordUnshown adds an outbox row
// that posts the whole plan as a file. shown is the approval as the message shows it. Its Unshown says why a part is missing, or is empty.
func recordUnshown(tx store.Tx, shown runs.Approval) error {
	isCurrent, err := runs.SetCurrent(tx, shown.Run, shown.Digest)
	if err != nil {
		return err
	}
	if !isCurrent {
		return nil // The plan changed meanwhile, and another row of the outbox shows the newer plan.
	}

	const filed = false // The file with this plan isn't posted yet.
	if _, err := runs.SetShown(tx, shown.Run, shown.Unshown, filed); err != nil {
		return err
	}
	if shown.Unshown == "" {
		return nil
	}

	return runs.Post(tx, runs.Outgoing{Kind: runs.PostPlan, Run: shown.Run})
}

// approvers returns the IDs of the people and groups who can approve a run.
func (s *Sender) approvers(r runs.Run) []string {
	c, _ := s.cfg.Cluster(r.Request.Cluster)
	return c.AccessOf(s.cfg.Access).Approver
}

// approvalMessage renders a request that mentions its approvers. Slack notifies them only when it is first posted. For an approved
// run that ended, it renders the outcome instead. isShared is true if the run has no other message.
func (s *Sender) approvalMessage(ctx context.Context, r runs.Run, a runs.Approval, isShared bool) view.Message {
	if r.State.Final() && a.State == runs.ApprovalGiven {
		runLocation, _, _ := s.index.find(ctx, runKey(r.ID)) // Without the location, the outcome has no link.
		_, thread := s.runDestination(ctx, r)
		return s.render.Outcome(r, a, s.client.Link(runLocation, thread))
	}

	frozen, err := s.engine.Waiting(ctx, r.ID)
	if err != nil { // The request has to be shown anyway, and freezes are checked again at the approval.
		s.log.Warn("reading whether a request falls into a freeze", "run", r.ID, "error", err)
	}

	render := s.render.WithPromotion(s.engine.Promotion(ctx, r)).WithFreeze(frozen)
	m := render.ApprovalWithMentions(r, a, s.approvers(r))
	if isShared {
		m = m.WithCancelButton(r)
	}

	m.Kind = runs.PostApproval
	return m
}
