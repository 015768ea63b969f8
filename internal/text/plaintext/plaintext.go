// Package plaintext undoes what Windows programs and chats do to a text.
package plaintext

import (
	"regexp"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var (
	blank = regexp.MustCompile(`[^\P{Zs} ]`)
	// invisible leaves the two joiners alone, which emoji and some scripts need.
	invisible = regexp.MustCompile(`[^\P{Cf}\x{200C}\x{200D}]`)
)

// Of returns the text of a file in UTF-8. It removes a byte-order mark and invisible characters, and replaces unusual blanks.
// Bytes of an unknown encoding stay as they are, so that the text's reader can report their position.
func Of(raw []byte) ([]byte, error) {
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), raw)
	if err != nil {
		return nil, err
	}
	return blank.ReplaceAll(invisible.ReplaceAll(text, nil), []byte(" ")), nil
}
