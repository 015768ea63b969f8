// Package source reads the files and variables of the config as text and as YAML. It knows none of the keys.
package source

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"

	"alsbot/internal/text/plaintext"
)

// maxFile is far more than a configuration or a secret needs, in bytes.
const maxFile = 1 << 20

// Read returns the text of a file as package plaintext makes it.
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
	return plaintext.Of(raw)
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
