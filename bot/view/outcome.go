package view

import (
	"cmp"
	"slices"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
)

// This file shows what became of an approved request.

// Outcome renders the approval request of a run that ended, if the run also has a message of its own. link leads to that message,
// unless it is "".
func (rd Renderer) Outcome(r runs.Run, a runs.Approval, link string) Message {
	card := rd.newCard()
	shown := runview.Of(r)
	first, _ := phrase.FirstSentence(cmp.Or(shown.Headline, shown.Label))
	card.line(card.text(shown.Icon+" "), card.boldText(first))
	addRequester(card, r, &a)
	if link != "" {
		card.line(span{slack.NewRichTextSectionLinkElement(link, linkToRun, nil)})
	}

	addApproved(card, r, a)
	card.context("run "+a.Run, "plan "+action.DigestPrefix(a.Digest))
	return card.finish(fallbackText(r))
}

// addApproved adds a collapsed section with what the approvers read and wrote: the risk, the changes, the votes and the warnings.
// It adds nothing unless the run was approved.
func addApproved(card *card, r runs.Run, a runs.Approval) {
	isApproved := a.State == runs.ApprovalGiven || a.State == runs.ApprovalChecking
	if r.Plan == nil || !isApproved {
		return
	}

	card.folded(wordApprovedPlan, func() {
		card.within(headLength, func() {
			card.line(card.bold(requestHeadline(r, maxLine)))
			// A request that had nothing to do at the time showed no risk.
			if nothingToDoYet(r) == "" {
				addRiskAndExtent(card, r.Operation(), *r.Plan)
			}
			const isOpen = false
			addVotes(card, r, a, isOpen)
			addWarnings(card, *r.Plan)
		})
	})
}

// WithCancelButton returns m, a request that waits for approval, with the button by which its requester withdraws it.
func (m Message) WithCancelButton(r runs.Run) Message {
	m.Blocks = slices.Clone(m.Blocks)
	for i, block := range m.Blocks {
		decisions, isButtonRow := block.(*slack.ActionBlock)
		if !isButtonRow {
			continue
		}

		const afterReject = 2 // At this position, the button needs no row of its own on a phone.
		buttons := slices.Clone(decisions.Elements.ElementSet)
		buttons = slices.Insert(buttons, min(afterReject, len(buttons)), cancelButton(r))
		m.Blocks[i] = slack.NewActionBlock(decisions.BlockID, buttons...)
	}

	return m
}
