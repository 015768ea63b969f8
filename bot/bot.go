// Package bot connects alsbot to Slack. It turns commands, mentions and button
// presses into calls of the engine, and sends the rows of the engine's outbox
// as messages. It decides nothing: the engine does. It stores only where each
// message is and which mentions it has answered.
//
// A delivery comes in through http.go or socket.go, is parsed in delivery.go,
// let in by gate.go and dedup.go, and handled in dispatch.go. A
// message goes out through outbox.go and send.go, looks as view_*.go and
// text.go say, and reaches Slack through post.go; slack_errors.go says what an error
// of Slack means.
package bot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"runtime/debug"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs"
	"alsbot/runs"
	"alsbot/store"
)

// engine has the methods of jobs.Engine that the bot calls; their contract is
// there.
type engine interface {
	Ask(ctx context.Context, a jobs.Ask) (jobs.Answer, error)
	Decide(ctx context.Context, run string, approve bool, why string, by runs.Principal) (jobs.Answer, error)
	MayDecide(ctx context.Context, run string, approve bool, by runs.Principal) (runs.Run, jobs.Answer, error)
	Visible(ctx context.Context, by runs.Principal, id string) (runs.Run, *runs.Approval, error)
	Load(ctx context.Context, id string) (runs.Run, *runs.Approval, error)
	Output(ctx context.Context, id string, max int) (tail []byte, size int64, err error)
	WriteOutput(ctx context.Context, id string, w io.Writer, raw bool) error
	WriteFile(ctx context.Context, id string, w io.Writer) error
	Delivered(ctx context.Context, id string)
	Waiting(ctx context.Context, id string) (string, error)
	Progress() <-chan string
	UnderWay(ctx context.Context) ([]runs.Run, error)
	Outbox(ctx context.Context, n int) ([]runs.Outgoing, error)
	OutboxChanged(ctx context.Context) <-chan struct{}
	Refused(ctx context.Context, f runs.Refusal) error
	Sent(tx store.Tx, row runs.Outgoing) error
	Commands() als.Catalogue
	Form(ctx context.Context, by runs.Principal, req als.Request, channel string) (jobs.Form, error)
	Preview(ctx context.Context, by runs.Principal, text, channel string) (jobs.Preview, error)
	Share(ctx context.Context, run string, by runs.Principal) (jobs.Answer, error)
	Home(ctx context.Context, by runs.Principal) (jobs.Home, error)
}

// Bot connects one Slack workspace to the engine. New builds it, Run starts it.
type Bot struct {
	*services
	gate    gate
	threads threads
	homes   homes
	quick   pool
	slow    pool
}

// services are what all parts of the bot work with.
type services struct {
	cfg     *config.Config
	client  *Client
	engine  engine
	st      store.Store
	log     *slog.Logger
	cleaner cleaner
	health  health
	timing  timing
}

// timing has the waits that tests shorten.
type timing struct {
	idleTimeout    time.Duration // a socket that is silent for longer is dead
	renewalOverlap time.Duration // how long a socket that Slack renews is kept beside its successor
	stagger        time.Duration // between the starts of the sockets
	ghostsGone     time.Duration // how long Slack may count sockets that are gone
	retryFirst     time.Duration // before the first retry; the waits double from there to retryMax
}

// New returns a bot that has started nothing yet.
func New(cfg *config.Config, client *Client, engine engine, st store.Store, log *slog.Logger) *Bot {
	s := &services{
		cfg: cfg, client: client, engine: engine, st: st, log: log, cleaner: client.cleaner,
		timing: timing{idleTimeout: idleTimeout, renewalOverlap: renewalOverlap, stagger: stagger, ghostsGone: ghostsGone, retryFirst: retryFirst},
	}
	return &Bot{
		services: s, gate: gate{services: s}, threads: threads{s}, homes: homes{services: s},
		quick: newPool(workers, maxWaiting), slow: newPool(workers, maxWaiting),
	}
}

// Run handles what people type and press, over Socket Mode or HTTP as
// configured, and sends what is in the outbox, until ctx ends. Errors of Slack
// don't end it; an address that it can't listen on does. At the end Run answers
// the deliveries that it has taken and finishes the messages that it is
// sending, for at most 3 seconds.
func (b *Bot) Run(ctx context.Context) error {
	if b.cfg.Slack.Mode == "http" {
		return b.run(ctx, listener{b.services, b.accept}.listen)
	}
	return b.run(ctx, b.connect)
}

// RunWithoutListening is like Run in HTTP mode, but the caller serves Deliveries.
func (b *Bot) RunWithoutListening(ctx context.Context) error {
	return b.run(ctx, func(ctx context.Context) error {
		b.health.up()
		defer b.health.down()
		<-ctx.Done()
		return nil
	})
}

// Deliveries returns the handler for the requests that Slack sends in HTTP mode.
func (b *Bot) Deliveries() http.Handler { return listener{b.services, b.accept}.routes() }

// run runs the parts of the bot. receive is the part that takes Slack's deliveries.
func (b *Bot) run(ctx context.Context, receive func(context.Context) error) error {
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error { b.client.identify(gctx, b.timing.retryFirst, b.health.identity); return nil })
	g.Go(func() error { return b.quick.run(gctx) })
	g.Go(func() error { return b.slow.run(gctx) })
	g.Go(func() error { return newSender(b.services).run(gctx) })
	g.Go(func() error { return b.homes.refreshHomes(gctx) })
	g.Go(func() error {
		messageIndex{st: b.st, engine: b.engine}.sweepDaily(gctx, func(err error) { b.log.Error("deleting the message records of old runs", "error", err) })
		return nil
	})
	g.Go(func() error { return receive(gctx) })
	return g.Wait()
}

// Ready returns nil if Slack can reach the bot, else the reason why not.
func (b *Bot) Ready() error { return b.health.ready() }

// Posts returns nil unless a channel of a cluster has refused the last message: nobody there hears
// of anything then, and takes that for good news. Nor does anybody until Slack has answered once,
// or if another program gets what people type.
func (b *Bot) Posts() (bad error) {
	if b.client.self.Load() == nil {
		return errors.New("Slack hasn't answered alsbot yet, so alsbot refuses all commands") //nolint:staticcheck // a name begins it
	}
	if orgWide(b.client.self.Load()) {
		return errOrgWide
	}
	if company := b.client.Company(); company != "" {
		bad = errors.New(company)
	}
	for _, c := range b.cfg.Clusters {
		for _, channel := range b.cfg.ChannelsOf(c) {
			if closed := b.client.Closed(channel); closed != "" {
				bad = errors.Join(bad, fmt.Errorf("@%s's %s", c.Name, closed))
			}
		}
	}
	return bad
}

// Away reports whether nothing can be said in Slack now, as far as is known. Until Slack has
// answered once, it is away: alsbot may have started during an outage.
func (b *Bot) Away() bool { return b.client.self.Load() == nil || b.health.away() }

// shutdownGrace is how long work in progress may take after ctx has ended.
const shutdownGrace = 3 * time.Second

// withGrace returns a context that outlives ctx by d, so that work in progress
// can finish.
func withGrace(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	long, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		t := time.AfterFunc(d, cancel)
		context.AfterFunc(long, func() { t.Stop() })
	})
	return long, func() { stop(); cancel() }
}

// recovered logs a panic with its stack and returns it as an error.
func (s *services) recovered(doing string, p any) error {
	s.log.Error("panic while "+doing, "panic", p, "stack", string(debug.Stack()))
	return fmt.Errorf("panic while %s: %v", doing, p)
}
