package view

import (
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

// Note renders a modal that only shows a text.
func (rd Renderer) Note(title, text string) slack.ModalViewRequest {
	card := rd.newCard()
	card.line(card.text(text))
	return slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: action.CallbackNote, Title: plainText(title, 24), Close: plainText(wordClose, 24),
		Blocks: slack.Blocks{BlockSet: card.blocks},
	}
}

// PlanPending renders the modal that a person sees while the plan is made.
func (rd Renderer) PlanPending() slack.ModalViewRequest { return rd.Note(formChecks, formWait) }

// PlanFailed renders the modal that says why there is no plan.
func (rd Renderer) PlanFailed(why string) slack.ModalViewRequest {
	return rd.Note(formRefused, prose.Sentence(why))
}

// Preview renders the plan of a form's command. The submit button sends the command from the modal's metadata, which is exactly
// the command that is shown.
func (rd Renderer) Preview(p reply.Preview, channel string) slack.ModalViewRequest {
	if p.Sequence != nil {
		return rd.previewSequence(p, channel)
	}

	r := p.Run
	v := rd.Note(formChecks, "")
	card := rd.newCard()
	card.line(card.code(r.Text))

	if addPreviewedPlan(card, r) {
		v.CallbackID = action.CallbackSend
		v.PrivateMetadata = channel + " " + action.ShownPlan(r) + " " + r.Text
		v.Submit = plainText(wordRunNow, 24)
		if p.Guarded {
			v.Submit = plainText(requestApproval, 24)
		}
	}

	v.Blocks.BlockSet = card.blocks
	return v
}

// addPreviewedPlan adds what a run would do, or why it would do nothing. It reports whether the run would go ahead.
func addPreviewedPlan(card *card, r runs.Run) bool {
	_, stopped := r.Plan.Stopped()
	switch {
	// A request for a later time goes ahead even if it has nothing to do now.
	case r.Plan.Nothing != "" && r.At.IsZero():
		card.line(card.text(nothingToDo + r.Plan.Nothing + "."))
		return false
	case stopped:
		card.lines(card.fitFindings(findingTexts(card, r.Plan.WorstFirst()), maxFindings)...)
		return false
	}

	card.line(card.bold(impactText(r)))
	card.lines(changeLines(card, strings.Split(impact.Extent(*r.Plan), "\n"))...)
	addElsewhere(card)
	addImpact(card, *r.Plan)
	addPlan(card, *r.Plan, planLength-addWarnings(card, *r.Plan))
	return true
}

// DecisionModal renders the modal that confirms an approval or a rejection. value and channel are those of the pressed button,
// and come back with the submission.
func (rd Renderer) DecisionModal(r runs.Run, approve bool, value, channel string) slack.ModalViewRequest {
	card := rd.newCard()
	card.line(card.bold(impactText(r)))
	card.line(append([]span{card.code(r.Text), card.text(", requested by ")}, principal(card, r.By)...)...)
	v := slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: action.CallbackReject, PrivateMetadata: value + " " + channel,
		Title: plainText(rejectTitle, 24), Submit: plainText(wordReject, 24), Close: plainText(wordNotNow, 24),
		Blocks: slack.Blocks{BlockSet: card.finish("").Blocks},
	}
	add := func(b slack.Block) { v.Blocks.BlockSet = append(v.Blocks.BlockSet, b) }
	label, example := rejectLabel, rejectExample

	if approve {
		v.CallbackID = action.CallbackApprove
		v.Title = plainText(approveTitle, 24)
		v.Submit = plainText(wordApprove, 24)
		label, example = approveLabel, approveExample
		if reply.NeedsName(r) {
			name := slack.NewPlainTextInputBlockElement(nil, action.InputName)
			add(slack.NewInputBlock(action.InputName, plainText(nameLabel, 150), plainText(nameHint, 150), name))
		}
	}

	text := slack.NewPlainTextInputBlockElement(plainText(example, 150), action.InputReason)
	text.Multiline = true
	text.MaxLength = grammar.MaxReason
	why := slack.NewInputBlock(action.InputReason, plainText(label, 150), nil, text)
	why.Optional = true
	add(why)
	return v
}

// Review renders the message of an approval request, with its buttons, as a modal.
func Review(m Message, run string) slack.ModalViewRequest {
	blocks, _ := unfolded(m.Blocks) // Slack accepts no containers in a modal.
	return slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: action.CallbackReview, PrivateMetadata: run,
		Title: plainText(requestTitle, 24), Close: plainText(wordClose, 24),
		Blocks: slack.Blocks{BlockSet: blocks},
	}
}
