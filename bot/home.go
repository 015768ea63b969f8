package bot

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs"
	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
)

const (
	homeEvery   = 10 * time.Second // from a change until open pages show it
	homeStays   = 15 * time.Minute // how long a page that was opened is kept up to date
	homesAtMost = 50
)

// homes has the Home tabs that somebody may be looking at.
type homes struct {
	*services
	mu   sync.Mutex
	open map[string]home // user ID
}

type home struct {
	opened time.Time
	shown  [sha256.Size]byte // what was published last
}

// openHome publishes a person's Home tab and keeps it up to date for a while.
func (hs *homes) openHome(ctx context.Context, d delivery) {
	hs.mu.Lock()
	if hs.open == nil {
		hs.open = map[string]home{}
	}
	maps.DeleteFunc(hs.open, func(_ string, h home) bool { return time.Since(h.opened) > homeStays })
	if len(hs.open) < homesAtMost {
		hs.open[d.user] = home{opened: time.Now()}
	}
	hs.mu.Unlock()
	hs.publishHome(ctx, d, [sha256.Size]byte{})
}

// refreshHomes publishes the open Home tabs whose content has changed, until ctx
// ends.
func (hs *homes) refreshHomes(ctx context.Context) error {
	changed, schedules := hs.engine.OutboxChanged(ctx), hs.st.Watch(ctx, runs.Schedules.Name)
	contacts, readings := hs.st.Watch(ctx, report.ContactsBucket), hs.st.Watch(ctx, report.ReadingsBucket)
	for {
		select {
		case <-changed:
		case <-schedules:
		case <-contacts:
		case <-readings:
		case <-ctx.Done():
		}
		if !pause(ctx, homeEvery) { // Changes come in bursts.
			return nil
		}
		hs.mu.Lock()
		open := maps.Clone(hs.open)
		hs.mu.Unlock()
		for user, h := range open {
			if time.Since(h.opened) < homeStays {
				hs.publishHome(ctx, delivery{user: user}, h.shown)
			}
		}
	}
}

// publishHome publishes a person's Home tab unless it is as it was.
func (hs *homes) publishHome(ctx context.Context, d delivery, shown [sha256.Size]byte) {
	h, err := hs.engine.Home(ctx, d.principal())
	var no *als.Refusal
	var view slack.HomeTabViewRequest
	switch {
	case errors.As(err, &no):
		view = hs.render.homeRefused(no.Error())
	case err != nil:
		d.logIn(hs.log).Error("making a Home tab", "error", err)
		return
	default:
		view = hs.render.homeView(h, time.Now())
	}
	now := sha256.Sum256(encoded(view))
	if now == shown {
		return
	}
	if err := hs.client.publishHome(ctx, d.user, hs.render.withTimestamp(view, time.Now())); err != nil {
		d.logIn(hs.log).Warn("publishing a Home tab", "error", err)
		return
	}
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if h, ok := hs.open[d.user]; ok {
		h.shown = now
		hs.open[d.user] = h
	}
}

// pressHome carries out a button that is about a cluster or a schedule.
func (b *Bot) pressHome(ctx context.Context, d delivery, name string) (reply.Answer, error) {
	shown := "" // by an earlier version
	if d.action == actionRunNow {
		name, shown, _ = strings.Cut(name, " ")
	}
	if name == "" || strings.ContainsAny(name, " \t\n") {
		return reply.Answer{}, errUnknownButton
	}
	if shown != "" && !slices.ContainsFunc(b.cfg.Schedules, func(s config.Schedule) bool {
		return s.Name == name && commandDigest(jobs.CommandOf(s)) == shown
	}) {
		return reply.Answer{Bad: true, Text: fmt.Sprintf(textOldSchedule, name)}, nil
	}
	return b.ask(ctx, d, homeCommand(d.action, name)), nil
}

// requestFor renders a request for a person who may see its cluster. Before it is
// posted, or if no channel takes it, a long plan can't be approved here either.
func (b *Bot) requestFor(ctx context.Context, d delivery, run string) (content, error) {
	r, a, err := b.engine.Visible(ctx, d.principal(), run)
	switch {
	case err != nil:
		return content{}, err
	case a == nil:
		return content{}, &als.Refusal{Text: "this run needs no approval"}
	case !a.Filed:
		a.Unshown = cmp.Or(a.Unshown, b.render.unshownAtFirst(r))
	}
	return b.render.approvalMessage(r, *a), nil
}

// review shows a request in a modal, or what became of it.
func (b *Bot) review(ctx context.Context, d delivery, run string) (reply.Answer, error) {
	m, err := b.requestFor(ctx, d, run)
	if err != nil {
		return reply.Answer{}, err
	}
	view := reviewView(m, run)
	if err := b.client.openView(ctx, d.trigger, view); err != nil {
		d.logIn(b.log).Warn("showing a request", "run", run, "error", err)
		return reply.Answer{Bad: true, Text: textNoForm}, nil
	}
	return reply.Answer{}, nil
}

// refreshReview shows in the modal of a request what a press there has done.
func (b *Bot) refreshReview(ctx context.Context, d delivery, run string) {
	m, err := b.requestFor(ctx, d, run)
	if err == nil {
		err = b.client.updateView(ctx, d.view, "", reviewView(m, run))
	}
	if err != nil {
		d.logIn(b.log).Warn("showing a request again", "run", run, "error", err)
	}
}
