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

// previewSequence renders the modal in which a person confirms a form's command on a group of clusters. It shows the order of the clusters,
// and what the command would do on the first. The submission names no plan, because each cluster is planned when its turn comes.
func (rd Renderer) previewSequence(preview reply.Preview, channel string) slack.ModalViewRequest {
	first := preview.Run
	modal := rd.Note(formChecks, "")
	card := rd.newCard()
	var names []string
	for _, member := range preview.Sequence.Members {
		names = append(names, "@"+member.Cluster)
	}

	card.line(card.code(preview.Sequence.Text))
	card.lines([]span{card.text(sequenceOrder + strings.Join(names, ", ") + ".")}, []span{card.text(sequenceRules)})
	card.header("First: " + names[0])

	// The sequence can start even if its first cluster has nothing to do, but not if the checks of that cluster stop it.
	_, stopped := first.Plan.Stopped()
	goesAhead := addPreviewedPlan(card, first)
	if goesAhead || !stopped {
		modal.CallbackID = action.CallbackSend
		modal.PrivateMetadata = channel + " " + preview.Sequence.Text
		modal.Submit = plainText(buttonStartOn+names[0], maxModalLabel)
		// The first cluster needs approval, and has something to do.
		if preview.Guarded && first.Plan.Nothing == "" {
			modal.Submit = plainText(requestApproval, maxModalLabel)
		}
	}

	modal.Blocks.BlockSet = card.blocks
	return modal
}
