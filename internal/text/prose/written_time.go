package prose

import (
	"regexp"
	"strings"
	"time"
)

// Stored texts contain their times in UTC. Slack shows these times in the reader's zone, and a terminal in the cluster's zone.

const writtenLayout = "2006-01-02 15:04 MST"

// Written returns a time in the form that stored texts use, in UTC.
func Written(t time.Time) string { return t.UTC().Format(writtenLayout) }

// writtenOrQuoted matches a time as Written writes it. Its groups are an optional weekday, the date with hours and minutes, and optional
// seconds. It also matches whole quotations and commands, without any group, so that a time inside them isn't matched by itself.
var writtenOrQuoted = regexp.MustCompile("“[^”\n]*”|\"[^\"\n]*\"|`[^`\n]*`|" +
	`\b((?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) )?(\d{4}-\d\d-\d\d \d\d:\d\d)(:\d\d)? UTC\b`)

// InZone converts the UTC times in a stored text, such as "2026-11-03 14:00 UTC", to the named zone. Times in quotations and commands
// stay as they are. It changes nothing if the zone is unknown.
func InZone(text, zone string) string {
	if !strings.Contains(text, " UTC") {
		return text
	}

	location, err := time.LoadLocation(zone)
	if err != nil {
		return text
	}

	return writtenOrQuoted.ReplaceAllStringFunc(text, func(match string) string {
		groups := writtenOrQuoted.FindStringSubmatch(match)
		t, err := time.Parse(writtenLayout, groups[2]+" UTC")
		if err != nil { // The match is a quotation, a command, or a date that doesn't exist.
			return match
		}

		t = t.In(location)
		weekday := ""
		if groups[1] != "" {
			weekday = t.Format("Mon ")
		}

		seconds := groups[3]
		return weekday + t.Format("2006-01-02 15:04") + seconds + t.Format(" MST")
	})
}
