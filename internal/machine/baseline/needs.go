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
	// ownersLine matches a line of `dpkg-query -S`. Its group contains the packages, separated by commas.
	ownersLine = regexp.MustCompile(`^([a-z0-9][a-z0-9+.:-]*(?:, [a-z0-9][a-z0-9+.:-]*)*): /`)
)

// maxNeeds limits how many packages are kept for one service.
const maxNeeds = 300

// NeedsCommand returns the command that prints the packages which each service belongs to or loads. ReadNeeds reads its output.
func NeedsCommand(services ...string) []string {
	return needsScript.Command(services...)
}

// ReadNeeds reads the output of NeedsCommand. It returns the packages of each service, sorted and without their architectures.
// It returns nil if the output is cut off.
func ReadNeeds(output string) map[string][]string {
	needs := map[string][]string{}
	service := ""
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		if line == "host:end" {
			return needs
		}
		if name, isHeading := strings.CutPrefix(line, "host:needs "); isHeading {
			service = name
			needs[service] = nil
			continue
		}

		m := ownersLine.FindStringSubmatch(line)
		if m == nil || service == "" || len(needs[service]) >= maxNeeds {
			continue
		}

		for owner := range strings.SplitSeq(m[1], ", ") {
			owner = withoutArchitecture(owner)
			if i, isListed := slices.BinarySearch(needs[service], owner); !isListed {
				needs[service] = slices.Insert(needs[service], i, owner)
			}
		}
	}

	return nil
}
