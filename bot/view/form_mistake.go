package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

// This file shows in a form why its command was refused. The form stays open, with all that the person has entered.

// Mistake is why the command of a form was refused.
type Mistake struct {
	Text  string
	Input model.Input // Input is "" if the refusal is about no single input.
}

// FormErrors attaches a mistake to an input of a form that is being submitted. The result maps the ID of the input's block to the text.
// Slack has no place for an error of the whole form, so such a mistake goes to the first argument, or else to the operation.
func (rd Renderer) FormErrors(values action.Inputs, op model.Operation, mistake Mistake) map[string]string {
	candidates := blocksOf(op, mistake.Input)
	if len(op.Params) > 0 {
		candidates = append(candidates, blocksOf(op, model.Input(op.Params[0].Name))...)
	}
	candidates = append(candidates, blockOther) // Only the first page of a form has this block.

	blockID := blockOperation
	for _, id := range candidates {
		if _, isInForm := values[id]; isInForm {
			blockID = id
			break
		}
	}

	text := prose.Sentence(strings.ReplaceAll(rd.Cleaner.Line(mistake.Text), "`", "")) // Slack shows an error as plain text.
	return map[string]string{blockID: phrase.Shorten(text, maxLine)}
}

// FormWithMistake renders a form again after its command couldn't be planned. Slack takes errors for inputs only in the acknowledgement,
// which is over by then. So the mistake is a line below its input, or at the top of the form.
func (rd Renderer) FormWithMistake(f reply.Form, channel string, mistake Mistake) slack.ModalViewRequest {
	modal := rd.Form(f, channel)
	op, _ := f.Operations.Find(f.Request.Operation)
	candidates := blocksOf(op, mistake.Input)
	blocks := modal.Blocks.BlockSet
	warning := func(text string) []slack.Block {
		card := rd.newCard()
		card.line(card.text(concernIcon + " " + prose.Sentence(text)))
		return card.blocks
	}

	atTop := mistake.Text
	if i := slices.IndexFunc(blocks, func(b slack.Block) bool { return slices.Contains(candidates, b.ID()) }); i >= 0 {
		blocks = slices.Insert(blocks, i+1, warning(mistake.Text)...)
		atTop = "Nothing started. Correct the marked field below" // On a phone, that field may be out of sight.
	}

	modal.Blocks.BlockSet = append(warning(atTop), blocks...)
	return modal
}

// blocksOf returns the IDs that the block of an input may have in an operation's form. An argument may have a list and a text field.
func blocksOf(op model.Operation, input model.Input) []string {
	if input == model.FlagInput(model.FlagReason) {
		return []string{blockReason}
	}
	if flag, isFlag := strings.CutPrefix(string(input), "--"); isFlag {
		return []string{partFlag + " " + flag + " " + op.Name}
	}

	position := slices.IndexFunc(op.Params, func(param model.Param) bool { return param.Name == string(input) })
	if position < 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s %d %s", partArg, position, op.Name), fmt.Sprintf("%s %d %s", partTyped, position, op.Name)}
}
