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

// Announce posts a text in the channel of a command, and describes that channel. It fails if alsbot can't work there.
func (c *connection) Announce(ctx context.Context, command Command, text string) (Channel, error) {
	channel, err := c.inspect(ctx, command)
	if err != nil {
		return channel, err
	}
	_, err = c.client.Post(ctx, slackapi.MessageRef{Channel: command.Channel}, c.render.Text(text))
	return channel, c.explainChannel(err)
}

// inspect checks during `alsbot setup` that alsbot can work in the channel where a command was typed. It returns the channel's name and any
// warning, and posts nothing. The app's scopes for reading a channel are optional. Without them, inspect relies on what the command says.
func (c *connection) inspect(ctx context.Context, command Command) (Channel, error) {
	const maxNameLength = 80

	// In Slack, the ID of a direct conversation begins with D, and the name of one among several people with "mpdm-".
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
		if c.app.PostsUninvited { // The app may post in channels without being a member, so a later post proves nothing.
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

	return Channel{Name: printed.Printable(cmp.Or(name, command.Channel), maxNameLength), Warning: warning}, nil
}

// explainChannel explains the error of a call about a channel that is known to exist. It accepts nil.
func (c *connection) explainChannel(err error) error {
	if err == nil {
		return nil
	}

	failure := slackapi.Classify(err)
	// The channel exists, so Slack doesn't find it only if alsbot isn't a member.
	if failure.Code == "not_in_channel" || failure.Code == "channel_not_found" {
		return errNotInvited
	}
	if failure.Scope() == slackapi.ScopeChannel {
		return errors.New(slackapi.Advice(failure.Code))
	}

	return c.requestError(err)
}
