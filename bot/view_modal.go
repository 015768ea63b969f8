package bot

import (
	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// noteView shows a text, and what is found there below it, in place of a form.
func (rd renderer) noteView(title, text string) slack.ModalViewRequest {
	card := rd.card()
	card.line(card.say(text))
	return slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: callbackNote, Title: plainText(title, 24), Close: plainText(wordClose, 24),
		Blocks: slack.Blocks{BlockSet: card.blocks},
	}
}

// planPending renders the modal that a person sees while the plan is made.
func (rd renderer) planPending() slack.ModalViewRequest { return rd.noteView(formChecks, formWait) }

// planFailed renders the modal that says why there is no plan.
func (rd renderer) planFailed(why string) slack.ModalViewRequest {
	return rd.noteView(formRefused, sentence(why))
}

// previewView shows what a command would do. Its button sends the command that
// the metadata has, which is the one that is shown.
func (rd renderer) previewView(p reply.Preview, channel string) slack.ModalViewRequest {
	r := p.Run
	v := rd.noteView(formChecks, "")
	card := rd.card()
	card.line(card.code(r.Text))
	_, stopped := r.Plan.Stopped()
	switch {
	case r.Plan.Nothing != "" && r.At.IsZero():
		card.line(card.say(nothingToDo + r.Plan.Nothing + "."))
	case stopped:
		card.lines(card.fittingFindings(findingTexts(card, r.Plan.WorstFirst()), maxFindings)...)
	default:
		card.line(card.bold(impactOf(r)))
		impactOn(card, *r.Plan)
		planOn(card, *r.Plan, planRoom-warningsOn(card, *r.Plan))
		v.CallbackID, v.PrivateMetadata = callbackSend, channel+" "+shownPlan(r)+" "+r.Text
		v.Submit = plainText(wordRunNow, 24)
		if p.Guarded {
			v.Submit = plainText(requestApproval, 24)
		}
	}
	v.Blocks.BlockSet = card.blocks
	return v
}

// decisionModal renders the modal that confirms an approval or a rejection. value and channel are those of the pressed button,
// and come back with the submission.
func (rd renderer) decisionModal(r runs.Run, approve bool, value, channel string) slack.ModalViewRequest {
	card := rd.card()
	card.line(card.bold(impactOf(r)))
	card.line(append([]part{card.code(r.Text), card.say(", requested by ")}, who(card, r.By)...)...)
	v := slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: callbackReject, PrivateMetadata: value + " " + channel,
		Title: plainText(rejectTitle, 24), Submit: plainText(wordReject, 24), Close: plainText(wordNotNow, 24),
		Blocks: slack.Blocks{BlockSet: card.message("").blocks},
	}
	add := func(b slack.Block) { v.Blocks.BlockSet = append(v.Blocks.BlockSet, b) }
	label, example := rejectLabel, rejectExample
	if approve {
		v.CallbackID, v.Title, v.Submit = callbackApprove, plainText(approveTitle, 24), plainText(wordApprove, 24)
		label, example = approveLabel, approveExample
		if reply.NeedsName(r) {
			add(slack.NewInputBlock(inputName, plainText(nameLabel, 150), plainText(nameHint, 150), slack.NewPlainTextInputBlockElement(nil, inputName)))
		}
	}
	text := slack.NewPlainTextInputBlockElement(plainText(example, 150), inputWhy)
	text.Multiline, text.MaxLength = true, als.MaxReason
	why := slack.NewInputBlock(inputWhy, plainText(label, 150), nil, text)
	why.Optional = true
	add(why)
	return v
}

// reviewView shows a request as its card does, with its buttons, in a modal.
func reviewView(m content, run string) slack.ModalViewRequest {
	blocks, _ := unfolded(m.blocks) // a modal takes no containers
	return slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: callbackReview, PrivateMetadata: run, Title: plainText(requestTitle, 24), Close: plainText(wordClose, 24),
		Blocks: slack.Blocks{BlockSet: blocks},
	}
}
