package bot

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/bot/inbox"
	"alsbot/bot/outbox"
	"alsbot/bot/slackapi"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// threads interprets a mention according to the thread in which it was written.
type threads struct{ *services }

// threadCommands maps a single word in the thread of a run to the command that it stands for.
var threadCommands = map[string]string{
	"retry": "retry ", "output": "output ", "cancel": "cancel ", "acknowledge": "acknowledge ", "run": "run ", "status": "run ",
}

// expandCommand returns the command that a mention stands for. A single word such as "retry" in the thread of a run applies to
// that run, unless it would change something and the thread has other runs that could be meant.
func (t threads) expandCommand(ctx context.Context, d inbox.Delivery) string {
	command, short := threadCommands[strings.ToLower(strings.TrimSpace(d.Text))]
	if !short {
		return d.Text
	}
	op, _ := t.engine.Commands().Find(strings.TrimSpace(command))
	changes := op.Effect(model.Request{}) != model.Read
	if run := t.runAt(ctx, d, d.Thread); run != "" && (!changes || !t.hasOtherRuns(ctx, d)) {
		return command + t.latestRun(ctx, d, run)
	}
	return d.Text
}

// hasOtherRuns reports whether a run's thread has other runs that a person might want to cancel or retry.
func (t threads) hasOtherRuns(ctx context.Context, d inbox.Delivery) (others bool) {
	if err := t.st.View(ctx, func(tx store.Tx) error {
		var bad error
		err := outbox.EachMessage(tx, func(id string, at slackapi.MessageRef) bool {
			// A reply is newer than the first message of its thread, so older messages needn't be read.
			if at.Channel != d.Channel || at.TS <= d.Thread {
				return true
			}
			var r runs.Run
			r, _, bad = runs.Get(tx, id)
			isChange := r.Effect != model.Read && !r.Request.Dry
			others = r.Origin.Thread == d.Thread && (!r.State.Final() || isChange)
			return bad == nil && !others
		})

		return errors.Join(err, bad)
	}); err != nil {
		d.Logger(t.log).Error("looking up the runs of a thread", "error", err)
		return true
	}

	return others
}

// maxMentionAge is the age above which a mention may no longer change anything. Slack retries a delivery for minutes, and after
// an outage for hours. By then the author has typed the command again, or no longer wants it.
const maxMentionAge = 10 * time.Minute

// refuseLate refuses a change whose mention is older than maxMentionAge. Reads and dry runs do no harm, and are allowed.
func (t threads) refuseLate(d inbox.Delivery, command string) (no reply.Answer, late bool) {
	written := time.Unix(unixSeconds(d.TS), 0)
	req, err := grammar.ParseForAnyKind(command, t.engine.Commands())
	if err != nil || d.TS == "" || time.Since(written) < maxMentionAge {
		return no, false
	}
	if op, _ := t.engine.Commands().Find(req.Operation); req.Dry || op.Effect(req) == model.Read {
		return no, false
	}
	return reply.Answer{Bad: true, Text: fmt.Sprintf(textLateMention, written.UTC().Format("2006-01-02 15:04 MST"))}, true
}

// latestRun returns the newest run in the thread that run has started. Consecutive failures of a schedule share one thread.
func (t threads) latestRun(ctx context.Context, d inbox.Delivery, run string) string {
	last := run
	if err := t.st.View(ctx, func(tx store.Tx) error {
		first, _, err := runs.Get(tx, run)
		if err != nil || first.By.Source != runs.FromSchedule {
			return err
		}

		s, _, err := runs.Schedules.Get(tx, t.cfg.ScheduleKey(first.By.ID, first.Request.Cluster))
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
