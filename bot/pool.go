package bot

import (
	"context"
	"encoding/json"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"alsbot/bot/grace"
	"alsbot/bot/inbox"
	"alsbot/jobs/reply"
)

const (
	workers    = 64   // This many deliveries are handled at once, so the store can commit them together.
	maxWaiting = 1024 // If this many deliveries are waiting, the next person is told to try again.
)

// accept queues a delivery, and makes sure that it is acknowledged at most once. If too many deliveries are waiting, it tells the
// sender of a slash command so, and returns false for any other kind.
func (b *Bot) accept(ctx context.Context, d inbox.Delivery, ack inbox.Ack) bool {
	d.Received = time.Now()
	var acked atomic.Bool
	once := func(payload json.RawMessage) bool { return !acked.Swap(true) && ack(payload) }
	job := func(ctx context.Context) { b.handle(ctx, d, once) }

	// Slash commands wait only for the store. Other deliveries also wait for calls of Slack, so they have their own pool.
	if d.Kind != inbox.KindCommand {
		return b.others.submit(job)
	}
	if !b.commands.submit(job) {
		b.answer(ctx, inbox.Delivery{Kind: inbox.KindCommand}, once, reply.Answer{Bad: true, Text: inbox.TextBusy})
	}

	return true
}

// pool handles deliveries in a limited number of goroutines.
type pool struct {
	size  int
	queue chan func(context.Context)
}

func newPool(size, backlog int) pool {
	return pool{size: size, queue: make(chan func(context.Context), backlog)}
}

// run handles deliveries until ctx ends. It then finishes those that it has accepted, for at most grace.Period.
func (p pool) run(ctx context.Context) error {
	long, cancel := grace.Extend(ctx, grace.Period)
	defer cancel()

	var all sync.WaitGroup
	for range p.size { // The goroutines stay, because a new one would have to grow its stack for each delivery.
		all.Go(func() {
			for ctx.Err() == nil || len(p.queue) > 0 {
				select {
				case job := <-p.queue:
					job(long)
					// With a backlog, no worker ever blocks, and Go would give each of them 10 ms in turn. Everything else in the
					// process, such as the answer to /healthz, would wait for all of them.
					runtime.Gosched()
				case <-ctx.Done():
				}
			}
		})
	}

	all.Wait()
	return nil
}

// submit hands a delivery to the pool. It returns false if too many wait.
func (p pool) submit(job func(context.Context)) bool {
	select {
	case p.queue <- job:
		return true
	default:
		return false
	}
}
