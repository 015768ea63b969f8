package view

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
	"alsbot/internal/runs"
)

// Message is a rendered message. Its text is used for notifications, by screen readers, and in a workspace that refuses the blocks.
type Message struct {
	Text          string // is already escaped
	Blocks        []slack.Block
	noButtonsHint string // says what people can type if Slack refuses the buttons
	Broadcast     bool   // A reply also appears in the channel.

	Run  string    // the run that the message belongs to, for the message's metadata
	Kind runs.Kind // The metadata contains this kind, which distinguishes the messages of one run.
}

// WithClassicBlocks returns m with charts and tables as text and with nothing folded, for a workspace that doesn't support those
// blocks. It reports false if that changes nothing.
func (m Message) WithClassicBlocks() (Message, bool) {
	blocks, changed := unfolded(m.Blocks)
	m.Blocks = slices.Clone(blocks)
	for i, block := range m.Blocks {
		switch b := block.(type) {
		case *slack.DataVisualizationBlock:
			m.Blocks[i] = preformatted(chartText(b))
			changed = true
		case *slack.TableBlock:
			m.Blocks[i] = preformatted(tableText(b))
			changed = true
		}
	}

	return m, changed
}

// WithBasicBlocks returns m as plain text blocks with its buttons, for a workspace that refuses other blocks. No text is dropped,
// because people must be able to read what they decide about. It reports false if m has no buttons.
func (m Message) WithBasicBlocks() (Message, bool) {
	var buttons []slack.Block
	for _, block := range m.Blocks {
		if b, ok := block.(*slack.ActionBlock); ok {
			buttons = append(buttons, b)
		}
	}

	if len(buttons) == 0 {
		return m, false
	}

	var blocks []slack.Block
	for text := m.allText(); text != ""; {
		piece := phrase.FirstRunes(text, maxElement)
		text = strings.TrimSpace(text[len(piece):])
		section := slack.NewTextBlockObject(slack.PlainTextType, defuseMentions(piece), false, false)
		blocks = append(blocks, slack.NewSectionBlock(section, nil, nil))
	}

	m.Blocks = append(blocks, buttons...)
	return m, true
}

// WithoutBlocks returns m as text only, for a workspace that refuses all blocks. The text ends with what people can type instead
// of pressing a button.
func (m Message) WithoutBlocks() Message {
	text := m.allText()
	m.Blocks = nil
	if text == "" {
		return m
	}

	hint := ""
	if m.noButtonsHint != "" {
		hint = Escape("\n" + m.noButtonsHint)
	}

	maxLength := maxFallback - utf8.RuneCountInString(hint)
	m.Text = escapeToFit(phrase.Cut(text, maxLength), maxLength) + hint
	return m
}

// allText returns the text of all blocks, without the labels of buttons.
func (m Message) allText() string {
	var b strings.Builder
	blocks, _ := unfolded(m.Blocks)
	for _, block := range blocks {
		switch block := block.(type) {
		case *slack.HeaderBlock:
			b.WriteString(block.Text.Text + "\n")
		case *slack.ContextBlock:
			for _, el := range block.ContextElements.Elements {
				if t, ok := el.(*slack.TextBlockObject); ok {
					b.WriteString(t.Text + "\n")
				}
			}
		case *slack.DataVisualizationBlock:
			b.WriteString(chartText(block) + "\n")
		case *slack.TableBlock:
			b.WriteString(tableText(block) + "\n")
		case *slack.RichTextBlock:
			b.WriteString(richTextToPlain(block.Elements) + "\n")
		}
	}

	return strings.TrimSpace(b.String())
}

// richTextToPlain returns the text of a rich text block without its styles, with a line for each section or item of a list.
func richTextToPlain(elements []slack.RichTextElement) string {
	var b strings.Builder
	for _, el := range elements {
		switch el := el.(type) {
		case *slack.RichTextSection:
			writePlain(&b, el.Elements)
		case *slack.RichTextPreformatted:
			writePlain(&b, el.Elements)
		case *slack.RichTextList:
			b.WriteString(richTextToPlain(el.Elements) + "\n")
		}
	}

	return strings.TrimSuffix(b.String(), "\n")
}

// writePlain writes the elements of a section as one line of plain text. A mention is written as its ID, and a date in UTC.
func writePlain(b *strings.Builder, elements []slack.RichTextSectionElement) {
	for _, el := range elements {
		switch el := el.(type) {
		case *slack.RichTextSectionLinkElement:
			b.WriteString(el.URL)
		case *slack.RichTextSectionTextElement:
			b.WriteString(el.Text)
		case *slack.RichTextSectionUserElement:
			b.WriteString(el.UserID)
		case *slack.RichTextSectionChannelElement:
			b.WriteString(el.ChannelID)
		case *slack.RichTextSectionUserGroupElement:
			b.WriteString(el.UsergroupID)
		case *slack.RichTextSectionDateElement:
			if el.Fallback != nil {
				b.WriteString(*el.Fallback)
			}
		}
	}

	b.WriteString("\n")
}
