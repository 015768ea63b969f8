// Package plaintext undoes what Windows programs and chats do to a text.
package plaintext

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	encoding "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Of returns the text of a file in UTF-8. It removes a byte-order mark and invisible characters, and replaces unusual blanks.
// A text in an unknown encoding stays as it is, so that its reader can report the position of the mistake.
func Of(raw []byte) ([]byte, error) {
	text, _, err := transform.Bytes(encoding.BOMOverride(transform.Nop), raw)
	if err != nil || !utf8.Valid(text) {
		return text, err
	}
	return bytes.Map(func(c rune) rune {
		switch {
		case unicode.Is(unicode.Zs, c):
			return ' '
		case unicode.Is(unicode.Cf, c) && !unicode.Is(unicode.Join_Control, c):
			return -1
		}
		return c
	}, text), nil
}
