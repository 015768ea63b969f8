package view

import (
	"slices"
	"strconv"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/label"
	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/jobs/builtin"
	"alsbot/jobs/reply"
)

// retryButtons returns those of the buttons Acknowledge, Retry and Output that suit a run which didn't succeed. Acknowledge is for a run
// whose outcome is unknown, and lets other changes to its cluster start.
func retryButtons(r runs.Run) (buttons []slack.BlockElement) {
	shown := runview.Of(r)
	if shown.Acknowledge {
		b := button(action.Acknowledge, r.ID+" ", buttonAcknowledge, false)
		b.Confirm = confirmation(acknowledgeTitle, acknowledgeText, buttonAcknowledge, wordNotNow)
		buttons = append(buttons, b)
	}

	if shown.Retry {
		buttons = append(buttons, button(action.Retry, r.ID+" ", buttonRetry, false))
	}
	if shown.Output {
		buttons = append(buttons, button(action.Output, r.ID+" ", buttonOutput, false))
	}

	return buttons
}

// maxEndButtons is how many buttons the message of an ended run has at most. Its text names the other suggested commands.
const maxEndButtons = 3

// addNext adds a run's advice on what to do next, without the sentences that only offer the command of a button. The whole advice is
// kept for workspaces in which Slack refuses buttons.
func addNext(card *card, r runs.Run, next model.Advice) {
	if next.Buttons != nil { // The advice has a shorter form for a message with buttons. Only that form's text is shown.
		card.noButtonsHint = card.Cleaner.Line(next.Text)
		if next.Buttons.Text != "" {
			card.line(card.text(next.Buttons.Text))
		}
		return
	}
	if next.Empty() {
		return
	}

	rest := next.Besides(buttonedOffers(card, r))
	if rest != next.Text {
		card.noButtonsHint = card.Cleaner.Line(next.Text)
	}
	if rest != "" {
		card.line(card.bold(wordNext), card.text(" "+rest))
	}
}

// buttonedOffers returns those of the commands that an ended run suggests for which its message has a button. A message has at most
// maxEndButtons buttons. The first suggestions get those that the other buttons, such as Retry and Output, leave free.
func buttonedOffers(card *card, r runs.Run) []string {
	if !r.State.Final() {
		return nil
	}

	// sameButton is "Do the same on…". It is only counted here, on a new card, so that this card doesn't count its label as taken.
	freeButtons := maxEndButtons - len(sameButton(card.newCard(), r))
	// OffersFirst means that the suggestions matter more than Retry and Output, which then reserve no button.
	if groupresult.Covers(r) && r.State == runs.Succeeded {
		freeButtons-- // A successful query of several clusters always has the button Output.
	} else if !runview.Of(r).OffersFirst {
		freeButtons -= len(retryButtons(r))
	}

	offers := r.Offers()
	count := min(len(offers), max(0, freeButtons))
	return offers[:count]
}

// addEndButtons adds the buttons of a run that ended: its suggested commands, and then Acknowledge, Retry and Output. If there are
// too many, the last suggestions are dropped. If the suggestions matter more, as a suggested change does, Output is dropped first.
func addEndButtons(card *card, r runs.Run) {
	suggested := append(sameButton(card, r), suggestedButtons(card, r)...)
	standard := retryButtons(r)
	if !runview.Of(r).OffersFirst {
		suggested = suggested[:min(len(suggested), maxEndButtons-len(standard))]
	}
	if len(suggested) > 0 {
		card.add(slack.NewActionBlock("offers-"+r.ID, suggested...))
	}

	standard = standard[:min(len(standard), maxEndButtons-len(suggested))]
	if len(standard) > 0 {
		card.add(slack.NewActionBlock("again-"+r.ID, standard...))
	}
}

// suggestedButtons returns a button for each command that a run suggests.
func suggestedButtons(card *card, r runs.Run) (buttons []slack.BlockElement) {
	for i, command := range r.Offers() {
		if card.Cleaner.Line(command) != "" {
			buttons = append(buttons, offerButton(card, r, i, r.Request.Cluster))
		}
	}
	return buttons
}

// labelFor returns the label of a button that stands for a command. Secrets are masked first, because a label may be cut.
func (c *card) labelFor(b label.Button) string {
	b.Command, b.Words = c.Cleaner.Line(b.Command), c.Cleaner.Line(b.Words)
	return c.labels.Add(b)
}

// answerButton returns a button for a command that an answer suggests. id is the button's action ID, and the button's value carries the
// command. command.Label contains the answer's own words for the button, or repeats the command if there are none.
func answerButton(card *card, id string, command reply.Filled) *slack.ButtonBlockElement {
	caption := label.Button{Command: command.Command, Words: command.Label}
	// An answer that gives its buttons their own labels also names their cluster in its text, so the label can omit the cluster.
	if command.Label != command.Command {
		caption.Here = grammar.NamedCluster(command.Command)
	}
	return button(id, action.NoRun+" "+command.Command, card.labelFor(caption), false)
}

