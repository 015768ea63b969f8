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

	"alsbot/bot/action"
	"alsbot/bot/grace"
	"alsbot/bot/inbox"
	"alsbot/bot/view"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/records/changelogstore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/jobs/schedule"
)

const (
	homeRefreshDelay = 10 * time.Second // Open tabs show a change after this time.
	homeRefreshFor   = 15 * time.Minute // A tab is kept up to date for this long after it was opened.
	maxOpenHomes     = 50
)

// homeTabs keeps the recently opened Home tabs up to date.
type homeTabs struct {
	*services
	mu   sync.Mutex
	open map[string]homeTab // by user ID
}

type homeTab struct {
	opened time.Time
	chosen string            // the cluster whose details are shown
	shown  [sha256.Size]byte // the hash of the content that was published last
}

// openHome publishes a person's Home tab and keeps it up to date for a while. If the person chose a cluster in the tab's menu, the
// delivery's value names that cluster.
func (hs *homeTabs) openHome(ctx context.Context, d inbox.Delivery) {
	hs.mu.Lock()
	if hs.open == nil {
		hs.open = map[string]homeTab{}
	}

	maps.DeleteFunc(hs.open, func(_ string, tab homeTab) bool { return time.Since(tab.opened) > homeRefreshFor })
	if _, known := hs.open[d.User]; known || len(hs.open) < maxOpenHomes {
		hs.open[d.User] = homeTab{opened: time.Now(), chosen: d.Value}
	}
	hs.mu.Unlock()

	var nothingShown [sha256.Size]byte // No content has this hash, so the tab is published in any case.
	hs.publishHome(ctx, d, nothingShown)
}

// refreshHomes keeps the recently opened Home tabs in Slack up to date, until ctx ends. It wakes up when something that a tab shows may
// have changed in the store, such as a run, a schedule or a cluster's health. It then publishes the tabs whose content differs.
func (hs *homeTabs) refreshHomes(ctx context.Context) error {
	outboxRows := hs.engine.OutboxChanged(ctx)
	schedules := hs.st.Watch(ctx, runs.Schedules.Name)
	contacts := hs.st.Watch(ctx, report.ContactsBucket)
	readings := hs.st.Watch(ctx, report.ReadingsBucket)
	mutes := hs.st.Watch(ctx, problemstore.MutesBucket.Name)
	changelogs := hs.st.Watch(ctx, changelogstore.Bucket)

	for {
		select {
		case <-outboxRows:
		case <-mutes:
		case <-changelogs:
		case <-schedules:
		case <-contacts:
		case <-readings:
		case <-ctx.Done():
		}

		// Changes come in bursts. Wait, and publish once for all of them.
		if !grace.Sleep(ctx, homeRefreshDelay) {
			return nil
		}

		hs.mu.Lock()
		open := maps.Clone(hs.open)
		hs.mu.Unlock()

		for user, tab := range open {
			if time.Since(tab.opened) < homeRefreshFor {
				hs.publishHome(ctx, inbox.Delivery{User: user}, tab.shown)
			}
		}
	}
}

// publishHome publishes a person's Home tab, unless its content is unchanged. shown is the hash of what the tab shows now.
func (hs *homeTabs) publishHome(ctx context.Context, d inbox.Delivery, shown [sha256.Size]byte) {
	home, err := hs.engine.Home(ctx, d.Principal())
	refusal, isRefused := errors.AsType[*model.Refusal](err)

	var page slack.HomeTabViewRequest
	switch {
	case isRefused:
		page = hs.render.HomeRefused(refusal.Error())
	case err != nil:
		d.Logger(hs.log).Error("making a Home tab", "error", err)
		return
	default:
		hs.mu.Lock()
		// The tab details the cluster that the person just chose in its menu, or else the one chosen earlier.
		home.Chosen = cmp.Or(d.Value, hs.open[d.User].chosen)
		hs.mu.Unlock()
		page = hs.render.Home(home, time.Now())
	}

	hash := sha256.Sum256(toJSON(page))
	if hash == shown {
		return
	}

	if err := hs.client.PublishHome(ctx, d.User, hs.render.WithTimestamp(page, time.Now())); err != nil {
		d.Logger(hs.log).Warn("publishing a Home tab", "error", err)
		return
	}

	hs.mu.Lock()
	defer hs.mu.Unlock()

	if tab, ok := hs.open[d.User]; ok {
		tab.shown = hash
		hs.open[d.User] = tab
	}
}

