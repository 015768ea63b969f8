package bot

import (
	"context"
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
	command, isShorthand := threadCommands[strings.ToLower(strings.TrimSpace(d.Text))]
	if !isShorthand {
		return d.Text
	}

	op, _ := t.engine.Commands().Find(strings.TrimSpace(command))
	isChange := op.Effect(model.Request{}) != model.Read
	run := t.runOfMessage(ctx, d, d.Thread)
	// The thread doesn't begin with the message of a run.
	if run == "" {
		return d.Text
	}
	if isChange && t.hasOtherRuns(ctx, d) {
		return d.Text
	}

	return command + t.latestRun(ctx, d, run)
}

// hasOtherRuns reports whether the replies in a mention's thread include the message of a run that "cancel" or "retry" could mean. That is
// a run in progress, or a run that changes something on hosts. If the store fails, it reports true, so that no wrong run is chosen.
func (t threads) hasOtherRuns(ctx context.Context, d inbox.Delivery) bool {
	var hasOthers bool
	err := t.st.View(ctx, func(tx store.Tx) error {
		var getErr error
		// The callback returns true to go on to the next message.
		err := outbox.EachMessage(tx, func(id string, message slackapi.MessageRef) bool {
			// A reply is newer than the first message of its thread, so older messages needn't be read.
			if message.Channel != d.Channel || message.TS <= d.Thread {
				return true
			}

			var r runs.Run
			r, _, getErr = runs.Get(tx, id)
			if getErr != nil {
				return false
			}

			isChange := r.Effect != model.Read && !r.Request.Dry
			couldBeMeant := !r.State.Final() || isChange
			hasOthers = r.Origin.Thread == d.Thread && couldBeMeant
			return !hasOthers
		})
		if err != nil {
			return err
		}

		return getErr
	})
	if err != nil {
		d.Logger(t.log).Error("looking up the runs of a thread", "error", err)
		return true
	}

	return hasOthers
}

// maxMentionAge is the age above which a mention may no longer change anything. Slack retries a delivery for minutes, and after
// an outage for hours. By then the author has typed the command again, or no longer wants it.
const maxMentionAge = 10 * time.Minute

// refuseLate refuses a command that changes something if Slack delivered its mention more than maxMentionAge after it was written.
// The author may no longer want it. Commands that only read, and dry runs, do no harm and are allowed.
func (t threads) refuseLate(d inbox.Delivery, command string) (refusal reply.Answer, late bool) {
	written := time.Unix(unixSeconds(d.TS), 0)
	if d.TS == "" || time.Since(written) < maxMentionAge {
		return reply.Answer{}, false
	}

	req, err := grammar.ParseForAnyKind(command, t.engine.Commands())
	if err != nil { // The engine explains the mistake.
		return reply.Answer{}, false
	}
	op, _ := t.engine.Commands().Find(req.Operation)
	if req.Dry || op.Effect(req) == model.Read {
		return reply.Answer{}, false
	}

	return reply.Answer{Bad: true, Text: fmt.Sprintf(textLateMention, written.UTC().Format("2006-01-02 15:04 MST"))}, true
}

// latestRun returns the ID of the newest run in the thread that begins with the message of firstRun. That is firstRun itself, unless
// a schedule started it: consecutive failures of a schedule share one thread.
func (t threads) latestRun(ctx context.Context, d inbox.Delivery, firstRun string) string {
	latestID := firstRun
	err := t.st.View(ctx, func(tx store.Tx) error {
		first, _, err := runs.Get(tx, firstRun)
		if err != nil {
			return err
		}
		if first.By.Source != runs.FromSchedule {
			return nil
		}

		scheduleState, _, err := runs.Schedules.Get(tx, t.cfg.ScheduleKey(first.By.ID, first.Request.Cluster))
		if err != nil {
			return err
		}
		// Run is the schedule's newest run.
		if scheduleState.Run == "" {
			return nil
		}

		newest, ok, err := runs.Get(tx, scheduleState.Run)
		if err != nil {
			return err
		}
		// Series is the first of a schedule's failures in a row, in whose thread the later runs are posted.
		if ok && newest.Series == firstRun {
			latestID = newest.ID
		}
		return nil
	})
	if err != nil {
		d.Logger(t.log).Error("looking up the last run of a thread", "run", firstRun, "error", err)
	}

	return latestID
}

// runOfMessage returns the ID of the run whose message has the timestamp ts in the delivery's channel, or "".
func (t threads) runOfMessage(ctx context.Context, d inbox.Delivery, ts string) (run string) {
	err := t.st.View(ctx, func(tx store.Tx) error {
		return outbox.EachMessage(tx, func(id string, message slackapi.MessageRef) bool {
			if message.Channel == d.Channel && message.TS == ts {
				run = id
			}
			// Go on until the run is found.
			return run == ""
		})
	})
	if err != nil {
		d.Logger(t.log).Error("looking up the run of a message", "error", err)
	}

	return run
}
