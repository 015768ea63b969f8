package bot

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/grace"
	"alsbot/bot/inbox"
	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/reply"
)

// viewDelay is how long Slack may take to show the modal that came with an acknowledgement. An earlier update would be lost.
const viewDelay = 500 * time.Millisecond

// anyViewHash makes Slack replace a modal whatever the modal shows now.
const anyViewHash = ""

// form handles what a person did with a form. A form is opened by the slash command alone, by an incomplete command, by a
// shortcut or by a button. A submitted form becomes the text of a command, which is checked, answered and recorded as if the
// person had typed it.
func (b *Bot) form(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	switch d.Step {
	case inbox.FormOpen:
		ack(nil)
		b.offerForm(ctx, d, b.formPrefill(ctx, d), reply.Answer{Bad: true, Text: textNoForm})
	case inbox.FormChange:
		// The person chose something on which other inputs depend, such as the operation.
		ack(nil)
		b.rebuildForm(ctx, d)
	case inbox.FormNext:
		// The person submitted the inputs.
		b.submitForm(ctx, d, ack)
	case inbox.FormSend:
		// The person confirmed the plan, and d.Text is its command.
		ack(nil)
		b.sendPlan(ctx, d)
	}
}

// offerForm opens a form that is filled in with req. If the engine refuses the form, the person gets that refusal. If anything
// else fails, the person gets fallback.
func (b *Bot) offerForm(ctx context.Context, d inbox.Delivery, req model.Request, fallback reply.Answer) {
	fail := func(err error) {
		d.Logger(b.log).Warn("opening a form", "error", err)
		b.reply(ctx, d, fallback)
	}

	form, err := b.engine.Form(ctx, d.Principal(), req, d.Channel)
	if refusal, ok := errors.AsType[*model.Refusal](err); ok {
		b.reply(ctx, d, reply.Answer{Bad: true, Text: refusal.Error()})
		return
	}
	if err != nil {
		fail(err)
		return
	}

	if err := b.showModal(ctx, d, b.render.Form(form, d.Channel)); err != nil {
		fail(err)
	}
}

// formPrefill returns the request with which a form is filled in: the command of a button, or the command of the run on whose
// message a shortcut was used. A run's reason is copied only for the person who wrote it.
func (b *Bot) formPrefill(ctx context.Context, d inbox.Delivery) model.Request {
	text := d.Text
	usedOnMessage := d.TS != ""
	if usedOnMessage {
		r, _, err := b.engine.Visible(ctx, d.Principal(), b.threads.runOfMessage(ctx, d, d.TS))
		if err != nil {
			return model.Request{}
		}
		if r.By.ID != d.User {
			r.Request.Reason = ""
		}
		text = r.Request.Plain().Command()
	}

	req, _ := grammar.ParseForAnyKind(text, b.engine.Commands()) // What can't be parsed is not filled in.
	return req
}

// rebuildForm renders a form again after the person chose something. If they chose again meanwhile, Slack refuses this update with
// a hash conflict. That is no fault, because the later choice causes its own update.
func (b *Bot) rebuildForm(ctx context.Context, d inbox.Delivery) {
	err := b.updateForm(ctx, d)
	if err != nil && slackapi.Classify(err).Code != "hash_conflict" {
		d.Logger(b.log).Warn("building a form again", "error", err)
	}
}

// updateForm replaces an open form by the form that fits the person's current inputs.
func (b *Bot) updateForm(ctx context.Context, d inbox.Delivery) error {
	form, err := b.engine.Form(ctx, d.Principal(), view.FormRequest(d.Inputs, b.engine.Commands()), d.Channel)
	if err != nil {
		return err
	}

	return b.client.UpdateView(ctx, d.ViewID, d.ViewHash, b.render.WithInputs(d.Inputs).Form(form, d.Channel))
}

// suggest returns the options of a long list that match what a person types. A refused sender gets an empty list.
func (b *Bot) suggest(ctx context.Context, d inbox.Delivery) json.RawMessage {
	options := []*slack.OptionBlockObject{}
	if _, refused := b.filter.refuseSender(ctx, d); !refused {
		form, err := b.engine.Form(ctx, d.Principal(), view.FormRequest(d.Inputs, b.engine.Commands()), d.Channel)
		if err != nil {
			d.Logger(b.log).Warn("suggesting options", "error", err)
		}
		options = b.render.MatchingOptions(form, d.Action, d.Text)
	}
	return toJSON(map[string]any{"options": options})
}

