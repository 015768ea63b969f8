package bot

import (
	"context"
	"log/slog"
	"net/http"

	"alsbot/bot/slackapi"
	"alsbot/internal/config"
	"alsbot/internal/present/mask"
	"alsbot/jobs"
)

// Finding is the result of one check of [Client.Check].
type Finding = slackapi.Finding

// Client is the connection to a Slack workspace. It implements jobs.Directory, and is safe for concurrent use.
type Client struct{ api *slackapi.Client }

// Dial returns a client for the workspace in cfg. It sends nothing yet. The client masks the secrets of cfg, and those in
// secrets, in every text that it sends.
func Dial(cfg config.Slack, log *slog.Logger, secrets ...config.Secret) (*Client, error) {
	api, err := slackapi.Dial(cfg, log, secrets...)
	if err != nil {
		return nil, err
	}
	return &Client{api: api}, nil
}

// Check verifies that Slack accepts the tokens, grants the scopes that alsbot needs, and lets the bot into the channels that
// cfg names. It posts nothing. running says that a bot with this config may be running now.
func (c *Client) Check(ctx context.Context, cfg *config.Config, running bool) []Finding {
	return c.api.Check(ctx, cfg, running)
}

// Measure makes every request to Slack go through what wrap returns. Call it before the first request.
func (c *Client) Measure(wrap func(http.RoundTripper) http.RoundTripper) { c.api.Measure(wrap) }

// Members returns the user IDs of a user group.
func (c *Client) Members(ctx context.Context, group string, f jobs.Freshness) ([]string, error) {
	return c.api.Members(ctx, group, f)
}

// Person looks up a user by ID. If the app lacks the permission users:read, the person's standing is jobs.NotLookedUp.
func (c *Client) Person(ctx context.Context, user string, f jobs.Freshness) (jobs.Person, error) {
	return c.api.Person(ctx, user, f)
}

// Closed explains why a channel has refused the last message. It returns "" if the channel hasn't refused it.
func (c *Client) Closed(channel string) string { return c.api.Closed(channel) }

// Company returns a warning if another program uses the same Slack app, and "" otherwise.
func (c *Client) Company() string { return c.api.SharedAppWarning() }

// Clean makes text from nodes and people safe to show outside Slack, on one line.
func (c *Client) Clean(s string) string { return c.api.Cleaner.Line(s) }

// Masked makes text of several lines safe to show. It masks these secrets, and whatever looks like a secret.
func Masked(text string, secrets ...config.Secret) string {
	return mask.NewCleaner(secrets...).Text(text)
}

// LineCleaner returns a function that does what Masked does, and puts the text on one line.
func LineCleaner(secrets ...config.Secret) func(string) string {
	return mask.NewCleaner(secrets...).Line
}

// Manifest returns the manifest of the Slack app as YAML, for a slash command and a mode, which is "socket" or "http".
func Manifest(command, mode string) ([]byte, error) { return slackapi.Manifest(command, mode) }
