package prose

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Invisible reports whether a character is invisible or changes how other text looks: controls, zero-width characters, fillers,
// direction marks, separators, tags and private characters. Tabs and newlines count as controls.
func Invisible(r rune) bool {
	if r < utf8.RuneSelf {
		return r < ' ' || r == 0x7f
	}
	return unicode.IsControl(r) || unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Co,
		unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector) || rendersBlank(r)
}

// rendersBlank reports characters that Unicode calls visible and that no font
// shows.
func rendersBlank(r rune) bool {
	const brailleBlank, nullNotehead = '\u2800', '\U0001D159'
	return r == brailleBlank || r == nullNotehead
}

// selectsEmojiStyle reports whether a variation selector picks the look of the symbol
// before it, as in emoji.
func selectsEmojiStyle(before, r rune) bool {
	return (r == '\ufe0e' || r == '\ufe0f') && unicode.In(before, unicode.So, unicode.Sm)
}

// maxMarks is how many combining marks one letter may have. More would cover the lines around it.
const maxMarks = 4

// isMark reports a character that is drawn over or under the one before it.
func isMark(r rune) bool { return r >= '\u0300' && unicode.In(r, unicode.Mn, unicode.Me) }

// Visible replaces every invisible character, and every byte that is no text,
// with its code, so that what people read is all that there is. It does so with
// marks that cover other lines, too. Newlines and tabs stay, and so do other kinds
// of blanks.
func Visible(s string) string {
	if !hasInvisible(s) {
		return s
	}

	var b strings.Builder
	b.Grow(len(s) + len(s)/8)
	before := rune(0)
	marks := 0

	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		marks++
		if !isMark(r) {
			marks = 0
		}

		switch {
		case r == '\n' || r == '\t':
			b.WriteByte(s[0])
		case r == utf8.RuneError && n == 1, r < 0x100 && unicode.IsControl(r):
			fmt.Fprintf(&b, `\x%02x`, s[n-1])
		case Invisible(r) && !selectsEmojiStyle(before, r), marks > maxMarks:
			fmt.Fprintf(&b, `\u{%x}`, r)
		default:
			b.WriteString(s[:n])
		}

		before = r
		s = s[n:]
	}

	return b.String()
}

// hasInvisible reports whether Visible may have to change a text. It is fast on printable ASCII, which most output is.
func hasInvisible(s string) bool {
	for i := 0; i < len(s); {
		if c := s[i]; c < utf8.RuneSelf {
			if Invisible(rune(c)) && c != '\n' && c != '\t' {
				return true
			}
			i++
			continue
		}

		r, n := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && n == 1 || Invisible(r) || isMark(r) {
			return true
		}

		i += n
	}

	return false
}

// Untypable reports characters that can't be part of a command: those that
// people cannot see, and the one that stands for lost text.
func Untypable(r rune) bool { return r != '\t' && (Invisible(r) || r == unicode.ReplacementChar) }

// DescribeRune names a character so that a person can find it.
func DescribeRune(r rune) string {
	if Untypable(r) || !unicode.IsPrint(r) {
		return fmt.Sprintf("the invisible character U+%04X", r)
	}
	return fmt.Sprintf("the character %c (U+%04X)", r, r)
}
