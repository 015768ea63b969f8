package bot

import (
	"strings"
	"unicode/utf8"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/config"
)

// cleaner makes text from nodes and people safe to show: the result cannot
// steer a terminal, change its direction, hide characters or show a secret. It
// has printable characters, blanks and newlines only. Escaping for Slack's
// markup comes after it (escape.go).
type cleaner struct {
	secrets secrets
}

// text cleans text of several lines.
func (c cleaner) text(s string) string {
	return visible(c.secrets.mask(&openSecrets{}, newlines(kato.StripANSI(s))))
}

// command cleans a command that people approve. What only looks like a secret stays:
// they have to see what would run, and secrets come to it on its stdin.
func (c cleaner) command(s string) string {
	return visible(c.secrets.maskKnown(newlines(kato.StripANSI(s))))
}

// line cleans text and puts it on one line.
func (c cleaner) line(s string) string {
	return strings.Join(strings.Fields(c.text(s)), " ")
}

// newlines turns all line ends into "\n". A lone carriage return, with which
// progress bars overwrite themselves, starts a new line.
func newlines(s string) string {
	return strings.ReplaceAll(strings.ReplaceAll(s, "\r\n", "\n"), "\r", "\n")
}

const tabWidth = 8

// visible replaces every character that a reader would not see with its code,
// and tabs with blanks.
func visible(s string) string { return als.Visible(expandTabs(s)) }

// expandTabs replaces tabs with the blanks that a terminal shows for them.
func expandTabs(s string) string {
	if strings.IndexByte(s, '\t') < 0 {
		return s
	}
	var b strings.Builder
	for piece := range strings.SplitAfterSeq(s, "\t") {
		piece, tab := strings.CutSuffix(piece, "\t")
		b.WriteString(piece)
		if col := utf8.RuneCountInString(piece[strings.LastIndexByte(piece, '\n')+1:]); tab { // a piece begins at a tab stop
			b.WriteString(strings.Repeat(" ", tabWidth-col%tabWidth))
		}
	}
	return b.String()
}

// newCleaner returns a Cleaner that masks these secrets, and whatever looks like a secret.
func newCleaner(secrets ...config.Secret) cleaner { return cleaner{secrets: newSecrets(secrets)} }
