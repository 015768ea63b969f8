package bot

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// again returns the buttons by which people go on from a run's end.
func again(r runs.Run) []slack.BlockElement {
	var buttons []slack.BlockElement
	switch {
	case r.State == runs.Lost && r.Settled == nil:
		b := button(actionAcknowledge, r.ID+" ", buttonAcknowledge, false)
		b.Confirm = slack.NewConfirmationBlockObject(plainText(acknowledgeTitle, 100),
			plainText(acknowledgeText, 300), plainText(buttonAcknowledge, 30), plainText(wordNotNow, 30))
		buttons = append(buttons, b)
	case !r.State.Final() || r.State == runs.Succeeded || r.After != "":
		return nil
	case !r.Misworded() && !replaced(r) && r.Repeats() && !offersChange(r):
		buttons = append(buttons, button(actionRetry, r.ID+" ", buttonRetry, false))
	}
	if r.Printed() > 0 {
		buttons = append(buttons, button(actionOutput, r.ID+" ", buttonOutput, false))
	}
	return buttons
}

// offersChange reports whether a run that was carried out offers a change as its next step. Retry would be a second next step
// then, and the worse one.
func offersChange(r runs.Run) bool {
	return r.Verdict != nil && slices.ContainsFunc(r.Offers(), func(command string) bool {
		req, err := als.Parse(command, als.Operations)
		op, known := als.Operations.Find(req.Operation)
		return err == nil && known && op.Effect(req) != als.Read
	})
}

// replaced reports whether a void run was requested again by alsbot, with its new plan.
func replaced(r runs.Run) bool {
	return r.State == runs.Void && slices.ContainsFunc(r.Offers(), func(command string) bool { return strings.HasPrefix(command, "run ") })
}

// buttonsMost is how many buttons a run's last message has. The text names every command, with or without a button.
const buttonsMost = 3

// offers adds the buttons of a run's end. If there are too many, offered reads give way, or Output to offered changes.
func offers(card *card, r runs.Run) {
	offered, others := offeredButtons(card, r), again(r)
	if r.State == runs.Lost || !offersChange(r) {
		offered = offered[:min(len(offered), buttonsMost-len(others))]
	}
	if len(offered) > 0 {
		card.add(slack.NewActionBlock("offers-"+r.ID, offered...))
	}
	if others = others[:min(len(others), buttonsMost-len(offered))]; len(others) > 0 {
		card.add(slack.NewActionBlock("again-"+r.ID, others...))
	}
}

// offeredButtons returns a button for each command that a run offers.
func offeredButtons(card *card, r runs.Run) (buttons []slack.BlockElement) {
	for i, command := range r.Offers() {
		label := card.cleaner.line(command)
		if label == "" {
			continue
		}
		n := strconv.Itoa(i)
		if strings.HasPrefix(label, "run ") || r.Verdict != nil && r.Verdict.Lines != nil {
			label = reportLabel(label)
		}
		if r.Next.Undo {
			label = "Undo…"
		}
		b := slack.NewButtonBlockElement(actionOffer+n, r.ID+" "+n, plainText(label, maxButton))
		b.AccessibilityLabel = defuse(shorten("Run "+card.cleaner.line(command), maxButton))
		buttons = append(buttons, b)
	}
	return buttons
}

// withShareButton returns m with a button that shares the private result of a run in its channel.
func (m content) withShareButton(run string) content {
	b := button(actionShare, run+" ", buttonShare, false)
	b.Confirm = slack.NewConfirmationBlockObject(plainText(shareTitle, 100), plainText(shareText, 300),
		plainText(shareYes, 30), plainText(wordNotNow, 30))
	m.blocks = append(slices.Clip(m.blocks), slack.NewActionBlock("share-"+run, b))
	return m
}

// choices adds a button for each command.
func choices(card *card, commands []reply.Filled) {
	var buttons []slack.BlockElement
	for i, c := range commands {
		buttons = append(buttons, button(actionChoice+strconv.Itoa(i), noRun+" "+c.Command, card.cleaner.line(c.Label), false))
	}
	if len(buttons) > 0 {
		card.add(slack.NewActionBlock("choices", buttons...))
	}
}

func button(action, value, label string, primary bool) *slack.ButtonBlockElement {
	b := slack.NewButtonBlockElement(action, value, plainText(label, maxButton))
	if primary {
		b.Style = slack.StylePrimary
	}
	return b
}

func cancelButton(r runs.Run) slack.BlockElement {
	b := slack.NewButtonBlockElement(actionCancel, buttonValue(r.ID, r.Digest), plainText(wordCancel, maxButton))
	b.AccessibilityLabel = shorten(cancelFor+r.ID, maxButton)
	if r.Effect != als.Read && !r.Request.Dry {
		b.Confirm = slack.NewConfirmationBlockObject(plainText(cancelTitle, 100),
			plainText(cancelWords(r), 300),
			plainText(cancelYes, 30), plainText(cancelNo, 30))
	}
	return b
}

func plainText(s string, max int) *slack.TextBlockObject {
	return slack.NewTextBlockObject(slack.PlainTextType, defuse(shorten(s, max)), true, false)
}
