package baseline

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/nodescript"
)

// This file finds the packages that a service belongs to or loads, also while that service is down.

var (
	needsScript = nodescript.Load("baseline/needs.sh")
	// ownersLine matches a line of `dpkg-query -S`. Its group has the packages.
	ownersLine = regexp.MustCompile(`^([a-z0-9][a-z0-9+.:-]*(?:, [a-z0-9][a-z0-9+.:-]*)*): /`)
)

// maxNeeds is how many packages are kept of a service.
const maxNeeds = 300

// NeedsCommand returns the command whose output ReadNeeds takes.
func NeedsCommand(services ...string) []string {
	return needsScript.Command(services...)
}

// ReadNeeds returns the packages of each service that could be read, sorted and without their architectures.
func ReadNeeds(output string) map[string][]string {
	needs := map[string][]string{}
	service := ""
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		name, begins := strings.CutPrefix(line, "host:needs ")
		switch m := ownersLine.FindStringSubmatch(line); {
		case line == "host:end":
			return needs
		case begins:
			service = name
			needs[service] = nil
		case m != nil && service != "" && len(needs[service]) < maxNeeds:
			for owner := range strings.SplitSeq(m[1], ", ") {
				owner, _, _ = strings.Cut(owner, ":")
				if at, has := slices.BinarySearch(needs[service], owner); !has {
					needs[service] = slices.Insert(needs[service], at, owner)
				}
			}
		}
	}

	return nil
}