// offerButton returns the button for one of the commands that an ended run suggests as its next step. position is the index in r.Offers().
// cluster is the cluster that the text above the button is about, so the label needn't name it.
func offerButton(card *card, r runs.Run, position int, cluster string) *slack.ButtonBlockElement {
	command := card.Cleaner.Line(r.Offers()[position])
	// Readers of the daily report or of a scheduled run expect changes at night, so there a label says "now".
	inShortReport := r.Verdict != nil && r.Verdict.Lines != nil
	saysWhen := inShortReport || r.By.Source == runs.FromSchedule
	caption := label.Button{Command: command, Here: cluster, Undoes: r.Next.Undo, SaysWhen: saysWhen}

	var adviceLabels []string
	if r.Next.Buttons != nil {
		adviceLabels = r.Next.Buttons.Labels
	}
	if position < len(adviceLabels) {
		caption.Words = adviceLabels[position]
	} else if command == "output "+r.ID {
		caption.Words = buttonOutput
	}

	index := strconv.Itoa(position)
	b := slack.NewButtonBlockElement(action.OfferPrefix+index, r.ID+" "+index, plainText(card.labelFor(caption), maxButton))
	b.AccessibilityLabel = defuseMentions(phrase.Shorten("Run "+command, maxButton))

	// The first suggestion is highlighted below a result in rows, such as that of `status`. It is also highlighted if a failed or read-only
	// run has its own labels for the buttons.
	hasScreen := runview.ScreenOf(r) != nil
	isFailureOrRead := r.State == runs.Failed || r.Effect == model.Read
	isLabeledAdvice := len(adviceLabels) > 0 && isFailureOrRead
	highlightsFirst := hasScreen || isLabeledAdvice
	if position == 0 && highlightsFirst {
		b.Style = slack.StylePrimary
	}

	return b
}

// WithShareButton returns m with a button that shares the private result of a run in its channel.
func (m Message) WithShareButton(run string) Message {
	b := button(action.Share, run+" ", buttonShare, false)
	b.Confirm = confirmation(shareTitle, shareText, shareYes, wordNotNow)
	m.Blocks = append(slices.Clip(m.Blocks), slack.NewActionBlock("share-"+run, b))
	return m
}

// addChoices adds a button for each command of an answer, except for commands that are too long for a button's value.
func addChoices(card *card, commands []reply.Filled) {
	var buttons []slack.BlockElement
	for i, command := range commands {
		if len(command.Command) > maxStepValue {
			continue
		}

		prefix := action.StepPrefix
		// With ChoicePrefix, a press is refused if the config has since given the name to a command of its own.
		if isBuiltin(command.Command) {
			prefix = action.ChoicePrefix
		}
		buttons = append(buttons, answerButton(card, prefix+strconv.Itoa(i), command))
	}

	if len(buttons) > 0 {
		card.add(slack.NewActionBlock("choices", buttons...))
	}
}

// isBuiltin reports whether the text of a command stands for a built-in command, such as retry or mute.
func isBuiltin(command string) bool {
	req, _ := grammar.Parse(command, builtin.Operations) // The command of a procedure can't be parsed here, and is not built in.
	op, _ := builtin.Operations.Find(req.Operation)
	return op.Builtin
}

// button returns a button. Slack sends actionID and value back when somebody presses it. A primary button is highlighted.
func button(actionID, value, caption string, primary bool) *slack.ButtonBlockElement {
	b := slack.NewButtonBlockElement(actionID, value, plainText(caption, maxButton))
	if primary {
		b.Style = slack.StylePrimary
	}
	return b
}

// cancelButton returns the button that cancels a run. For a run that changes something, it asks for a confirmation.
func cancelButton(r runs.Run) slack.BlockElement {
	b := slack.NewButtonBlockElement(action.Cancel, action.ButtonValue(r.ID, r.Digest), plainText(wordCancel, maxButton))
	b.AccessibilityLabel = phrase.Shorten(cancelFor+r.ID, maxButton)
	if r.Effect != model.Read && !r.Request.Dry {
		b.Confirm = confirmation(cancelTitle, cancelWithSequence(r), cancelYes, cancelNo)
	}
	return b
}

// confirmation returns the dialog that Slack shows before a press counts. Each text is cut to the length that Slack allows.
func confirmation(title, text, confirmLabel, denyLabel string) *slack.ConfirmationBlockObject {
	const (
		maxTitle       = 100
		maxText        = 300
		maxButtonLabel = 30
	)

	return slack.NewConfirmationBlockObject(plainText(title, maxTitle), plainText(text, maxText),
		plainText(confirmLabel, maxButtonLabel), plainText(denyLabel, maxButtonLabel))
}

// plainText returns a text object without markup, in at most maxLength code points. Nothing in it can pass for a mention.
func plainText(s string, maxLength int) *slack.TextBlockObject {
	return slack.NewTextBlockObject(slack.PlainTextType, defuseMentions(phrase.Shorten(s, maxLength)), true, false)
}
