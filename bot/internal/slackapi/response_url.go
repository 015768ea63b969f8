package slackapi

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/internal/view"
)

// Respond answers at the URL that came with a command or a press. Only the
// person sees it.
func (c *Client) Respond(ctx context.Context, to string, m view.Message) error {
	if err := c.CheckResponseURL(to); err != nil {
		return err
	}
	return c.send(ctx, methodRespond, m, func(ctx context.Context, m view.Message) error {
		err := slack.PostWebhookCustomHTTPContext(ctx, to, c.web, Response(m, slack.ResponseTypeEphemeral))
		if failed, ok := errors.AsType[*url.Error](err); ok { // the log must not have the URL: it lets anyone answer
			return &url.Error{Op: failed.Op, URL: "a response URL", Err: failed.Err}
		}
		return err
	})
}

// Response returns m as a response URL and an acknowledgement take it.
func Response(m view.Message, as string) *slack.WebhookMessage {
	msg := &slack.WebhookMessage{ResponseType: as, Text: m.Text, Parse: "none", UnfurlLinks: new(false), UnfurlMedia: new(false)}
	if len(m.Blocks) > 0 {
		msg.Blocks = &slack.Blocks{BlockSet: m.Blocks}
	}
	return msg
}

// CheckResponseURL refuses response URLs that don't lead to Slack: a forged one
// must not make alsbot call other hosts.
func (c *Client) CheckResponseURL(raw string) error {
	u, err := url.Parse(raw)
	switch {
	case err != nil || u.Host == "" || u.Opaque != "":
		return errNotSlackURL
	case u.User != nil || u.Fragment != "":
		return errNotSlackURL
	case u.Scheme == "https" && strings.EqualFold(u.Host, "hooks.slack.com"):
		return nil
	case (u.Scheme == "https" || u.Scheme == c.base.Scheme) && strings.EqualFold(u.Host, c.base.Host):
		return nil
	}
	return fmt.Errorf("%w: %s://%s", errNotSlackURL, u.Scheme, u.Host)
}

var errNotSlackURL = errors.New("this response URL does not lead to Slack, so it is not called")
