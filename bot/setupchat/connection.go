// Package setupchat is the connection to Slack during `alsbot setup`, when there is no config, store or engine yet.
package setupchat

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"alsbot/bot/grace"
	"alsbot/bot/inbox"
	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/config"
)

// maxWaiting is how many commands may wait for their answers. For any further command, Slack shows the person that it failed.
const maxWaiting = 32

// connection implements Workspace.
type connection struct {
	client   *slackapi.Client
	render   view.Renderer
	app      slackapi.NewApp
	health   slackapi.Health
	commands chan Command
	seen     sync.Map // contains the keys of the deliveries so far, and the IDs of the people who got a hint
	stop     context.CancelFunc
	work     sync.WaitGroup
}

// Open checks the tokens, connects to Slack, and returns once commands can arrive. The connection outlasts ctx, until it is closed.
func Open(ctx context.Context, cfg config.Slack) (Workspace, error) {
	log := slog.New(slog.DiscardHandler)
	client, err := slackapi.Dial(cfg, log)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, 2*slackapi.CallLimit)
	defer cancel()

	app, err := client.CheckNewApp(ctx, cfg)
	if err != nil {
		return nil, err
	}

	listenCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	c := &connection{
		client:   client,
		render:   view.Renderer{Cleaner: client.Cleaner, Slash: cfg.Command},
		app:      app,
		commands: make(chan Command, maxWaiting),
		stop:     stop,
	}
	listener := inbox.Listener{
		Config: &config.Config{Slack: cfg},
		Client: client,
		Log:    log,
		Health: &c.health,
		Timing: inbox.DefaultTiming(),
		Accept: c.accept,
	}
	c.work.Go(func() { _ = listener.Run(listenCtx) }) // Only HTTP mode can fail.

	if err := c.awaitReady(ctx); err != nil {
		c.Close()
		return nil, fmt.Errorf("%w. Check that this host reaches wss-primary.slack.com", err)
	}

	return c, nil
}

// awaitReady waits until commands can arrive. If ctx ends first, it returns the reason why they can't.
func (c *connection) awaitReady(ctx context.Context) error {
	const pollInterval = 10 * time.Millisecond
	for {
		err := c.Ready()
		if err == nil {
			return nil
		}
		if !grace.Sleep(ctx, pollInterval) {
			return err
		}
	}
}

func (c *connection) Name() string             { return c.app.Workspace }
func (c *connection) Commands() <-chan Command { return c.commands }
func (c *connection) Ready() error             { return c.clean(c.health.Ready()) }

func (c *connection) Close() {
	c.stop()
	c.work.Wait()
}

// accept handles a delivery from Slack during `alsbot setup`. It passes a new slash command on to Commands, and returns false if too many
// commands wait. A person who mentions the bot gets one hint. accept acknowledges at once, because the look-ups for a command can take
// longer than Slack waits.
func (c *connection) accept(ctx context.Context, d inbox.Delivery, ack inbox.Ack) bool {
	command := Command{
		User:        d.User,
		Channel:     d.Channel,
		ChannelName: d.ChannelName,
		ResponseURL: d.ResponseURL,
		Slash:       d.Command,
		IsForeign:   !c.client.IsOwnWorkspace(d.Team, d.Enterprise),
	}
	command.Mentions, command.Text = d.CutMentions()

	switch {
	case d.Kind == inbox.KindCommand && c.isFirst(d.Key()):
		select {
		case c.commands <- command:
		default:
			return false
		}
	case d.Kind == inbox.KindMention && c.isFirst(d.User):
		c.work.Go(func() {
			_ = c.Answer(ctx, command, "alsbot isn't set up yet. Type the line that the terminal shows, beginning with its slash.")
		})
	}

	ack(nil)
	return true
}

// isFirst reports whether the connection sees a key for the first time, and remembers the key.
func (c *connection) isFirst(key string) bool {
	_, seen := c.seen.LoadOrStore(key, true)
	return !seen
}

// Answer shows a text only to the person who typed a command. It tries the command's response URL, then a private message in its
// channel, and then a direct message.
func (c *connection) Answer(ctx context.Context, to Command, text string) error {
	m := c.render.Text(text)
	if err := c.client.Respond(ctx, to.ResponseURL, m); err == nil {
		return nil
	}
	if err := c.client.PostEphemeral(ctx, to.Channel, to.User, m); err == nil {
		return nil
	}
	return c.clean(c.client.PostDirect(ctx, to.User, m))
}

// clean makes an error safe for a terminal. It accepts nil.
func (c *connection) clean(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(c.client.Cleaner.Line(err.Error()))
}

// requestError returns the error to show for a failed call of Slack, if the failure says nothing about the person or the channel.
func (c *connection) requestError(err error) error {
	return fmt.Errorf("a request to Slack has failed: %w. Wait a moment", c.clean(err))
}
