package slackapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/internal/grace"
	"alsbot/bot/internal/view"
)

// MessageRef is where a message is: a channel and a timestamp.
type MessageRef struct {
	Channel string `json:"channel"`
	TS      string `json:"ts,omitempty"`
	// Refused is Slack's error code if nothing could be posted there.
	Refused string `json:"refused,omitempty"`
}

// options returns what every message is sent with: text and blocks, nothing
// unfurled, nothing parsed. It always sends blocks: an update without them
// would keep the old ones, buttons included.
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
	if m.Run != "" {
		opts = append(opts, slack.MsgOptionMetadata(slack.SlackMetadata{
			EventType:    "alsbot",
			EventPayload: map[string]any{"run": m.Run, "kind": m.Kind},
		}))
	}
	return opts
}

// Post posts a new message, in the thread of to if that names a message. What a thread doesn't take goes into
// its channel: an admin may have locked it, or somebody has deleted its first message.
func (c *Client) Post(ctx context.Context, to MessageRef, m view.Message) (at MessageRef, err error) {
	err = c.send(ctx, MethodPost, m, func(ctx context.Context, m view.Message) (err error) {
		opts := options(m)
		if to.TS != "" {
			opts = append(opts, slack.MsgOptionTS(to.TS))
		}
		if to.TS != "" && m.Broadcast {
			opts = append(opts, slack.MsgOptionBroadcast())
		}
		if at.Channel, at.TS, err = c.api.PostMessageContext(ctx, to.Channel, opts...); err == nil && at.TS == "" {
			return errors.New("nothing in Slack's answer says where the message is")
		}
		return err
	})
	if to.TS != "" && Classify(err).Scope() == ScopeTarget {
		return c.Post(ctx, MessageRef{Channel: to.Channel}, m)
	}
	c.recordChannel(to.Channel, err)
	return at, err
}

// recordChannel notes whether a channel takes messages.
func (c *Client) recordChannel(channel string, err error) {
	switch t := Classify(err); {
	case err == nil:
		c.closedChannels.Delete(channel)
	case t.Scope() == ScopeChannel:
		c.closedChannels.Store(channel, t.Code)
	}
}

// Closed implements jobs.Directory.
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

// classicFor is how long a workspace that has refused newer blocks gets none.
const classicFor = 24 * time.Hour

// send sends m by a method. If Slack refuses its blocks, it sends m without charts,
// then in the simplest blocks that have its buttons, and at last without any.
func (c *Client) send(ctx context.Context, method string, m view.Message, request func(context.Context, view.Message) error) error {
	send := func(m view.Message) error {
		return c.call(ctx, method, CallLimit, func(ctx context.Context) error { return request(ctx, m) })
	}
	classic, newer := m.WithClassicBlocks()
	if newer && time.Now().UnixNano() < c.classicUntil.Load() {
		m, newer = classic, false
	}
	err := send(m)
	if !c.refusesLayout(err) {
		return err
	}
	if newer {
		if err = send(classic); !c.refusesLayout(err) {
			c.classicUntil.Store(time.Now().Add(classicFor).UnixNano())
			return err
		}
	}
	if bare, ok := m.WithBasicBlocks(); ok {
		if err = send(bare); !c.refusesLayout(err) {
			return err
		}
	}
	return send(m.WithoutBlocks())
}

// refusesLayout reports whether Slack does not take a message as alsbot made it.
func (c *Client) refusesLayout(err error) bool {
	t := Classify(err)
	if t.Scope() != ScopeLayout {
		return false
	}
	var said slack.SlackErrorResponse
	errors.As(err, &said)
	c.log.Error("Slack rejected the layout of a message; sending a simpler one", "code", t.Code, "details", said.ResponseMetadata.Messages)
	return true
}

// PostEphemeral shows m to one person in a channel.
func (c *Client) PostEphemeral(ctx context.Context, channel, who string, m view.Message) error {
	return c.send(ctx, methodEphemeral, m, func(ctx context.Context, m view.Message) error {
		_, err := c.api.PostEphemeralContext(ctx, channel, who, options(m)...)
		return err
	})
}

// Upload streams what copy writes into a file in the thread at.
func (c *Client) Upload(ctx context.Context, at MessageRef, file slack.UploadFileParameters, copy func(context.Context, io.Writer) error) error {
	if !grace.Sleep(ctx, c.limits.remaining(methodUpload)) { // before the time limit begins
		return ctx.Err()
	}
	copying, stop := context.WithTimeout(ctx, uploadLimit)
	defer stop()
	pr, pw := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		pw.CloseWithError(copy(copying, pw))
	}()
	file.Reader, file.Channel, file.ThreadTimestamp = pr, at.Channel, at.TS
	err := c.call(ctx, methodUpload, uploadLimit, func(ctx context.Context) error {
		_, err := c.api.UploadFileContext(ctx, file)
		return err
	})
	stop()
	pr.CloseWithError(io.ErrClosedPipe) // stops the copy if Slack did not read all of it
	<-done
	return err
}

// OpenDirect returns the conversation with a person.
func (c *Client) OpenDirect(ctx context.Context, user string) (at MessageRef, err error) {
	err = c.call(ctx, methodOpenDirect, CallLimit, func(ctx context.Context) error {
		ch, _, _, err := c.api.OpenConversationContext(ctx, &slack.OpenConversationParameters{Users: []string{user}})
		if err == nil {
			at.Channel = ch.ID
		}
		return err
	})
	return at, err
}

// PostDirect sends m to a person as a direct message.
func (c *Client) PostDirect(ctx context.Context, user string, m view.Message) error {
	at, err := c.OpenDirect(ctx, user)
	if err == nil {
		_, err = c.Post(ctx, at, m)
	}
	return err
}

func (c *Client) ChannelInfo(ctx context.Context, id string) (*slack.Channel, error) {
	ctx, cancel := context.WithTimeout(ctx, CallLimit)
	defer cancel()
	return c.retrying.GetConversationInfoContext(ctx, &slack.GetConversationInfoInput{ChannelID: id})
}
