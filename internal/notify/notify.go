// Package notify notifies people and monitors outside Slack: by webhooks, by mail, and by the pings of schedules. It sends what the store
// has committed, at least once, and gives up after a day. No target waits for another target.
//
// The package sends webhooks and mail itself, because shoutrrr follows redirects and puts secret URLs into its errors.
package notify

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/cronline"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Notifier sends notifications. New makes it and Run starts it.
type Notifier struct {
	Options
	awaySince time.Time // awaySince is the time of the first check that found Slack unreachable.
	timing    timing
}

// Options are the parts of a Notifier.
type Options struct {
	Config *config.Config
	Store  store.Store
	Log    *slog.Logger
	Clean  func(string) string // Clean makes a text safe to show, on one line.
	Away   func() bool         // Away reports whether Slack is unreachable.
	// CleanLines is Clean for a report, whose lines it keeps. If it is nil, Clean takes its place.
	CleanLines func(string) string
}

// timing contains the waits that tests shorten.
type timing struct {
	retryFirst time.Duration // retryFirst is the wait before the first retry. It doubles up to maxRetryPause.
	sendLimit  time.Duration // sendLimit is the time limit of one attempt.
	warnAfter  time.Duration // After warnAfter, the channel is notified of a message that is still being retried.
}

const (
	retryFirst         = time.Second
	maxRetryPause      = 5 * time.Minute
	sendLimit          = 30 * time.Second
	warnAfter          = 2 * time.Minute
	giveUpAfter        = 24 * time.Hour
	slackCheckInterval = 15 * time.Second // Slack's reachability is checked this often.
	maxTextLength      = 950              // Every chat service accepts 1,000 characters.
)

// New returns a Notifier that has started nothing.
func New(o Options) *Notifier {
	if o.CleanLines == nil {
		o.CleanLines = o.Clean
	}
	return &Notifier{Options: o, timing: timing{retryFirst: retryFirst, sendLimit: sendLimit, warnAfter: warnAfter}}
}

// target is where notifications are sent.
type target struct {
	name string // name is the target's name in the rows of notifications.
	send func(ctx context.Context, n runs.Notification) error
	// If recipients is set instead of send, each recipient gets the target's notifications through its own queue.
	recipients []target
	// inOrder is true for a monitor, which treats the last ping as the present state and so must get pings in order.
	inOrder bool
}

// refusedError says that a target doesn't accept this message. It may take others.
type refusedError struct {
	error
	final bool // final is true if a retry can't succeed.
}

// busyError says that a target accepts nothing for now.
type busyError struct {
	error
	after time.Duration // after is the wait that the target asked for, if any.
}

// Run sends notifications until ctx ends. Without targets, it only drops what was meant for the targets of an earlier config.
func (nf *Notifier) Run(ctx context.Context) error {
	targets := append(targetsOf(nf.Config), pingsOf(nf.Config)...)
	for _, t := range targets {
		targets = append(targets, t.recipients...)
	}

	if err := nf.dropOrphans(ctx, targets); err != nil && ctx.Err() == nil {
		nf.Log.Error("dropping notifications for targets that are no longer in the config", "error", err)
	}

	var wg sync.WaitGroup
	for _, t := range targets {
		wg.Go(func() { nf.serve(ctx, &queue{target: t, retries: map[uint64]retryState{}}) })
	}

	if len(nf.Config.Notified(config.OnSlackAway, anyCluster)) > 0 {
		wg.Go(func() { nf.watchSlack(ctx) })
	}

	wg.Wait()
	return nil
}

// Try sends a text once to each target of the config's notify, and calls report with each result. It pings no monitor, because a monitor
// would take that for a run.
func Try(ctx context.Context, cfg *config.Config, text string, report func(target string, err error)) {
	for _, t := range targetsOf(cfg) {
		report(t.name, t.test(ctx, text))
	}
}

// test sends a text once, without the queue, to the target or to each of its recipients.
func (t target) test(ctx context.Context, text string) error {
	if t.send != nil {
		limited, cancel := context.WithTimeout(ctx, sendLimit)
		defer cancel()
		now := time.Now()
		return t.send(limited, runs.Notification{Seq: uint64(now.UnixNano()), To: t.name, Text: text, At: now})
	}

	var failures []string
	for _, recipient := range t.recipients {
		if err := recipient.test(ctx, text); err != nil {
			address := strings.TrimPrefix(recipient.name, t.name+":")
			failures = append(failures, address+": "+err.Error())
		}
	}

	if len(failures) > 0 {
		return errors.New(strings.Join(failures, "; "))
	}
	return nil
}

// targetsOf returns the webhooks and mail targets of the config's notify. A mail target has a recipient for each address.
func targetsOf(cfg *config.Config) (targets []target) {
	for _, entry := range cfg.Notify {
		t := target{name: entry.Name}
		if mailConfig, isMail, _ := entry.Mail(); isMail { // Loading the config has checked the URL.
			for _, address := range mailConfig.To {
				m := mailer{Mail: mailConfig, to: address}
				t.recipients = append(t.recipients, target{name: runs.RecipientOf(entry.Name, address), send: m.send})
			}
		} else {
			t.send = newWebhook(entry.URL).send
		}
		targets = append(targets, t)
	}

	return targets
}

// pingsOf returns a target for the monitor of each schedule that has a ping.
func pingsOf(cfg *config.Config) (targets []target) {
	for _, s := range cfg.SchedulesAsWritten() {
		if s.Ping != "" {
			targets = append(targets, target{name: runs.PingOf(s.Name), send: newPing(s).send, inOrder: true})
		}
	}
	return targets
}

// isOutdatedPing reports whether a ping for a schedule's monitor is so late that the schedule's next time has come. A monitor dates a ping
// by its arrival, so it would credit the wrong run.
func (nf *Notifier) isOutdatedPing(n runs.Notification) bool {
	for _, s := range nf.Config.Schedules {
		if runs.PingOf(s.Name) != n.To {
			continue
		}

		line, err := cronline.Parse(s.Cron)
		if err != nil {
			continue
		}
		zone, err := time.LoadLocation(s.Timezone)
		if err != nil {
			continue
		}

		if next := line.Next(n.At.In(zone)); !next.IsZero() && !next.After(time.Now()) {
			return true
		}
	}
	return false
}

// dropOrphans deletes the notifications for targets that are no longer in the config.
func (nf *Notifier) dropOrphans(ctx context.Context, targets []target) error {
	var orphans []runs.Notification
	err := nf.Store.View(ctx, func(tx store.Tx) error {
		const allTargets = ""
		return runs.EachNotification(tx, allTargets, func(n runs.Notification) bool {
			isItsTarget := func(t target) bool { return t.name == n.To }
			if !slices.ContainsFunc(targets, isItsTarget) {
				orphans = append(orphans, n)
			}
			return true
		})
	})

	errs := []error{err} // Each orphan that was found is dropped, whatever fails.
	for _, n := range orphans {
		const notifyChannel = false
		errs = append(errs, nf.giveUp(ctx, n, "the config no longer has this target", notifyChannel))
	}

	return errors.Join(errs...)
}

// shorten cuts a text of one line to the length that every target accepts.
func shorten(text string) string {
	if runes := []rune(text); len(runes) > maxTextLength {
		return strings.TrimSpace(string(runes[:maxTextLength-1])) + "…"
	}
	return text
}
