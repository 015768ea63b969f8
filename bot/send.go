package bot

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/runs"
	"alsbot/store"
)

// attempt is one try to send a message.
type attempt struct {
	*sender
	q     *channelQueue
	msg   *message
	tally *tally
	long  context.Context // for calls of Slack: outlives a stop, so that what Slack has taken gets on record
}

// send sends a message and deletes its rows. It returns an error if the message has to be sent again.
// If Slack will never accept it, send logs that and deletes the rows.
func (s *attempt) send(ctx context.Context) error {
	if s.q.unsure {
		// The last answer was lost, so Slack may have the message. A network
		// that is still down must not add a repetition: send again only once
		// Slack answers.
		if err := s.client.whoAmI(ctx); err != nil {
			return err
		}
	}
	var cancel context.CancelFunc
	s.long, cancel = withGrace(ctx, shutdownGrace)
	defer cancel()
	var r runs.Run
	var a *runs.Approval
	var err error
	if s.msg.run != "" && s.msg.kind != runs.TellChannel { // a channel's news stand without their runs
		r, a, err = s.engine.Load(ctx, s.msg.run)
	}
	if err == nil {
		err = kindOf(s.msg.kind).send(s, ctx, r, a)
	}
	if isGone(err) {
		s.log.Warn("the run of this message is no longer in the store", "run", s.msg.run, "kind", s.msg.kind)
	} else if err != nil && (s.msg.kind == progress || !s.rejected(err, s.msg.queue)) {
		return err
	}
	if err = s.index.ackRows(s.long, s.msg); err == nil && s.msg.after != nil {
		s.msg.after()
	}
	return err
}

// isGone reports whether an error says that a run is not on record.
func isGone(err error) bool { return errors.As(err, new(*runs.NotFoundError)) }

// rejected reports whether Slack will never take the message in a channel, and logs what to do about that.
func (s *attempt) rejected(err error, channel string) bool {
	t := classify(err)
	if t.fate == refused {
		s.log.Error("Slack rejected a message", "kind", s.msg.kind, "run", s.msg.run, "channel", channel,
			"code", t.code, "next", codeAdvice(t.code), "text", strings.Join(s.msg.texts(), " "))
	}
	return t.fate == refused
}

// post posts a new message when Slack's rates allow it.
func (s *attempt) post(ctx context.Context, to messageRef, m content) (messageRef, error) {
	if err := s.q.posts.Wait(ctx); err != nil {
		return messageRef{}, err
	}
	if err := s.waitFor(ctx, methodPost); err != nil {
		return messageRef{}, err
	}
	if s.msg.kind != runs.TellChannel {
		m.run, m.kind = s.msg.run, s.msg.kind
	}
	return s.client.post(s.long, to, m)
}

// update replaces the message that the key names. It doesn't wait for the budget of updates; progress does.
func (s *attempt) update(ctx context.Context, at messageRef, m content) error {
	if s.updates.Tokens() > -updateBurst {
		s.updates.ReserveN(time.Now(), 1)
	}
	if err := s.waitFor(ctx, methodUpdate); err != nil {
		return err
	}
	kind, run, _ := strings.Cut(s.msg.key, "/")
	m.run, m.kind = run, runs.Kind(kind)
	return s.client.update(s.long, at, m)
}

// waitFor waits until Slack allows a method. It returns an error if another replica may serve by
// then: nobody would correct what this one says.
func (s *sender) waitFor(ctx context.Context, method string) error {
	if !pause(ctx, s.client.pausedFor(method)) {
		return ctx.Err()
	}
	return s.st.View(ctx, func(store.Tx) error { return nil })
}

