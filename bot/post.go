package bot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/crashpoint"
)

// messageRef is where a message is: a channel and a timestamp.
type messageRef struct {
	Channel string `json:"channel"`
	TS      string `json:"ts,omitempty"`
	// Refused is Slack's error code if nothing could be posted there.
	Refused string `json:"refused,omitempty"`
}

const (
	methodPost       = "chat.postMessage"
	methodUpdate     = "chat.update"
	methodEphemeral  = "chat.postEphemeral"
	methodOpen       = "views.open"
	methodPublish    = "views.publish"
	methodOpenDirect = "conversations.open"
	methodUpload     = "files.upload" // stands for the three calls of an upload
	methodRespond    = "response_url"
)

// options returns what every message is sent with: text and blocks, nothing
// unfurled, nothing parsed. It always sends blocks: an update without them
// would keep the old ones, buttons included.
func options(m content) []slack.MsgOption {
	blocks := m.blocks
	if blocks == nil {
		blocks = []slack.Block{}
	}
	opts := []slack.MsgOption{
		slack.MsgOptionText(m.text, false),
		slack.MsgOptionBlocks(blocks...),
		slack.MsgOptionDisableLinkUnfurl(),
		slack.MsgOptionDisableMediaUnfurl(),
		slack.MsgOptionParse(false),
	}
	if m.run != "" {
		opts = append(opts, slack.MsgOptionMetadata(slack.SlackMetadata{
			EventType:    "alsbot",
			EventPayload: map[string]any{"run": m.run, "kind": m.kind},
		}))
	}
	return opts
}

