package schedule

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// slotChecks records when the slots of a timer were checked, so that alsbot can say why a slot was missed.
type slotChecks struct {
	start time.Time // the time of the first check

	mu     sync.Mutex
	last   time.Time // the last check that went well
	failed error     // why no check has succeeded since
}

func newSlotChecks() *slotChecks {
	now := time.Now().Round(0)
	return &slotChecks{start: now, last: now}
}

// done records how a check at now has ended.
func (l *slotChecks) done(now time.Time, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failed = err
	if err == nil {
		l.last = now.Round(0)
	}
}

func (l *slotChecks) lastGood() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// why says why a slot that is found late at now was missed, in the slot's zone.
func (l *slotChecks) why(slot, now time.Time) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	clock := func(t time.Time) string { return t.In(slot.Location()).Format(reply.TimeLayout) }
	switch {
	case slot.Before(l.start):
		return "alsbot started later, at " + clock(l.start)
	case l.failed != nil:
		return fmt.Sprintf("alsbot couldn't record it (%v)", l.failed)
	}
	return "alsbot only got to it at " + clock(now) + ": its host was suspended or busy, or its clock was set forward"
}

// reportMissed tells the schedule's channel about a slot that should have run and didn't. A missed slot is also sent to the
// notification targets outside Slack.
func (sc *Scheduler) reportMissed(tx store.Tx, s config.Schedule, zone *time.Location, row runs.Slot, paused bool, n int) error {
	if row.Outcome == runs.SlotRan || paused || row.Frozen {
		return nil
	}
	text := MissedText(row, s.Key(), zone, n-1)
	err := runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: s.Cluster, Origin: runs.Origin{Channel: s.Channel}, Text: text})
	if row.Outcome == runs.SlotMissed {
		err = errors.Join(err, runs.Notify(tx, runs.Notification{Cluster: s.Cluster, Text: text},
			sc.Config.Notified(config.OnMissed, s.Cluster)...))
	}
	return err
}

// MissedText says that a slot didn't run, why, and what to type. n is the number of missed slots before it.
func MissedText(row runs.Slot, name string, zone *time.Location, n int) string {
	how := "missed its run"
	if row.Outcome == runs.SlotSkipped {
		how = "skipped its run"
	}

	text := fmt.Sprintf("Schedule %s %s at %s: %s. ", name, how, row.At.In(zone).Format(reply.TimeLayout), row.Why)
	if row.Frozen {
		return text
	}

	if n > 0 && row.Outcome == runs.SlotMissed {
		text += fmt.Sprintf("Earlier missed runs: %d. ", n)
	}
	return text + "To run it now, type `schedule run " + name + "`."
}
