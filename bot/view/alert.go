package view

import (
	"strconv"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/label"
	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
)

const (
	buttonMute = "Mute…"
	muteTitle  = "Mute for 14 days?"
	muteText   = "The daily report then lists this as known. Nobody is called for it, and monitoring is quiet about it. " +
		"To end that, type unmute."
	// These texts are for the mute of an outage, which ends when the outage ends.
	muteOutageTitle = "Mute this outage?"
	muteOutageText  = "Nobody is called for it, and monitoring is quiet about it. The mute ends with this outage, or after 14 days. " +
		"The next outage calls again."
	muteYes = "Mute"
	// maxStepValue is the length of the longest command that Slack takes as the value of a button.
	maxStepValue = 1990
)

// Alert renders a message about a cluster's problems. If the message is posted late, asOf says how old its facts are, and is
// appended to the text. Otherwise asOf is empty.
func (rd Renderer) Alert(m alert.Message, cluster, asOf string) Message {
	card := rd.newCard()
	first, rest := phrase.FirstSentence(m.Text)
	card.line(card.text(m.Icon+" "), card.boldText(first), card.text(rest+asOf))
	// Was is what the alert said earlier about problems that no longer need anybody.
	if m.Was != "" {
		card.line(card.text("It was: "), card.struck(m.Was))
	}
	// ByHand says what to do outside alsbot.
	if m.ByHand != "" {
		card.line(card.text("To do: " + m.ByHand))
	}
	if mentions := urgentMentionsOf(m.Mention); len(mentions) > 0 {
		card.line(mentions...)
	}

	var buttons []slack.BlockElement
	statusCommand := model.Cluster{Name: cluster}.Command("status")
	// The steps are the commands that help, the best first. Each gets a button, unless it is too long for the button's value.
	for i, step := range m.Steps {
		if len(step) > maxStepValue {
			continue
		}

		caption := label.Button{Command: string(step), Here: cluster, SaysWhen: true}
		if step == statusCommand {
			caption.Words = buttonCheckAgain
		}
		isPrimary := i == 0
		value := action.NoRun + " " + string(step)
		buttons = append(buttons, button(action.StepPrefix+strconv.Itoa(i), value, card.labelFor(caption), isPrimary))
	}
	if m.Mute != "" && len(m.Mute) <= maxStepValue {
		buttons = append(buttons, muteButton(m))
	}

	if len(m.Steps) > 0 {
		card.noButtonsHint = card.Cleaner.Line(model.Advise("Next, type %s.", m.Steps[0]).Text)
	}
	if len(buttons) > 0 {
		card.add(slack.NewActionBlock("steps", buttons...))
	}
	return card.finish(m.Icon + " " + phrase.Shorten(m.Text, maxLine))
}

// muteButton returns the button that mutes the problems of an alert. It asks for a confirmation, which says how long the mute lasts.
func muteButton(m alert.Message) slack.BlockElement {
	title, text := muteTitle, muteText
	if m.MutesUntilSolved {
		title, text = muteOutageTitle, muteOutageText
	}

	mute := button(action.ChoicePrefix+"mute", action.NoRun+" "+string(m.Mute), buttonMute, false)
	mute.Confirm = confirmation(title, text, muteYes, wordNotNow)
	return mute
}
