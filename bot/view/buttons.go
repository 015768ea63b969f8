package view

import (
	"cmp"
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

// retryButtons returns those of the buttons Acknowledge, Retry and Output that suit a run which didn't succeed.
func retryButtons(r runs.Run) (buttons []slack.BlockElement) {
	v := runview.Of(r)
	if v.Acknowledge {
		b := button(action.Acknowledge, r.ID+" ", buttonAcknowledge, false)
		b.Confirm = slack.NewConfirmationBlockObject(plainText(acknowledgeTitle, 100),
			plainText(acknowledgeText, 300), plainText(buttonAcknowledge, 30), plainText(wordNotNow, 30))
		buttons = append(buttons, b)
	}

	if v.Retry {
		buttons = append(buttons, button(action.Retry, r.ID+" ", buttonRetry, false))
	}
	if v.Output {
		buttons = append(buttons, button(action.Output, r.ID+" ", buttonOutput, false))
	}

	return buttons
}

// maxEndButtons is how many buttons the message of an ended run has at most. Its text names the other suggested commands.
const maxEndButtons = 3

// addNext adds the advice of a run. If its buttons have words of their own, their commands appear only where Slack refuses buttons.
func addNext(card *card, r runs.Run, next model.Advice) {
	switch {
	case next.Buttons != nil:
		card.noButtonsHint = card.Cleaner.Line(next.Text)
		if next.Buttons.Text != "" {
			card.line(card.text(next.Buttons.Text))
		}
	case !next.Empty():
		rest := next.Besides(buttonedOffers(card, r))
		if rest != next.Text {
			card.noButtonsHint = card.Cleaner.Line(next.Text)
		}
		if rest != "" {
			card.line(card.bold(wordNext), card.text(" "+rest))
		}
	}
}

// buttonedOffers returns the commands of a run that get a button.
func buttonedOffers(card *card, r runs.Run) []string {
	if !r.State.Final() {
		return nil
	}
	space := maxEndButtons - len(sameButton(card.newCard(), r))
	if groupresult.Covers(r) && r.State == runs.Succeeded {
		space-- // Output has a button.
	} else if !runview.Of(r).OffersFirst {
		space -= len(retryButtons(r))
	}
	return r.Offers()[:max(0, min(len(r.Offers()), space))]
}

// addEndButtons adds the buttons of a run that has ended. If there are too many, suggested reads are dropped first. If the run
// suggests a change, Output is dropped instead.
func addEndButtons(card *card, r runs.Run) {
	offered := append(sameButton(card, r), suggestedButtons(card, r)...)
	others := retryButtons(r)
	if !runview.Of(r).OffersFirst {
		offered = offered[:min(len(offered), maxEndButtons-len(others))]
	}
	if len(offered) > 0 {
		card.add(slack.NewActionBlock("offers-"+r.ID, offered...))
	}

	others = others[:min(len(others), maxEndButtons-len(offered))]
	if len(others) > 0 {
		card.add(slack.NewActionBlock("again-"+r.ID, others...))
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

// answerButton returns the button of a command in an answer.
func answerButton(card *card, id string, f reply.Filled) *slack.ButtonBlockElement {
	b := label.Button{Command: f.Command, Words: f.Label}
	if f.Label != f.Command { // An answer that words its buttons says which cluster they are about.
		b.Here = grammar.NamedCluster(f.Command)
	}
	return button(id, action.NoRun+" "+f.Command, card.labelFor(b), false)
}

// offerButton returns the button of the command that a run suggests at a position. The text above it is about the cluster here.
func offerButton(card *card, r runs.Run, position int, here string) *slack.ButtonBlockElement {
	command := card.Cleaner.Line(r.Offers()[position])
	inShortReport := r.Verdict != nil && r.Verdict.Lines != nil
	offer := label.Button{Command: command, Here: here, Undoes: r.Next.Undo, SaysWhen: inShortReport || r.By.Source == runs.FromSchedule}
	hasScreen := runview.ScreenOf(r) != nil
	own := cmp.Or(r.Next.Buttons, &model.Buttons{}).Labels
	if position < len(own) {
		offer.Words = own[position]
	} else if command == "output "+r.ID {
		offer.Words = buttonOutput
	}

	n := strconv.Itoa(position)
	b := slack.NewButtonBlockElement(action.OfferPrefix+n, r.ID+" "+n, plainText(card.labelFor(offer), maxButton))
	if position == 0 && (hasScreen || len(own) > 0 && (r.State == runs.Failed || r.Effect == model.Read)) {
		b.Style = slack.StylePrimary
	}

	b.AccessibilityLabel = defuseMentions(phrase.Shorten("Run "+command, maxButton))
	return b
}

// WithShareButton returns m with a button that shares the private result of a run in its channel.
func (m Message) WithShareButton(run string) Message {
	b := button(action.Share, run+" ", buttonShare, false)
	b.Confirm = slack.NewConfirmationBlockObject(plainText(shareTitle, 100), plainText(shareText, 300),
		plainText(shareYes, 30), plainText(wordNotNow, 30))
	m.Blocks = append(slices.Clip(m.Blocks), slack.NewActionBlock("share-"+run, b))
	return m
}

// addChoices adds a button for each command.
func addChoices(card *card, commands []reply.Filled) {
	var buttons []slack.BlockElement
	for i, c := range commands {
		prefix := action.ChoicePrefix
		if !isBuiltin(c.Command) {
			prefix = action.StepPrefix
		}
		if len(c.Command) <= maxStepValue {
			buttons = append(buttons, answerButton(card, prefix+strconv.Itoa(i), c))
		}
	}

	if len(buttons) > 0 {
		card.add(slack.NewActionBlock("choices", buttons...))
	}
}

func isBuiltin(command string) bool {
	req, _ := grammar.Parse(command, builtin.Operations) // A procedure is none of those operations.
	op, _ := builtin.Operations.Find(req.Operation)
	return op.Builtin
}

func button(action, value, label string, primary bool) *slack.ButtonBlockElement {
	b := slack.NewButtonBlockElement(action, value, plainText(label, maxButton))
	if primary {
		b.Style = slack.StylePrimary
	}
	return b
}

func cancelButton(r runs.Run) slack.BlockElement {
	b := slack.NewButtonBlockElement(action.Cancel, action.ButtonValue(r.ID, r.Digest), plainText(wordCancel, maxButton))
	b.AccessibilityLabel = phrase.Shorten(cancelFor+r.ID, maxButton)
	if r.Effect != model.Read && !r.Request.Dry {
		b.Confirm = slack.NewConfirmationBlockObject(plainText(cancelTitle, 100),
			plainText(cancelWithSequence(r), 300),
			plainText(cancelYes, 30), plainText(cancelNo, 30))
	}
	return b
}

func plainText(s string, max int) *slack.TextBlockObject {
	return slack.NewTextBlockObject(slack.PlainTextType, defuseMentions(phrase.Shorten(s, max)), true, false)
}
