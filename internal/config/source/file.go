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

// Read returns the content of a file, converted to plain text by plaintext.Of. It refuses a file that is larger than maxFile.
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

// InHome replaces ~/ at the beginning of a path by the home directory of alsbot's user, as a shell does. If that user is unknown, the
// path stays as it is.
func InHome(file string) string {
	rest, isInHome := strings.CutPrefix(file, "~/")
	me, err := user.Current()
	if !isInHome || err != nil {
		return file
	}
	return filepath.Join(me.HomeDir, rest)
}
