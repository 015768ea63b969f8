package view

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
)

// maxPiece is how many code points of output one message shows.
const maxPiece = 3500

// SplitOutput splits cleaned text into pieces that fit into one message each. It splits between lines if it can, and leaves out
// dpkg's progress.
func SplitOutput(text string) []string {
	text = printed.WithoutDpkgProgress(text)
	var pieces []string
	for text != "" {
		if utf8.RuneCountInString(text) <= maxPiece {
			return append(pieces, text)
		}

		// Mark the rest of a split line, so that it can't pass for a whole line.
		piece := phrase.FirstRunes(text, maxPiece)
		continuationMark := "…"
		if i := strings.LastIndexByte(piece, '\n'); i > 0 {
			piece = piece[:i+1]
			continuationMark = ""
		}

		text = continuationMark + text[len(piece):]
		piece = strings.TrimRight(piece, "\n")
		if piece != "" {
			pieces = append(pieces, piece)
		}
	}

	return pieces
}

// Output renders one piece of a run's output. The caller has cleaned the piece.
func (rd Renderer) Output(title, piece string) Message {
	heading := slack.NewRichTextBlock("", slack.NewRichTextSection(rd.newCard().text(title+":")...))
	return Message{Text: escapeToFit(rd.Cleaner.Line(title+": "+piece), maxLine), Blocks: []slack.Block{heading, preformatted(piece)}}
}

// FileTitle shortens a text to the length of a file's title.
func FileTitle(s string) string { return phrase.Shorten(s, maxHeader) }

// PlanParts splits the text of a whole plan into a series of messages, for the case that it can't be uploaded as a file. Together they
// contain all of the text, and each ends with a whole line if it can. Each has title in its heading, and advice follows the heading of
// the first.
func (rd Renderer) PlanParts(title, advice, text string) (parts []Message) {
	const partLength = 10_000
	var pieces []string
	for text != "" {
		piece := phrase.FirstRunes(text, partLength)
		isLast := len(piece) == len(text)
		if end := strings.LastIndexByte(piece, '\n'); end > 0 && !isLast {
			piece = piece[:end+1]
		}
		pieces = append(pieces, piece)
		text = text[len(piece):]
	}

	for i, piece := range pieces {
		card := rd.newCard()
		heading := fmt.Sprintf("%s, part %d of %d", title, i+1, len(pieces))
		if i == 0 {
			heading += advice
		}
		card.line(card.text(heading))
		card.add(preformatted(piece)) // PlanFile cleaned the text.
		parts = append(parts, card.finish(heading))
	}

	return parts
}

// PlanFile returns the text of the file with everything that an approval of the run covers.
func (rd Renderer) PlanFile(r runs.Run, a runs.Approval) string {
	var b strings.Builder
	row := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&b, "%s: %s\n", name, value)
		}
	}

	row(wordRun, r.ID)
	row(wordCommand, r.Text)
	row(wordCluster, "@"+a.Cluster)
	row(factRequestedBy, r.By.Name())
	row(wordReason, r.Request.Reason)
	row(factReplaces, r.Replaces)
	row(factChanged, r.Changed)
	row(factDigest, a.Digest)
	if r.Plan == nil {
		return rd.Cleaner.Text(b.String())
	}

	return rd.Cleaner.Text(b.String()) + r.Plan.Shown(rd.Cleaner.Text, rd.Cleaner.Command) + "\n"
}
