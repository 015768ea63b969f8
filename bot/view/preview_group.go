package view

import (
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/jobs/reply"
)

const (
	sequenceOrder = "One cluster after the other: "
	sequenceRules = "Each gets its own plan, and its own approval if it needs one. A failure stops the rest."
	buttonStartOn = "Start on "
)

// previewSequence renders a form's command on a group: the order of the clusters, and what the command would do on the first. The
// submission names no plan, because each cluster is planned when its turn comes.
func (rd Renderer) previewSequence(p reply.Preview, channel string) slack.ModalViewRequest {
	first := p.Run
	v := rd.Note(formChecks, "")
	card := rd.newCard()
	var names []string
	for _, m := range p.Sequence.Members {
		names = append(names, "@"+m.Cluster)
	}

	card.line(card.code(p.Sequence.Text))
	card.lines([]span{card.text(sequenceOrder + strings.Join(names, ", ") + ".")}, []span{card.text(sequenceRules)})
	card.header("First: " + names[0])
	_, stopped := first.Plan.Stopped()
	goesAhead := addPreviewedPlan(card, first)

	if goesAhead || !stopped {
		v.CallbackID = action.CallbackSend
		v.PrivateMetadata = channel + " " + p.Sequence.Text
		v.Submit = plainText(buttonStartOn+names[0], 24)
		if p.Guarded && first.Plan.Nothing == "" {
			v.Submit = plainText(requestApproval, 24)
		}
	}

	v.Blocks.BlockSet = card.blocks
	return v
}
