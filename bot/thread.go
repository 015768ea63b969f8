package bot

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/bot/internal/inbox"
	"alsbot/bot/internal/outbox"
	"alsbot/bot/internal/slackapi"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

// threads reads a mention in the light of its thread.
type threads struct{ *services }

// threadCommands maps a word to what it means in the thread of a run.
var threadCommands = map[string]string{
	"retry": "retry ", "output": "output ", "cancel": "cancel ", "acknowledge": "acknowledge ", "run": "run ", "status": "run ",
}

// expandCommand returns the command that a mention stands for: a word alone in the thread
// of a run means that run.
func (t threads) expandCommand(ctx context.Context, d inbox.Delivery) string {
	command, short := threadCommands[strings.ToLower(strings.TrimSpace(d.Text))]
	if !short {
		return d.Text
	}
	op, _ := t.engine.Commands().Find(strings.TrimSpace(command))
	changes := op.Effect(als.Request{}) != als.Read
	if run := t.runAt(ctx, d, d.Thread); run != "" && (!changes || !t.hasOtherRuns(ctx, d)) {
		return command + t.latestRun(ctx, d, run)
	}
	return d.Text
}

// hasOtherRuns reports whether something else was requested in the thread of a run that a person
// may want to cancel or to retry.
func (t threads) hasOtherRuns(ctx context.Context, d inbox.Delivery) (others bool) {
	if err := t.st.View(ctx, func(tx store.Tx) error {
		var bad error
		err := outbox.EachMessage(tx, func(id string, at slackapi.MessageRef) bool {
			if at.Channel != d.Channel || at.TS <= d.Thread {
				return true
			}
			var r runs.Run
			r, _, bad = runs.Get(tx, id)
			others = r.Origin.Thread == d.Thread && (!r.State.Final() || r.Effect != als.Read && !r.Request.Dry)
			return bad == nil && !others
		})
		return errors.Join(err, bad)
	}); err != nil {
		d.Logger(t.log).Error("looking up the runs of a thread", "error", err)
		return true
	}
	return others
}

// maxMentionAge is how late a mention may come that changes something. Slack tries for
// minutes, and after an outage for hours, to deliver it. By then its author has typed it
// again, or has done without.
const maxMentionAge = 10 * time.Minute

// refuseLate refuses the command of a mention that was written too long ago. A read does no harm.
func (t threads) refuseLate(d inbox.Delivery, command string) (no reply.Answer, late bool) {
	written := time.Unix(unixSeconds(d.TS), 0)
	req, err := als.Parse(command, t.engine.Commands())
	if err != nil || d.TS == "" || time.Since(written) < maxMentionAge {
		return no, false
	}
	if op, _ := t.engine.Commands().Find(req.Operation); req.Dry || op.Effect(req) == als.Read {
		return no, false
	}
	return reply.Answer{Bad: true, Text: fmt.Sprintf(textLateMention, written.UTC().Format("2006-01-02 15:04 MST"))}, true
}

// latestRun returns the last run of the thread that a run has begun: the failures of a schedule
// share one.
func (t threads) latestRun(ctx context.Context, d inbox.Delivery, run string) string {
	last := run
	if err := t.st.View(ctx, func(tx store.Tx) error {
		first, _, err := runs.Get(tx, run)
		if err != nil || first.By.Source != runs.FromSchedule {
			return err
		}
		s, _, err := runs.Schedules.Get(tx, first.By.ID)
		if err != nil || s.Run == "" {
			return err
		}
		newest, ok, err := runs.Get(tx, s.Run)
		if ok && newest.Series == run {
			last = newest.ID
		}
		return err
	}); err != nil {
		d.Logger(t.log).Error("looking up the last run of a thread", "run", run, "error", err)
	}
	return last
}

// runAt returns the run whose message has this timestamp in the delivery's channel, or
// "".
func (t threads) runAt(ctx context.Context, d inbox.Delivery, ts string) (run string) {
	err := t.st.View(ctx, func(tx store.Tx) error {
		return outbox.EachMessage(tx, func(id string, at slackapi.MessageRef) bool {
			if at.Channel == d.Channel && at.TS == ts {
				run = id
			}
			return run == ""
		})
	})
	if err != nil {
		d.Logger(t.log).Error("looking up the run of a message", "error", err)
	}
	return run
}
