package slackapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/grace"
	"alsbot/bot/view"
)

// MessageRef is the location of a message: a channel and a timestamp. It is stored as JSON.
type MessageRef struct {
	Channel string `json:"channel"`
	TS      string `json:"ts,omitempty"`
	// Refused is Slack's error code if nothing could be posted there.
	Refused string `json:"refused,omitempty"`
}

// options returns the options with which every message is sent: links aren't unfurled, and the text isn't parsed. The list of
// blocks is sent even if it is empty, because an update without it would keep the old blocks and their buttons.
func options(m view.Message) []slack.MsgOption {
	blocks := m.Blocks
	if blocks == nil {
		blocks = []slack.Block{}
	}

	opts := []slack.MsgOption{
		slack.MsgOptionText(m.Text, false),
		slack.MsgOptionBlocks(blocks...),
		slack.MsgOptionDisableLinkUnfurl(),
		slack.MsgOptionDisableMediaUnfurl(),
		slack.MsgOptionParse(false),
	}
	// The message is about a run, whose ID goes into the message's metadata.
	if m.Run != "" {
		opts = append(opts, slack.MsgOptionMetadata(slack.SlackMetadata{
			EventType:    "alsbot",
			EventPayload: map[string]any{"run": m.Run, "kind": m.Kind},
		}))
	}

	return opts
}

// Post posts a new message. If to has a timestamp, the message is a reply in that thread. If the thread is locked or its first
// message was deleted, the message goes to the channel instead.
func (c *Client) Post(ctx context.Context, to MessageRef, m view.Message) (at MessageRef, err error) {
	err = c.send(ctx, MethodPost, m, func(ctx context.Context, m view.Message) (err error) {
		opts := options(m)
		if to.TS != "" {
			opts = append(opts, slack.MsgOptionTS(to.TS))
		}
		if to.TS != "" && m.Broadcast {
			opts = append(opts, slack.MsgOptionBroadcast())
		}

		at.Channel, at.TS, err = c.api.PostMessageContext(ctx, to.Channel, opts...)
		if err != nil {
			return err
		}
		if at.TS == "" {
			return errors.New("nothing in Slack's answer says where the message is")
		}
		return nil
	})

	// Slack refuses a reply in this thread.
	if to.TS != "" && Classify(err).Scope() == ScopeTarget {
		return c.Post(ctx, MessageRef{Channel: to.Channel}, m)
	}

	c.recordChannel(to.Channel, err)
	return at, err
}

// recordChannel remembers whether a channel refused the last message, for example because it is archived, so that Closed can say why.
func (c *Client) recordChannel(channel string, err error) {
	failure := Classify(err)
	switch {
	case err == nil:
		c.closedChannels.Delete(channel)
	case failure.Scope() == ScopeChannel:
		c.closedChannels.Store(channel, failure.Code)
	}
}

// Closed explains why a channel refused the last message. It returns "" if the channel didn't refuse that message.
func (c *Client) Closed(channel string) string {
	code, closed := c.closedChannels.Load(channel)
	if !closed {
		return ""
	}
	return fmt.Sprintf("channel %s gets no messages: %s", channel, Advice(fmt.Sprint(code)))
}

// Update replaces an earlier message with m.
func (c *Client) Update(ctx context.Context, at MessageRef, m view.Message) error {
	err := c.send(ctx, MethodUpdate, m, func(ctx context.Context, m view.Message) error {
		_, _, _, err := c.api.UpdateMessageContext(ctx, at.Channel, at.TS, options(m)...)
		return err
	})
	c.recordChannel(at.Channel, err)
	return err
}

// classicFor is how long a workspace gets only classic blocks after it refused newer blocks.
const classicFor = 24 * time.Hour

