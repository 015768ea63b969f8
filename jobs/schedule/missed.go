package schedule

import (
	"fmt"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// missExplainer returns a clause that says why a slot, which is found late at now, was missed.
type missExplainer func(slot, now time.Time) string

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

// record stores the result of a check at now.
func (c *slotChecks) record(now time.Time, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failed = err
	if err == nil {
		c.last = now.Round(0)
	}
}

// lastGood returns the time of the last check that went well.
func (c *slotChecks) lastGood() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// whyMissed returns a clause that says why alsbot missed the scheduled time slot, which it noticed only at now. Times are in slot's zone.
func (c *slotChecks) whyMissed(slot, now time.Time) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	clock := func(t time.Time) string { return t.In(slot.Location()).Format(reply.TimeLayout) }

	switch {
	case slot.Before(c.start):
		return "alsbot started later, at " + clock(c.start)
	case c.failed != nil:
		return fmt.Sprintf("alsbot couldn't record it (%v)", c.failed)
	}
	return "alsbot only got to it at " + clock(now) + ": its host was suspended or busy, or its clock was set forward"
}

// reportMissed notifies a schedule's channel that a scheduled time was skipped or missed, unless a pause or a freeze explains that.
// row is the record of that time. A missed time is also sent to the notification targets outside Slack.
// earlierSlots counts the scheduled times before it that didn't run either.
func (sc *Scheduler) reportMissed(tx store.Tx, s config.Schedule, zone *time.Location, row runs.Slot, isPaused bool,
	earlierSlots int) error {
	if row.Outcome == runs.SlotRan || isPaused || row.Frozen {
		return nil
	}

	text := MissedText(row, s.Key(), zone, earlierSlots)
	message := runs.Outgoing{Kind: runs.PostChannel, Cluster: s.Cluster, Origin: runs.Origin{Channel: s.Channel}, Text: text}
	if err := runs.Post(tx, message); err != nil {
		return err
	}
	if row.Outcome != runs.SlotMissed {
		return nil
	}

	targets := sc.Config.Notified(config.OnMissed, s.Cluster)
	return runs.Notify(tx, runs.Notification{Cluster: s.Cluster, Text: text}, targets...)
}

// MissedText says that the schedule with a name didn't run at the time in row, why, and what to type. n is the number of times that it
// missed just before.
func MissedText(row runs.Slot, name string, zone *time.Location, n int) string {
	how := "missed its run"
	if row.Outcome == runs.SlotSkipped {
		how = "skipped its run"
	}

	text := fmt.Sprintf("Schedule %s %s at %s: %s. ", name, how, row.At.In(zone).Format(reply.TimeLayout), row.Why)
	// During a freeze, there is no advice to run it by hand.
	if row.Frozen {
		return text
	}

	if n > 0 && row.Outcome == runs.SlotMissed {
		text += fmt.Sprintf("Earlier missed runs: %d. ", n)
	}
	return text + "To run it now, type `schedule run " + name + "`."
}
