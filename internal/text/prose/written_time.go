package prose

import (
	"regexp"
	"strings"
	"time"
)

// Stored texts have their times in UTC. Slack shows those in the reader's zone, and a terminal in that of the cluster.

const writtenLayout = "2006-01-02 15:04 MST"

// Written returns a time as stored texts have it.
func Written(t time.Time) string { return t.UTC().Format(writtenLayout) }

// writtenOrQuoted also matches quotations and commands, so that a time in them isn't matched.
var writtenOrQuoted = regexp.MustCompile("“[^”\n]*”|\"[^\"\n]*\"|`[^`\n]*`|" +
	`\b((?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) )?(\d{4}-\d\d-\d\d \d\d:\d\d)(:\d\d)? UTC\b`)

// InZone returns a text with its written times in a zone. It changes nothing if the zone is unknown.
func InZone(text, zone string) string {
	if !strings.Contains(text, " UTC") {
		return text
	}

	location, err := time.LoadLocation(zone)
	if err != nil {
		return text
	}

	return writtenOrQuoted.ReplaceAllStringFunc(text, func(match string) string {
		part := writtenOrQuoted.FindStringSubmatch(match)
		t, err := time.Parse(writtenLayout, part[2]+" UTC")
		if err != nil {
			return match
		}

		t = t.In(location)
		weekday := ""
		if part[1] != "" {
			weekday = t.Format("Mon ")
		}

		return weekday + t.Format("2006-01-02 15:04") + part[3] + t.Format(" MST")
	})
}
