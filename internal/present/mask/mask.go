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
// hide characters or show a secret. It contains only printable characters, blanks and newlines. Markup is not escaped. The zero value
// knows no secrets, and masks only what looks like a secret.
type Cleaner struct {
	secrets secrets
}

// Text cleans text of several lines.
func (c Cleaner) Text(s string) string {
	return c.cleanPart(&multilineSecrets{}, s)
}

// cleanPart is like Text, for one part of a longer text. multiline carries the state from part to part.
func (c Cleaner) cleanPart(multiline *multilineSecrets, s string) string {
	plain := normalizeNewlines(printed.StripANSI(s))
	return showHidden(c.secrets.mask(multiline, plain))
}

// Secrets masks the secrets in a text, and cleans nothing else. A text without a secret is unchanged, so it may still control a terminal.
func (c Cleaner) Secrets(s string) string { return c.maskPart(&multilineSecrets{}, s) }

// maskPart masks the secrets in one part of a longer text, and returns a part without secrets unchanged. multiline remembers a secret
// that continues into the next part, such as a private key.
func (c Cleaner) maskPart(multiline *multilineSecrets, s string) string {
	plain := printed.StripANSI(s) // A color code may stand between a name and its value.
	if masked := c.secrets.mask(multiline, plain); masked != plain {
		return masked
	}

	// A control sequence may contain a secret, as the address of a link does. The text then loses its control sequences.
	if plain != s && maskPatterns(c.secrets.maskKnown(s)) != s {
		return plain
	}
	return s
}

// Command cleans a command that people are asked to approve. It masks only the known secrets, because approvers must see exactly
// what would run. Commands get their secrets on stdin, and not as arguments.
func (c Cleaner) Command(s string) string {
	plain := normalizeNewlines(printed.StripANSI(s))
	return showHidden(c.secrets.maskKnown(plain))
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
		piece, endsInTab := strings.CutSuffix(piece, "\t")
		b.WriteString(piece)
		if endsInTab {
			// Each piece begins at a tab stop, so the length of its last line gives the column.
			lastLine := piece[strings.LastIndexByte(piece, '\n')+1:]
			column := utf8.RuneCountInString(lastLine)
			b.WriteString(strings.Repeat(" ", tabWidth-column%tabWidth))
		}
	}

	return b.String()
}

// NewCleaner returns a Cleaner that masks these secrets, and whatever looks like a secret.
func NewCleaner(secrets ...config.Secret) Cleaner { return Cleaner{secrets: newSecrets(secrets)} }
