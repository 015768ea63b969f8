package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/present/runview"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

// maxParagraphs is how many lines of prose an answer shows. Longer text belongs in the answer's Pre.
const maxParagraphs = 60

// Answer renders the answer to a command in at most maxLength code points. It keeps paragraphs.
func (rd Renderer) Answer(a reply.Answer, maxLength int) Message {
	return renderAnswer(rd.newCard(), a, maxLength)
}

// AnswerInAck is like Answer, for an acknowledgement. It uses no table block: if Slack refused that block in an acknowledgement,
// the person would get no answer at all.
func (rd Renderer) AnswerInAck(a reply.Answer, maxLength int) Message {
	card := rd.newCard()
	card.hasTable = true // A card gets at most one table, so this prevents a table.
	return renderAnswer(card, a, maxLength)
}

// renderAnswer adds an answer to an empty card, in at most maxLength code points: its text, its details, its buttons and its small print.
func renderAnswer(card *card, a reply.Answer, maxLength int) Message {
	card.remaining = min(card.remaining, maxLength)
	icon := ""
	// Bad means that the command was refused.
	if a.Bad {
		icon = "⚠️ "
		a.Text = prose.Sentence(a.Text)
	}

	// Screen is a ready layout that replaces the text: a headline, and then a row for each thing, such as a host.
	if len(a.Screen) > 0 {
		a.Text = strings.TrimSpace(runview.HeadlineIcon(a.Screen) + " " + a.Screen[0].Text)
	}

	// The details take the first form that the answer has: those rows, a list of clusters, a table, or monospaced text.
	configLines := addAnswerText(card, a, icon)
	switch {
	case len(a.Screen) > 0:
		addScreenRows(card, a.Screen[1:])
	case len(a.Clusters) > 0:
		addClusterRows(card, a.Clusters, maxRowsInAnswer)
	default:
		isTableAdded := card.table(a.Table) || card.rowList(a.Table)
		if !isTableAdded {
			card.pre(configLines+a.Pre, maxLength)
		}
	}

	addCommandGroups(card, a.Groups)

	// These buttons open a form that is filled in with a command. Those of addChoices send their command at once.
	var forms []slack.BlockElement
	for i, f := range a.Forms {
		forms = append(forms, answerButton(card, fmt.Sprintf("%s-%d", action.FormPrefix, i), f))
	}
	if len(forms) > 0 {
		card.add(slack.NewActionBlock("forms", forms...))
	}

	addChoices(card, a.Buttons)
	card.context(card.withSlash(a.Small))
	return card.finish(icon + phrase.Shorten(cmp.Or(a.Text, a.Pre), maxLine))
}

// addAnswerText adds the paragraphs of an answer, with icon before the first, and then links to the answer's channels. A refusal (a.Bad)
// may contain indented lines for pasting into the config. They have to keep their blanks, so they are returned and not added.
func addAnswerText(card *card, a reply.Answer, icon string) (configLines string) {
	var spans []span
	paragraphs := strings.Split(strings.TrimSpace(a.Text), "\n")
	for i, paragraph := range paragraphs {
		if i == maxParagraphs || card.remaining <= 0 {
			omitted := strings.Join(paragraphs[i:], "\n")
			spans = append(spans, richText("\n"+phrase.OmissionNote(omitted), nil))
			break
		}

		if a.Bad && strings.HasPrefix(paragraph, "    ") {
			configLines += paragraph + "\n"
			continue
		}

		if i == 0 {
			paragraph = icon + paragraph
		} else {
			spans = append(spans, richText("\n", nil))
			card.remaining--
		}
		spans = append(spans, card.text(paragraph))
	}

	for _, id := range a.Channels {
		spans = append(spans, richText(" ", nil), channel(id))
	}

	card.line(spans...)
	return configLines
}

// addCommandGroups adds the command list of the help: for each group its title, and a line for each command with what it does. Once a
// command doesn't fit into the message, it and all later commands are only counted.
func addCommandGroups(card *card, groups []grammar.HelpGroup) {
	omitted := 0
	for _, group := range groups {
		var lines [][]span
		for _, command := range group.Commands {
			description := phrase.Shorten(command.Does, maxButton)
			fits := card.remaining >= len(command.Name)+len(description)+omissionLength
			if omitted > 0 || !fits {
				omitted++
				continue
			}
			lines = append(lines, []span{card.code(command.Name), card.text(" " + description)})
		}

		if len(lines) > 0 && group.Title != "" {
			lines = slices.Insert(lines, 0, []span{card.bold(group.Title)})
		}

		card.lines(lines...)
	}

	if omitted > 0 {
		card.context("… and " + prose.Count(omitted, "more command") + seeForm)
	}
}

// Text renders plain text.
func (rd Renderer) Text(s string) Message {
	return rd.Answer(reply.Answer{Text: s}, MaxMessage)
}
