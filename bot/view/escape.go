package view

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
)

// escaper replaces the three control characters of Slack's markup. Every `text`
// field passes through it last; blocks use rich text, which is literal and
// needs no escaping.

var escaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// Escape makes cleaned text literal in mrkdwn.
func Escape(s string) string { return escaper.Replace(s) }

// escapeTo is like Escape, and shortens the result to max code points. Slack counts the escaped text.
func escapeTo(s string, max int) string {
	for n := max; ; n -= max / 8 {
		if e := Escape(phrase.Shorten(s, n)); utf8.RuneCountInString(e) <= max || n <= max/8 {
			return e
		}
	}
}

// mentionStart matches what a parser of markup would read as the start of a
// mention or a link.
var mentionStart = regexp.MustCompile(`<[!@#A-Za-z]`)

// richText returns cleaned text as rich text. It splits the text after each "<" that could start a mention. The result looks the
// same, but no program that reads the payload can find a mention in it.
func richText(s string, style *slack.RichTextSectionTextStyle) []slack.RichTextSectionElement {
	var els []slack.RichTextSectionElement
	add := func(s string) {
		if s != "" {
			els = append(els, slack.NewRichTextSectionTextElement(s, style))
		}
	}

	const most = 40 // After this many splits, the remaining brackets are replaced instead.
	for range most {
		at := mentionStart.FindStringIndex(s)
		if at == nil {
			break
		}
		add(s[:at[0]+1])
		s = s[at[0]+1:]
	}

	add(defuseMentions(s))
	return els
}

// defuseMentions replaces each "<" that could start a mention with a similar character. It is for fields that can't be split.
func defuseMentions(s string) string {
	return mentionStart.ReplaceAllStringFunc(s, func(m string) string { return "‹" + m[1:] })
}
