package model

import (
	"slices"
	"strings"
)

// Instruction is a sentence that says no more than the button of its command, such as "To install, type `patch install`."
type Instruction struct {
	Text    string `json:"text"`
	Command string `json:"command"`
}

// OfferTo offers some commands with the sentence "To PURPOSE, type COMMAND."
func OfferTo(purpose string, commands ...Typed) Advice {
	return AdviseTo(purpose, commands...).WithOffers(commands...)
}

// OfferOnly offers some commands with the sentence "Type COMMAND."
func OfferOnly(commands ...Typed) Advice { return Offer("Type %s.", commands...).AsInstruction() }

// AdviseTo is OfferTo for commands that get no button.
func AdviseTo(purpose string, commands ...Typed) Advice {
	return Advise("To %s, type %s.", purpose, commands).AsInstruction()
}

// AsInstruction marks the whole advice as an Instruction. An advice with several commands is none, because its text says
// how they belong together.
func (a Advice) AsInstruction() Advice {
	if len(a.Commands) == 1 {
		a.Instructions = []Instruction{{Text: a.Text, Command: a.Commands[0]}}
	}
	return a
}

// Besides returns the text of an advice without the instructions whose commands have buttons. An instruction stays if another kind of
// sentence follows, because that sentence may refer to it.
func (a Advice) Besides(buttoned []string) string {
	text := a.Text
	for _, instruction := range a.Instructions {
		before, after, isInText := strings.Cut(text, instruction.Text)
		if !isInText || !slices.Contains(buttoned, instruction.Command) {
			continue
		}

		after = strings.TrimSpace(after)
		if after == "" || a.isInstructionFirstIn(after) {
			text = strings.TrimSpace(before + after)
		}
	}
	return text
}

// isInstructionFirstIn reports whether a text begins with one of the advice's instructions.
func (a Advice) isInstructionFirstIn(text string) bool {
	return slices.ContainsFunc(a.Instructions, func(instruction Instruction) bool { return strings.HasPrefix(text, instruction.Text) })
}
