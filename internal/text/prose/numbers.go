package prose

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
)

// ParseBytes reads a number of bytes. It returns 0 if the text is not a number that fits in an int64.
func ParseBytes(size string) int64 {
	n, err := strconv.ParseInt(size, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// Count writes a number with its noun: "1 patch", "2 patches".
func Count(n int, noun string) string { return CountAs(n, noun, "") }

// CountAs is Count for words whose plural follows no rule: "1 host works", "2 hosts work".
func CountAs(n int, one, many string) string {
	return fmt.Sprintf("%d %s", n, english.PluralWord(n, one, many))
}

// Duration writes a duration as people say it: 40 s, 4 min, 1 h 30 min.
func Duration(d time.Duration) string {
	minutes := int(d.Round(time.Minute).Minutes())
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%d s", max(1, int(d.Seconds())))
	case minutes < 60:
		return fmt.Sprintf("%d min", minutes)
	case minutes%60 == 0:
		return fmt.Sprintf("%d h", minutes/60)
	}
	return fmt.Sprintf("%d h %d min", minutes/60, minutes%60)
}

// AddSizes adds two sizes that nodes report. It returns the largest int64 if the sum would overflow.
func AddSizes(a, b int64) int64 {
	if b > math.MaxInt64-a {
		return math.MaxInt64
	}
	return a + b
}

// Size writes a number of bytes: "64 MiB".
func Size(n int64) string { return humanize.IBytes(uint64(max(n, 0))) }

// Age says in words how long before now the time t was: as a Duration below two days, and in whole days from then on.
func Age(now, t time.Time) string {
	age := now.Sub(t)
	switch {
	case age < 0:
		return "in the future"
	case age < 48*time.Hour:
		return Duration(age)
	default:
		return fmt.Sprintf("%d days", int(age.Hours())/24)
	}
}
