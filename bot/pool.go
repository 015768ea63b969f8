package bot

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/bot/internal/grace"
	"alsbot/bot/internal/inbox"
	"alsbot/jobs/reply"
)

const (
	workers    = 64   // deliveries handled at the same time: the store commits them together
	maxWaiting = 1024 // deliveries that wait; the next person is told to try again
)

// accept has a delivery handled, and acknowledged once. If too many wait, it answers a command with that,
// and reports false for anything else.
func (b *Bot) accept(ctx context.Context, d inbox.Delivery, ack inbox.Ack) bool {
	d.Received = time.Now()
	var acked atomic.Bool
	once := func(payload json.RawMessage) bool { return !acked.Swap(true) && ack(payload) }
	job := func(ctx context.Context) { b.handle(ctx, d, once) }
	if d.Kind != inbox.KindCommand { // it waits for Slack, to look up rights and to answer; a command only for the store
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

// run works until ctx ends. It then finishes the deliveries that it has taken,
// for at most shutdownGrace.
func (p pool) run(ctx context.Context) error {
	long, cancel := grace.Extend(ctx, grace.Period)
	defer cancel()
	var g errgroup.Group
	g.SetLimit(p.size)
	for ctx.Err() == nil || len(p.queue) > 0 {
		select {
		case job := <-p.queue:
			g.Go(func() error { job(long); return nil })
		case <-ctx.Done():
		}
	}
	return g.Wait()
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
