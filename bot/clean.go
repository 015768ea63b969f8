package bot

import (
	"regexp"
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
	slash   string // the command that people type before alsbot's own, if they do
}

// Masked makes text of several lines safe to show. It masks these secrets, and
// whatever looks like one.
func Masked(text string, secrets ...config.Secret) string {
	return cleaner{secrets: newSecrets(secrets)}.text(text)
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

var (
	// toType matches words before a command that people are to type.
	toType = regexp.MustCompile(`(?i)\b(type|type one of:|mean|begin with|resume with) $`)
	// notOurs matches what people type in a shell, or in a config.
	notOurs = regexp.MustCompile(`^([^a-z]|(kato|alsbot|systemctl|sudo)\b)`)
)

// typed puts the slash command before those commands between back-ticks that a text tells
// people to type: Slack sends alsbot nothing else.
func (c cleaner) typed(s string) string {
	if c.slash == "" {
		return s
	}
	pieces, typing := strings.Split(s, "`"), false
	for i, piece := range pieces {
		switch {
		case i%2 == 0:
			typing = toType.MatchString(piece) || typing && !strings.Contains(piece, ". ")
		case typing && piece != "" && !notOurs.MatchString(piece):
			pieces[i] = c.slash + " " + piece
		}
	}
	return strings.Join(pieces, "`")
}

// Clean makes text from nodes and people safe to show elsewhere, on one line.
func (c *Client) Clean(s string) string { return c.cleaner.line(s) }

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
