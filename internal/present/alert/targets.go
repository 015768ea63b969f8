package alert

import (
	"slices"
	"strings"

	"alsbot/config"
	"alsbot/internal/model"
	"alsbot/internal/present/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/text/prose"
	"alsbot/runs"
)

// This file decides which targets of notify hear of an alert. Mail is for people, and follows the channel. A webhook gets only the events
// problem and slack_away from here, because its other events are released: package upkeep sends those.

// IsMail reports whether a target of notify gets mail.
func IsMail(cfg *config.Config, target string) bool {
	return slices.ContainsFunc(cfg.Notify, func(n config.Notify) bool {
		_, isMail, _ := n.Mail()
		return n.Name == target && isMail
	})
}

// Webhooks returns the webhooks that get an event.
func Webhooks(cfg *config.Config, event, cluster string) []string {
	return slices.DeleteFunc(cfg.Notified(event, cluster), func(target string) bool { return IsMail(cfg, target) })
}

// mailTargets returns the mail targets that get an event. Whoever gets the daily report also gets the problems without an event.
func (f *follower) mailTargets(event string) []string {
	targets := f.Config.Notified(event, f.cluster)
	if event == problem.EventProblem {
		targets = append(targets, f.Config.Notified(config.OnDaily, f.cluster)...)
	}
	return slices.DeleteFunc(targets, func(target string) bool { return !IsMail(f.Config, target) })
}

// notify sends the beginning of an alert. A mail target that has heard of the thread's cause is left out.
func (f *follower) notify(a *problemstore.Alert, list problem.List, m Message) error {
	var events, mails, hooks []string
	for _, p := range list.All {
		events = append(events, p.Kind.Event())
		if p.Kind == problem.TokenRefused { // This alert takes the place of the notifier's message about Slack.
			events = append(events, config.OnSlackAway)
		}
	}
	for _, event := range prose.Unique(events) {
		mails = append(mails, f.mailTargets(event)...)
		if event == problem.EventProblem || event == config.OnSlackAway {
			hooks = prose.Unique(append(hooks, Webhooks(f.Config, event, f.cluster)...))
		}
	}
	mails = slices.DeleteFunc(prose.Unique(mails), func(target string) bool { return slices.Contains(a.Mailed, target) })
	a.Mailed, a.Sent = slices.Concat(a.Mailed, mails), slices.Concat(mails, hooks)
	return f.send(m, a.Sent)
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
		details = append(details, "To run a command of this mail, put `alsbot` before it on the alsbot host.")
	}
	const anyEvent = ""
	configured := f.Config.Notified(anyEvent, f.cluster)
	targets = slices.DeleteFunc(slices.Clone(targets), func(target string) bool { return !slices.Contains(configured, target) })
	return runs.Notify(f.tx, runs.Notification{Cluster: f.cluster, Text: m.String(), Detail: strings.Join(details, "\n\n")}, targets...)
}
