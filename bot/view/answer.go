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

// Answer renders the answer to a command in at most max code points. It keeps paragraphs.
func (rd Renderer) Answer(a reply.Answer, max int) Message { return renderAnswer(rd.newCard(), a, max) }

// AnswerInAck is like Answer, for an acknowledgement. It uses no table block: if Slack refused that block in an acknowledgement,
// the person would get no answer at all.
func (rd Renderer) AnswerInAck(a reply.Answer, max int) Message {
	card := rd.newCard()
	card.hasTable = true
	return renderAnswer(card, a, max)
}

func renderAnswer(card *card, a reply.Answer, max int) Message {
	card.remaining = min(card.remaining, max)
	icon := ""
	if a.Bad {
		icon = "⚠️ "
		a.Text = prose.Sentence(a.Text)
	}

	if len(a.Screen) > 0 {
		a.Text = strings.TrimSpace(runview.HeadlineIcon(a.Screen) + " " + a.Screen[0].Text)
	}

	var lines []span
	pasted := ""
	paragraphs := strings.Split(strings.TrimSpace(a.Text), "\n")
	for i, p := range paragraphs {
		if i == maxParagraphs || card.remaining <= 0 {
			lines = append(lines, richText("\n"+phrase.OmissionNote(strings.Join(paragraphs[i:], "\n")), nil))
			break
		}

		// The indented lines of a refusal are for pasting into the config, so they keep their blanks.
		if a.Bad && strings.HasPrefix(p, "    ") {
			pasted += p + "\n"
			continue
		}

		if i == 0 {
			p = icon + p
		} else {
			lines = append(lines, richText("\n", nil))
			card.remaining--
		}

		lines = append(lines, card.text(p))
	}

	for _, id := range a.Channels {
		lines = append(lines, richText(" ", nil), channel(id))
	}

	card.line(lines...)
	if len(a.Screen) > 0 {
		addScreenRows(card, a.Screen[1:])
	} else if len(a.Clusters) > 0 {
		addClusterRows(card, a.Clusters, maxRowsInAnswer)
	} else if !card.table(a.Table) && !card.rowList(a.Table) {
		card.pre(pasted+a.Pre, max)
	}

	addCommandGroups(card, a.Groups)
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

// addCommandGroups adds groups of commands, with a line for each command. It counts the commands that don't fit.
func addCommandGroups(card *card, groups []grammar.HelpGroup) {
	omitted := 0
	for _, g := range groups {
		var lines [][]span
		for _, command := range g.Commands {
			does := phrase.Shorten(command.Does, maxButton)
			if omitted > 0 || card.remaining < len(command.Name)+len(does)+omissionLength {
				omitted++
				continue
			}
			lines = append(lines, []span{card.code(command.Name), card.text(" " + does)})
		}

		if len(lines) > 0 && g.Title != "" {
			lines = slices.Insert(lines, 0, []span{card.bold(g.Title)})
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
