package bot

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"alsbot/bot/internal/action"
	"alsbot/bot/internal/inbox"
	"alsbot/bot/internal/view"
	"alsbot/store"
)

// dedup remembers deliveries, so that a press or a mention that Slack delivers
// twice is answered once. It doesn't cover commands: the engine gives them the
// same answer again.
type dedup struct {
	mu    sync.Mutex
	seen  map[string]time.Time
	swept time.Time
}

const (
	dedupFor        = 10 * time.Minute
	mentionsKeptFor = 24 * time.Hour
	doubleClick     = 2 * time.Second // two presses of a button that begins a run are one
)

// mentions is the bot's bucket of answered mentions, with the message's time
// first in the key.
var mentions = store.Bucket[bool]{Name: "mentions"}

// isNew reports whether a delivery arrives for the first time.
func (g *senderFilter) isNew(ctx context.Context, d inbox.Delivery) bool {
	switch d.Kind {
	case inbox.KindPress:
		if action.StartsRun(d.Action) && !g.dedup.firstWithin(doubleClick, strings.Join([]string{d.User, d.Action, d.Value}, " "), time.Now()) {
			return false
		}
		return g.dedup.firstTime(d.Key(), time.Now())
	case inbox.KindMention:
		return g.dedup.firstTime(d.Key(), time.Now()) && !g.mentionSeen(ctx, d)
	case inbox.KindDecision: // a modal comes again until its name is right
	case inbox.KindIgnored, inbox.KindCommand, inbox.KindForm, inbox.KindHome, inbox.KindSuggest: // the engine recognizes a repeated command
	}
	return true
}

// firstTime reports whether a key is new, and remembers it.
func (d *dedup) firstTime(key string, now time.Time) bool { return d.firstWithin(dedupFor, key, now) }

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

// mentionSeen reports whether a mention was answered before. Slack repeats a
// mention for minutes, also to the next process. If the store fails, the
// mention counts as new: the person gets an answer.
func (g *senderFilter) mentionSeen(ctx context.Context, d inbox.Delivery) (known bool) {
	if err := g.st.View(ctx, func(tx store.Tx) (err error) {
		_, known, err = mentions.Get(tx, mentionKey(d))
		return err
	}); err != nil {
		g.log.Error("looking up a mention", "error", err)
	}
	return known
}

// recordMention stores that the engine has taken a mention. Storing it earlier
// would lose a mention after a crash: Slack delivers it again, and it would
// count as answered.
func (g *senderFilter) recordMention(ctx context.Context, d inbox.Delivery) {
	if err := g.st.Update(ctx, func(tx store.Tx) error {
		if err := deleteOldMentions(tx, time.Now().Add(-mentionsKeptFor)); err != nil {
			return err
		}
		return mentions.Put(tx, mentionKey(d), true)
	}); err != nil {
		g.log.Error("noting a mention", "error", err)
	}
}

// mentionKey returns the mention's key in the store, which sorts by time.
func mentionKey(d inbox.Delivery) string { return view.Shorten(d.TS, 20) + " " + d.Key() }

// deleteOldMentions deletes up to 20 mentions that were written before a time.
func deleteOldMentions(tx store.Tx, before time.Time) error {
	var old []string
	limit := before.Unix()
	if err := mentions.Scan(tx, store.Range{}, func(key string, _ bool) bool {
		if unixSeconds(key) >= limit {
			return false
		}
		old = append(old, key)
		return len(old) < 20
	}); err != nil {
		return err
	}
	var err error
	for _, key := range old {
		err = errors.Join(err, mentions.Delete(tx, key))
	}
	return err
}

// unixSeconds returns the whole seconds of a Slack timestamp.
func unixSeconds(ts string) int64 {
	whole, _, _ := strings.Cut(ts, ".")
	n, _ := strconv.ParseInt(whole, 10, 64) // what is no time counts as long ago
	return n
}
