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
	muteText   = "The daily report then lists this as known. Nobody is called for it, and monitoring is quiet about it. To end that, type unmute."
	// The mute of an outage ends with it.
	muteOutageTitle = "Mute this outage?"
	muteOutageText  = "Nobody is called for it, and monitoring is quiet about it. The mute ends with this outage, or after 14 days. " +
		"The next outage calls again."
	muteYes = "Mute"
	// maxStepValue is the length of the longest command that Slack takes as the value of a button.
	maxStepValue = 1990
)

// Alert renders a message about a cluster's problems. asOf ends the text of one that comes late, and is empty otherwise.
func (rd Renderer) Alert(m alert.Message, cluster, asOf string) Message {
	card := rd.newCard()
	first, rest := phrase.FirstSentence(m.Text)
	card.line(card.text(m.Icon+" "), card.boldText(first), card.text(rest+asOf))
	if m.Was != "" {
		card.line(card.text("It was: "), card.struck(m.Was))
	}
	if m.ByHand != "" {
		card.line(card.text("To do: " + m.ByHand))
	}
	if mentions := callTo(m.Mention); len(mentions) > 0 {
		card.line(mentions...)
	}

	var buttons []slack.BlockElement
	for i, step := range m.Steps {
		words := label.Button{Command: string(step), Here: cluster, SaysWhen: true}
		if step == (model.Cluster{Name: cluster}).Command("status") {
			words.Words = buttonCheckAgain
		}
		if len(step) <= maxStepValue {
			buttons = append(buttons, button(action.StepPrefix+strconv.Itoa(i), action.NoRun+" "+string(step), card.labelFor(words), i == 0))
		}
	}

	if m.Mute != "" && len(m.Mute) <= maxStepValue {
		mute := button(action.ChoicePrefix+"mute", action.NoRun+" "+string(m.Mute), buttonMute, false)
		title, text := muteTitle, muteText
		if m.MutesUntilSolved {
			title, text = muteOutageTitle, muteOutageText
		}
		mute.Confirm = slack.NewConfirmationBlockObject(plainText(title, 100), plainText(text, 300), plainText(muteYes, 30), plainText(wordNotNow, 30))
		buttons = append(buttons, mute)
	}

	if len(m.Steps) > 0 {
		card.noButtonsHint = card.Cleaner.Line(model.Advise("Next, type %s.", m.Steps[0]).Text)
	}
	if len(buttons) > 0 {
		card.add(slack.NewActionBlock("steps", buttons...))
	}
	return card.finish(m.Icon + " " + phrase.Shorten(m.Text, maxLine))
}
