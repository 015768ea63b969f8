package view

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/runs"
)

// Message is what Slack shows of a message. It always has blocks to look at,
// and text for the notification, for screen readers, and for a workspace that
// refuses the blocks.
type Message struct {
	Text          string // escaped
	Blocks        []slack.Block
	noButtonsHint string // what people can do if the buttons are refused
	Broadcast     bool   // as a reply, it also stands in the channel

	Run  string    // for the metadata: the run that it belongs to, if any,
	Kind runs.Kind // and what it is of that run
}

// WithClassicBlocks returns the same content with its charts and tables in words and nothing
// folded, for a workspace whose Slack knows none of them. It reports false if that changes nothing.
func (m Message) WithClassicBlocks() (Message, bool) {
	blocks, found := unfolded(m.Blocks)
	m.Blocks = slices.Clone(blocks)
	for i, block := range m.Blocks {
		switch b := block.(type) {
		case *slack.DataVisualizationBlock:
			m.Blocks[i], found = preformatted(chartText(b)), true
		case *slack.TableBlock:
			m.Blocks[i], found = preformatted(tableText(b)), true
		}
	}
	return m, found
}

// WithBasicBlocks returns the same content in the simplest blocks that have its buttons,
// for a workspace that refuses the others. All of the text is there: people press
// what they have read. It reports false if there are no buttons.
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
		piece := firstRunes(text, maxElement)
		text = strings.TrimSpace(text[len(piece):])
		blocks = append(blocks, slack.NewSectionBlock(slack.NewTextBlockObject(slack.PlainTextType, defuseMentions(piece), false, false), nil, nil))
	}
	m.Blocks = append(blocks, buttons...)
	return m, true
}

// WithoutBlocks returns the same content without blocks, for a workspace that refuses
// them all. It ends with what people can type, as they have no button.
func (m Message) WithoutBlocks() Message {
	text := m.allText()
	if m.Blocks = nil; text == "" {
		return m
	}
	typed := ""
	if m.noButtonsHint != "" {
		typed = Escape("\n" + m.noButtonsHint)
	}
	most := maxFallback - utf8.RuneCountInString(typed)
	m.Text = escapeTo(cut(text, most), most) + typed
	return m
}

// allText returns all that the blocks say.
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

func richTextToPlain(els []slack.RichTextElement) string {
	var b strings.Builder
	for _, el := range els {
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

func writePlain(b *strings.Builder, els []slack.RichTextSectionElement) {
	for _, el := range els {
		switch el := el.(type) {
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
