package kernel

import (
	"strings"
	"time"

	"alsbot/als/kato"
)

// Scripts are embedded from the directory node/ of the package that uses them. They run on nodes and print key=value lines.

// ProbeLimit is the time limit of a script that only probes or cleans up.
const ProbeLimit = 2 * time.Minute

// Script returns an argv that runs a POSIX sh script with arguments. Arguments
// never become part of the script.
func Script(text, name string, args ...string) []string {
	return append([]string{"sh", "-c", text, name}, args...)
}

// KeyValues reads the key=value lines of a script. If a key comes twice the
// last one counts, since a login shell may print first.
func KeyValues(out []byte) map[string]string {
	kv := map[string]string{}
	for _, l := range kato.Lines(out) {
		if k, v, ok := strings.Cut(l, "="); ok && k != "" && len(k) <= 20 && strings.Trim(k, "abcdefghijklmnopqrstuvwxyz0123456789") == "" {
			kv[k] = v
		}
	}
	return kv
}

// ReadLimit is the time limit of a step that reads a whole archive.
const ReadLimit = 6 * time.Hour
