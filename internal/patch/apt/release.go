package apt

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Release is the release of a node's operating system.
type Release struct {
	ID, Version string // The values are those of /etc/os-release, such as "ubuntu" and "22.04".
	Extended    bool   // The node gets Ubuntu's Expanded Security Maintenance.
	Legacy      bool   // The node gets Ubuntu's Legacy service, which follows Expanded Security Maintenance.
}

// releaseOf reads "ID VERSION".
func releaseOf(words string) Release {
	id, version, _ := strings.Cut(words, " ")
	return Release{ID: strings.ToLower(printed.QuotedName(id, 20)), Version: printed.QuotedName(version, 20)}
}

func (r Release) String() string { return strings.TrimSpace(prose.Capitalized(r.ID) + " " + r.Version) }

// Ended reports whether the release gets no more security updates at a time. It is false for other systems than Debian and Ubuntu.
func (r Release) Ended(now time.Time) bool {
	end := r.End()
	return !end.IsZero() && !now.Before(end)
}

// End returns the first day on which the release has no support. It is zero for other systems than Debian and Ubuntu.
func (r Release) End() time.Time {
	var major, minor int
	_, _ = fmt.Sscanf(r.Version, "%d.%d", &major, &minor) // Debian has no minor number.
	switch {
	case major == 0:
		return time.Time{}
	case r.ID == "ubuntu":
		return r.ubuntuEnd(major, minor)
	case r.ID != "debian":
		return time.Time{}
	case major == 11:
		// The long-term support of Debian 11 ends in August 2026, two months later than the rule below says.
		return firstOf(2026, 9)
	}

	// A release comes every second year, and its long-term support ends in June five years later: for Debian 12, in 2028.
	return firstOf(2004+2*major, 7)
}

// ubuntuLastDays contains the day of the month on which support ends, by the release's version, as distro-info-data gives it. For a
// long-term release it is the last day of Expanded Security Maintenance.
var ubuntuLastDays = map[string]int{
	"14.04": 25, "16.04": 23, "18.04": 26, "20.04": 23, "22.04": 21, "24.04": 25, "26.04": 23,
	"24.10": 10, "25.04": 15, "25.10": 9,
}

// ubuntuEnd returns the first day on which an Ubuntu release has no support. year and month are the two numbers of its version, such
// as 22 and 4.
func (r Release) ubuntuEnd(year, month int) time.Time {
	const usualInterimDay, usualExtendedDay = 15, 23
	released := 2000 + year
	isLongTerm := year%2 == 0 && month == 4

	// Adding the last day of support to the first of its month gives the day after it.
	switch {
	case !isLongTerm: // An interim release has nine months of support.
		return firstOf(released, month+9).AddDate(0, 0, cmp.Or(ubuntuLastDays[r.Version], usualInterimDay))
	case r.Legacy: // The Legacy service lasts until the end of the fifteenth year.
		return firstOf(released+15, month+1)
	case r.Extended && year > 12: // Expanded Security Maintenance gives a long-term release ten years instead of five, from 14.04 on.
		return firstOf(released+10, month).AddDate(0, 0, cmp.Or(ubuntuLastDays[r.Version], usualExtendedDay))
	}

	// Standard support lasts five years, until the end of May.
	return firstOf(released+5, month+2)
}

// firstOf returns the first day of a month. A month above 12 falls into the next year.
func firstOf(year, month int) time.Time {
	return time.Date(year, time.Month(month), 1, 0, 0, 0, 0, time.UTC)
}