// send sends m through request. If Slack refuses the layout, send tries simpler layouts. The first has only classic blocks, without the
// newer charts, tables and folded parts. Then comes plain text with buttons, and at last a message without any blocks. After a refusal
// of the newer blocks alone, all messages use only classic blocks for the duration classicFor.
func (c *Client) send(ctx context.Context, method string, m view.Message, request func(context.Context, view.Message) error) error {
	attempt := func(m view.Message) error {
		return c.call(ctx, method, CallLimit, func(ctx context.Context) error { return request(ctx, m) })
	}

	classic, hasNewerBlocks := m.WithClassicBlocks()
	if hasNewerBlocks && time.Now().UnixNano() < c.classicUntil.Load() {
		m = classic
		hasNewerBlocks = false
	}

	err := attempt(m)
	if !c.refusesLayout(err) {
		return err
	}

	if hasNewerBlocks {
		err = attempt(classic)
		if !c.refusesLayout(err) {
			c.classicUntil.Store(time.Now().Add(classicFor).UnixNano())
			return err
		}
	}

	if basic, ok := m.WithBasicBlocks(); ok {
		err = attempt(basic)
		if !c.refusesLayout(err) {
			return err
		}
	}

	return attempt(m.WithoutBlocks())
}

// refusesLayout reports whether Slack refused the layout of a message, and logs Slack's reasons.
func (c *Client) refusesLayout(err error) bool {
	failure := Classify(err)
	if failure.Scope() != ScopeLayout {
		return false
	}

	response, _ := errors.AsType[slack.SlackErrorResponse](err) // The error of a response URL contains no details.
	c.log.Error("Slack rejected the layout of a message; sending a simpler one",
		"code", failure.Code, "details", response.ResponseMetadata.Messages)
	return true
}

// PostEphemeral shows m to one person in a channel.
func (c *Client) PostEphemeral(ctx context.Context, channel, user string, m view.Message) error {
	return c.send(ctx, methodEphemeral, m, func(ctx context.Context, m view.Message) error {
		_, err := c.api.PostEphemeralContext(ctx, channel, user, options(m)...)
		return err
	})
}

// Upload streams what write produces into a new file, in the channel or thread that at names.
func (c *Client) Upload(ctx context.Context, at MessageRef, file slack.UploadFileParameters,
	write func(context.Context, io.Writer) error,
) error {
	// Wait for the rate limit before the upload's time limit begins.
	if !grace.Sleep(ctx, c.limits.remaining(methodUpload)) {
		return ctx.Err()
	}

	writeCtx, cancelWrite := context.WithTimeout(ctx, uploadLimit)
	defer cancelWrite()

	reader, writer := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		writer.CloseWithError(write(writeCtx, writer))
	}()

	const maxSnippet = 1_000_000 // Slack shows a snippet in the thread, and refuses one above 1 MB.
	if strings.HasSuffix(file.Filename, ".txt") && file.FileSize < maxSnippet {
		file.SnippetType = "text"
	}

	file.Reader = reader
	file.Channel = at.Channel
	file.ThreadTimestamp = at.TS
	err := c.call(ctx, methodUpload, uploadLimit, func(ctx context.Context) error {
		_, err := c.api.UploadFileContext(ctx, file)
		return err
	})

	cancelWrite()
	reader.CloseWithError(io.ErrClosedPipe) // This stops the copying if Slack hasn't read everything.
	<-done
	return err
}

// OpenDirect returns the channel for direct messages with a person.
func (c *Client) OpenDirect(ctx context.Context, user string) (at MessageRef, err error) {
	err = c.call(ctx, methodOpenDirect, CallLimit, func(ctx context.Context) error {
		channel, _, _, err := c.api.OpenConversationContext(ctx, &slack.OpenConversationParameters{Users: []string{user}})
		if err != nil {
			return err
		}
		at.Channel = channel.ID
		return nil
	})
	return at, err
}

// PostDirect sends m to a person as a direct message.
func (c *Client) PostDirect(ctx context.Context, user string, m view.Message) error {
	at, err := c.OpenDirect(ctx, user)
	if err != nil {
		return err
	}
	_, err = c.Post(ctx, at, m)
	return err
}

// ChannelInfo looks up a channel. It needs the optional scope channels:read or groups:read.
func (c *Client) ChannelInfo(ctx context.Context, id string) (*slack.Channel, error) {
	ctx, cancel := context.WithTimeout(ctx, CallLimit)
	defer cancel()
	return c.retrying.GetConversationInfoContext(ctx, &slack.GetConversationInfoInput{ChannelID: id})
}
