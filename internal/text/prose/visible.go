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

	isHidden := unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Co,
		unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
	return isHidden || unicode.IsControl(r) || rendersBlank(r)
}

// rendersBlank reports whether r is one of the characters that Unicode calls visible, but that no font shows.
func rendersBlank(r rune) bool {
	const brailleBlank, nullNotehead = '\u2800', '\U0001D159'
	return r == brailleBlank || r == nullNotehead
}

// selectsEmojiStyle reports whether r is a variation selector that chooses between the text style and the emoji style of the symbol
// before it.
func selectsEmojiStyle(before, r rune) bool {
	isStyleSelector := r == '\ufe0e' || r == '\ufe0f'
	return isStyleSelector && unicode.In(before, unicode.So, unicode.Sm)
}

// maxMarks is how many combining marks one letter may have. More would cover the lines around it.
const maxMarks = 4

// isMark reports whether r is a combining mark, which is drawn over or under the character before it.
func isMark(r rune) bool { return r >= '\u0300' && unicode.In(r, unicode.Mn, unicode.Me) }

// Visible replaces every invisible character, and every byte that isn't valid UTF-8, with its code, so that a text hides nothing from
// its reader. It also replaces the combining marks beyond maxMarks on one letter, which would cover other lines. Newlines, tabs and
// all kinds of spaces stay.
func Visible(s string) string {
	if !hasInvisible(s) {
		return s
	}

	var b strings.Builder
	b.Grow(len(s) + len(s)/8)
	previous := rune(0)
	marksInARow := 0

	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		if isMark(r) {
			marksInARow++
		} else {
			marksInARow = 0
		}

		isInvalidByte := r == utf8.RuneError && size == 1
		isControlByte := r < 0x100 && unicode.IsControl(r)
		switch {
		case r == '\n' || r == '\t':
			b.WriteByte(s[0])
		case isInvalidByte, isControlByte:
			fmt.Fprintf(&b, `\x%02x`, s[size-1]) // In UTF-8, the last byte of such a control character is its code.
		case Invisible(r) && !selectsEmojiStyle(previous, r), marksInARow > maxMarks:
			fmt.Fprintf(&b, `\u{%x}`, r)
		default:
			b.WriteString(s[:size])
		}

		previous = r
		s = s[size:]
	}

	return b.String()
}

// hasInvisible reports whether a text may hide something from its reader: it has an invisible character other than a newline or a tab,
// an invalid byte, or a combining mark. It is fast on printable ASCII, which most output is.
func hasInvisible(s string) bool {
	for i := 0; i < len(s); {
		if c := s[i]; c < utf8.RuneSelf {
			isLayout := c == '\n' || c == '\t'
			if Invisible(rune(c)) && !isLayout {
				return true
			}
			i++
			continue
		}

		r, size := utf8.DecodeRuneInString(s[i:])
		isInvalidByte := r == utf8.RuneError && size == 1
		if isInvalidByte || Invisible(r) || isMark(r) {
			return true
		}

		i += size
	}

	return false
}

// Untypable reports whether a character can't be part of a command: an invisible character other than a tab, or U+FFFD, which stands
// for lost text.
func Untypable(r rune) bool {
	if r == '\t' {
		return false
	}
	return Invisible(r) || r == unicode.ReplacementChar
}

// DescribeRune names a character so that a person can find it.
func DescribeRune(r rune) string {
	if Untypable(r) || !unicode.IsPrint(r) {
		return fmt.Sprintf("the invisible character U+%04X", r)
	}
	return fmt.Sprintf("the character %c (U+%04X)", r, r)
}
