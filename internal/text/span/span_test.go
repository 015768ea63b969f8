package span_test

import (
	"testing"
	"time"

	"alsbot/internal/text/span"
)

const day = 24 * time.Hour

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0":            0,
		"90s":          90 * time.Second,
		"15m":          15 * time.Minute,
		"1h30m":        90 * time.Minute,
		"1.5 hrs":      90 * time.Minute,
		".25h":         15 * time.Minute,
		"500ms":        500 * time.Millisecond,
		"14D":          14 * day,
		"1d12h":        36 * time.Hour,
		" 2 days  12h": 60 * time.Hour,
		"1 week":       7 * day,
		"2w":           14 * day,
	} {
		got, err := span.ParseDuration(text)
		if err != nil || got != want {
			t.Errorf("%q is %v with the error %v, want %v", text, got, err, want)
		}
	}

	for _, text := range []string{"", "30", "h", "-1h", "+1h", "1x", "1y", "6 months", "1h, 2m", "999999d", "100000d 100000d"} {
		if got, err := span.ParseDuration(text); err == nil {
			t.Errorf("%q is %v, want an error", text, got)
		}
	}
}

func TestParseASpanOfTheCalendar(t *testing.T) {
	for text, want := range map[string][4]int{
		"":         {},
		"1y5m7d2h": {1, 5, 7, 2},
		"6m":       {0, 6, 0, 0},
		"3 months": {0, 3, 0, 0},
		"2w":       {0, 0, 14, 0},
		"72h":      {0, 0, 0, 72},
	} {
		got, err := span.Parse(text)
		if err != nil || got != want {
			t.Errorf("%q is %v with the error %v, want %v", text, got, err, want)
		}

		if again, err := span.Parse(span.Text(got)); err != nil || again != want {
			t.Errorf("%q is written as %q, which is %v with the error %v", text, span.Text(got), again, err)
		}
	}

	// In 1h30m, a person means minutes, and restic would read months.
	for _, text := range []string{"1h30m", "1.5y", "90s", "100000d", "-1d", "7"} {
		if got, err := span.Parse(text); err == nil {
			t.Errorf("%q is %v, want an error", text, got)
		}
	}
}
