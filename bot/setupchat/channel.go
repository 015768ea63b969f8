package setupchat

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"alsbot/bot/slackapi"
	"alsbot/internal/text/printed"
)

var (
	errDirect     = errors.New("the line was typed in a direct message. Go to the channel that is to get alsbot's requests and alerts")
	errNotInvited = errors.New("alsbot isn't in the channel. Type `/invite @alsbot` there")
)

func (c *connection) Announce(ctx context.Context, command Command, text string) (Channel, error) {
	channel, err := c.inspect(ctx, command)
	if err != nil {
		return channel, err
	}
	_, err = c.client.Post(ctx, slackapi.MessageRef{Channel: command.Channel}, c.render.Text(text))
	return channel, c.explainChannel(err)
}

// inspect finds out about a command's channel without posting. The scopes for that are optional.
func (c *connection) inspect(ctx context.Context, command Command) (Channel, error) {
	name := command.ChannelName
	if strings.HasPrefix(command.Channel, "D") || strings.HasPrefix(name, "mpdm-") {
		return Channel{}, errDirect
	}

	if name == "privategroup" { // Slack may send this word in the place of a private channel's name.
		name = ""
	}

	warning := ""
	info, err := c.client.ChannelInfo(ctx, command.Channel)
	switch {
	case slackapi.Classify(err).Code == "missing_scope":
		if c.app.PostsUninvited { // Otherwise the post proves that the bot is a member.
			warning = "Slack doesn't say whether alsbot is in the channel. To make sure, type `/invite @alsbot` there."
		}
	case err != nil:
		return Channel{}, c.explainChannel(err)
	case !info.IsMember:
		return Channel{}, errNotInvited
	default:
		name = info.Name
		if info.IsExtShared || info.IsPendingExtShared {
			warning = "The channel is shared with another organization, whose people will read everything that alsbot posts there."
		}
	}

	return Channel{Name: printed.Printable(cmp.Or(name, command.Channel), 80), Warning: warning}, nil
}

// explainChannel explains the error of a call about a channel that is known to exist. It accepts nil.
func (c *connection) explainChannel(err error) error {
	switch t := slackapi.Classify(err); {
	case err == nil:
		return nil
	case t.Code == "not_in_channel", t.Code == "channel_not_found":
		return errNotInvited
	case t.Scope() == slackapi.ScopeChannel:
		return errors.New(slackapi.Advice(t.Code))
	}
	return c.failed(err)
}
