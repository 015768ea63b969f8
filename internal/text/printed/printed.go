// Package printed turns what a node printed into lines and quotations that are safe to show to people.
package printed

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Lines returns the lines of an output as a terminal would show them: without escape sequences, control characters, and text that a
// carriage return overwrote. Indentation stays, and tabs become spaces. An invisible character becomes U+FFFD, so that a text that
// contains one can't pass for a name.
func Lines(out []byte) []string {
	text := strings.ToValidUTF8(string(out), "\uFFFD")
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i, line := range lines {
		lines[i] = cleanLine(line)
	}
	return lines
}

// cleanLine returns one line of a command's output as a terminal would show it. It drops escape sequences, control characters,
// overwritten text and spaces at the end.
func cleanLine(line string) string {
	if isPrintableASCII(line) { // This is true of nearly all lines, of which a run on many hosts has a million.
		return strings.TrimRight(line, " ")
	}

	line = strings.TrimRight(line, "\r")
	line = line[strings.LastIndexByte(line, '\r')+1:] // A carriage return overwrites the text before it.
	line = StripANSI(line)
	line = strings.Map(displayedRune, line)
	return strings.TrimRight(line, " ")
}

func isPrintableASCII(line string) bool {
	for i := range len(line) {
		if line[i] < ' ' || line[i] > '~' {
			return false
		}
	}
	return true
}

// displayedRune returns the character that is shown in place of r, or -1 if r is dropped.
func displayedRune(r rune) rune {
	switch {
	case r == '\t':
		return ' '
	case r != '\x1b' && unicode.IsControl(r):
		return -1
	case !unicode.IsPrint(r): // This includes the escape character of an incomplete sequence.
		return unicode.ReplacementChar
	}
	return r
}

// Printable makes a text from outside, such as a node's output, safe to put into a sentence. The result is one line without control
// characters and backticks, cut to about n characters.
func Printable(s string, n int) string {
	s = strings.Join(Lines([]byte(s)), " ")
	s = strings.Join(strings.Fields(s), " ")
	// A backtick would begin or end code in a message.
	s = strings.ReplaceAll(s, "`", "'")
	if utf8.RuneCountInString(s) <= n {
		return s
	}

	// The last word is dropped after the cut, because half a secret would not be masked.
	s = string([]rune(s)[:n-1])
	if lastSpace := strings.LastIndexByte(s, ' '); lastSpace > 0 {
		s = s[:lastSpace+1]
	}
	s += "…"

	// Close an open quotation, so that the text after it doesn't read as the node's.
	if strings.Count(s, "“") > strings.Count(s, "”") {
		s += "”"
	}
	return s
}

// Within limits a text that alsbot wrote itself to one line of n characters. Unlike Printable, it keeps the backticks of a text that
// fits already.
func Within(s string, n int) string {
	if utf8.RuneCountInString(s) <= n && !strings.ContainsFunc(s, unicode.IsControl) {
		return s
	}
	return Printable(s, n)
}

// Quotation returns a node's output as one printable line of about n characters, in quotation marks. The text can't close these marks,
// so it never reads as alsbot's own words. An empty text stays empty.
func Quotation(s string, n int) string {
	s = strings.TrimRight(Printable(s, n), ". ")
	if s == "" {
		return ""
	}

	s = strings.Map(plainQuote, s)
	s = quotes.ReplaceAllString(s, "'")
	return "“" + s + "”"
}

// quotation matches the result of Quotation, also if its end was cut off.
var quotation = regexp.MustCompile(`“[^”\n]*”?`)

// WithoutQuotations replaces each result of Quotation in a text by “…”, for readers who may not see what a node printed.
func WithoutQuotations(text string) string {
	return quotation.ReplaceAllLiteralString(text, "“…”")
}

// quotes matches apostrophes in a row, which look like the mark that ends a quotation.
var quotes = regexp.MustCompile(`'{2,}`)

// plainQuote returns an apostrophe for any character that may look like a quotation mark, and other characters unchanged. A quoted text
// then can't seem to end its quotation early.
func plainQuote(r rune) rune {
	isDingbatQuote := r >= 0x275b && r <= 0x2760
	isOrnamentalQuote := r >= 0x1f676 && r <= 0x1f678
	if r == '"' || isDingbatQuote || isOrnamentalQuote {
		return '\''
	}

	// Unicode has too many similar marks to list, so all punctuation and modifiers beyond ASCII count, except for a few harmless marks.
	isUnusualMark := r > unicode.MaxASCII && unicode.In(r, unicode.P, unicode.Lm, unicode.Sk)
	if isUnusualMark && !strings.ContainsRune("…–—•·", r) {
		return '\''
	}
	return r
}

// QuotedName returns a name from a node as one printable line of about n characters. A name with spaces gets quotation marks.
func QuotedName(s string, n int) string {
	s = Printable(s, n)
	if strings.Contains(s, " ") {
		return Quotation(s, n)
	}
	return s
}

// QuotedNames makes each name from a node safe to print, and cuts it to 120 characters. A name with spaces gets quotation marks.
func QuotedNames(names []string) []string {
	const maxLength = 120
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = QuotedName(name, maxLength)
	}
	return quoted
}

// LastLine returns a clause that quotes the last non-empty line of an output, to append to a sentence. It returns "" if there is none.
func LastLine(out []byte) string {
	const maxLength = 160
	for _, line := range slices.Backward(Lines(out)) {
		if quoted := Quotation(line, maxLength); quoted != "" {
			return "; its last line was " + quoted
		}
	}
	return ""
}

// sequences matches a complete control sequence of a terminal.
var sequences = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]|\][^\n\a\x1b]*(\a|\x1b\\)|[()][0-9A-Z]|[=>78cDEHMZ])`)

// StripANSI drops the complete control sequences (CSI, OSC and the short sequences) that end on the same line. It leaves an incomplete
// sequence as it is, with its escape character, so that such a sequence can't swallow the text after it.
func StripANSI(s string) string {
	if !strings.Contains(s, "\x1b") {
		return s
	}
	return sequences.ReplaceAllString(s, "")
}
