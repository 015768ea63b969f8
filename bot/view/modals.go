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
		Type: slack.VTModal, CallbackID: action.CallbackNote,
		Title: plainText(title, maxModalLabel), Close: plainText(wordClose, maxModalLabel),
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
func (rd Renderer) Preview(preview reply.Preview, channel string) slack.ModalViewRequest {
	if preview.Sequence != nil {
		return rd.previewSequence(preview, channel)
	}

	r := preview.Run
	modal := rd.Note(formChecks, "")
	card := rd.newCard()
	card.line(card.code(r.Text))
	goesAhead := addPreviewedPlan(card, r)
	if goesAhead { // Otherwise the modal has no submit button.
		modal.CallbackID = action.CallbackSend
		modal.PrivateMetadata = channel + " " + action.ShownPlan(r) + " " + r.Text
		modal.Submit = plainText(wordRunNow, maxModalLabel)
		// The command needs approval.
		if preview.Guarded {
			modal.Submit = plainText(requestApproval, maxModalLabel)
		}
	}

	modal.Blocks.BlockSet = card.blocks
	return modal
}

// addPreviewedPlan adds what a run would do, or why it would do nothing. It reports whether the run would go ahead.
func addPreviewedPlan(card *card, r runs.Run) bool {
	// stopped is true if a check before the run found something that forbids it.
	_, stopped := r.Plan.Stopped()
	switch {
	// Plan.Nothing says why there is nothing to do. A request for a later time goes ahead even then.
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
	warningsLength := addWarnings(card, *r.Plan)
	addPlan(card, *r.Plan, planLength-warningsLength)
	return true
}

// DecisionModal renders the modal that confirms an approval or a rejection. value and channel are those of the pressed button,
// and come back with the submission.
func (rd Renderer) DecisionModal(r runs.Run, approve bool, value, channel string) slack.ModalViewRequest {
	card := rd.newCard()
	card.line(card.bold(impactText(r)))
	card.line(append([]span{card.code(r.Text), card.text(", requested by ")}, principal(card, r.By)...)...)

	// The modal is built for a rejection, and changed below for an approval.
	modal := slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: action.CallbackReject, PrivateMetadata: value + " " + channel,
		Title:  plainText(rejectTitle, maxModalLabel),
		Submit: plainText(wordReject, maxModalLabel),
		Close:  plainText(wordNotNow, maxModalLabel),
		Blocks: slack.Blocks{BlockSet: card.finish("").Blocks},
	}
	add := func(b slack.Block) { modal.Blocks.BlockSet = append(modal.Blocks.BlockSet, b) }
	caption, example := rejectLabel, rejectExample

	if approve {
		modal.CallbackID = action.CallbackApprove
		modal.Title = plainText(approveTitle, maxModalLabel)
		modal.Submit = plainText(wordApprove, maxModalLabel)
		caption, example = approveLabel, approveExample
		if reply.NeedsName(r) { // The approver has to type the cluster's name.
			nameInput := slack.NewPlainTextInputBlockElement(nil, action.InputName)
			add(slack.NewInputBlock(action.InputName, plainText(nameLabel, maxInputLabel), plainText(nameHint, maxInputLabel), nameInput))
		}
	}

	reasonInput := slack.NewPlainTextInputBlockElement(plainText(example, maxInputLabel), action.InputReason)
	reasonInput.Multiline = true
	reasonInput.MaxLength = grammar.MaxReason
	reasonBlock := slack.NewInputBlock(action.InputReason, plainText(caption, maxInputLabel), nil, reasonInput)
	reasonBlock.Optional = true
	add(reasonBlock)
	return modal
}

// Review renders the message of an approval request, with its buttons, as a modal.
func Review(m Message, run string) slack.ModalViewRequest {
	blocks, _ := unfolded(m.Blocks) // Slack accepts no containers in a modal.
	return slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: action.CallbackReview, PrivateMetadata: run,
		Title: plainText(requestTitle, maxModalLabel), Close: plainText(wordClose, maxModalLabel),
		Blocks: slack.Blocks{BlockSet: blocks},
	}
}