// submitForm handles a submitted form. It runs a command at once if it changes nothing, such as `status`, or is built in, such as
// `retry`. For any other command, it shows the plan, which the person then has to confirm. After a mistake, the form stays open.
func (b *Bot) submitForm(ctx context.Context, d inbox.Delivery, ack inbox.Ack) {
	entered := view.FormRequest(d.Inputs, b.engine.Commands())
	op, _ := b.engine.Commands().Find(entered.Operation)
	refuse := func(mistake view.Mistake) {
		ack(toJSON(slack.NewErrorsViewSubmissionResponse(b.render.FormErrors(d.Inputs, op, mistake))))
	}

	typed := entered.Command()
	req, err := grammar.ParseForAnyKind(typed, b.engine.Commands())
	if err != nil {
		refuse(b.mistakeOf(d, err))
		return
	}

	op, _ = b.engine.Commands().Find(req.Operation)
	if op.Builtin || op.Effect(req) == model.Read {
		d.Text = typed // The text is part of the delivery's key, so a corrected form counts as a new command.
		answer := b.ask(ctx, d, typed)
		// A refusal with buttons asks the person to choose, which no field of the form can do.
		if answer.Bad && len(answer.Buttons) == 0 {
			refuse(view.Mistake{Text: answer.Text, Input: answer.Input})
			return
		}

		ack(nil)
		if !b.isRedundant(d, answer) {
			b.reply(ctx, d, answer)
		}
		return
	}

	// Planning may take longer than Slack waits for the acknowledgement, so the modal first says that the plan is being made.
	pending := b.render.PlanPending()
	if !ack(toJSON(slack.NewUpdateViewSubmissionResponse(&pending))) {
		return
	}

	grace.Sleep(ctx, viewDelay)
	if err := b.client.UpdateView(ctx, d.ViewID, anyViewHash, b.planOrForm(ctx, d, entered)); err != nil {
		d.Logger(b.log).Warn("showing a plan in a form", "error", err)
		b.reply(ctx, d, reply.Answer{Bad: true, Text: textNoPlan})
	}
}

// mistakeOf returns what a form shows of an error.
func (b *Bot) mistakeOf(d inbox.Delivery, err error) view.Mistake {
	refusal, isRefusal := errors.AsType[*model.Refusal](err)
	switch {
	case !isRefusal:
		return view.Mistake{Text: b.failure(d, err).Text}
	case refusal.Lacks: // The advice says how to type the missing part, which is useless in a form.
		return view.Mistake{Text: refusal.Text, Input: refusal.Input}
	}
	return view.Mistake{Text: refusal.Error(), Input: refusal.Input}
}

// planOrForm plans the command of a submitted form, and returns the modal with the plan. If the command is refused, or a check stops it,
// the result is the form again, with what the person has entered and with the reason.
func (b *Bot) planOrForm(ctx context.Context, d inbox.Delivery, entered model.Request) slack.ModalViewRequest {
	preview, err := b.engine.Preview(ctx, d.Principal(), entered.Command(), d.Channel)
	if err == nil {
		err = preview.Blocker()
	}
	if err == nil {
		return b.render.WithPromotion(b.engine.Promotion(ctx, preview.Run)).Preview(preview, d.Channel)
	}

	mistake := b.mistakeOf(d, err)
	form, err := b.engine.Form(ctx, d.Principal(), entered, d.Channel)
	if err != nil { // The person may have lost their access, and then gets no form.
		return b.render.PlanFailed(mistake.Text)
	}
	return b.render.WithInputs(d.Inputs).FormWithMistake(form, d.Channel, mistake)
}

// sendPlan requests the command whose plan a person has confirmed. The modal is closed by then, so a refusal offers the form again.
func (b *Bot) sendPlan(ctx context.Context, d inbox.Delivery) {
	answer := b.ask(ctx, d, d.Text)
	if answer.Bad && len(answer.Forms) == 0 {
		answer.Forms = []reply.Filled{{Label: "Open the form", Command: d.Text}}
	}
	b.reply(ctx, d, answer)
}

// toJSON encodes a payload for Slack. It returns nil if that fails.
func toJSON(v any) json.RawMessage {
	raw, err := json.Marshal(v)
	// Encoding the types of slack-go doesn't fail.
	if err != nil {
		return nil
	}
	return raw
}

// showModal opens a modal in answer to a delivery. If a button in another modal was pressed, the new modal goes on top of it.
func (b *Bot) showModal(ctx context.Context, d inbox.Delivery, modal slack.ModalViewRequest) error {
	if d.ViewID != "" && d.Kind != inbox.KindForm {
		return b.client.PushView(ctx, d.Trigger, modal)
	}
	return b.client.OpenView(ctx, d.Trigger, modal)
}
