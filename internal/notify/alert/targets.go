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

// This file decides which targets of the config's notify section get an alert. Mail and webhooks follow the channel.

// IsMail reports whether a target of notify gets mail.
func IsMail(cfg *config.Config, target string) bool {
	return slices.ContainsFunc(cfg.Notify, func(n config.Notify) bool {
		_, isMail, _ := n.Mail()
		return n.Name == target && isMail
	})
}

// targetsOf returns the mail recipients and webhooks that should hear of some problems, each once.
// They are the entries of the config's notify section that subscribe to the problems' events.
func (f *follower) targetsOf(problems []problem.Problem) (targets []string) {
	var events []string
	for _, p := range problems {
		events = append(events, p.Kind.Event())
		if p.Kind == problem.TokenRefused { // This alert replaces the notifier's message that Slack is away.
			events = append(events, config.OnSlackAway)
		}
	}

	for _, event := range prose.Unique(events) {
		targets = append(targets, f.Config.Notified(event, f.cluster)...)
	}

	// Whoever gets the daily report by mail also gets the problems that have no event of their own.
	if slices.Contains(events, problem.EventProblem) {
		for _, target := range f.Config.Notified(config.OnDaily, f.cluster) {
			if IsMail(f.Config, target) {
				targets = append(targets, target)
			}
		}
	}

	return prose.Unique(targets)
}

// notify sends the first message of an alert by mail and to webhooks, and records in the alert who got it.
// It omits the targets that were already notified of the thread's cause.
func (f *follower) notify(a *problemstore.Alert, list problem.List, m Message) error {
	isInformed := func(target string) bool { return slices.Contains(a.Informed, target) }
	a.Sent = slices.DeleteFunc(f.targetsOf(list.All), isInformed)
	a.Informed = slices.Concat(a.Informed, a.Sent)
	return f.send(m, a.Sent)
}

// notifyBesideRun sends problems that a run's message already reported to the mail recipients and webhooks that didn't get that message.
// Those subscribe to such problems, but not to such runs.
func (f *follower) notifyBesideRun(a *problemstore.Alert, list problem.List) error {
	kind := list.All[0].Kind
	if event := kind.ReportedAs(); event != "" {
		a.Informed = f.Config.Notified(event, f.cluster)
	}
	if err := f.notify(a, list, f.messageOf(a, list)); err != nil {
		return err
	}

	// All targets get the end of an outage, because none would be notified of a successful repair otherwise.
	if kind.Delivery() == problem.ByCheck {
		a.Sent = f.targetsOf(list.All)
	}
	return nil
}

// send sends a message by mail and to webhooks, with advice as its detail. It skips the targets that the config no longer has.
func (f *follower) send(m Message, targets []string) error {
	var details []string
	if m.ByHand != "" {
		details = append(details, "To do: "+m.ByHand)
	}
	if m.Mute != "" {
		details = append(details, model.Advise("If you know of this and it can wait, type %s.", m.Mute).Text)
	}

	hasCommand := m.Mute != "" || len(m.Steps) > 0
	if hasCommand && !f.Config.HasSlack() {
		details = append(details, "To run a command of this notice, put `alsbot` before it on the alsbot host.")
	}

	const anyEvent = ""
	inConfig := f.Config.Notified(anyEvent, f.cluster)
	var recipients []string
	for _, target := range targets {
		if slices.Contains(inConfig, target) {
			recipients = append(recipients, target)
		}
	}

	notification := runs.Notification{Cluster: f.cluster, Text: m.String(), Detail: strings.Join(details, "\n\n")}
	return runs.Notify(f.tx, notification, recipients...)
}