// call calls a method of Slack. If Slack says when the next call may come,
// later calls wait until then.
func (c *Client) call(ctx context.Context, method string, limit time.Duration, fn func(context.Context) error) error {
	if !pause(ctx, c.pauses.left(method)) {
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	crashpoint.Point(crashpoint.BeforePost)
	err := fn(ctx)
	crashpoint.Point(crashpoint.AfterPost)
	if t := classify(err); t.fate == limited {
		c.pauses.set(method, t.after)
	}
	return err
}

// post posts a new message, in the thread of to if that names a message. What a thread doesn't take goes into
// its channel: an admin may have locked it, or somebody has deleted its first message.
func (c *Client) post(ctx context.Context, to messageRef, m content) (at messageRef, err error) {
	err = c.send(ctx, methodPost, m, func(ctx context.Context, m content) (err error) {
		opts := options(m)
		if to.TS != "" {
			opts = append(opts, slack.MsgOptionTS(to.TS))
		}
		if to.TS != "" && m.broadcast {
			opts = append(opts, slack.MsgOptionBroadcast())
		}
		if at.Channel, at.TS, err = c.api.PostMessageContext(ctx, to.Channel, opts...); err == nil && at.TS == "" {
			return errors.New("nothing in Slack's answer says where the message is")
		}
		return err
	})
	if to.TS != "" && classify(err).about() == itsPlace {
		return c.post(ctx, messageRef{Channel: to.Channel}, m)
	}
	c.noteChannel(to.Channel, err)
	return at, err
}

// noteChannel notes whether a channel takes messages.
func (c *Client) noteChannel(channel string, err error) {
	switch t := classify(err); {
	case err == nil:
		c.closed.Delete(channel)
	case t.about() == itsChannel:
		c.closed.Store(channel, t.code)
	}
}

// Closed implements jobs.Directory.
func (c *Client) Closed(channel string) string {
	code, closed := c.closed.Load(channel)
	if !closed {
		return ""
	}
	return fmt.Sprintf("channel %s gets no messages: %s", channel, codeAdvice(fmt.Sprint(code)))
}

// update replaces an earlier message with m.
func (c *Client) update(ctx context.Context, at messageRef, m content) error {
	err := c.send(ctx, methodUpdate, m, func(ctx context.Context, m content) error {
		_, _, _, err := c.api.UpdateMessageContext(ctx, at.Channel, at.TS, options(m)...)
		return err
	})
	c.noteChannel(at.Channel, err)
	return err
}

// classicFor is how long a workspace that has refused newer blocks gets none.
const classicFor = 24 * time.Hour

// send sends m by a method. If Slack refuses its blocks, it sends m without charts,
// then in the simplest blocks that have its buttons, and at last without any.
func (c *Client) send(ctx context.Context, method string, m content, request func(context.Context, content) error) error {
	send := func(m content) error {
		return c.call(ctx, method, callLimit, func(ctx context.Context) error { return request(ctx, m) })
	}
	classic, newer := m.classic()
	if newer && time.Now().UnixNano() < c.classicUntil.Load() {
		m, newer = classic, false
	}
	err := send(m)
	if !c.refusesForm(err) {
		return err
	}
	if newer {
		if err = send(classic); !c.refusesForm(err) {
			c.classicUntil.Store(time.Now().Add(classicFor).UnixNano())
			return err
		}
	}
	if bare, ok := m.bare(); ok {
		if err = send(bare); !c.refusesForm(err) {
			return err
		}
	}
	return send(m.plain())
}

// refusesForm reports whether Slack does not take a message as alsbot made it.
func (c *Client) refusesForm(err error) bool {
	t := classify(err)
	if t.about() != itsForm {
		return false
	}
	var said slack.SlackErrorResponse
	errors.As(err, &said)
	c.log.Error("Slack rejected the layout of a message; sending a simpler one", "code", t.code, "details", said.ResponseMetadata.Messages)
	return true
}

// postEphemeral shows m to one person in a channel.
func (c *Client) postEphemeral(ctx context.Context, channel, who string, m content) error {
	return c.send(ctx, methodEphemeral, m, func(ctx context.Context, m content) error {
		_, err := c.api.PostEphemeralContext(ctx, channel, who, options(m)...)
		return err
	})
}

// respond answers at the URL that came with a command or a press. Only the
// person sees it.
func (c *Client) respond(ctx context.Context, to string, m content) error {
	if err := c.checkResponseURL(to); err != nil {
		return err
	}
	return c.send(ctx, methodRespond, m, func(ctx context.Context, m content) error {
		err := slack.PostWebhookCustomHTTPContext(ctx, to, c.web, response(m, slack.ResponseTypeEphemeral))
		if failed, ok := errors.AsType[*url.Error](err); ok { // the log must not have the URL: it lets anyone answer
			return &url.Error{Op: failed.Op, URL: "a response URL", Err: failed.Err}
		}
		return err
	})
}

// response returns m as a response URL and an acknowledgement take it.
func response(m content, as string) *slack.WebhookMessage {
	msg := &slack.WebhookMessage{ResponseType: as, Text: m.text, Parse: "none", UnfurlLinks: new(false), UnfurlMedia: new(false)}
	if len(m.blocks) > 0 {
		msg.Blocks = &slack.Blocks{BlockSet: m.blocks}
	}
	return msg
}

// checkResponseURL refuses response URLs that don't lead to Slack: a forged one
// must not make alsbot call other hosts.
func (c *Client) checkResponseURL(raw string) error {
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

// upload streams what copy writes into a file in the thread at.
func (c *Client) upload(ctx context.Context, at messageRef, file slack.UploadFileParameters, copy func(context.Context, io.Writer) error) error {
	if !pause(ctx, c.pauses.left(methodUpload)) { // before the time limit begins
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

// direct returns the conversation with a person.
func (c *Client) direct(ctx context.Context, user string) (at messageRef, err error) {
	err = c.call(ctx, methodOpenDirect, callLimit, func(ctx context.Context) error {
		ch, _, _, err := c.api.OpenConversationContext(ctx, &slack.OpenConversationParameters{Users: []string{user}})
		if err == nil {
			at.Channel = ch.ID
		}
		return err
	})
	return at, err
}

// postDirect sends m to a person as a direct message.
func (c *Client) postDirect(ctx context.Context, user string, m content) error {
	at, err := c.direct(ctx, user)
	if err == nil {
		_, err = c.post(ctx, at, m)
	}
	return err
}

func (c *Client) channelInfo(ctx context.Context, id string) (*slack.Channel, error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	return c.lookups.GetConversationInfoContext(ctx, &slack.GetConversationInfoInput{ChannelID: id})
}
