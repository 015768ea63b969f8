// Package bot connects a Slack workspace to the engine. It turns commands, mentions and button presses into calls of the
// engine, and posts what the engine has put into its outbox. All decisions are the engine's. The bot stores only where each
// message is, which mentions it has answered, and what each schedule has posted last.
//
// This package decides what a delivery from Slack means: filter.go and dedup.go admit it, and dispatch.go handles it. The
// rest is in the packages below it:
//
//   - inbox receives and parses deliveries, over Socket Mode or HTTP.
//   - outbox sends the rows of the engine's outbox as messages.
//   - setupchat is the connection during `alsbot setup`.
//   - slackapi calls Slack and classifies its errors.
//   - view renders messages, modals and the Home tab.
//   - label writes the labels of the buttons that stand for commands.
//   - action has the IDs of buttons and modals, and the commands behind the buttons.
//   - phrase cuts text to the lengths that Slack allows.
//   - grace lets goroutines wait and finish their work during a shutdown.
package bot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"

	"golang.org/x/sync/errgroup"

	"alsbot/bot/inbox"
	"alsbot/bot/outbox"
	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// engine has the methods of jobs.Engine that the bot calls. They are documented there.
type engine interface {
	outbox.Engine
	Ask(ctx context.Context, a reply.Ask) (reply.Answer, error)
	Decide(ctx context.Context, run string, approve bool, why string, by runs.Principal) (reply.Answer, error)
	MayDecide(ctx context.Context, run string, approve bool, by runs.Principal) (runs.Run, reply.Answer, error)
	Visible(ctx context.Context, by runs.Principal, id string) (runs.Run, *runs.Approval, error)
	Refused(ctx context.Context, f runs.Refusal) error
	Commands() model.Catalogue
	Form(ctx context.Context, by runs.Principal, req model.Request, channel string) (reply.Form, error)
	Preview(ctx context.Context, by runs.Principal, text, channel string) (reply.Preview, error)
	Share(ctx context.Context, run string, by runs.Principal) (reply.Answer, error)
	Home(ctx context.Context, by runs.Principal) (reply.Home, error)
}

// Bot connects one Slack workspace to the engine. New builds it, Run starts it.
type Bot struct {
	*services
	filter   senderFilter
	threads  threads
	homes    homeTabs
	commands pool // handles slash commands
	others   pool // handles all other deliveries
}

// services holds what the handlers of this package share.
type services struct {
	cfg    *config.Config
	client *slackapi.Client
	engine engine
	st     store.Store
	log    *slog.Logger
	render view.Renderer
	health slackapi.Health
	timing inbox.Timing
}

// New returns a bot that has started nothing yet.
func New(cfg *config.Config, client *slackapi.Client, engine engine, st store.Store, log *slog.Logger) *Bot {
	s := &services{
		cfg: cfg, client: client, engine: engine, st: st, log: log,
		render: view.Renderer{Cleaner: client.Cleaner, Slash: cfg.Slack.Command, Commands: engine.Commands()},
		timing: inbox.DefaultTiming(),
	}
	return &Bot{
		services: s, filter: senderFilter{services: s}, threads: threads{s}, homes: homeTabs{services: s},
		commands: newPool(workers, maxWaiting), others: newPool(workers, maxWaiting),
	}
}

// Run handles what people type and press, and sends what is in the outbox, until ctx ends. It receives over Socket Mode or HTTP,
// as the config says. Errors of Slack don't end it, but an address on which it can't listen does. Before it returns, it takes up
// to 3 seconds to answer the deliveries that it has accepted and to finish the messages that it is sending.
func (b *Bot) Run(ctx context.Context) error {
	return b.run(ctx, b.listener().Run)
}

// RunWithoutListening is like Run in HTTP mode, but the caller serves Deliveries.
func (b *Bot) RunWithoutListening(ctx context.Context) error {
	return b.run(ctx, func(ctx context.Context) error {
		b.health.Connected()
		defer b.health.Disconnected()
		<-ctx.Done()
		return nil
	})
}

// Deliveries returns the handler for the requests that Slack sends in HTTP mode.
func (b *Bot) Deliveries() http.Handler { return b.listener().Handler() }

func (b *Bot) listener() inbox.Listener {
	return inbox.Listener{Config: b.cfg, Client: b.client, Log: b.log, Health: &b.health, Timing: b.timing, Accept: b.accept}
}

func (b *Bot) sender() *outbox.Sender {
	return outbox.NewSender(outbox.Options{
		Config: b.cfg, Client: b.client, Engine: b.engine, Store: b.st, Log: b.log, Renderer: b.render, Health: &b.health,
		RetryFirst: b.timing.RetryFirst,
	})
}

// run runs all goroutines of the bot until ctx ends or one of them fails. receive is the function that takes commands, mentions and
// button presses from Slack.
func (b *Bot) run(ctx context.Context, receive func(context.Context) error) error {
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		b.client.Identify(gctx, b.timing.RetryFirst, b.health.SetIdentityError)
		return nil
	})
	g.Go(func() error {
		b.followTokens(gctx)
		return nil
	})
	g.Go(func() error { return b.commands.run(gctx) })
	g.Go(func() error { return b.others.run(gctx) })
	g.Go(func() error { return b.sender().Run(gctx) })
	g.Go(func() error { return b.homes.refreshHomes(gctx) })
	g.Go(func() error { return receive(gctx) })
	return g.Wait()
}

// Ready returns nil if Slack can reach the bot, and otherwise the reason why it can't.
func (b *Bot) Ready() error { return cmp.Or(b.health.Ready(), b.client.Outages.Refusal()) }

// Posts returns nil if the bot's messages reach people. Otherwise people would miss messages and assume that all is fine, and
// Posts returns the reasons: Slack hasn't answered yet, the app is installed for a whole organization, another program uses the
// same Slack app, or a cluster's channel refused the last message.
func (b *Bot) Posts() error {
	if !b.client.HasIdentity() {
		return errors.New("Slack hasn't answered alsbot yet, so alsbot refuses all commands") //nolint:staticcheck // a name begins it
	}
	if b.client.IsOrgWide() {
		return slackapi.ErrOrgWide
	}

	var problems error // The admin sees all of them at once.
	if warning := b.client.SharedAppWarning(); warning != "" {
		problems = errors.New(warning)
	}

	for _, c := range b.cfg.Clusters {
		for _, channel := range b.cfg.ChannelsOf(c) {
			if reason := b.client.Closed(channel); reason != "" {
				problems = errors.Join(problems, fmt.Errorf("@%s's %s", c.Name, reason))
			}
		}
	}

	return problems
}

// Away reports whether Slack is known to be unreachable. It also reports true until Slack has answered once, because alsbot may
// have started during an outage.
func (b *Bot) Away() bool {
	return !b.client.HasIdentity() || b.health.Away() || b.client.Outages.Refusal() != nil
}
