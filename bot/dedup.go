package bot

import (
	"context"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"alsbot/bot/action"
	"alsbot/bot/inbox"
	"alsbot/bot/phrase"
	"alsbot/store"
)

// dedup remembers deliveries, so that a press or a mention that Slack delivers twice is answered once. Slash commands don't need
// it, because the engine recognizes a repeated command.
type dedup struct {
	mu    sync.Mutex
	seen  map[string]time.Time // when each key last counted as new
	swept time.Time            // when old keys were last deleted
}

const (
	dedupFor        = 10 * time.Minute
	mentionsKeptFor = 24 * time.Hour
	doubleClick     = 2 * time.Second // Two presses within this time start only one run.
)

// mentions is the bucket of answered mentions. Its keys begin with the time of the message.
var mentions = store.Bucket[bool]{Name: "mentions"}

// isNew reports whether a button press or a mention arrives for the first time, and remembers it. Slack may deliver the same event
// twice. A double click on a button that starts a run counts as a repetition too. All other kinds of deliveries count as new.
func (f *senderFilter) isNew(ctx context.Context, d inbox.Delivery) bool {
	switch d.Kind {
	case inbox.KindPress:
		if action.StartsRun(d.Action) {
			clickKey := strings.Join([]string{d.User, d.Action, d.Value}, " ")
			isDoubleClick := !f.dedup.firstWithin(doubleClick, clickKey, time.Now())
			if isDoubleClick {
				return false
			}
		}
		return f.dedup.firstTime(d.Key(), time.Now())
	case inbox.KindMention:
		return f.dedup.firstTime(d.Key(), time.Now()) && !f.mentionSeen(ctx, d)
	case inbox.KindDecision:
		// A modal is submitted again until the name in it is right, so submitDecision checks for repetitions.
	case inbox.KindIgnored, inbox.KindCommand, inbox.KindForm, inbox.KindHome, inbox.KindSuggest:
		// Repeating these does no harm, or the engine recognizes the repetition.
	}

	return true
}

// firstTime reports whether a key is new, and remembers it.
func (d *dedup) firstTime(key string, now time.Time) bool { return d.firstWithin(dedupFor, key, now) }

// firstWithin reports whether a key is new, and remembers a new key. A key that was remembered at least limit ago counts as new
// again. limit must not exceed dedupFor, because older keys are deleted.
func (d *dedup) firstWithin(limit time.Duration, key string, now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.seen == nil {
		d.seen = make(map[string]time.Time)
	}

	if now.Sub(d.swept) > time.Minute {
		maps.DeleteFunc(d.seen, func(_ string, at time.Time) bool { return now.Sub(at) > dedupFor })
		d.swept = now
	}

	if at, ok := d.seen[key]; ok && now.Sub(at) < limit {
		return false
	}

	d.seen[key] = now
	return true
}

// mentionSeen reports whether a mention was answered before. Slack repeats a mention for minutes, even after a restart of alsbot.
// If the store fails, the mention counts as new, so that the person gets an answer.
func (f *senderFilter) mentionSeen(ctx context.Context, d inbox.Delivery) (known bool) {
	err := f.st.View(ctx, func(tx store.Tx) (err error) {
		_, known, err = mentions.Get(tx, mentionKey(d))
		return err
	})
	if err != nil {
		f.log.Error("looking up a mention", "error", err)
	}

	return known
}

// recordMention records a mention after the engine accepted it. Recording it earlier could lose it in a crash: Slack would
// deliver it again, but it would count as answered.
func (f *senderFilter) recordMention(ctx context.Context, d inbox.Delivery) {
	err := f.st.Update(ctx, func(tx store.Tx) error {
		if err := deleteOldMentions(tx, time.Now().Add(-mentionsKeptFor)); err != nil {
			return err
		}
		return mentions.Put(tx, mentionKey(d), true)
	})
	if err != nil {
		f.log.Error("noting a mention", "error", err)
	}
}

// mentionKey returns the mention's key in the store, which sorts by time.
func mentionKey(d inbox.Delivery) string {
	const maxTimestampLength = 20
	return phrase.Shorten(d.TS, maxTimestampLength) + " " + d.Key()
}

// deleteOldMentions deletes up to 20 mentions that were written before a time.
func deleteOldMentions(tx store.Tx, before time.Time) error {
	const maxDeleted = 20

	var oldKeys []string
	cutoff := before.Unix()
	err := mentions.Scan(tx, store.Range{}, func(key string, _ bool) bool {
		if unixSeconds(key) >= cutoff { // The keys are sorted by time, so the remaining mentions are newer.
			return false
		}
		oldKeys = append(oldKeys, key)
		// Returning false ends the scan.
		return len(oldKeys) < maxDeleted
	})
	if err != nil {
		return err
	}

	for _, key := range oldKeys {
		if err := mentions.Delete(tx, key); err != nil {
			return err
		}
	}

	return nil
}

// unixSeconds returns the whole seconds of a Slack timestamp.
func unixSeconds(ts string) int64 {
	whole, _, _ := strings.Cut(ts, ".")
	n, _ := strconv.ParseInt(whole, 10, 64) // An invalid timestamp gives 0, which counts as long ago.
	return n
}
