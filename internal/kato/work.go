package kato

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// This file parses what kato prints while it changes something.

var (
	patchedLine = regexp.MustCompile(`(?i)^(?:-+> *)?(?:(?:re)?install|revert|remov)(?:ing|ed) patch '?([A-Za-z0-9][A-Za-z0-9._-]*)'?[.:]*$`)
	turnedLine  = regexp.MustCompile(`(?i)^(?:([0-9a-f.:]+): +)?role ([a-z0-9_-]+) (?:stopp|restart)(?:ing|ed)\b`)
	newerNone   = regexp.MustCompile(`(?i)(no newer version|no new version|up[ -]to[ -]date|nothing to upgrade|` +
		`no upgrades? (is |are )?available)`)
)

// ReadPatched returns the patches that an output names as installed or removed.
func ReadPatched(out []byte) (names []string) {
	for _, line := range printed.Lines(out) {
		if m := patchedLine.FindStringSubmatch(strings.TrimSpace(line)); m != nil {
			names = append(names, m[1])
		}
	}
	return names
}

// InterruptedRole is a role that kato stops or restarts. Node is "" if it is the node on which kato runs.
type InterruptedRole struct{ Node, Role string }

// ReadInterruptedRoles returns the roles that an output names as stopped or restarted.
func ReadInterruptedRoles(out []byte) (roles []InterruptedRole) {
	for _, line := range printed.Lines(out) {
		line = strings.TrimSpace(line)
		if m := turnedLine.FindStringSubmatch(line); m != nil && !strings.HasSuffix(line, "failed") {
			roles = append(roles, InterruptedRole{Node: m[1], Role: m[2]})
		}
	}
	return roles
}

// NothingNewer reports whether an upgrade found no newer version. kato's wording is not documented, so only the last line counts,
// and only if it has no "not".
func NothingNewer(out []byte) bool {
	lines := linesWithoutNoise(out)
	if Complaint(out) != "" || len(lines) == 0 {
		return false
	}

	last := strings.ToLower(lines[len(lines)-1])
	return newerNone.MatchString(last) && !slices.Contains(strings.Fields(last), "not")
}
