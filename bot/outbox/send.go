package outbox

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"alsbot/bot/grace"
	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/runs"
	"alsbot/store"
)

// attempt is one try to send a message.
type attempt struct {
	*Sender
	q        *channelQueue
	msg      *message
	counts   *attemptCounts
	graceCtx context.Context // outlives a shutdown for a moment, so that a message that Slack accepted is also recorded
}

// send sends a message to Slack, and deletes its rows from the outbox. It returns an error if the message has to be sent again.
// If Slack will never accept it, send logs that and deletes the rows.
func (s *attempt) send(ctx context.Context) error {
	if s.q.answerLost {
		// The answer to the last attempt was lost, so Slack may have the message. While the network is still down, each further
		// attempt could add a duplicate. Send again only after Slack has answered another call.
		if err := s.client.AuthTest(ctx); err != nil {
			return err
		}
	}

	var cancel context.CancelFunc
	s.graceCtx, cancel = grace.Extend(ctx, grace.Period)
	defer cancel()

	err := s.sendByKind(ctx)
	if err != nil && !s.givesUpAfterError(err) {
		return err
	}

	if err := s.index.ackRows(s.graceCtx, s.msg); err != nil {
		return err
	}
	if s.msg.afterCommit != nil {
		s.msg.afterCommit()
	}
	return nil
}

// sendByKind loads the run of the message, if it needs one, and calls the function that sends messages of its kind.
func (s *attempt) sendByKind(ctx context.Context) error {
	send := kindOf(s.msg.kind).send

	// A text for a channel is posted even if its run is no longer in the store.
	if s.msg.run == "" || s.msg.kind == runs.PostChannel {
		return send(s, ctx, runs.Run{}, nil)
	}

	r, approval, err := s.engine.Load(ctx, s.msg.run)
	if err != nil {
		return err
	}
	return send(s, ctx, r, approval)
}

// givesUpAfterError reports whether the message is dropped after err, because another attempt can't succeed. If so, it logs why.
func (s *attempt) givesUpAfterError(err error) bool {
	if isUnknownRun(err) {
		s.log.Warn("the run of this message is no longer in the store", "run", s.msg.run, "kind", s.msg.kind)
		return true
	}
	if s.msg.kind == kindProgress { // scheduleRetry decides about an update of progress.
		return false
	}

	return s.logIfRefused(err, s.msg.queue)
}

// isUnknownRun reports whether err says that the store has no such run.
func isUnknownRun(err error) bool {
	_, ok := errors.AsType[*runs.NotFoundError](err)
	return ok
}

// logIfRefused reports whether err says that Slack refused the message for good. If so, it logs the error and how to fix it.
func (s *attempt) logIfRefused(err error, channel string) (isRefused bool) {
	failure := slackapi.Classify(err)
	if failure.Class != slackapi.Refused {
		return false
	}

	s.log.Error("Slack rejected a message", "kind", s.msg.kind, "run", s.msg.run, "channel", channel,
		"code", failure.Code, "next", slackapi.Advice(failure.Code), "text", strings.Join(s.msg.texts(), " "))
	return true
}

// post posts a new message as soon as Slack's rate limits allow it.
func (s *attempt) post(ctx context.Context, to slackapi.MessageRef, m view.Message) (slackapi.MessageRef, error) {
	if err := s.q.posts.Wait(ctx); err != nil {
		return slackapi.MessageRef{}, err
	}
	if err := s.waitUntilAllowed(ctx, slackapi.MethodPost); err != nil {
		return slackapi.MessageRef{}, err
	}

	// The metadata of a message names its run. Texts for a channel and alerts belong to no single run.
	if s.msg.kind != runs.PostChannel && s.msg.kind != alert.PostAlert {
		m.Run, m.Kind = s.msg.run, s.msg.kind
	}
	return s.client.Post(s.graceCtx, to, m)
}

// update replaces the message at the given location. It counts against the rate limit of updates but doesn't wait for it. Only
// progress waits, in showDirty.
func (s *attempt) update(ctx context.Context, at slackapi.MessageRef, m view.Message) error {
	return s.updateWithKey(ctx, s.msg.key, at, m)
}

