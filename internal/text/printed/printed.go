// Package printed turns what a node has printed into lines and quotations that are safe to show to people.
package printed

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Lines returns the lines of an output as a terminal would show them, which is not how the bytes
// are: without escape sequences, text that a carriage return overwrote, and control
// characters. Indentation stays; tabs become blanks. An invisible character
// becomes one that fits no name.
func Lines(out []byte) []string {
	lines := strings.Split(strings.TrimSuffix(strings.ToValidUTF8(string(out), "\uFFFD"), "\n"), "\n")
	for i, l := range lines {
		l = strings.TrimRight(l, "\r")
		l = strings.Map(func(r rune) rune {
			switch {
			case r == '\t':
				return ' '
			case r != '\x1b' && unicode.IsControl(r):
				return -1
			// This case includes the escape character of an incomplete sequence.
			case !unicode.IsPrint(r):
				return unicode.ReplacementChar
			}
			return r
		}, StripANSI(l[strings.LastIndexByte(l, '\r')+1:]))

		lines[i] = strings.TrimRight(l, " ")
	}

	return lines
}

// Printable returns s on one line, cut to about n characters, for use in a
// sentence.
func Printable(s string, n int) string {
	s = strings.Join(strings.Fields(strings.Join(Lines([]byte(s)), " ")), " ")
	// A backtick would begin or end code in a message.
	s = strings.ReplaceAll(s, "`", "'")
	if utf8.RuneCountInString(s) > n {
		// The last word is dropped after the cut, because half a secret would not be masked.
		s = string([]rune(s)[:n-1])
		if i := strings.LastIndexByte(s, ' '); i > 0 {
			s = s[:i+1]
		}
		s += "…"
		// Close an open quotation, so that the text after it doesn't read as the node's.
		if strings.Count(s, "“") > strings.Count(s, "”") {
			s += "”"
		}
	}

	return s
}

// Within limits alsbot's own words to one line of n characters. They keep their code spans unless they have to be cut.
func Within(s string, n int) string {
	if utf8.RuneCountInString(s) <= n && !strings.ContainsFunc(s, unicode.IsControl) {
		return s
	}
	return Printable(s, n)
}

// Quotation is Printable for the output of a node. It adds quotation marks that the text can't close, so that the text never reads
// as alsbot's own words. An empty text stays empty.
func Quotation(s string, n int) string {
	s = strings.TrimRight(Printable(s, n), ". ")
	if s == "" {
		return ""
	}
	return "“" + quotes.ReplaceAllString(strings.Map(plainQuote, s), "'") + "”"
}

// quotation matches the result of Quotation, also if a cut has taken its end.
var quotation = regexp.MustCompile(`“[^”\n]*”?`)

// WithoutQuotations returns a text in which each result of Quotation is empty, for readers who may not see what a node has printed.
func WithoutQuotations(text string) string {
	return quotation.ReplaceAllLiteralString(text, "“…”")
}

// quotes matches apostrophes in a row, which look like the mark that ends a quotation.
var quotes = regexp.MustCompile(`'{2,}`)

// plainQuote keeps a quotation from ending before its end: many characters look like quotation
// marks.
func plainQuote(r rune) rune {
	ornament := r >= 0x275b && r <= 0x2760 || r >= 0x1f676 && r <= 0x1f678
	mark := r > unicode.MaxASCII && unicode.In(r, unicode.P, unicode.Lm, unicode.Sk) && !strings.ContainsRune("…–—•·", r)
	if r == '"' || ornament || mark {
		return '\''
	}
	return r
}

// QuotedName is Quotation for a name. It adds quotation marks only if the name has blanks.
func QuotedName(s string, n int) string {
	s = Printable(s, n)
	if strings.Contains(s, " ") {
		return Quotation(s, n)
	}
	return s
}

// QuotedNames applies QuotedName to each name.
func QuotedNames(names []string) []string {
	out := make([]string, len(names))
	for i, n := range names {
		out[i] = QuotedName(n, 120)
	}
	return out
}

// LastLine quotes the last line of an output, as the end of a sentence.
func LastLine(out []byte) string {
	for _, l := range slices.Backward(Lines(out)) {
		l = Quotation(l, 160)
		if l != "" {
			return "; its last line was " + l
		}
	}
	return ""
}

var sequences = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]|\][^\n\a\x1b]*(\a|\x1b\\)|[()][0-9A-Z]|[=>78cDEHMZ])`)

// StripANSI drops complete control sequences (CSI, OSC and the short ones) that
// end on the same line. It leaves the escape character of incomplete ones, so
// that none can swallow the text after it.
func StripANSI(s string) string {
	if !strings.Contains(s, "\x1b") {
		return s
	}
	return sequences.ReplaceAllString(s, "")
}
