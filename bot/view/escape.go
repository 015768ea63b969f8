package view

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
)

// escaper replaces the three control characters of Slack's markup. Every `text` field passes through it last. Blocks use rich text,
// which is literal and needs no escaping.
var escaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// Escape makes cleaned text literal in mrkdwn.
func Escape(s string) string { return escaper.Replace(s) }

// escapeToFit escapes &, < and > for Slack, and returns at most maxLength code points. Slack counts the escaped text, but s is cut
// before it is escaped, so that no escape sequence is cut. s is therefore shortened step by step until the result fits.
func escapeToFit(s string, maxLength int) string {
	step := maxLength / 8
	for length := maxLength; ; length -= step {
		escaped := Escape(phrase.Shorten(s, length))
		if utf8.RuneCountInString(escaped) <= maxLength || length <= step {
			return escaped
		}
	}
}

// mentionStart matches what a parser of markup would read as the start of a mention or a link.
var mentionStart = regexp.MustCompile(`<[!@#A-Za-z]`)

// richText returns cleaned text as rich text. It splits the text after each "<" that could start a mention. The result looks the
// same, but no program that reads the payload can find a mention in it.
func richText(s string, style *slack.RichTextSectionTextStyle) []slack.RichTextSectionElement {
	var elements []slack.RichTextSectionElement
	add := func(s string) {
		if s != "" {
			elements = append(elements, slack.NewRichTextSectionTextElement(s, style))
		}
	}

	const maxSplits = 40 // After this many splits, the remaining brackets are replaced instead.
	for range maxSplits {
		match := mentionStart.FindStringIndex(s)
		if match == nil {
			break
		}
		afterBracket := match[0] + 1
		add(s[:afterBracket])
		s = s[afterBracket:]
	}

	add(defuseMentions(s))
	return elements
}

// defuseMentions replaces each "<" that could start a mention with a similar character. It is for fields that can't be split.
func defuseMentions(s string) string {
	return mentionStart.ReplaceAllStringFunc(s, func(m string) string { return "‹" + m[1:] })
}
