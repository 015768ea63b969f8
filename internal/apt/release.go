package apt

import (
	"fmt"
	"strings"
	"time"

	"alsbot/internal/printed"
	"alsbot/internal/prose"
)

// Release is the release of a node's operating system.
type Release struct {
	ID, Version string // The values are those of /etc/os-release, such as "ubuntu" and "22.04".
	Extended    bool   // The node gets Ubuntu's Expanded Security Maintenance.
}

func releaseOf(words string) Release {
	id, version, _ := strings.Cut(words, " ")
	return Release{ID: strings.ToLower(printed.QuotedName(id, 20)), Version: printed.QuotedName(version, 20)}
}

func (r Release) String() string { return strings.TrimSpace(prose.Capitalized(r.ID) + " " + r.Version) }

// Ended reports whether the release gets no more security updates at a time. It is false for other systems than Debian and Ubuntu.
func (r Release) Ended(now time.Time) bool {
	var major, minor int
	_, _ = fmt.Sscanf(r.Version, "%d.%d", &major, &minor) // Debian has no minor number.
	switch {
	case major == 0:
		return false
	case r.ID == "ubuntu":
		return !now.Before(firstOf(2000+major, minor+1+r.ubuntuMonths(major, minor)))
	case r.ID != "debian":
		return false
	// The long-term support of Debian 11 ends in August 2026, two months later than the rule below says.
	case major == 11:
		return !now.Before(firstOf(2026, 9))
	}
	// A release comes every second year, and its long-term support ends in June five years later: for Debian 12, in 2028.
	return !now.Before(firstOf(2004+2*major, 7))
}

// ubuntuMonths returns for how many months Ubuntu supports the release of a year and month.
func (r Release) ubuntuMonths(year, month int) int {
	switch longTerm := year%2 == 0 && month == 4; {
	case !longTerm:
		return 9
	// Expanded Security Maintenance gives a long-term release about ten years instead of five, from 14.04 on.
	case r.Extended && year > 12:
		return 121
	}
	return 61
}

func firstOf(year, month int) time.Time {
	return time.Date(year, time.Month(month), 1, 0, 0, 0, 0, time.UTC)
}
