package bot

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/bot/internal/grace"
	"alsbot/bot/internal/inbox"
	"alsbot/bot/internal/slackapi"
	"alsbot/bot/internal/view"
	"alsbot/jobs/reply"
)

// viewDelay is how long Slack may take to show the view that an acknowledgement
// has: an update that comes before it would be lost.
const viewDelay = 500 * time.Millisecond

// form handles what a person did with a form.
func (b *Bot) form(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	switch d.Step {
	case inbox.FormOpen:
		ack(nil)
		b.offerForm(ctx, d, b.formPrefill(ctx, d), reply.Answer{Bad: true, Text: textNoForm})
	case inbox.FormChange:
		ack(nil)
		b.rebuildForm(ctx, d)
	case inbox.FormNext:
		b.submitForm(ctx, d, ack)
	case inbox.FormSend:
		ack(nil)
		b.reply(ctx, d, b.ask(ctx, d, d.Text))
	}
}

// offerForm opens a form with what is known of the command. If that fails, the
// person gets the answer instead.
func (b *Bot) offerForm(ctx context.Context, d inbox.Delivery, req als.Request, instead reply.Answer) {
	f, err := b.engine.Form(ctx, d.Principal(), req, d.Channel)
	var no *als.Refusal
	if errors.As(err, &no) {
		b.reply(ctx, d, reply.Answer{Bad: true, Text: no.Error()})
		return
	}
	if err == nil {
		err = b.showModal(ctx, d, b.render.Form(f, d.Channel))
	}
	if err != nil {
		d.Logger(b.log).Warn("opening a form", "error", err)
		b.reply(ctx, d, instead)
	}
}

// formPrefill returns what a form is to be filled with: the command of a button, or
// that of the run whose message a shortcut was used on. A reason is its author's.
func (b *Bot) formPrefill(ctx context.Context, d inbox.Delivery) als.Request {
	text := d.Text
	if d.TS != "" {
		r, _, err := b.engine.Visible(ctx, d.Principal(), b.threads.runAt(ctx, d, d.TS))
		if err != nil {
			return als.Request{}
		}
		if r.By.ID != d.User {
			r.Request.Reason = ""
		}
		text = als.Command(r.Request.Plain())
	}
	req, _ := als.Parse(text, b.engine.Commands()) // what can't be read is not filled in
	return req
}

// rebuildForm builds a form again after a choice. If the person has chosen again
// meanwhile, the later choice counts.
func (b *Bot) rebuildForm(ctx context.Context, d inbox.Delivery) {
	f, err := b.engine.Form(ctx, d.Principal(), view.FormRequest(d.Inputs, b.engine.Commands()), d.Channel)
	if err == nil {
		err = b.client.UpdateView(ctx, d.ViewID, d.ViewHash, b.render.Form(f, d.Channel))
	}
	if err != nil && slackapi.Classify(err).Code != "hash_conflict" {
		d.Logger(b.log).Warn("building a form again", "error", err)
	}
}

// suggest returns the options of a long list that match what a person types.
func (b *Bot) suggest(ctx context.Context, d inbox.Delivery) json.RawMessage {
	options := []*slack.OptionBlockObject{}
	if _, refused := b.filter.refuseSender(ctx, d); !refused {
		f, err := b.engine.Form(ctx, d.Principal(), view.FormRequest(d.Inputs, b.engine.Commands()), d.Channel)
		if err != nil {
			d.Logger(b.log).Warn("suggesting options", "error", err)
		}
		options = b.render.MatchingOptions(f, d.Action, d.Text)
	}
	return toJSON(map[string]any{"options": options})
}

// submitForm answers a read at once, and shows the plan of anything else.
func (b *Bot) submitForm(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	typed := als.Command(view.FormRequest(d.Inputs, b.engine.Commands()))
	req, err := als.Parse(typed, b.engine.Commands())
	if err != nil {
		why := err.Error()
		if no := (*als.Refusal)(nil); errors.As(err, &no) && no.Lacks { // how it is typed says nothing here
			why = view.Sentence(no.Text)
		}
		ack(toJSON(slack.NewErrorsViewSubmissionResponse(view.FormErrors(d.Inputs, why))))
		return
	}
	op, _ := b.engine.Commands().Find(req.Operation)
	if op.Builtin || op.Effect(req) == als.Read {
		ack(nil)
		d.Text = typed // what was corrected is another command
		b.reply(ctx, d, b.ask(ctx, d, typed))
		return
	}
	wait := b.render.PlanPending()
	if !ack(toJSON(slack.NewUpdateViewSubmissionResponse(&wait))) {
		return
	}
	grace.Sleep(ctx, viewDelay)
	var view slack.ModalViewRequest
	if p, err := b.engine.Preview(ctx, d.Principal(), typed, d.Channel); err != nil {
		view = b.render.PlanFailed(b.failure(d, err).Text)
	} else {
		view = b.render.Preview(p, d.Channel)
	}
	if err := b.client.UpdateView(ctx, d.ViewID, "", view); err != nil {
		d.Logger(b.log).Warn("showing a plan in a form", "error", err)
		b.reply(ctx, d, reply.Answer{Bad: true, Text: textNoPlan})
	}
}

func toJSON(v any) json.RawMessage {
	raw, err := json.Marshal(v)
	if err != nil { // the library's own types can be written
		return nil
	}
	return raw
}

// showModal opens a modal in answer to a delivery. If a button in another modal was pressed, the new modal goes on top of it.
func (b *Bot) showModal(ctx context.Context, d inbox.Delivery, v slack.ModalViewRequest) error {
	if d.ViewID != "" && d.Kind != inbox.KindForm {
		return b.client.PushView(ctx, d.Trigger, v)
	}
	return b.client.OpenView(ctx, d.Trigger, v)
}
