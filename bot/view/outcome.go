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

// This file shows what has become of an approved request.

// Outcome renders the request of a run that has ended, where the run has another message. link leads there, unless it is "".
func (rd Renderer) Outcome(r runs.Run, a runs.Approval, link string) Message {
	card := rd.newCard()
	v := runview.Of(r)
	first, _ := phrase.FirstSentence(cmp.Or(v.Headline, v.Label))
	card.line(card.text(v.Icon+" "), card.boldText(first))
	addRequester(card, r, &a)
	if link != "" {
		card.line(span{slack.NewRichTextSectionLinkElement(link, linkToRun, nil)})
	}

	addApproved(card, r, a)
	card.context("run "+a.Run, "plan "+action.DigestPrefix(a.Digest))
	return card.finish(fallbackText(r))
}

// addApproved folds away what the approvers have read and written.
func addApproved(card *card, r runs.Run, a runs.Approval) {
	if r.Plan == nil || a.State != runs.ApprovalGiven && a.State != runs.ApprovalChecking {
		return
	}

	card.folded(wordApprovedPlan, func() {
		card.within(headLength, func() {
			card.line(card.bold(requestHeadline(r, maxLine)))
			if nothingToDoYet(r) == "" {
				addRiskAndExtent(card, r.Operation(), *r.Plan)
			}
			const isOpen = false
			addVotes(card, r, a, isOpen)
			addWarnings(card, *r.Plan)
		})
	})
}

// WithCancelButton returns an open request with the button by which its requester withdraws it.
func (m Message) WithCancelButton(r runs.Run) Message {
	m.Blocks = slices.Clone(m.Blocks)
	for i, block := range m.Blocks {
		if decisions, isThem := block.(*slack.ActionBlock); isThem {
			buttons := slices.Clone(decisions.Elements.ElementSet)
			const afterReject = 2 // There, it needs no row of its own on a phone.
			buttons = slices.Insert(buttons, min(afterReject, len(buttons)), cancelButton(r))
			m.Blocks[i] = slack.NewActionBlock(decisions.BlockID, buttons...)
		}
	}
	return m
}
