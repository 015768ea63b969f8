package slackapi

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/view"
)

// Respond answers at the URL that came with a command or a press. Only the
// person sees it.
func (c *Client) Respond(ctx context.Context, to string, m view.Message) error {
	if err := c.CheckResponseURL(to); err != nil {
		return err
	}

	return c.send(ctx, methodRespond, m, func(ctx context.Context, m view.Message) error {
		err := slack.PostWebhookCustomHTTPContext(ctx, to, c.web, Response(m, slack.ResponseTypeEphemeral))
		// Keep the URL out of the log, because anybody who has it can answer in alsbot's name.
		if failed, ok := errors.AsType[*url.Error](err); ok {
			return &url.Error{Op: failed.Op, URL: "a response URL", Err: failed.Err}
		}
		return err
	})
}

// Response returns m in the format of response URLs and acknowledgements. as says who sees the message.
func Response(m view.Message, as string) *slack.WebhookMessage {
	msg := &slack.WebhookMessage{ResponseType: as, Text: m.Text, Parse: "none", UnfurlLinks: new(false), UnfurlMedia: new(false)}
	if len(m.Blocks) > 0 {
		msg.Blocks = &slack.Blocks{BlockSet: m.Blocks}
	}
	return msg
}

// CheckResponseURL refuses a response URL that doesn't lead to Slack, so that a forged one can't make alsbot call other hosts.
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
