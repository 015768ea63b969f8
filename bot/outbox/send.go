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
	graceCtx context.Context // outlives a shutdown for a moment, so that a message that Slack has accepted is also recorded
}

// send sends a message and deletes its rows. It returns an error if the message has to be sent again.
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

	var r runs.Run
	var a *runs.Approval
	var err error

	// News for a channel is posted even if its run is no longer in the store.
	if s.msg.run != "" && s.msg.kind != runs.PostChannel {
		r, a, err = s.engine.Load(ctx, s.msg.run)
	}
	if err == nil {
		err = kindOf(s.msg.kind).send(s, ctx, r, a)
	}

	if isUnknownRun(err) {
		s.log.Warn("the run of this message is no longer in the store", "run", s.msg.run, "kind", s.msg.kind)
	} else if err != nil && (s.msg.kind == kindProgress || !s.rejected(err, s.msg.queue)) {
		return err
	}

	err = s.index.ackRows(s.graceCtx, s.msg)
	if err == nil && s.msg.afterCommit != nil {
		s.msg.afterCommit()
	}
	return err
}

// isUnknownRun reports whether err says that the store has no such run.
func isUnknownRun(err error) bool { return errors.As(err, new(*runs.NotFoundError)) }

// rejected reports whether Slack has refused the message for good. If so, it logs the error and how to fix it.
func (s *attempt) rejected(err error, channel string) bool {
	t := slackapi.Classify(err)
	if t.Class == slackapi.Refused {
		s.log.Error("Slack rejected a message", "kind", s.msg.kind, "run", s.msg.run, "channel", channel,
			"code", t.Code, "next", slackapi.Advice(t.Code), "text", strings.Join(s.msg.texts(), " "))
	}
	return t.Class == slackapi.Refused
}

// post posts a new message as soon as Slack's rate limits allow it.
func (s *attempt) post(ctx context.Context, to slackapi.MessageRef, m view.Message) (slackapi.MessageRef, error) {
	if err := s.q.posts.Wait(ctx); err != nil {
		return slackapi.MessageRef{}, err
	}
	if err := s.waitFor(ctx, slackapi.MethodPost); err != nil {
		return slackapi.MessageRef{}, err
	}
	if s.msg.kind != runs.PostChannel && s.msg.kind != alert.PostAlert {
		m.Run, m.Kind = s.msg.run, s.msg.kind
	}
	return s.client.Post(s.graceCtx, to, m)
}

// update replaces the message at the given location. It counts against the rate limit of updates but doesn't wait for it. Only
// progress waits, in showDirty.
func (s *attempt) update(ctx context.Context, at slackapi.MessageRef, m view.Message) error {
	return s.updateAs(ctx, s.msg.key, at, m)
}

// updateAs is update for the message with a certain key.
func (s *attempt) updateAs(ctx context.Context, key string, at slackapi.MessageRef, m view.Message) error {
	// The debt is limited to one burst, so that many updates don't hold back progress for long.
	if s.updates.Tokens() > -updateBurst {
		s.updates.ReserveN(time.Now(), 1)
	}
	if err := s.waitFor(ctx, slackapi.MethodUpdate); err != nil {
		return err
	}
	kind, run, _ := strings.Cut(key, "/")
	m.Run, m.Kind = run, cmp.Or(m.Kind, runs.Kind(kind))
	return s.client.Update(s.graceCtx, at, m)
}

// waitFor waits until Slack allows calls of a method. It then checks that this replica still has the store. If another replica
// has taken over, nobody would correct a message that this one sends.
func (s *Sender) waitFor(ctx context.Context, method string) error {
	if !grace.Sleep(ctx, s.client.PausedFor(method)) {
		return ctx.Err()
	}
	return s.st.View(ctx, func(store.Tx) error { return nil })
}

// sendRun shows the present state of a run.
func (s *attempt) sendRun(ctx context.Context, r runs.Run, a *runs.Approval) error {
	isOne, err := s.index.hasOneMessage(ctx, r.ID)
	if err != nil || isOne && a != nil && a.Outdated && view.IsOpenRequest(r, *a) {
		return err // A row of the request shows the new plan.
	}
	if err := s.showRun(ctx, r, a); err != nil {
		return err
	}

	if isOne && s.msg.at != nil && s.msg.at.TS != "" { // Somebody has deleted the message, and it was posted anew.
		s.msg.andThen(func(tx store.Tx) error { return messages.Put(tx, approvalKey(r.ID), *s.msg.at) })
	}
	return s.closeRequest(ctx, r, a)
}

