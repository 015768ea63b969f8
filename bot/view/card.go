package view

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/label"
	"alsbot/bot/phrase"
	"alsbot/internal/text/prose"
)

// These limits keep a message within what Slack accepts. Lengths are in code points.
const (
	MaxMessage        = 11500 // MaxMessage covers all blocks of a message. Slack refuses at about 13,200.
	smallPrintReserve = 500   // is kept free for the small print
	maxFallback       = 3000  // the notification text
	maxHeader         = 150
	maxContext        = 1500
	maxLine           = 800  // one line of a card, such as a command or a reason
	maxButton         = 75   // the label of a button or an option, and an option's description
	maxElement        = 3000 // one text element of rich text
	maxCodes          = 100  // how many pieces of one line are styled as code
	maxBlocks         = 48
)

// card builds a message block by block. It cleans all text, counts the room that the text takes, and cuts what doesn't fit, so
// that no message can break Slack's limits.
type card struct {
	Renderer
	blocks        []slack.Block
	remaining     int  // how many code points still fit
	truncated     bool // Something was left out.
	hasTable      bool // The card has a table, or may not get one.
	noButtonsHint string
	labels        label.Set
	blockLimit    int // how many blocks fit; 0 stands for maxBlocks
}

func (rd Renderer) newCard() *card {
	return &card{Renderer: rd, remaining: MaxMessage, labels: label.Set{Commands: rd.Commands}}
}

// span is a part of a line of rich text.
type span []slack.RichTextSectionElement

// take returns as much of s as fits, at most max code points, and subtracts that from the remaining room.
func (c *card) take(s string, max int) string {
	if c.remaining <= 0 {
		c.truncated = c.truncated || s != ""
		return ""
	}
	short := phrase.Shorten(s, min(max, c.remaining))
	c.truncated = c.truncated || short != s
	c.remaining -= utf8.RuneCountInString(short)
	return short
}

// within calls draw with the room limited to max code points, and reports whether everything that draw added has fit.
func (c *card) within(max int, draw func()) (whole bool) {
	reserved := c.remaining - min(max, c.remaining)
	wasTruncated := c.truncated
	c.remaining -= reserved
	c.truncated = false
	draw()
	whole = !c.truncated
	c.remaining += reserved
	c.truncated = wasTruncated || c.truncated
	return whole
}

func (c *card) styled(s string, style *slack.RichTextSectionTextStyle) span {
	return richText(c.take(c.Cleaner.Line(s), maxLine), style)
}

// quote returns what a person wrote, on one line and in italics. Nothing else is in italics, so a person's words can't pass for
// alsbot's.
func (c *card) quote(s string) span {
	return c.styled(s, &slack.RichTextSectionTextStyle{Italic: true})
}

func (c *card) bold(s string) span {
	return c.styled(s, &slack.RichTextSectionTextStyle{Bold: true})
}

func (c *card) code(s string) span {
	if s == "" {
		return nil
	}
	return c.styled(s, &slack.RichTextSectionTextStyle{Code: true})
}

// text returns s on one line. What stands between back-ticks is styled as code, and a blank at either end is kept.
func (c *card) text(s string) span { return c.styledText(s, nil) }

// boldText is like text, in bold.
func (c *card) boldText(s string) span {
	return c.styledText(s, &slack.RichTextSectionTextStyle{Bold: true})
}

// struck is text that is no longer true.
func (c *card) struck(s string) span {
	return c.styledText(s, &slack.RichTextSectionTextStyle{Strike: true})
}

func (c *card) styledText(s string, words *slack.RichTextSectionTextStyle) span {
	lead, trail := "", ""
	if strings.HasPrefix(s, " ") || strings.HasPrefix(s, "\n") {
		lead = s[:1]
	}
	if strings.HasSuffix(s, " ") && len(s) > 1 {
		trail = " "
	}

	s = lead + c.take(c.withSlash(c.Cleaner.Line(s)), maxLine*2) + trail
	var p span
	for i, piece := range strings.SplitN(s, "`", maxCodes) {
		if i%2 == 1 && piece != "" {
			p = append(p, richText(piece, &slack.RichTextSectionTextStyle{Code: true})...)
		} else {
			p = append(p, withDates(piece, words)...)
		}
	}

	return p
}

// user shows a person under their Slack name.
func user(id string) span { return span{slack.NewRichTextSectionUserElement(id, nil)} }

