package bot

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs"
	"alsbot/runs"
)

// actionOffer starts the action ID of an offer; the offer's number, from 0,
// follows, because Slack wants the ID unique in a block. An offer is a command
// that a run's verdict suggests, shown as a button on the run's last message.
// The button's value is the run's ID and the offer's number, never the command:
// alsbot reads that from the store and treats it as if the person had typed it.
const actionOffer = "offer-"

// The buttons that a run has after an end that nobody wanted. Their value is the
// run's ID.
const (
	actionRetry       = "retry"
	actionOutput      = "output"
	actionAcknowledge = "acknowledge"
)

// runCommands are the buttons that stand for the command of their name.
var runCommands = []string{actionRetry, actionOutput, actionAcknowledge, actionCancel}

// reportLabels has what the buttons of a report say instead of the beginning of a command.
var reportLabels = []struct{ command, label string }{
	{"run ", buttonShowRun},
	{"export cluster @", "Back up @"}, {"status @", "Check @"}, {"patch status @", "Patches of @"}, {"backups @", "Backups of @"},
}

func reportLabel(command string) string {
	for _, short := range reportLabels {
		if about, ok := strings.CutPrefix(command, short.command); ok {
			return short.label + about
		}
	}
	return command
}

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

// acceptOffer requests the command that a button offers, for the person who
// pressed it.
func (b *Bot) acceptOffer(ctx context.Context, d delivery, run, which string) (jobs.Answer, error) {
	r, _, err := b.engine.Load(ctx, run)
	if err != nil && !isGone(err) {
		return jobs.Answer{}, err
	}
	n, err := strconv.Atoi(which)
	some := r.Offers()
	if err != nil || n < 0 || n >= len(some) {
		return jobs.Answer{}, errUnknownButton
	}
	a := b.ask(ctx, d, some[n])
	if a.Bad { // the person has not typed the command, and may have to
		a.Text = "`" + some[n] + "`: " + a.Text
	}
	return a, nil
}
