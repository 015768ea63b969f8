// Package notify tells people and monitors beyond Slack: by webhooks, by mail,
// and by the pings of schedules. It sends what the store has committed, at
// least once, and gives up after a day. No target waits for another one.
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
	awaySince time.Time // awaySince is the first check that found Slack unreachable.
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

// timing has the waits that tests shorten.
type timing struct {
	retryFirst time.Duration // retryFirst is the wait before the first retry. It doubles up to retryMost.
	sendLimit  time.Duration // sendLimit is the time limit of one attempt.
	warnAfter  time.Duration // After warnAfter, the channel is told of a message that is still being retried.
}

const (
	retryFirst         = time.Second
	retryMost          = 5 * time.Minute
	sendLimit          = 30 * time.Second
	warnAfter          = 2 * time.Minute
	giveUpTime         = 24 * time.Hour
	slackCheckInterval = 15 * time.Second // Slack's reachability is checked this often.
	textMost           = 950              // Every chat service accepts 1,000 characters.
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
	after time.Duration // after is the wait that the target has asked for, if any.
}

// Run sends until ctx ends. Without targets, it only drops what was meant for
// earlier ones.
func (nf *Notifier) Run(ctx context.Context) error {
	targets := append(targetsOf(nf.Config), pingsOf(nf.Config)...)
	for _, t := range targets {
		targets = append(targets, t.recipients...)
	}

	if err := nf.dropOrphans(ctx, targets); err != nil && ctx.Err() == nil {
		nf.Log.Error("dropping notifications for targets that are no longer in the config", "error", err)
	}

	var parts sync.WaitGroup
	for _, t := range targets {
		parts.Go(func() { nf.serve(ctx, &queue{target: t, tries: map[uint64]try{}}) })
	}

	if len(nf.Config.Notified(config.OnSlackAway, anyCluster)) > 0 {
		parts.Go(func() { nf.watchSlack(ctx) })
	}

	parts.Wait()
	return nil
}

// Try sends a text to each target of the config's notify once, and reports how
// that went. It pings no monitor, which would take that for a run.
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

	var bad []string
	for _, to := range t.recipients {
		if err := to.test(ctx, text); err != nil {
			bad = append(bad, strings.TrimPrefix(to.name, t.name+":")+": "+err.Error())
		}
	}

	if len(bad) > 0 {
		return errors.New(strings.Join(bad, "; "))
	}
	return nil
}

func targetsOf(cfg *config.Config) (list []target) {
	for _, n := range cfg.Notify {
		t := target{name: n.Name}
		if m, ok, _ := n.Mail(); !ok { // Loading the config has checked the URL.
			t.send = newWebhook(n.URL).send
		} else {
			for _, address := range m.To {
				t.recipients = append(t.recipients, target{name: runs.RecipientOf(n.Name, address), send: mailer{m, address}.send})
			}
		}
		list = append(list, t)
	}

	return list
}

func pingsOf(cfg *config.Config) (list []target) {
	for _, s := range cfg.SchedulesAsWritten() {
		if s.Ping != "" {
			list = append(list, target{name: runs.PingOf(s.Name), send: newPing(s).send, inOrder: true})
		}
	}
	return list
}

// outdated reports whether the schedule's next time has come since a ping was due. A monitor dates a ping by its arrival, so it
// would credit the wrong run.
func (nf *Notifier) outdated(n runs.Notification) bool {
	return slices.ContainsFunc(nf.Config.Schedules, func(s config.Schedule) bool {
		line, err := cronline.Parse(s.Cron)
		zone, bad := time.LoadLocation(s.Timezone)
		if runs.PingOf(s.Name) != n.To || err != nil || bad != nil {
			return false
		}
		next := line.Next(n.At.In(zone))
		return !next.IsZero() && !next.After(time.Now())
	})
}

// dropOrphans deletes the notifications for targets that are no longer in the config.
func (nf *Notifier) dropOrphans(ctx context.Context, targets []target) error {
	var orphans []runs.Notification
	err := nf.Store.View(ctx, func(tx store.Tx) error {
		const allTargets = ""
		return runs.EachNotification(tx, allTargets, func(n runs.Notification) bool {
			if !slices.ContainsFunc(targets, func(t target) bool { return t.name == n.To }) {
				orphans = append(orphans, n)
			}
			return true
		})
	})

	for _, n := range orphans {
		const tellChannel = false
		err = errors.Join(err, nf.giveUp(ctx, n, "the config no longer has this target", tellChannel))
	}

	return err
}

// shorten cuts text on one line to what every target takes.
func shorten(s string) string {
	if r := []rune(s); len(r) > textMost {
		return strings.TrimSpace(string(r[:textMost-1])) + "…"
	}
	return s
}
