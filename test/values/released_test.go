package values_test

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// This file has the four parsers of release 1.4.0. Do not change them: they define what later releases must accept.

var errDuration = errors.New("isn't a duration: write a number and a unit, such as 90s, 15m, 26h or 30d")

// releasedKey reads what time.ParseDuration reads, with optional days of 24
// hours in front: 30d, 1d12h. It refuses negative durations.
func releasedKey(text string) (time.Duration, error) {
	rest := text
	var days time.Duration
	if d, after, found := strings.Cut(text, "d"); found {
		n, err := strconv.ParseUint(d, 10, 16) // up to 65535 days can't overflow
		if err != nil {
			return 0, errDuration
		}
		days = time.Duration(n) * 24 * time.Hour
		rest = after
		if rest == "" {
			return days, nil
		}
	}
	d, err := time.ParseDuration(rest)
	if err != nil || d < 0 || days+d < 0 || strings.ContainsAny(rest, "+-") {
		return 0, errDuration
	}
	return days + d, nil
}

var unitWord = regexp.MustCompile(`(?i)^(\d{1,4}) ?(weeks?|w|days?|d|hours?|hrs?|h|minutes?|mins?|m)(?: |$)`)

// releasedFlag is releasedKey for what people type. It also reads units as words, and blanks: "2 days", "2d 12h", "1 week".
func releasedFlag(text string) (total time.Duration, err error) {
	if d, err := releasedKey(text); err == nil || text == "" {
		return d, err
	}
	units := map[string]time.Duration{"w": 7 * 24 * time.Hour, "d": 24 * time.Hour, "h": time.Hour, "m": time.Minute}
	last := 2 * units["w"]
	for rest := strings.Join(strings.Fields(text), " "); rest != "" || last > units["w"]; {
		m := unitWord.FindStringSubmatch(rest)
		if m == nil || units[strings.ToLower(m[2][:1])] >= last {
			return 0, errDuration
		}
		count, _ := strconv.Atoi(m[1]) // The pattern has matched a few digits.
		last = units[strings.ToLower(m[2][:1])]
		total += time.Duration(count) * last
		rest = rest[len(m[0]):]
	}
	return total, nil
}

var spanForm = regexp.MustCompile(`^(?:(\d{1,5})y)?(?:(\d{1,5})m)?(?:(\d{1,5})d)?(?:(\d{1,5})h)?$`)

// releasedSpan reads years, months, days and hours, as restic writes them:
// 1y5m7d2h. The order is fixed: in 1h30m, a person means minutes, and restic
// reads months.
func releasedSpan(text string) (span [4]int, err error) {
	m := spanForm.FindStringSubmatch(text)
	if m == nil {
		return span, errors.New("isn't a time span: write years, months, days and hours in this order, such as 1y6m, 30d or 72h")
	}
	for i := range span {
		span[i], _ = strconv.Atoi(m[i+1]) // A missing number is 0.
	}
	return span, nil
}

var (
	termForm = regexp.MustCompile(`(\d{1,4}) ?(s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?)\b`)
	units    = map[byte]time.Duration{'s': time.Second, 'm': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour, 'w': 7 * 24 * time.Hour}
	joined   = regexp.MustCompile(`(\d)T(\d)|(\d[dhm])(\d)`)
)

// releasedDistance reads the distance in --at, --since and --until. It returns 0 for any other text.
func releasedDistance(text string) (total time.Duration) {
	text = joined.ReplaceAllString(strings.ReplaceAll(strings.Join(strings.Fields(text), " "), ",", " "), "$1$3 $2$4")
	rest := strings.TrimSpace(termForm.ReplaceAllStringFunc(strings.ToLower(text), func(part string) string {
		m := termForm.FindStringSubmatch(part)
		n, _ := strconv.Atoi(m[1])
		total += time.Duration(n) * units[m[2][0]]
		return ""
	}))
	if rest != "ago" && rest != "in" && rest != "" {
		return 0
	}
	return total
}
