package outbox

import (
	"cmp"
	"context"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/notify/escalation"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file calls people to a run that has failed unattended. They get one new message: the run's own if it has none yet, and otherwise
// a short one beside it.

func failureKey(id string) string { return string(runs.PostFailure) + "/" + id }

// called returns those who have requested or approved a run in Slack, or else its cluster's approvers, or else its operators.
func (s *Sender) called(r runs.Run, a *runs.Approval) (ids []string) {
	people := []runs.Principal{r.By}
	for _, vote := range cmp.Or(a, &runs.Approval{}).Votes {
		people = append(people, vote.By)
	}

	for _, p := range people {
		if linked := s.cfg.Admin.Users[p.ID]; p.Source == runs.FromLocal && linked != "" {
			ids = append(ids, linked)
		} else if p.Source == runs.FromSlack {
			ids = append(ids, p.ID)
		}
	}

	c, _ := s.cfg.Cluster(r.Request.Cluster)
	for _, some := range [][]string{prose.Unique(ids), s.approvers(r), c.AccessOf(s.cfg.Access).Operator} {
		if len(some) > 0 {
			return some
		}
	}

	return []string{"*"}
}

// waitsForOutcome reports whether a run that has no message gets none for now, because the outcome of an automatic undo will say it all.
func (s *attempt) waitsForOutcome(ctx context.Context, r runs.Run) bool {
	if !escalation.IsRepairStep(r) {
		return r.Repair.InProgress()
	}
	at, _, err := s.index.find(ctx, runKey(r.After))
	return err == nil && at.TS == ""
}

// isSilentCopy reports whether an automatic copy gets no message, because people already know that copies are missing.
func (s *attempt) isSilentCopy(ctx context.Context, r runs.Run, thread string) bool {
	switch {
	case !followup.IsCopy(r), r.State == runs.Lost, r.Verdict != nil && r.Verdict.ShouldNotify:
		return false
	case followup.IsCatchUp(r):
		return true
	case r.State != runs.Failed || thread != "":
		return false
	}
	waiting, err := s.waitingEscalations(ctx, r)
	return err == nil && len(waiting) == 0
}

// waitingEscalations returns the calls about a run that wait in the outbox.
func (s *attempt) waitingEscalations(ctx context.Context, r runs.Run) (waiting []runs.Outgoing, err error) {
	if !r.State.Final() || r.State == runs.Succeeded || r.Effect == model.Read {
		return nil, nil
	}

	err = s.st.View(ctx, func(tx store.Tx) error {
		return runs.EachUnsent(tx, runs.PostFailure, func(row runs.Outgoing) {
			if row.Run == r.ID {
				waiting = append(waiting, row)
			}
		})
	})

	return waiting, err
}

// besideCall returns what a run's own message shows if that isn't the call itself. m is the whole message.
func (s *attempt) besideCall(ctx context.Context, r runs.Run, a *runs.Approval, m view.Message) view.Message {
	if !r.Repair.Over || r.Verdict == nil {
		return m
	}
	// If the store can't be read, the message only repeats the outcome.
	waiting, _ := s.waitingEscalations(ctx, r)
	if _, isPosted, _ := s.index.find(ctx, failureKey(r.ID)); isPosted || len(waiting) > 0 {
		return s.render.BesideOutcome(r, a)
	}
	return m
}

// postRun posts the first message of a run. If a call about that run waits in the outbox, this message takes its place.
func (s *attempt) postRun(ctx context.Context, r runs.Run, a *runs.Approval, channel string, m view.Message) error {
	waiting, err := s.waitingEscalations(ctx, r)
	if err != nil {
		return err
	}

	if len(waiting) > 0 {
		m = s.render.Run(view.RunStatus{Run: r, Approval: a, Called: s.called(r, a)})
	}

	err = s.updateOrPost(ctx, slackapi.MessageRef{}, slackapi.MessageRef{Channel: channel}, m, m)
	if err == nil {
		s.msg.rows = append(s.msg.rows, waiting...)
	}
	return err
}

// sendFailure posts the short message in the run's channel, or else in the first channel of the approvers that accepts it.
func (s *attempt) sendFailure(ctx context.Context, r runs.Run, a *runs.Approval) (err error) {
	row := s.msg.rows[0]
	m := s.render.Failure(r, s.called(r, a), row.Text, runs.AsOf(row.At))
	own, _ := s.runDestination(ctx, r)
	for _, channel := range prose.Unique(append([]string{own}, s.approvalChannels(r)...)) {
		if channel == "" {
			continue
		}
		err = s.updateOrPost(ctx, slackapi.MessageRef{}, slackapi.MessageRef{Channel: channel}, m, m)
		if slackapi.Classify(err).Class != slackapi.Refused {
			break
		}
	}

	return err
}

// renewFailure gives the short message the run's present buttons, which change as a repair goes on.
func (s *attempt) renewFailure(ctx context.Context, r runs.Run, a *runs.Approval) {
	if r.Next.Buttons == nil || r.Effect == model.Read {
		return
	}
	at, _, err := s.index.find(ctx, failureKey(r.ID))
	if err == nil && at.TS != "" {
		err = s.updateAs(ctx, failureKey(r.ID), at, s.render.Failure(r, s.called(r, a), "", ""))
	}
	if err != nil { // The run's own message matters more, and must not wait for this one.
		s.log.Warn("updating the buttons of a failure", "run", r.ID, "error", err)
	}
}
