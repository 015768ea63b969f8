// Package mask makes text from nodes and people safe to show. It hides the secrets of the config and whatever looks like a
// secret, removes terminal control sequences, and makes invisible characters visible. It knows nothing about Slack.
package mask

import (
	"strings"
	"unicode/utf8"

	"alsbot/internal/config"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Cleaner makes text from nodes and people safe to show. The result can't control a terminal, change the direction of writing,
// hide characters or show a secret. It has only printable characters, blanks and newlines. Markup is not escaped. The zero value
// knows no secrets, and masks only what looks like one.
type Cleaner struct {
	secrets secrets
}

// Text cleans text of several lines.
func (c Cleaner) Text(s string) string {
	return c.text(&multilineSecrets{}, s)
}

func (c Cleaner) text(open *multilineSecrets, s string) string {
	return showHidden(c.secrets.mask(open, normalizeNewlines(printed.StripANSI(s))))
}

// Secrets only masks. A text without a secret keeps each byte, so it may still control a terminal.
func (c Cleaner) Secrets(s string) string { return c.onlySecrets(&multilineSecrets{}, s) }

func (c Cleaner) onlySecrets(open *multilineSecrets, s string) string {
	plain := printed.StripANSI(s) // A colour may stand between a name and its value.
	if masked := c.secrets.mask(open, plain); masked != plain {
		return masked
	}
	return s
}

// Command cleans a command that people are asked to approve. It masks only the known secrets, because approvers must see exactly
// what would run. Commands get their secrets on stdin, and not as arguments.
func (c Cleaner) Command(s string) string {
	return showHidden(c.secrets.maskKnown(normalizeNewlines(printed.StripANSI(s))))
}

// Line cleans text and puts it on one line.
func (c Cleaner) Line(s string) string {
	return strings.Join(strings.Fields(c.Text(s)), " ")
}

// normalizeNewlines turns all line ends into "\n". A lone carriage return, with which
// progress bars overwrite themselves, starts a new line.
func normalizeNewlines(s string) string {
	return strings.ReplaceAll(strings.ReplaceAll(s, "\r\n", "\n"), "\r", "\n")
}

const tabWidth = 8

// showHidden replaces each invisible character with its code, and tabs with blanks.
func showHidden(s string) string { return prose.Visible(expandTabs(s)) }

// expandTabs replaces tabs with the blanks that a terminal shows for them.
func expandTabs(s string) string {
	if strings.IndexByte(s, '\t') < 0 {
		return s
	}

	var b strings.Builder
	for piece := range strings.SplitAfterSeq(s, "\t") {
		piece, tab := strings.CutSuffix(piece, "\t")
		b.WriteString(piece)
		// Each piece begins at a tab stop, so its length gives the column.
		if tab {
			col := utf8.RuneCountInString(piece[strings.LastIndexByte(piece, '\n')+1:])
			b.WriteString(strings.Repeat(" ", tabWidth-col%tabWidth))
		}
	}

	return b.String()
}

// NewCleaner returns a Cleaner that masks these secrets, and whatever looks like a secret.
func NewCleaner(secrets ...config.Secret) Cleaner { return Cleaner{secrets: newSecrets(secrets)} }
