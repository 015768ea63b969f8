package outbox

import (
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

// This file escalates a run that failed unattended. People get one new message that mentions them: the run's own message if it has
// none yet, and otherwise a short message beside it.

// failureKey returns the key of the short message that escalates a run's failure.
func failureKey(id string) string { return string(runs.PostFailure) + "/" + id }

// escalationTargets returns the Slack IDs to mention for a run that failed unattended: the people who requested or approved it, or else
// its cluster's approvers, or else its operators, or else "*" for the whole channel.
func (s *Sender) escalationTargets(r runs.Run, a *runs.Approval) []string {
	involved := []runs.Principal{r.By}
	if a != nil {
		for _, vote := range a.Votes {
			involved = append(involved, vote.By)
		}
	}

	var ids []string
	for _, person := range involved {
		if person.Source == runs.FromSlack {
			ids = append(ids, person.ID)
		}
		// The config maps users of the command line to their Slack IDs.
		if slackID := s.cfg.Admin.Users[person.ID]; person.Source == runs.FromLocal && slackID != "" {
			ids = append(ids, slackID)
		}
	}

	if ids = prose.Unique(ids); len(ids) > 0 {
		return ids
	}
	if approvers := s.approvers(r); len(approvers) > 0 {
		return approvers
	}
	cluster, _ := s.cfg.Cluster(r.Request.Cluster)
	if operators := cluster.AccessOf(s.cfg.Access).Operator; len(operators) > 0 {
		return operators
	}

	return []string{"*"}
}

// waitsForOutcome reports whether the first message of a run should wait, because the outcome of a repair will cover it. In a repair,
// alsbot starts runs by itself to undo an update that broke a host. The failed run waits while its repair is in progress. A run of the
// repair waits if the run that triggered it (r.After) has no message.
func (s *attempt) waitsForOutcome(ctx context.Context, r runs.Run) bool {
	if !escalation.IsRepairStep(r) {
		return r.Repair.InProgress()
	}

	earlierLocation, _, err := s.index.find(ctx, runKey(r.After))
	return err == nil && earlierLocation.TS == ""
}

// isSilentCopy reports whether an automatic copy of backups gets no message. People may already know that copies are missing,
// or the message would only distract from a failed update.
// thread is the thread that its message would go to, or "".
func (s *attempt) isSilentCopy(ctx context.Context, r runs.Run, thread string) bool {
	if !followup.IsCopy(r) {
		return false
	}

	verdictMustBePosted := r.Verdict != nil && r.Verdict.ShouldNotify
	// People must learn of an unknown outcome (Lost), and of a backup whose state differs from the record.
	if r.State == runs.Lost || verdictMustBePosted {
		return false
	}
	// The run only tries again to make copies that are missing.
	if followup.IsCatchUp(r) {
		return true
	}
	if thread != "" {
		return false
	}
	if r.State != runs.Failed {
		// The backups are those of an update that broke a host. Its message waits for the automatic undo, so there is no thread yet.
		update, _, err := s.index.engine.Load(ctx, r.After)
		return err == nil && len(update.Repair.Steps) > 0
	}

	// A failed copy that would be posted in the channel itself gets a message only if its failure is escalated.
	escalations, err := s.waitingEscalations(ctx, r)
	return err == nil && len(escalations) == 0
}

// waitingEscalations returns the unsent rows in the outbox that ask for a message with mentions, because a run failed while nobody was
// watching. Only a change that ended without success can have such rows.
func (s *attempt) waitingEscalations(ctx context.Context, r runs.Run) (rows []runs.Outgoing, err error) {
	endedWithoutSuccess := r.State.Final() && r.State != runs.Succeeded
	if !endedWithoutSuccess || r.Effect == model.Read {
		return nil, nil
	}

	err = s.st.View(ctx, func(tx store.Tx) error {
		return runs.EachUnsent(tx, runs.PostFailure, func(row runs.Outgoing) {
			if row.Run == r.ID {
				rows = append(rows, row)
			}
		})
	})
	return rows, err
}

// messageBesideEscalation returns the content with which a run's message is updated. Normally that is full, the whole message. But if
// alsbot has undone a failed update by itself (Repair), a separate message with mentions, the escalation, may report the outcome. The run's
// message then doesn't repeat that outcome.
func (s *attempt) messageBesideEscalation(ctx context.Context, r runs.Run, a *runs.Approval, full view.Message) view.Message {
	if !r.Repair.Over || r.Verdict == nil {
		return full
	}

	// The errors are ignored: if the store can't be read, the message only repeats the outcome.
	escalations, _ := s.waitingEscalations(ctx, r)
	_, isEscalated, _ := s.index.find(ctx, failureKey(r.ID))
	if isEscalated || len(escalations) > 0 {
		return s.render.BesideOutcome(r, a)
	}

	return full
}

// postRun posts m, the first message of a run. If the run failed unattended, a separate message that mentions the responsible people may
// wait in the outbox (an escalation). The run's message then mentions those people itself, and takes its place.
func (s *attempt) postRun(ctx context.Context, r runs.Run, a *runs.Approval, channel string, m view.Message) error {
	escalations, err := s.waitingEscalations(ctx, r)
	if err != nil {
		return err
	}
	if len(escalations) > 0 {
		m = s.render.Run(view.RunStatus{Run: r, Approval: a, Called: s.escalationTargets(r, a)})
	}

	if err := s.postNew(ctx, channel, m); err != nil {
		return err
	}

	s.msg.rows = append(s.msg.rows, escalations...) // These rows are deleted together with the run's rows.
	return nil
}

// postNew posts m in a channel, outside any thread, and records its location in s.msg.at.
func (s *attempt) postNew(ctx context.Context, channel string, m view.Message) error {
	return s.updateOrPost(ctx, slackapi.MessageRef{}, slackapi.MessageRef{Channel: channel}, m, m)
}

// sendFailure posts the short message that mentions the responsible people after a run failed unattended. It goes to the run's channel, or
// else to the first channel of the approvers that accepts it. If all channels refuse the message, it returns the last refusal.
func (s *attempt) sendFailure(ctx context.Context, r runs.Run, a *runs.Approval) error {
	row := s.msg.rows[0]
	m := s.render.Failure(r, s.escalationTargets(r, a), row.Text, runs.AsOf(row.At))
	runChannel, _ := s.runDestination(ctx, r)
	channels := append([]string{runChannel}, s.approvalChannels(r)...)

	var lastRefusal error
	for _, channel := range prose.Unique(channels) {
		if channel == "" {
			continue
		}

		err := s.postNew(ctx, channel, m)
		if slackapi.Classify(err).Class != slackapi.Refused {
			return err // This is nil if the message was posted.
		}
		lastRefusal = err
	}

	return lastRefusal
}

// renewFailure updates the short message that notified people of a run's failure, if there is one. That message gets the run's present
// buttons, which change while a broken host is repaired. It only logs errors, because the run's own message matters more and must not
// wait for the short message.
func (s *attempt) renewFailure(ctx context.Context, r runs.Run, a *runs.Approval) {
	// Only the advice for a broken host changes. That for packages has its own buttons.
	isAboutImages := r.Plan != nil && r.Plan.Images != nil
	mayHaveChanged := r.Next.Buttons != nil || isAboutImages
	if !mayHaveChanged || r.Effect == model.Read {
		return
	}

	warn := func(err error) { s.log.Warn("updating the buttons of a failure", "run", r.ID, "error", err) }
	location, _, err := s.index.find(ctx, failureKey(r.ID))
	if err != nil {
		warn(err)
		return
	}
	if location.TS == "" {
		return
	}

	const noText, noTimestamp = "", ""
	m := s.render.Failure(r, s.escalationTargets(r, a), noText, noTimestamp)
	if err := s.updateWithKey(ctx, failureKey(r.ID), location, m); err != nil {
		warn(err)
	}
}