// updateWithKey replaces the Slack message at a location with m. It counts against alsbot's own rate limit for updates, but doesn't wait
// for it. key has the form "KIND/RUN", and gives the kind and the run for the message's metadata.
func (s *attempt) updateWithKey(ctx context.Context, key string, at slackapi.MessageRef, m view.Message) error {
	// The rate limiter may go into debt by at most one burst, so that many updates don't hold back progress for long.
	if s.updates.Tokens() > -updateBurst {
		s.updates.ReserveN(time.Now(), 1)
	}
	if err := s.waitUntilAllowed(ctx, slackapi.MethodUpdate); err != nil {
		return err
	}

	kind, run, _ := strings.Cut(key, "/")
	m.Run, m.Kind = run, cmp.Or(m.Kind, runs.Kind(kind))
	return s.client.Update(s.graceCtx, at, m)
}

// waitUntilAllowed waits until Slack's rate limit allows calls of an API method. It then checks with an empty transaction that this replica
// of alsbot still has the store. If another replica took over, nobody would correct a message that this replica sends.
func (s *Sender) waitUntilAllowed(ctx context.Context, method string) error {
	if !grace.Sleep(ctx, s.client.PausedFor(method)) {
		return ctx.Err()
	}
	return s.st.View(ctx, func(store.Tx) error { return nil })
}

// sendRun posts or updates the Slack message of a run, and keeps the run's approval request in step with it. The run and its request may
// share one message.
func (s *attempt) sendRun(ctx context.Context, r runs.Run, a *runs.Approval) error {
	isShared, err := s.index.hasOneMessage(ctx, r.ID)
	if err != nil {
		return err
	}

	// Outdated means that the plan has changed, and Slack still shows the earlier plan.
	hasOutdatedRequest := a != nil && a.Outdated && view.IsOpenRequest(r, *a)
	if isShared && hasOutdatedRequest {
		return nil // The outbox has another row for the request, which will show the new plan in the shared message.
	}

	if err := s.showRun(ctx, r, a); err != nil {
		return err
	}

	// If somebody deleted the shared message, it was posted anew, and the request gets the new location too.
	wasPostedAnew := s.msg.at != nil && s.msg.at.TS != ""
	if isShared && wasPostedAnew {
		s.msg.andThen(func(tx store.Tx) error { return messages.Put(tx, approvalKey(r.ID), *s.msg.at) })
	}

	return s.closeRequest(ctx, r, a)
}

// showRun posts or updates the run's one message. It posts nothing for a run that needs no message, or none yet. A location without a
// timestamp (TS) means that the message isn't posted.
func (s *attempt) showRun(ctx context.Context, r runs.Run, a *runs.Approval) error {
	m, err := s.runMessage(ctx, r, a)
	if err != nil {
		return err
	}
	if isPrivate(r) {
		return s.sendPrivate(ctx, r, m)
	}

	channel, thread := s.runDestination(ctx, r)
	if channel == "" {
		return nil // The run was requested on the command line, and its cluster has no channel.
	}

	location, _, err := s.index.find(ctx, s.msg.key)
	if err != nil {
		return err
	}
	if location.TS == "" {
		requestComesFirst, err := s.awaitsRequest(ctx, r)
		if err != nil {
			return err
		}
		if requestComesFirst {
			return nil
		}
	}

	// The result was a direct message until its requester shared it. Post it anew in the channel.
	if r.Shared != nil && location.Channel != channel {
		location = slackapi.MessageRef{}
	}
	isPosted := location.TS != ""

	// If a separate message notified people of the run's failure, update the buttons of that message.
	s.renewFailure(ctx, r, a)

	// A suppression says that people need no notification of a run that nobody requested. Without a thread, they weren't notified of the
	// schedule's failures at all. A further failure then gets no message, and a success isn't shown as the end of those failures (Series).
	suppression, isSuppressed := s.index.suppressionOf(ctx, r)
	if isSuppressed && suppression.Thread == "" {
		hasFailed := r.State.Final() && r.State != runs.Succeeded
		if !isPosted && hasFailed {
			return nil
		}
		r.Series = ""
	}

	if !isPosted && s.isReportedElsewhere(ctx, r, thread) {
		return nil
	}

	// A schedule may post only answers that changed. This is also asked for a posted message, because it records the answer.
	shouldNotify, err := s.shouldNotify(ctx, r, channel)
	if err != nil {
		return err
	}
	if !isPosted && !shouldNotify {
		return nil
	}

	return s.deliverRun(ctx, r, a, m, location, slackapi.MessageRef{Channel: channel, TS: thread})
}

