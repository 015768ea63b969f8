package bot

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs/reply"
)

// viewSettles is how long Slack may take to show the view that an acknowledgement
// has: an update that comes before it would be lost.
const viewSettles = 500 * time.Millisecond

// form handles what a person did with a form.
func (b *Bot) form(ctx context.Context, d delivery, ack ack) {
	switch d.step {
	case formOpen:
		ack(nil)
		b.offerForm(ctx, d, b.requestOf(ctx, d), reply.Answer{Bad: true, Text: textNoForm})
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

// offerForm opens a form with what is known of the command. If that fails, the
// person gets the answer instead.
func (b *Bot) offerForm(ctx context.Context, d delivery, req als.Request, instead reply.Answer) {
	f, err := b.engine.Form(ctx, d.principal(), req, d.channel)
	var no *als.Refusal
	if errors.As(err, &no) {
		b.reply(ctx, d, reply.Answer{Bad: true, Text: no.Error()})
		return
	}
	if err == nil {
		err = b.showModal(ctx, d, b.render.formView(f, d.channel))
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
		err = b.client.updateView(ctx, d.view, d.hash, b.render.formView(f, d.channel))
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
		options = b.render.matchingOptions(f, d.action, d.text)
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
		ack(encoded(slack.NewErrorsViewSubmissionResponse(formErrors(d.values, why))))
		return
	}
	op, _ := b.engine.Commands().Find(req.Operation)
	if op.Builtin || op.Effect(req) == als.Read {
		ack(nil)
		d.text = typed // what was corrected is another command
		b.reply(ctx, d, b.ask(ctx, d, typed))
		return
	}
	wait := b.render.planPending()
	if !ack(encoded(slack.NewUpdateViewSubmissionResponse(&wait))) {
		return
	}
	pause(ctx, viewSettles)
	var view slack.ModalViewRequest
	if p, err := b.engine.Preview(ctx, d.principal(), typed, d.channel); err != nil {
		view = b.render.planFailed(b.failure(d, err).Text)
	} else {
		view = b.render.previewView(p, d.channel)
	}
	if err := b.client.updateView(ctx, d.view, "", view); err != nil {
		d.logIn(b.log).Warn("showing a plan in a form", "error", err)
		b.reply(ctx, d, reply.Answer{Bad: true, Text: textNoPlan})
	}
}

func encoded(v any) json.RawMessage {
	raw, err := json.Marshal(v)
	if err != nil { // the library's own types can be written
		return nil
	}
	return raw
}

// showModal opens a modal in answer to a delivery. If a button in another modal was pressed, the new modal goes on top of it.
func (b *Bot) showModal(ctx context.Context, d delivery, v slack.ModalViewRequest) error {
	if d.view != "" && d.kind != kindForm {
		return b.client.pushView(ctx, d.trigger, v)
	}
	return b.client.openView(ctx, d.trigger, v)
}