// pressHome handles a button on the Home tab that is about a cluster or a schedule. value is the name of the cluster or schedule.
// "Run now" adds a digest of the schedule's command, so that a schedule that changed since the tab was shown doesn't run.
func (b *Bot) pressHome(ctx context.Context, d inbox.Delivery, value string) (reply.Answer, error) {
	name, digest, hasDigest := strings.Cut(value, " ")
	needsDigest := d.Action == action.RunNow
	isValidName := name != "" && !strings.ContainsAny(name, "\t\n")
	if !isValidName || hasDigest != needsDigest {
		return reply.Answer{}, errUnknownButton
	}

	isShownSchedule := func(s config.Schedule) bool {
		return s.Name == name && action.CommandDigest(schedule.CommandOf(s)) == digest
	}
	if needsDigest && !slices.ContainsFunc(b.cfg.SchedulesAsWritten(), isShownSchedule) {
		return reply.Answer{Bad: true, Text: fmt.Sprintf(textOldSchedule, name)}, nil
	}

	return b.ask(ctx, d, action.HomeCommand(d.Action, name)), nil
}

// renderRequest renders an approval request for a person who may see its cluster. If the plan is too long for the message and its
// file isn't posted yet, the request has no Approve button here either.
func (b *Bot) renderRequest(ctx context.Context, d inbox.Delivery, run string) (view.Message, error) {
	r, approval, err := b.engine.Visible(ctx, d.Principal(), run)
	switch {
	case err != nil:
		return view.Message{}, err
	case approval == nil:
		return view.Message{}, &model.Refusal{Text: "this run needs no approval"}
	case !approval.Filed: // The file with the whole plan is not in the request's thread.
		// Unshown says why approvers can't read the whole plan. If it is set, the request gets no Approve button.
		approval.Unshown = cmp.Or(approval.Unshown, b.render.WhyPlanIsIncomplete(r))
	}

	// frozen describes the freeze of changes in which the run would start, or is empty. Promotion says where its updates are installed.
	frozen, err := b.engine.Waiting(ctx, r.ID)
	if err != nil {
		return view.Message{}, err
	}

	return b.render.WithPromotion(b.engine.Promotion(ctx, r)).WithFreeze(frozen).Approval(r, *approval), nil
}

// review shows an approval request, or its outcome, in a modal.
func (b *Bot) review(ctx context.Context, d inbox.Delivery, run string) (reply.Answer, error) {
	request, err := b.renderRequest(ctx, d, run)
	if err != nil {
		return reply.Answer{}, err
	}

	modal := view.Review(request, run)
	if err := b.client.OpenView(ctx, d.Trigger, modal); err != nil {
		d.Logger(b.log).Warn("showing a request", "run", run, "error", err)
		return reply.Answer{Bad: true, Text: textNoForm}, nil
	}

	return reply.Answer{}, nil
}

// refreshReview updates the modal of an approval request after a press in it.
func (b *Bot) refreshReview(ctx context.Context, d inbox.Delivery, run string) {
	warn := func(err error) { d.Logger(b.log).Warn("showing a request again", "run", run, "error", err) }

	request, err := b.renderRequest(ctx, d, run)
	if err != nil {
		warn(err)
		return
	}

	if err := b.client.UpdateView(ctx, d.ViewID, anyViewHash, view.Review(request, run)); err != nil {
		warn(err)
	}
}
