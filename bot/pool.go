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
	maxWaiting = 1024 // If this many deliveries are waiting, the next person is asked to try again.
)

// accept queues a delivery from Slack for a worker, and makes sure that it is acknowledged at most once. If too many deliveries are
// waiting, the sender of a slash command gets the answer that alsbot is busy. For any other kind of delivery, accept then returns false.
func (b *Bot) accept(ctx context.Context, d inbox.Delivery, ack inbox.Ack) bool {
	d.Received = time.Now()
	var acked atomic.Bool
	ackOnce := func(payload json.RawMessage) bool {
		wasAcked := acked.Swap(true)
		return !wasAcked && ack(payload)
	}
	job := func(ctx context.Context) { b.handle(ctx, d, ackOnce) }

	// Slash commands wait only for the store. Other deliveries also wait for calls of Slack, so they have their own pool.
	if d.Kind != inbox.KindCommand {
		return b.others.submit(job)
	}
	if !b.commands.submit(job) {
		b.answer(ctx, inbox.Delivery{Kind: inbox.KindCommand}, ackOnce, reply.Answer{Bad: true, Text: inbox.TextBusy})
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

// run handles deliveries until ctx ends. It then finishes the deliveries that it accepted, for at most grace.Period.
func (p pool) run(ctx context.Context) error {
	jobCtx, cancel := grace.Extend(ctx, grace.Period)
	defer cancel()

	var wg sync.WaitGroup
	for range p.size { // The goroutines stay, because a new one would have to grow its stack for each delivery.
		wg.Go(func() { p.work(ctx, jobCtx) })
	}

	wg.Wait()
	return nil
}

// work runs the jobs of the queue until ctx has ended and the queue is empty. The jobs get jobCtx, which ends later than ctx.
func (p pool) work(ctx, jobCtx context.Context) {
	for ctx.Err() == nil || len(p.queue) > 0 {
		select {
		case job := <-p.queue:
			job(jobCtx)
			// With a backlog, no worker ever blocks, and Go would give each of them 10 ms in turn. Everything else in the
			// process, such as the answer to /healthz, would wait for all of them.
			runtime.Gosched()
		case <-ctx.Done():
		}
	}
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
