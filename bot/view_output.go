package bot

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/runs"
)

// maxPiece is how many code points of output one message shows.
const maxPiece = 3500

// pieces splits cleaned text into pieces that fit into one message each,
// between lines.
func pieces(text string) []string {
	var out []string
	for text != "" {
		if utf8.RuneCountInString(text) <= maxPiece {
			return append(out, text)
		}
		piece, goesOn := firstRunes(text, maxPiece), "…" // the rest of a line must not pass for a line
		if i := strings.LastIndexByte(piece, '\n'); i > 0 {
			piece, goesOn = piece[:i+1], ""
		}
		text = goesOn + text[len(piece):]
		if piece = strings.TrimRight(piece, "\n"); piece != "" {
			out = append(out, piece)
		}
	}
	return out
}

// outputMessage renders one piece of a run's output. The caller has cleaned the piece.
func (rd renderer) outputMessage(title, piece string) content {
	heading := slack.NewRichTextBlock("", slack.NewRichTextSection(rd.card().say(title+":")...))
	return content{text: escapeTo(rd.cleaner.line(title+": "+piece), maxLine), blocks: []slack.Block{heading, preformatted(piece)}}
}

// fileTitle shortens a text to the length of a file's title.
func fileTitle(s string) string { return shorten(s, maxHeader) }

// planFile returns the file with everything that an approval of the run binds.
func (rd renderer) planFile(r runs.Run, a runs.Approval) string {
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
		return rd.cleaner.text(b.String())
	}
	return rd.cleaner.text(b.String()) + r.Plan.Shown(rd.cleaner.text, rd.cleaner.command) + "\n"
}
