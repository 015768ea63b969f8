package alert

import (
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/model"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file decides which targets of notify hear of an alert. Mail and webhooks follow the channel.

// IsMail reports whether a target of notify gets mail.
func IsMail(cfg *config.Config, target string) bool {
	return slices.ContainsFunc(cfg.Notify, func(n config.Notify) bool {
		_, isMail, _ := n.Mail()
		return n.Name == target && isMail
	})
}

// targetsOf returns the targets that get the events of some problems.
func (f *follower) targetsOf(all []problem.Problem) (targets []string) {
	var events []string
	for _, p := range all {
		events = append(events, p.Kind.Event())
		if p.Kind == problem.TokenRefused { // This alert takes the place of the notifier's message about Slack.
			events = append(events, config.OnSlackAway)
		}
	}

	for _, event := range prose.Unique(events) {
		targets = append(targets, f.Config.Notified(event, f.cluster)...)
	}

	if slices.Contains(events, problem.EventProblem) { // Whoever has the daily report mailed also gets the problems without an event.
		isWebhook := func(target string) bool { return !IsMail(f.Config, target) }
		targets = append(targets, slices.DeleteFunc(f.Config.Notified(config.OnDaily, f.cluster), isWebhook)...)
	}
	return prose.Unique(targets)
}

// notify sends the beginning of an alert. A target that has heard of the thread's cause is left out.
func (f *follower) notify(a *problemstore.Alert, list problem.List, m Message) error {
	a.Sent = slices.DeleteFunc(f.targetsOf(list.All), func(target string) bool { return slices.Contains(a.Informed, target) })
	a.Informed = slices.Concat(a.Informed, a.Sent)
	return f.send(m, a.Sent)
}

// notifyBesideRun sends problems that a run has reported to the targets that don't hear of such runs.
func (f *follower) notifyBesideRun(a *problemstore.Alert, list problem.List) error {
	kind := list.All[0].Kind
	if event := kind.ReportedAs(); event != "" {
		a.Informed = f.Config.Notified(event, f.cluster)
	}
	if err := f.notify(a, list, f.messageOf(a, list)); err != nil {
		return err
	}

	if kind.Delivery() == problem.ByCheck { // No target hears of a successful repair otherwise.
		a.Sent = f.targetsOf(list.All)
	}
	return nil
}

// send sends a message to those of some targets that the config still has.
func (f *follower) send(m Message, targets []string) error {
	var details []string
	if m.ByHand != "" {
		details = append(details, "To do: "+m.ByHand)
	}
	if m.Mute != "" {
		details = append(details, model.Advise("If you know of this and it can wait, type %s.", m.Mute).Text)
	}
	if !f.Config.HasSlack() && (m.Mute != "" || len(m.Steps) > 0) {
		details = append(details, "To run a command of this notice, put `alsbot` before it on the alsbot host.")
	}

	const anyEvent = ""
	configured := f.Config.Notified(anyEvent, f.cluster)
	targets = slices.DeleteFunc(slices.Clone(targets), func(target string) bool { return !slices.Contains(configured, target) })
	return runs.Notify(f.tx, runs.Notification{Cluster: f.cluster, Text: m.String(), Detail: strings.Join(details, "\n\n")}, targets...)
}
