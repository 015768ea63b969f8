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

// Respond answers at the response URL that came with a command or a press. Only the person who typed or pressed sees the answer.
func (c *Client) Respond(ctx context.Context, responseURL string, m view.Message) error {
	if err := c.CheckResponseURL(responseURL); err != nil {
		return err
	}

	return c.send(ctx, methodRespond, m, func(ctx context.Context, m view.Message) error {
		err := slack.PostWebhookCustomHTTPContext(ctx, responseURL, c.web, Response(m, slack.ResponseTypeEphemeral))
		// Keep the URL out of the log, because anybody who has it can answer in alsbot's name.
		if urlErr, ok := errors.AsType[*url.Error](err); ok {
			return &url.Error{Op: urlErr.Op, URL: "a response URL", Err: urlErr.Err}
		}
		return err
	})
}

// Response returns m in the format of response URLs and acknowledgments. responseType is Slack's word for who sees the message.
func Response(m view.Message, responseType string) *slack.WebhookMessage {
	msg := &slack.WebhookMessage{ResponseType: responseType, Text: m.Text, Parse: "none", UnfurlLinks: new(false), UnfurlMedia: new(false)}
	if len(m.Blocks) > 0 {
		msg.Blocks = &slack.Blocks{BlockSet: m.Blocks}
	}
	return msg
}

// CheckResponseURL refuses a response URL that doesn't lead to Slack, so that a forged URL can't make alsbot call other hosts.
// It accepts hooks.slack.com, and the host of slack.api_url.
func (c *Client) CheckResponseURL(raw string) error {
	u, err := url.Parse(raw)
	if err != nil {
		return errNotSlackURL
	}

	hasHost := u.Host != "" && u.Opaque == ""
	hasExtras := u.User != nil || u.Fragment != ""
	if !hasHost || hasExtras {
		return errNotSlackURL
	}

	isSlackHook := u.Scheme == "https" && strings.EqualFold(u.Host, "hooks.slack.com")
	hasAPIScheme := u.Scheme == "https" || u.Scheme == c.base.Scheme
	isAPIHost := hasAPIScheme && strings.EqualFold(u.Host, c.base.Host)
	if isSlackHook || isAPIHost {
		return nil
	}

	return fmt.Errorf("%w: %s://%s", errNotSlackURL, u.Scheme, u.Host)
}

var errNotSlackURL = errors.New("this response URL does not lead to Slack, so it is not called")
