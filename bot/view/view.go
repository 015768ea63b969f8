// Package view renders runs, approval requests, answers, forms and the Home tab as Slack blocks. Views are pure: they do no
// I/O and read no clock, so equal input gives equal output. They name no operation: forms are built from the catalogue,
// and the commands behind buttons come from package action, and their labels from package label.
//
// Every view is built on a card (card.go), which cleans all text and keeps the result within Slack's limits. The words that
// people read are in text.go.
package view

import (
	"alsbot/bot/action"
	"alsbot/internal/model"
	"alsbot/internal/present/mask"
	"alsbot/jobs/reply"
)

// Renderer makes messages, modals and the Home tab. It cleans all text from nodes and people.
type Renderer struct {
	Cleaner mask.Cleaner
	Slash   string // the slash command, which is put before commands that people are asked to type
	// Commands is the catalogue with which the commands of buttons are parsed. nil stands for a catalogue without procedures.
	Commands model.Catalogue

	promotion   reply.Promotion // See WithPromotion.
	freeze      string          // See WithFreeze.
	restoreMode string          // See WithInputs.
}

// withSlash puts the slash command before the commands that a text asks people to type.
func (rd Renderer) withSlash(s string) string { return action.WithSlash(rd.Slash, s) }
