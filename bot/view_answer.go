package bot

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs/reply"
)

// maxParagraphs is how many lines of prose an answer has; more belongs into
// Pre.
const maxParagraphs = 60

// answerMessage renders the answer to a command. It keeps paragraphs.
func (rd renderer) answerMessage(a reply.Answer, max int) content { return answerOn(rd.card(), a, max) }

// answerInAck is answerMessage for an acknowledgement. It has no table: if Slack refused
// one there, the person would get no answer.
func (rd renderer) answerInAck(a reply.Answer, max int) content {
	card := rd.card()
	card.tabled = true
	return answerOn(card, a, max)
}

func answerOn(card *card, a reply.Answer, max int) content {
	card.left = min(card.left, max)
	icon := ""
	if a.Bad {
		icon, a.Text = "⚠️ ", sentence(a.Text)
	}
	var lines []part
	paragraphs := strings.Split(strings.TrimSpace(a.Text), "\n")
	for i, p := range paragraphs {
		if i == maxParagraphs || card.left <= 0 {
			lines = append(lines, richText("\n"+leftOut(strings.Join(paragraphs[i:], "\n")), nil))
			break
		}
		if i == 0 {
			p = icon + p
		} else {
			lines = append(lines, richText("\n", nil))
			card.left--
		}
		lines = append(lines, card.say(p))
	}
	for _, id := range a.Channels {
		lines = append(lines, richText(" ", nil), channel(id))
	}
	card.line(lines...)
	if !card.table(a.Table) && !card.rows(a.Table) {
		card.pre(a.Pre, max)
	}
	var forms []slack.BlockElement
	for i, f := range a.Forms {
		forms = append(forms, button(fmt.Sprintf("%s-%d", actionForm, i), noRun+" "+f.Command, f.Label, false))
	}
	if len(forms) > 0 {
		card.add(slack.NewActionBlock("forms", forms...))
	}
	choices(card, a.Buttons)
	groupsOn(card, a.Groups)
	card.context(card.withSlash(a.Small))
	return card.message(icon + shorten(cmp.Or(a.Text, a.Pre), maxLine))
}

// groupsOn draws groups of commands, a line for each command. The commands that find no room are counted.
func groupsOn(card *card, groups []als.HelpGroup) {
	left := 0
	for _, g := range groups {
		lines := [][]part{{card.bold(g.Title)}}
		for _, command := range g.Commands {
			does := shorten(command.Does, maxButton)
			if left > 0 || card.left < len(command.Name)+len(does)+roomForCut {
				left++
				continue
			}
			lines = append(lines, []part{card.code(command.Name), card.say(" " + does)})
		}
		if len(lines) > 1 {
			card.lines(lines...)
		}
	}
	if left > 0 {
		card.context("… and " + plural(left, "more command", "more commands") + seeForm)
	}
}

// textMessage renders plain text.
func (rd renderer) textMessage(s string) content {
	return rd.answerMessage(reply.Answer{Text: s}, maxMessage)
}

// sentence gives an error's text a capital letter and a full stop. It keeps
// names as they are written.
func sentence(s string) string {
	s = strings.TrimSpace(s)
	if s == "" {
		return ""
	}
	s = sentenceCase(s)
	if strings.ContainsAny(s[len(s)-1:], ".!?:") {
		return s
	}
	return s + "."
}

// sentenceCase gives a text a capital letter. It keeps names as they are
// written.
func sentenceCase(s string) string {
	r, n := utf8.DecodeRuneInString(s)
	if n == 0 || startsWithProgram(s) {
		return s
	}
	return string(unicode.ToUpper(r)) + s[n:]
}

// lastLines returns the last n lines of s.
func lastLines(s string, n int) string {
	s = strings.TrimRight(s, "\r\n")
	at := len(s)
	for range n {
		at = strings.LastIndexByte(s[:at], '\n')
		if at < 0 {
			return s
		}
	}
	return s[at+1:]
}
