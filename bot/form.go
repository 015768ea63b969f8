package bot

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs"
	"alsbot/runs"
)

// A form is opened by the slash command alone, by a command that lacks an
// argument, by a shortcut, or by a button. A choice in it builds it again. What is
// submitted becomes the text of a command, which is checked, answered and recorded
// as if the person had typed it. What changes something is shown as a plan first.
const (
	callbackForm = "form"
	callbackSend = "form-send"
	callbackNote = "note"

	shortcutCommand = "command" // global
	shortcutAgain   = "again"   // on a message of a run
)

// viewSettles is how long Slack may take to show the view that an acknowledgement
// has: an update that comes before it would be lost.
const viewSettles = 500 * time.Millisecond

// formStep is what a person did with a form.
type formStep string

const (
	formOpen   formStep = "open"
	formChange formStep = "change"
	formNext   formStep = "next"
	formSend   formStep = "send"
)

// form handles what a person did with a form.
func (b *Bot) form(ctx context.Context, d delivery, ack ack) {
	switch d.step {
	case formOpen:
		ack(nil)
		b.offerForm(ctx, d, b.requestOf(ctx, d), jobs.Answer{Bad: true, Text: textNoForm})
	case formChange:
		ack(nil)
		b.rebuildForm(ctx, d)
	case formNext:
		b.submitForm(ctx, d, ack)
	case formSend:
		ack(nil)
		b.reply(ctx, d, b.ask(ctx, d, d.text))
	}
}

// shownPlan says in a form's metadata which plan it shows.
func shownPlan(r runs.Run) string {
	return fmt.Sprintf("%s%d/%s", shownPrefix, r.Asked.UnixNano(), r.Plan.Digest())
}

const shownPrefix = "plan:"

func parseShown(text string) (p jobs.Shown) {
	stamp, digest, _ := strings.Cut(strings.TrimPrefix(text, shownPrefix), "/")
	if n, err := strconv.ParseInt(stamp, 10, 64); err == nil {
		p = jobs.Shown{At: time.Unix(0, n), Digest: digest}
	}
	return p
}

// offerForm opens a form with what is known of the command. If that fails, the
// person gets the answer instead.
func (b *Bot) offerForm(ctx context.Context, d delivery, req als.Request, instead jobs.Answer) {
	f, err := b.engine.Form(ctx, d.principal(), req, d.channel)
	var no *als.Refusal
	if errors.As(err, &no) {
		b.reply(ctx, d, jobs.Answer{Bad: true, Text: no.Error()})
		return
	}
	if err == nil {
		err = b.client.openView(ctx, d, formView(b.cleaner, f, d.channel))
	}
	if err != nil {
		d.logIn(b.log).Warn("opening a form", "error", err)
		b.reply(ctx, d, instead)
	}
}

// requestOf returns what a form is to be filled with: the command of a button, or
// that of the run whose message a shortcut was used on. A reason is its author's.
func (b *Bot) requestOf(ctx context.Context, d delivery) als.Request {
	text := d.text
	if d.ts != "" {
		r, _, err := b.engine.Visible(ctx, d.principal(), b.threads.runAt(ctx, d, d.ts))
		if err != nil {
			return als.Request{}
		}
		if r.By.ID != d.user {
			r.Request.Reason = ""
		}
		text = als.Command(r.Request.Plain())
	}
	req, _ := als.Parse(text, b.engine.Commands()) // what can't be read is not filled in
	return req
}

// rebuildForm builds a form again after a choice. If the person has chosen again
// meanwhile, the later choice counts.
func (b *Bot) rebuildForm(ctx context.Context, d delivery) {
	f, err := b.engine.Form(ctx, d.principal(), formRequest(d.values, b.engine.Commands()), d.channel)
	if err == nil {
		err = b.client.updateView(ctx, d.view, d.hash, formView(b.cleaner, f, d.channel))
	}
	if err != nil && classify(err).code != "hash_conflict" {
		d.logIn(b.log).Warn("building a form again", "error", err)
	}
}

