package view

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"
)

// escaper replaces the three control characters of Slack's markup. Every `text`
// field passes through it last; blocks use rich text, which is literal and
// needs no escaping.

var escaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// Escape makes cleaned text literal in mrkdwn.
func Escape(s string) string { return escaper.Replace(s) }

// escapeTo is escape with at most max code points in the result: Slack counts
// what it receives.
func escapeTo(s string, max int) string {
	for n := max; ; n -= max / 8 {
		if e := Escape(Shorten(s, n)); utf8.RuneCountInString(e) <= max || n <= max/8 {
			return e
		}
	}
}

// mentionStart matches what a parser of markup would read as the start of a
// mention or a link.
var mentionStart = regexp.MustCompile(`<[!@#A-Za-z]`)

// richText returns cleaned text as rich text. It puts an opening bracket and
// what would make it a mention into different elements: they look the same side
// by side, and no reader of the payload can take them for a mention.
func richText(s string, style *slack.RichTextSectionTextStyle) []slack.RichTextSectionElement {
	var els []slack.RichTextSectionElement
	add := func(s string) {
		if s != "" {
			els = append(els, slack.NewRichTextSectionTextElement(s, style))
		}
	}
	const most = 40 // such splits; after that, brackets are shown as another character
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

// defuseMentions makes cleaned text safe in a field that is literal and cannot be
// split.
func defuseMentions(s string) string {
	return mentionStart.ReplaceAllStringFunc(s, func(m string) string { return "‹" + m[1:] })
}