// sendRun shows a run's present state in its one message. A change that can't be told where it
// was requested is told in its cluster's channel: else nobody would hear how it ended.
func (s *attempt) sendRun(ctx context.Context, r runs.Run, a *runs.Approval) error {
	m, err := s.runMessage(ctx, r, a)
	if err != nil {
		return err
	}
	if isPrivate(r) {
		return s.sendPrivate(ctx, r, m)
	}
	channel, thread := s.runDestination(ctx, r)
	if channel == "" {
		return nil // requested on the command line, and its cluster has no channel
	}
	at, _, err := s.index.find(ctx, s.msg.key)
	if err != nil {
		return err
	}
	if r.Shared != nil && at.Channel != channel { // it was a direct message
		at = messageRef{}
	}
	if at.TS == "" && s.leftToDaily(ctx, r) {
		return nil
	}
	if news, err := s.isNews(ctx, r, channel); err != nil || at.TS == "" && !news {
		return err
	}
	err = s.updateOrPost(ctx, at, messageRef{Channel: channel, TS: thread}, m, m)
	t := classify(err)
	if err == nil && r.State.Final() && changedInPrivate(r) && channel != r.Origin.Channel {
		s.notifyRequester(s.long, r, m, "") // who waits for the answer there
	}
	if !s.rejected(err, channel) {
		return err
	}
	if at.Refused == "" || r.State.Final() {
		s.notifyRequester(s.long, r, m, t.code)
	}
	s.msg.at, s.msg.also = &messageRef{Channel: channel, Refused: t.code}, nil // nobody has read it
	own := s.clusterChannel(r.Request.Cluster)
	if changedInPrivate(r) {
		own = r.Origin.Channel
	}
	if own == "" || own == channel || (r.Effect == als.Read || r.Request.Dry) && r.By.Source != runs.FromSchedule {
		return nil
	}
	return s.updateOrPost(ctx, messageRef{}, messageRef{Channel: own}, m, m)
}

// updateOrPost updates the message at at. If there is none any more, it posts the fresh one, whose thread
// is empty, and notes where that is.
func (s *attempt) updateOrPost(ctx context.Context, at, to messageRef, m, fresh content) error {
	if at.TS != "" {
		err := s.update(ctx, at, m)
		if about := classify(err).about(); about != itsPlace && about != itsForm {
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

// notifyRequester tells the requester privately what their channel doesn't
// show: at the response URL, else by direct message. A form has no response URL.
func (s *sender) notifyRequester(ctx context.Context, r runs.Run, m content, code string) {
	if !r.State.Final() {
		m = s.render.textMessage(textNotShown(r.ID, codeAdvice(code)))
	}
	if s.respondToRequester(ctx, r, m) || r.By.Source != runs.FromSlack {
		return
	}
	if err := s.client.postDirect(ctx, r.By.ID, m); err != nil {
		s.log.Warn("notifying the requester by direct message", "run", r.ID, "error", err)
	}
}

// runMessage renders a run as it is now.
func (s *sender) runMessage(ctx context.Context, r runs.Run, a *runs.Approval) (content, error) {
	v := runView{Run: r, Approval: a}
	var err error
	switch r.State {
	case runs.Awaiting:
		var at messageRef
		at, err = s.approvalRef(ctx, r)
		v.Asked.Channel = at.Channel
		if at.Refused != "" {
			v.Asked.Refused = codeAdvice(at.Refused)
		}
	case runs.Queued:
		v.Waits, err = s.engine.Waiting(ctx, r.ID)
	case runs.Running:
		var bad error
		if v.Tail, _, bad = s.engine.Output(ctx, r.ID, 16<<10); bad != nil { // the run is shown all the same
			s.log.Warn("reading the output of a run that goes on", "run", r.ID, "error", bad)
		}
	case runs.Planned, runs.Succeeded, runs.Unconfirmed, runs.Failed, runs.Cancelled, runs.Lost, runs.Rejected, runs.Expired, runs.Void:
		// the run itself has everything that its message shows
	}
	return s.render.runMessage(v), err
}

// sendNotice posts the texts that wait for a cluster's channel as one message.
func (s *attempt) sendNotice(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	if s.msg.queue == "" {
		s.log.Warn("no channel is configured for a cluster's message", "cluster", s.msg.rows[0].Cluster, "text", s.msg.rows[0].Text,
			"next", "name a channel for it under clusters in the config")
		return nil
	}
	lines := s.msg.texts()
	text := strings.Join(lines, "\n")
	if n := len(lines); n > 1 {
		text = fmt.Sprintf("@%s, %d updates:\n%s", s.msg.rows[0].Cluster, n, text)
	}
	_, err := s.post(ctx, messageRef{Channel: s.msg.queue}, s.render.textMessage(text))
	// of a schedule with another channel
	if own := s.clusterChannel(s.msg.rows[0].Cluster); classify(err).fate == refused && own != "" && own != s.msg.queue {
		_, err = s.post(ctx, messageRef{Channel: own}, s.render.textMessage(text))
	}
	return err
}
