// Package plaintext removes the invisible characters and encodings that Windows programs and chat programs add to a text.
package plaintext

import (
	"regexp"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var (
	// blank matches each kind of space except the ordinary one, such as the no-break space.
	blank = regexp.MustCompile(`[^\P{Zs} ]`)
	// invisible matches the format characters of Unicode, except for the two joiners, which emoji and some scripts need.
	invisible = regexp.MustCompile(`[^\P{Cf}\x{200C}\x{200D}]`)
)

// Of returns the text of a file in UTF-8. It removes a byte-order mark and invisible characters, and replaces unusual spaces.
// Bytes of an unknown encoding stay as they are, so that the text's reader can report their position.
func Of(raw []byte) ([]byte, error) {
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), raw)
	if err != nil {
		return nil, err
	}

	text = invisible.ReplaceAll(text, nil)
	return blank.ReplaceAll(text, []byte(" ")), nil
}
