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

	maxModalLabel = 24  // the title of a modal, and the labels of its submit and close buttons
	maxInputLabel = 150 // the label or the placeholder of an input
	maxInputHint  = 300
)

// card builds a message block by block. It cleans all text, counts the space that the text takes, and cuts what doesn't fit, so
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

// take returns as much of s as fits into the message, at most maxLength code points, and subtracts that from the remaining space.
// If it cuts anything, it marks the card as truncated.
func (c *card) take(s string, maxLength int) string {
	if c.remaining <= 0 {
		c.truncated = c.truncated || s != ""
		return ""
	}
	short := phrase.Shorten(s, min(maxLength, c.remaining))
	c.truncated = c.truncated || short != s
	c.remaining -= utf8.RuneCountInString(short)
	return short
}

// within calls draw, which adds content to the message, and lets it use at most maxLength code points. It reports whether all that content
// fits without being cut. The rest of the message's space is set aside during the call, and given back afterwards.
func (c *card) within(maxLength int, draw func()) (fits bool) {
	reserved := c.remaining - min(maxLength, c.remaining)
	wasTruncated := c.truncated
	c.remaining -= reserved
	c.truncated = false

	draw()
	fits = !c.truncated

	c.remaining += reserved
	c.truncated = wasTruncated || c.truncated
	return fits
}

// styled returns s cleaned, on one line and in one style, and cut to what fits. Unlike styledText, it shows s literally.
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

// struck is like text, struck through. It is for text that is no longer true.
func (c *card) struck(s string) span {
	return c.styledText(s, &slack.RichTextSectionTextStyle{Strike: true})
}

// styledText turns s into rich text on one line, with secrets masked, and cut to what fits into the message. The parts between back-ticks
// become code, and the other parts get style. A time in UTC is shown in the reader's time zone.
func (c *card) styledText(s string, style *slack.RichTextSectionTextStyle) span {
	// Cleaning trims the text, but a blank or a line break at its ends separates it from its neighbors in the line.
	lead, trail := "", ""
	if strings.HasPrefix(s, " ") || strings.HasPrefix(s, "\n") {
		lead = s[:1]
	}
	if strings.HasSuffix(s, " ") && len(s) > 1 {
		trail = " "
	}

	// withSlash puts the slash command before each command that the text tells people to type.
	cleaned := c.withSlash(c.Cleaner.Line(s))
	s = lead + c.take(cleaned, maxLine*2) + trail

	var elements span
	for i, piece := range strings.SplitN(s, "`", maxCodes) {
		isCode := i%2 == 1 // Every second piece stands between back-ticks.
		if isCode && piece != "" {
			elements = append(elements, richText(piece, &slack.RichTextSectionTextStyle{Code: true})...)
		} else {
			elements = append(elements, withDates(piece, style)...)
		}
	}

	return elements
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
	var spans []span
	for i, line := range lines {
		if i > 0 {
			spans = append(spans, richText("\n", nil))
		}
		spans = append(spans, line...)
	}
	c.line(spans...)
}

// line appends a paragraph.
func (c *card) line(parts ...span) {
	var elements []slack.RichTextSectionElement
	for _, part := range parts {
		elements = append(elements, part...)
	}
	if len(elements) > 0 {
		c.add(slack.NewRichTextBlock("", slack.NewRichTextSection(elements...)))
	}
}

// pre appends monospaced lines, at most maxLength code points.
func (c *card) pre(s string, maxLength int) { c.monospaced(c.Cleaner.Text(s), maxLength, phrase.Cut) }

// tail is like pre, for the last lines of a text. It cleans the whole text first, because the last lines of a private key alone
// would not be recognized.
func (c *card) tail(s string, lineCount, maxLength int) {
	c.monospaced(phrase.LastLines(c.Cleaner.Text(s), lineCount), maxLength, phrase.CutStart)
}

// monospaced appends text that is already clean, in at most maxLength code points. If the text is too long, cut shortens it. If hardly
// any space is left, nothing is appended.
func (c *card) monospaced(s string, maxLength int, cut func(string, int) string) {
	const minLength = 100

	s = strings.Trim(s, "\n")
	if strings.TrimSpace(s) == "" {
		return
	}

	maxLength = min(maxLength, c.remaining)
	if maxLength < minLength {
		c.truncated = true
		return
	}

	short := cut(s, maxLength)
	c.truncated = c.truncated || short != s
	c.remaining -= utf8.RuneCountInString(short)
	c.add(preformatted(short))
}

// preformatted shows cleaned text literally: nothing in it is markup.
func preformatted(s string) slack.Block {
	var elements []slack.RichTextSectionElement
	for s != "" {
		piece := phrase.FirstRunes(s, maxElement)
		elements = append(elements, richText(piece, nil)...)
		s = s[len(piece):]
	}
	return slack.NewRichTextBlock("", &slack.RichTextPreformatted{Type: slack.RTEPreformatted, Elements: elements})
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
	const doubleBlank = "  "
	var cleanPieces []string
	for _, piece := range pieces {
		parts := strings.Split(piece, doubleBlank)
		for i, part := range parts {
			parts[i] = c.Cleaner.Line(part)
		}
		if cleaned := strings.Join(parts, doubleBlank); cleaned != "" {
			cleanPieces = append(cleanPieces, cleaned)
		}
	}

	if len(cleanPieces) == 0 {
		return
	}

	// The small print contains the run's ID, so it is shown even on a full card.
	c.remaining = max(c.remaining, smallPrintReserve)
	s := c.take(strings.Join(cleanPieces, "  ·  "), maxContext)
	c.add(slack.NewContextBlock("", slack.NewTextBlockObject(slack.PlainTextType, defuseMentions(s), true, false)))
}

// finish returns the card as a message. fallback is the text that notifications show.
func (c *card) finish(fallback string) Message {
	return Message{Text: escapeToFit(c.Cleaner.Line(fallback), maxFallback), Blocks: c.blocks, noButtonsHint: c.withSlash(c.noButtonsHint)}
}

// fitLines returns the first lines that fit into space code points, followed by a line that counts the others. singular and plural are
// the nouns for that count, such as "more fact". The first line is always returned, shortened if necessary.
func (c *card) fitLines(lines []string, space int, singular, plural string) []string {
	if phrase.TotalLength(lines) <= space {
		return lines
	}

	c.truncated = true
	var fitting []string
	for i, line := range lines {
		length := utf8.RuneCountInString(line) + 1 // with its line break
		available := space - omissionLength        // The line with the count needs space too.
		if length > available {
			if i > 0 {
				return append(fitting, "… and "+prose.CountAs(len(lines)-i, singular, plural))
			}
			line = phrase.Shorten(line, max(available, omissionLength))
		}

		fitting = append(fitting, line)
		space -= length
	}

	return fitting
}