// channel shows a channel as a link with its name.
func channel(id string) span { return span{slack.NewRichTextSectionChannelElement(id, nil)} }

// add appends a block unless the message is full.
func (c *card) add(b slack.Block) {
	if len(c.blocks) == cmp.Or(c.blockLimit, maxBlocks) {
		c.truncated = true
		return
	}
	c.blocks = append(c.blocks, b)
}

// lines appends several paragraphs as one block, because Slack accepts only few blocks.
func (c *card) lines(lines ...[]span) {
	var all []span
	for i, line := range lines {
		if i > 0 {
			all = append(all, richText("\n", nil))
		}
		all = append(all, line...)
	}
	c.line(all...)
}

// line appends a paragraph.
func (c *card) line(parts ...span) {
	var els []slack.RichTextSectionElement
	for _, p := range parts {
		els = append(els, p...)
	}
	if len(els) > 0 {
		c.add(slack.NewRichTextBlock("", slack.NewRichTextSection(els...)))
	}
}

// pre appends monospaced lines, at most max code points.
func (c *card) pre(s string, max int) { c.monospaced(c.Cleaner.Text(s), max, phrase.Cut) }

// tail is like pre, for the last lines of a text. It cleans the whole text first, because the last lines of a private key alone
// would not be recognized.
func (c *card) tail(s string, lines, max int) {
	c.monospaced(phrase.LastLines(c.Cleaner.Text(s), lines), max, phrase.CutStart)
}

// monospaced appends text that is already clean. If the text is too long, cut shortens it.
func (c *card) monospaced(s string, max int, cut func(string, int) string) {
	s = strings.Trim(s, "\n")
	max = min(max, c.remaining)
	if strings.TrimSpace(s) == "" {
		return
	}

	if max < 100 {
		c.truncated = true
		return
	}

	short := cut(s, max)
	c.truncated = c.truncated || short != s
	c.remaining -= utf8.RuneCountInString(short)
	c.add(preformatted(short))
}

// preformatted shows cleaned text literally: nothing in it is markup.
func preformatted(s string) slack.Block {
	var els []slack.RichTextSectionElement
	for s != "" {
		piece := phrase.FirstRunes(s, maxElement)
		els = append(els, richText(piece, nil)...)
		s = s[len(piece):]
	}
	return slack.NewRichTextBlock("", &slack.RichTextPreformatted{Type: slack.RTEPreformatted, Elements: els})
}

// header appends a headline.
func (c *card) header(s string) {
	s = c.take(c.Cleaner.Line(s), maxHeader)
	if s == "" {
		return
	}
	c.add(slack.NewHeaderBlock(slack.NewTextBlockObject(slack.PlainTextType, defuseMentions(s), true, false)))
}

// context appends a line of small print. Double blanks within a piece are kept, because they separate a command from its state.
func (c *card) context(pieces ...string) {
	const between = "  "
	var some []string
	for _, p := range pieces {
		halves := strings.Split(p, between)
		for i, h := range halves {
			halves[i] = c.Cleaner.Line(h)
		}
		p = strings.Join(halves, between)
		if p != "" {
			some = append(some, p)
		}
	}

	if len(some) == 0 {
		return
	}

	// The small print has the run's ID, so it is shown even on a full card.
	c.remaining = max(c.remaining, smallPrintReserve)
	s := c.take(strings.Join(some, "  ·  "), maxContext)
	c.add(slack.NewContextBlock("", slack.NewTextBlockObject(slack.PlainTextType, defuseMentions(s), true, false)))
}

// finish returns the card as a message. fallback is the text that notifications show.
func (c *card) finish(fallback string) Message {
	return Message{Text: escapeTo(c.Cleaner.Line(fallback), maxFallback), Blocks: c.blocks, noButtonsHint: c.withSlash(c.noButtonsHint)}
}

// fitLines returns the first lines that fit into room, followed by a line that counts the others.
func (c *card) fitLines(lines []string, space int, one, many string) []string {
	if phrase.TotalLength(lines) <= space {
		return lines
	}

	c.truncated = true
	var out []string
	for i, l := range lines {
		n := utf8.RuneCountInString(l) + 1
		space -= n
		if space < omissionLength && i > 0 {
			return append(out, "… and "+prose.CountAs(len(lines)-i, one, many))
		}
		if space < omissionLength {
			l = phrase.Shorten(l, max(n+space-omissionLength, omissionLength))
		}
		out = append(out, l)
	}

	return out
}