// isReportedElsewhere reports whether a run needs no message of its own, because the daily report or another message covers it.
// thread is the thread that its message would go to, or "".
func (s *attempt) isReportedElsewhere(ctx context.Context, r runs.Run, thread string) bool {
	return s.onlyInDailyReport(ctx, r) || s.waitsForOutcome(ctx, r) || s.isSilentCopy(ctx, r, thread)
}

// deliverRun sends m, the message of a run. It updates the message at location. If location has no timestamp (TS), it posts m at
// destination, whose TS names a thread or is empty for the channel itself. If the channel refuses m, people are informed elsewhere.
func (s *attempt) deliverRun(
	ctx context.Context, r runs.Run, a *runs.Approval, m view.Message, location, destination slackapi.MessageRef,
) error {
	channel := destination.Channel

	var err error
	if location.TS == "" && destination.TS == "" {
		err = s.postRun(ctx, r, a, channel, m)
	} else {
		// An update leaves out the outcome of an automatic undo if another message reports it.
		err = s.updateOrPost(ctx, location, destination, s.messageBesideEscalation(ctx, r, a, m), m)
	}
	if s.logIfRefused(err, channel) {
		refusal := slackapi.MessageRef{Channel: channel, Refused: slackapi.Classify(err).Code}
		isFirstRefusal := location.Refused == ""
		return s.handleRefusedRun(ctx, r, m, refusal, isFirstRefusal)
	}
	if err != nil {
		return err
	}

	// If the result went to the cluster's channel, a requester who asked in a direct message is notified too. That isn't done for each
	// cluster of a change on a group (Sequence).
	leftDirectMessage := isChangeByDirectMessage(r) && channel != r.Origin.Channel
	if leftDirectMessage && r.State.Final() && r.Sequence == nil {
		const noRefusal = "" // No error code of Slack has to be explained.
		s.notifyRequester(s.graceCtx, r, m, noRefusal)
	}

	return nil
}

// handleRefusedRun handles a channel's refusal of m, the message of a run. It notifies the requester, and records refusal as the
// message's location. It then posts m in another channel, so that people learn how the run ends. It skips that if the run changes nothing
// and no schedule started it.
func (s *attempt) handleRefusedRun(
	ctx context.Context, r runs.Run, m view.Message, refusal slackapi.MessageRef, isFirstRefusal bool,
) error {
	// The requester is notified of the channel's first refusal, and again when the run ends.
	if isFirstRefusal || r.State.Final() {
		s.notifyRequester(s.graceCtx, r, m, refusal.Refused)
	}

	s.msg.at = &refusal
	s.msg.inTx = nil // Nobody read the message, so don't record it as a schedule's last answer.

	changesNothing := r.Effect == model.Read || r.Request.Dry
	if changesNothing && r.By.Source != runs.FromSchedule {
		return nil
	}

	fallback := s.clusterChannel(r.Request.Cluster)
	if isChangeByDirectMessage(r) {
		fallback = r.Origin.Channel
	}
	if fallback == "" || fallback == refusal.Channel {
		return nil
	}

	return s.postNew(ctx, fallback, m)
}