// suggest returns the options of a long list that match what a person types.
func (b *Bot) suggest(ctx context.Context, d delivery) json.RawMessage {
	options := []*slack.OptionBlockObject{}
	if _, refused := b.gate.refuseSender(ctx, d); !refused {
		f, err := b.engine.Form(ctx, d.principal(), formRequest(d.values, b.engine.Commands()), d.channel)
		if err != nil {
			d.logIn(b.log).Warn("suggesting options", "error", err)
		}
		typed := strings.ToLower(strings.TrimSpace(d.text))
		for _, ch := range choicesIn(f, d.action) {
			if len(options) < optionsMost && strings.Contains(strings.ToLower(ch.Value+" "+ch.Label), typed) {
				options = append(options, choiceOptions(b.cleaner, []jobs.Choice{ch})...)
			}
		}
	}
	return encoded(map[string]any{"options": options})
}

// submitForm answers a read at once, and shows the plan of anything else.
func (b *Bot) submitForm(ctx context.Context, d delivery, ack ack) {
	typed := als.Command(formRequest(d.values, b.engine.Commands()))
	req, err := als.Parse(typed, b.engine.Commands())
	if err != nil {
		why := err.Error()
		if no := (*als.Refusal)(nil); errors.As(err, &no) && no.Lacks { // how it is typed says nothing here
			why = sentence(no.Text)
		}
		ack(encoded(slack.NewErrorsViewSubmissionResponse(map[string]string{d.wrongBlock(): shorten(why, maxLine)})))
		return
	}
	op, _ := b.engine.Commands().Find(req.Operation)
	if op.Builtin || op.Effect(req) == als.Read {
		ack(nil)
		d.text = typed // what was corrected is another command
		b.reply(ctx, d, b.ask(ctx, d, typed))
		return
	}
	wait := noteView(b.cleaner, formChecks, formWait)
	if !ack(encoded(slack.NewUpdateViewSubmissionResponse(&wait))) {
		return
	}
	pause(ctx, viewSettles)
	var view slack.ModalViewRequest
	if p, err := b.engine.Preview(ctx, d.principal(), typed, d.channel); err != nil {
		view = noteView(b.cleaner, formRefused, sentence(b.failure(d, err).Text))
	} else {
		view = previewView(b.cleaner, p, d.channel)
	}
	if err := b.client.updateView(ctx, d.view, "", view); err != nil {
		d.logIn(b.log).Warn("showing a plan in a form", "error", err)
		b.reply(ctx, d, jobs.Answer{Bad: true, Text: textNoPlan})
	}
}

// wrongBlock returns the input at which a refusal is shown: the first argument, if
// there is one.
func (d delivery) wrongBlock() string {
	wrong := blockOperation
	for id := range d.values {
		if strings.HasPrefix(id, partArg+" 0 ") || strings.HasPrefix(id, partTyped+" 0 ") && wrong == blockOperation {
			wrong = id
		}
	}
	return wrong
}

func encoded(v any) json.RawMessage {
	raw, err := json.Marshal(v)
	if err != nil { // the library's own types can be written
		return nil
	}
	return raw
}

// openView opens a modal. One that is opened from a modal goes on top of it.
func (c *Client) openView(ctx context.Context, d delivery, v slack.ModalViewRequest) error {
	return c.call(ctx, methodOpen, openLimit, func(ctx context.Context) (err error) {
		if d.view != "" && d.kind != kindForm {
			_, err = c.api.PushViewContext(ctx, d.trigger, v)
		} else {
			_, err = c.api.OpenViewContext(ctx, d.trigger, v)
		}
		return err
	})
}

// updateView replaces a modal, if it is still the one with this hash; "" is any.
func (c *Client) updateView(ctx context.Context, id, hash string, v slack.ModalViewRequest) error {
	return c.call(ctx, methodOpen, callLimit, func(ctx context.Context) error {
		_, err := c.api.UpdateViewContext(ctx, v, "", hash, id)
		return err
	})
}
