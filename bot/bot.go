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
	"log/slog"
	"net/http"

	"golang.org/x/sync/errgroup"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

// engine has the methods of jobs.Engine that the bot calls; their contract is
// there.
type engine interface {
	outboxEngine
	Ask(ctx context.Context, a reply.Ask) (reply.Answer, error)
	Decide(ctx context.Context, run string, approve bool, why string, by runs.Principal) (reply.Answer, error)
	MayDecide(ctx context.Context, run string, approve bool, by runs.Principal) (runs.Run, reply.Answer, error)
	Visible(ctx context.Context, by runs.Principal, id string) (runs.Run, *runs.Approval, error)
	Refused(ctx context.Context, f runs.Refusal) error
	Commands() als.Catalogue
	Form(ctx context.Context, by runs.Principal, req als.Request, channel string) (reply.Form, error)
	Preview(ctx context.Context, by runs.Principal, text, channel string) (reply.Preview, error)
	Share(ctx context.Context, run string, by runs.Principal) (reply.Answer, error)
	Home(ctx context.Context, by runs.Principal) (reply.Home, error)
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
	cfg    *config.Config
	client *Client
	engine engine
	st     store.Store
	log    *slog.Logger
	render renderer
	health health
	timing timing
}

// New returns a bot that has started nothing yet.
func New(cfg *config.Config, client *Client, engine engine, st store.Store, log *slog.Logger) *Bot {
	s := &services{
		cfg: cfg, client: client, engine: engine, st: st, log: log,
		render: renderer{cleaner: client.cleaner, slash: cfg.Slack.Command},
		timing: defaultTiming(),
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
	return b.run(ctx, b.listener().run)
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
func (b *Bot) Deliveries() http.Handler { return b.listener().routes() }

func (b *Bot) listener() listener {
	return listener{cfg: b.cfg, client: b.client, log: b.log, health: &b.health, timing: b.timing, accept: b.accept}
}

func (b *Bot) sender() *sender {
	return newSender(senderOptions{
		Config: b.cfg, Client: b.client, Engine: b.engine, Store: b.st, Log: b.log, Renderer: b.render, Health: &b.health,
		RetryFirst: b.timing.retryFirst,
	})
}

// run runs the parts of the bot. receive is the part that takes Slack's deliveries.
func (b *Bot) run(ctx context.Context, receive func(context.Context) error) error {
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error { b.client.identify(gctx, b.timing.retryFirst, b.health.identity); return nil })
	g.Go(func() error { return b.quick.run(gctx) })
	g.Go(func() error { return b.slow.run(gctx) })
	g.Go(func() error { return b.sender().run(gctx) })
	g.Go(func() error { return b.homes.refreshHomes(gctx) })
	g.Go(func() error { return receive(gctx) })
	return g.Wait()
}

// Ready returns nil if Slack can reach the bot, else the reason why not.
func (b *Bot) Ready() error { return b.health.ready() }

// Posts returns nil unless a channel of a cluster has refused the last message: nobody there hears
// of anything then, and takes that for good news. Nor does anybody until Slack has answered once,
// or if another program gets what people type.
func (b *Bot) Posts() (bad error) {
	if !b.client.hasIdentity() {
		return errors.New("Slack hasn't answered alsbot yet, so alsbot refuses all commands") //nolint:staticcheck // a name begins it
	}
	if b.client.isOrgWide() {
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
func (b *Bot) Away() bool { return !b.client.hasIdentity() || b.health.away() }
