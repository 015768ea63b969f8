package slackapi

import (
	"context"
	"time"

	"github.com/slack-go/slack"
)

// openLimit is the time limit for opening a modal. Slack accepts a trigger for only three seconds.
const openLimit = 2 * time.Second

// OpenView opens a modal for the person whose command or press came with the trigger.
func (c *Client) OpenView(ctx context.Context, trigger string, v slack.ModalViewRequest) error {
	return c.call(ctx, methodOpen, openLimit, func(ctx context.Context) error {
		_, err := c.api.OpenViewContext(ctx, trigger, v)
		return err
	})
}

// PushView opens a modal on top of the modal from which the trigger came.
func (c *Client) PushView(ctx context.Context, trigger string, v slack.ModalViewRequest) error {
	return c.call(ctx, methodOpen, openLimit, func(ctx context.Context) error {
		_, err := c.api.PushViewContext(ctx, trigger, v)
		return err
	})
}

// UpdateView replaces a modal if it still has this hash. With an empty hash, it replaces the modal in any case.
func (c *Client) UpdateView(ctx context.Context, id, hash string, v slack.ModalViewRequest) error {
	return c.call(ctx, methodOpen, CallLimit, func(ctx context.Context) error {
		_, err := c.api.UpdateViewContext(ctx, v, "", hash, id)
		return err
	})
}

// PublishHome replaces a person's Home tab.
func (c *Client) PublishHome(ctx context.Context, user string, v slack.HomeTabViewRequest) error {
	return c.call(ctx, methodPublish, CallLimit, func(ctx context.Context) error {
		_, err := c.api.PublishViewContext(ctx, slack.PublishViewContextRequest{UserID: user, View: v})
		return err
	})
}
