package when

import (
	"regexp"
	"strings"
	"time"

	"alsbot/internal/text/span"
)

var (
	direction = regexp.MustCompile(`\b(in|ago)`)
	// dottedClock matches a time of day as some countries write it: 14.30h.
	dottedClock = regexp.MustCompile(`^\d\d?\.\d\d ?h`)
)

// distance reads a duration with an optional "in" or "ago". It returns 0 for any other text, and for less than a second: "in 5ms" is a
// slip, which must not start a run at once.
func distance(text string) (length time.Duration, ago bool) {
	text = plain(text)
	if dottedClock.MatchString(text) && !strings.HasSuffix(text, "ago") {
		return 0, false
	}

	if at := direction.FindStringIndex(text); at != nil {
		ago = text[at[0]:at[1]] == "ago"
		text = text[:at[0]] + " " + text[at[1]:]
	}

	length, err := span.ParseDuration(text)
	if err != nil || length < time.Second {
		return 0, false
	}
	return length, ago
}
