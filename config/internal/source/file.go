// Package source reads the files and variables of the config as text and as YAML. It knows none of the keys.
package source

import (
	"bytes"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	encoding "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// maxFile is far more than a configuration or a secret needs, in bytes.
const maxFile = 1 << 20

// Read returns the text of a file in UTF-8. It undoes what Windows programs and chats do to a text: it removes a byte-order mark
// and invisible characters, and replaces unusual blanks.
func Read(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() > maxFile {
		return nil, fmt.Errorf("%s has %d bytes, the limit is %d", path, info.Size(), maxFile)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, _, err := transform.Bytes(encoding.BOMOverride(transform.Nop), raw)
	if err != nil || !utf8.Valid(text) { // The parser will report the position of the mistake.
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

// InHome returns a file of this host as the shell reads it: ~/ is the home directory of alsbot's
// user.
func InHome(file string) string {
	rest, below := strings.CutPrefix(file, "~/")
	me, err := user.Current()
	if !below || err != nil {
		return file
	}
	return filepath.Join(me.HomeDir, rest)
}
