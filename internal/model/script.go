package model

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/text/printed"
)

// This file reads what the scripts of package nodescript print.

// ProbeLimit is the time limit of a script that only probes or cleans up.
const ProbeLimit = 2 * time.Minute

// KeyValues reads the key=value lines of a script's output. If a key occurs twice, the last value counts, because a login shell may
// print such lines before the script does.
func KeyValues(out []byte) map[string]string {
	values := map[string]string{}
	for _, line := range printed.Lines(out) {
		key, value, ok := strings.Cut(line, "=")
		if ok && isScriptKey(key) {
			values[key] = value
		}
	}
	return values
}

// isScriptKey reports whether a word can be the key of a script's key=value line: 1 to 20 lowercase letters and digits.
func isScriptKey(word string) bool {
	const maxKeyBytes = 20
	if word == "" || len(word) > maxKeyBytes {
		return false
	}
	return strings.Trim(word, "abcdefghijklmnopqrstuvwxyz0123456789") == ""
}

var (
	// AptMarker matches the start of a line that a script of the package apt prints for alsbot.
	AptMarker = regexp.MustCompile(`^apt:[a-z]`)
	// valueMarker matches the start of a line that KeyValues reads.
	valueMarker = regexp.MustCompile(`^[a-z0-9]{1,20}=`)
	// valueForPeople matches the values that say why a script stopped, and how far it came.
	valueForPeople = regexp.MustCompile(`^(why|done)=`)

	aptScripts = []string{"apt-read", "apt-install", "apt-kernels", "apt-restart", "apt-search", "apt-undo"}
	// valueScripts are the scripts that are steps of plans and print key=value lines. A script that prints a log must not be here.
	valueScripts = []string{"reboot-needed", "alsbot-boot-id", "alsbot-look", "alsbot-prepare", "alsbot-settle", "alsbot-keep",
		"alsbot-put", "alsbot-same", "alsbot-read", "alsbot-file", "alsbot-backups", "alsbot-prune", "alsbot-report", "alsbot-agents",
		"alsbot-newrelic", "alsbot-quota", "alsbot-storage", "alsbot-data", "alsbot-source",
		"alsbot-missing-unpack", "alsbot-missing-put", "alsbot-images", "alsbot-stack-pull", "alsbot-stack-compare", "alsbot-stack-switch"}
)

// MarkerTest returns a function that recognizes the lines which a step prints for alsbot to parse, such as key=value lines. People aren't
// shown those lines. The function needs only the start of a line. MarkerTest returns nil for a step without such lines, such as a
// command from the config.
func (s Step) MarkerTest() func(line []byte) bool {
	scriptName := ""
	if s.IsScript() {
		// A script is `sh -c TEXT NAME ARG…`.
		scriptName = s.Argv[3]
	}

	// For a step that saves or reads a copy of a backup, alsbot itself writes the output as key=value lines.
	printsValues := slices.Contains(valueScripts, scriptName) || s.Save != nil || s.Copy != nil
	switch {
	case slices.Contains(aptScripts, scriptName):
		return AptMarker.Match
	case printsValues:
		return IsValueMarker
	}

	return nil
}

// IsValueMarker reports whether a line is a key=value line that only alsbot reads. People do see why= and done=, which say why a script
// stopped and how far it came.
func IsValueMarker(line []byte) bool { return valueMarker.Match(line) && !valueForPeople.Match(line) }

// ReadLimit is the time limit of a step that reads a whole archive.
const ReadLimit = 6 * time.Hour