// updateOrPost replaces the message at location with updated. If there is no such message or it can't be updated any more, it posts
// fresh at destination, and records the new location in s.msg.at. A new message has no replies, so fresh must not refer to any.
func (s *attempt) updateOrPost(ctx context.Context, location, destination slackapi.MessageRef, updated, fresh view.Message) error {
	if location.TS != "" {
		err := s.update(ctx, location, updated)
		scope := slackapi.Classify(err).Scope()
		// ScopeTarget means that the old message is unusable, and ScopeLayout that Slack refuses these blocks.
		newMessageMayHelp := scope == slackapi.ScopeTarget || scope == slackapi.ScopeLayout
		if !newMessageMayHelp {
			return err // This is nil if the update succeeded.
		}
		s.log.Warn("a message can't be updated any more; posting a new one", "run", s.msg.run, "kind", s.msg.kind, "error", err)
	}

	posted, err := s.post(ctx, destination, fresh)
	if err != nil {
		return err
	}

	s.msg.at = &posted
	return nil
}

// notifyRequester privately sends the requester m, which the channel doesn't show. Until the run ends, it sends only an explanation of
// refusalCode, which is Slack's error code. It uses the response URL if there is a valid one, and a direct message otherwise.
func (s *Sender) notifyRequester(ctx context.Context, r runs.Run, m view.Message, refusalCode string) {
	if !r.State.Final() {
		m = s.render.Text(textNotShown(r.ID, slackapi.Advice(refusalCode)))
	}

	responded := s.respondToRequester(ctx, r, m)
	if responded || r.By.Source != runs.FromSlack {
		return
	}

	if err := s.client.PostDirect(ctx, r.By.ID, m); err != nil {
		s.log.Warn("notifying the requester by direct message", "run", r.ID, "error", err)
	}
}

// runMessage renders a run as it is now. If the run shares its message with its open approval request, that request is rendered.
func (s *Sender) runMessage(ctx context.Context, r runs.Run, a *runs.Approval) (view.Message, error) {
	if r.IsSequence() {
		return s.sequenceMessage(ctx, r)
	}

	status := view.RunStatus{Run: r, Approval: a}
	if a != nil {
		isShared, err := s.index.hasOneMessage(ctx, r.ID)
		if err != nil {
			return view.Message{}, err
		}
		if isShared && view.IsOpenRequest(r, *a) {
			return s.approvalMessage(ctx, r, *a, isShared), nil
		}
		status.WasRequest = isShared
	}

	if err := s.addStateDetails(ctx, &status); err != nil {
		return view.Message{}, err
	}

	return s.render.WithPromotion(s.engine.Promotion(ctx, r)).Run(status), nil
}

// addStateDetails adds to status what the message of its run shows only in the run's present state: where its approval request is,
// what it waits for in the queue, or the end of its output.
func (s *Sender) addStateDetails(ctx context.Context, status *view.RunStatus) error {
	const tailBytes = 16 << 10

	r := status.Run
	var err error
	switch r.State {
	case runs.Awaiting:
		if status.Request, err = s.requestLocation(ctx, r); err != nil {
			return err
		}
	case runs.Queued:
		if status.WaitsFor, err = s.engine.Waiting(ctx, r.ID); err != nil {
			return err
		}
		if status.OnTime, err = s.engine.StartsOnTime(ctx, r); err != nil {
			return err
		}
	case runs.Running:
		// If the output can't be read, show the run without it.
		if status.Tail, _, err = s.engine.Output(ctx, r.ID, tailBytes); err != nil {
			s.log.Warn("reading the output of a run that goes on", "run", r.ID, "error", err)
		}
	case runs.Planned, runs.Succeeded, runs.Unconfirmed, runs.Failed, runs.Cancelled, runs.Lost, runs.Rejected, runs.Expired, runs.Void:
		// In these states, the run itself contains everything that its message shows.
	}

	return nil
}

// requestLocation returns what a message says about a run's approval request: its channel, and why it wasn't posted if Slack refused it.
func (s *Sender) requestLocation(ctx context.Context, r runs.Run) (view.RequestLocation, error) {
	request, err := s.approvalRef(ctx, r)
	if err != nil {
		return view.RequestLocation{}, err
	}

	location := view.RequestLocation{Channel: request.Channel}
	if request.Refused != "" {
		location.Refused = slackapi.Advice(request.Refused)
	}
	return location, nil
}
