package when

import (
	"regexp"
	"strings"
	"time"

	"alsbot/internal/text/span"
)

var (
	// direction matches the word that says whether a distance lies in the future or in the past.
	direction = regexp.MustCompile(`\b(in|ago)`)
	// dottedClock matches a time of day as some countries write it: 14.30h.
	dottedClock = regexp.MustCompile(`^\d\d?\.\d\d ?h`)
)

// distance reads a distance from now, such as "2h", "in 2h" or "2h ago". It returns 0 for any other text, and for less than a second,
// because "in 5ms" is a typing mistake, which must not start a run at once.
func distance(text string) (length time.Duration, ago bool) {
	text = plain(text)
	if dottedClock.MatchString(text) && !strings.HasSuffix(text, "ago") { // "14.30h" is a time of day, and not 14.3 hours.
		return 0, false
	}

	if match := direction.FindStringIndex(text); match != nil {
		start, end := match[0], match[1]
		ago = text[start:end] == "ago"
		text = text[:start] + " " + text[end:]
	}

	length, err := span.ParseDuration(text)
	if err != nil || length < time.Second {
		return 0, false
	}
	return length, ago
}