// showRun posts or updates the run's one message. If the channel where a change was requested refuses the
// message, it is posted in the cluster's channel, so that people learn how the change ended.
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

	at, _, err := s.index.find(ctx, s.msg.key)
	if err != nil {
		return err
	}

	if at.TS == "" {
		if waits, err := s.awaitsRequest(ctx, r); waits || err != nil {
			return err
		}
	}

	// The result was a direct message until it was shared. Post it anew in the channel.
	if r.Shared != nil && at.Channel != channel {
		at = slackapi.MessageRef{}
	}

	s.renewFailure(ctx, r, a)
	if suppression, isSuppressed := s.index.suppressionOf(ctx, r); isSuppressed && suppression.Thread == "" { // People haven't heard of the failures.
		if at.TS == "" && r.State.Final() && r.State != runs.Succeeded {
			return nil
		}
		r.Series = ""
	}

	if at.TS == "" && (s.onlyInDailyReport(ctx, r) || s.waitsForOutcome(ctx, r) || s.isSilentCopy(ctx, r, thread)) {
		return nil
	}
	if news, err := s.shouldNotify(ctx, r, channel); err != nil || at.TS == "" && !news {
		return err
	}

	if at.TS == "" && thread == "" {
		err = s.postRun(ctx, r, a, channel, m)
	} else {
		err = s.updateOrPost(ctx, at, slackapi.MessageRef{Channel: channel, TS: thread}, s.besideCall(ctx, r, a, m), m)
	}

	failure := slackapi.Classify(err)
	if err == nil && r.State.Final() && isChangeByDirectMessage(r) && channel != r.Origin.Channel && r.Sequence == nil {
		// The result went to the cluster's channel. Tell the requester too, who asked in a direct message.
		const noRefusal = "" // No error code of Slack has to be explained.
		s.notifyRequester(s.graceCtx, r, m, noRefusal)
	}

	if !s.rejected(err, channel) {
		return err
	}

	// The requester is told of the channel's first refusal, and again when the run has ended.
	if at.Refused == "" || r.State.Final() {
		s.notifyRequester(s.graceCtx, r, m, failure.Code)
	}

	// Nobody has read the message, so don't record it as a schedule's last answer.
	s.msg.at = &slackapi.MessageRef{Channel: channel, Refused: failure.Code}
	s.msg.inTx = nil
	fallback := s.clusterChannel(r.Request.Cluster)
	if isChangeByDirectMessage(r) {
		fallback = r.Origin.Channel
	}

	readByPerson := (r.Effect == model.Read || r.Request.Dry) && r.By.Source != runs.FromSchedule
	if fallback == "" || fallback == channel || readByPerson {
		return nil
	}
	return s.updateOrPost(ctx, slackapi.MessageRef{}, slackapi.MessageRef{Channel: fallback}, m, m)
}

// updateOrPost replaces the message at the location at with m. If there is no such message or it can't be updated, it posts fresh
// at the location to and records that. fresh must not refer to replies in its thread.
func (s *attempt) updateOrPost(ctx context.Context, at, to slackapi.MessageRef, m, fresh view.Message) error {
	if at.TS != "" {
		err := s.update(ctx, at, m)
		if about := slackapi.Classify(err).Scope(); about != slackapi.ScopeTarget && about != slackapi.ScopeLayout {
			return err
		}
		s.log.Warn("a message can't be updated any more; posting a new one", "run", s.msg.run, "kind", s.msg.kind, "error", err)
	}

	now, err := s.post(ctx, to, fresh)
	if err == nil {
		s.msg.at = &now
	}
	return err
}

// notifyRequester tells the requester privately what the channel doesn't show. It uses the response URL if there is a valid one,
// and a direct message otherwise.
func (s *Sender) notifyRequester(ctx context.Context, r runs.Run, m view.Message, code string) {
	if !r.State.Final() {
		m = s.render.Text(textNotShown(r.ID, slackapi.Advice(code)))
	}
	if s.respondToRequester(ctx, r, m) || r.By.Source != runs.FromSlack {
		return
	}
	if err := s.client.PostDirect(ctx, r.By.ID, m); err != nil {
		s.log.Warn("notifying the requester by direct message", "run", r.ID, "error", err)
	}
}

// runMessage renders a run as it is now.
func (s *Sender) runMessage(ctx context.Context, r runs.Run, a *runs.Approval) (view.Message, error) {
	if r.IsSequence() {
		return s.sequenceMessage(ctx, r)
	}

	v := view.RunStatus{Run: r, Approval: a}
	var err error
	if a != nil {
		if v.WasRequest, err = s.index.hasOneMessage(ctx, r.ID); err != nil {
			return view.Message{}, err
		}
	}

	if v.WasRequest && view.IsOpenRequest(r, *a) {
		return s.approvalMessage(ctx, r, *a, v.WasRequest), nil
	}

	switch r.State {
	case runs.Awaiting:
		var at slackapi.MessageRef
		at, err = s.approvalRef(ctx, r)
		v.Request.Channel = at.Channel
		if at.Refused != "" {
			v.Request.Refused = slackapi.Advice(at.Refused)
		}
	case runs.Queued:
		v.WaitsFor, err = s.engine.Waiting(ctx, r.ID)
		if err == nil {
			v.OnTime, err = s.engine.StartsOnTime(ctx, r)
		}
	case runs.Running:
		var bad error
		// If the output can't be read, show the run without it.
		if v.Tail, _, bad = s.engine.Output(ctx, r.ID, 16<<10); bad != nil {
			s.log.Warn("reading the output of a run that goes on", "run", r.ID, "error", bad)
		}
	case runs.Planned, runs.Succeeded, runs.Unconfirmed, runs.Failed, runs.Cancelled, runs.Lost, runs.Rejected, runs.Expired, runs.Void:
		// In these states, the run itself has everything that its message shows.
	}

	return s.render.WithPromotion(s.engine.Promotion(ctx, r)).Run(v), err
}
