package when_test

import (
	"testing"
	"time"
	_ "time/tzdata" // A base system has no time zones.

	"alsbot/internal/text/when"
)

func friday(t testing.TB, hour int) time.Time {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	return time.Date(2026, 12, 25, hour, 0, 0, 0, berlin)
}

func TestTimesAsPeopleTypeThem(t *testing.T) {
	const night = "Sat 2026-12-26 02:00 CET"
	for _, tt := range []struct {
		read       func(string, time.Time) (time.Time, error)
		hour       int
		text, want string
	}{
		{when.Start, 17, "Sat 02:00", night},
		{when.Start, 17, "tomorrow 2am", night},
		{when.Start, 17, "Saturday at 2 AM", night},
		{when.Start, 17, "tonight 2am", night},
		{when.Start, 17, "02:00", night},
		{when.Start, 9, "tonight 11:30", "Fri 2026-12-25 23:30 CET"},
		{when.Start, 17, "Sat 02:00 CEST", "can mean Sat 2026-12-26 01:00 CET or " + night},
		{when.Start, 17, "Dec 26, 01:00 UTC", night},
		{when.Start, 17, "2026-12-26T02:00", night},
		{when.Start, 17, "26 Dec 2026 02:00", night},
		{when.Start, 17, "Sat Dec 26th, 2026 at 2am", night},
		{when.Start, 17, "2026/12/26 02:00", night},
		{when.Start, 17, "26.12. 02:00", night},
		{when.Start, 17, "2am Dec 26", night},
		{when.Start, 17, "26 Dec 14", "Sat 2026-12-26 14:00 CET"},
		{when.Start, 17, "Sat 26.12", "isn't a time"},
		{when.End, 17, "03/01/2027", "can mean 3 Jan 2027 or 1 Mar 2027"},
		{when.Start, 17, "8pm America/New_York", night},
		{when.Start, 17, "in 9h", night},
		{when.Start, 17, "in 1h30m", "Fri 2026-12-25 18:30 CET"},
		{when.Start, 9, "14:30", "Fri 2026-12-25 14:30 CET"},
		{when.Start, 17, "14:30", "can mean Fri 2026-12-25 14:30 CET or Sat 2026-12-26 14:30 CET"},
		{when.Start, 17, "Sat 2:00", "can mean " + night + " or Sat 2026-12-26 14:00 CET"},
		{when.Start, 1, "tomorrow 2am", "can mean Fri 2026-12-25 02:00 CET or " + night},
		{when.Start, 17, "1/2 03:00", "can mean Sat 2027-01-02 03:00 CET or Mon 2027-02-01 03:00 CET"},
		{when.Start, 17, "2027-10-31 02:30", "can mean Sun 2027-10-31 02:30 CEST or Sun 2027-10-31 02:30 CET"},
		{when.Start, 17, "2027-10-31 02:30 CET", "Sun 2027-10-31 02:30 CET"},
		{when.Start, 17, "2027-03-28 02:30", "can mean Sun 2027-03-28 01:30 CET or Sun 2027-03-28 03:30 CEST"},
		{when.Start, 17, "today 9am", "is Fri 2026-12-25 09:00 CET, which is past"},
		{when.Start, 22, "today 9:00", "can mean Fri 2026-12-25 09:00 CET or Fri 2026-12-25 21:00 CET, and both are past"},
		{when.Start, 17, "2026-10-25 02:30", "can mean Sun 2026-10-25 02:30 CEST or Sun 2026-10-25 02:30 CET, and both are past"},
		{when.End, 17, "2027-10-31 02:30", "can mean Sun 2027-10-31 02:30 CEST or Sun 2027-10-31 02:30 CET"},
		{when.End, 17, "2027-03-28 02:30", "can mean Sun 2027-03-28 01:30 CET or Sun 2027-03-28 03:30 CEST"},
		{when.End, 17, "2027-09-05 America/Santiago", "Sun 2027-09-05 06:00 CEST"}, // that day has no midnight there
		{when.End, 17, "today", "is Fri 2026-12-25 00:00 CET, which is past"},
		{when.Start, 17, "2h ago", "is Fri 2026-12-25 15:00 CET, which is past"},
		{when.Start, 17, "Sun 2026-12-26 02:00", "is on no calendar"},
		{when.Start, 17, "Monday", "has no time of day"},
		{when.Start, 17, "25:00", "isn't a time"},
		{when.Start, 17, "in 1.5h", "Fri 2026-12-25 18:30 CET"},
		{when.Start, 17, "18.30h", "isn't a time"},
		{when.Start, 17, "in 5ms", "isn't a time"},
		{when.End, 17, "Monday", "Mon 2026-12-28 00:00 CET"},
		{when.End, 17, "Dec 20", "can mean Sun 2026-12-20 00:00 CET or Mon 2027-12-20 00:00 CET"},
		{when.Since, 17, "yesterday", "Thu 2026-12-24 00:00 CET"},
		{when.Since, 17, "Mon", "Mon 2026-12-21 00:00 CET"},
		{when.Since, 17, "3 days", "Tue 2026-12-22 17:00 CET"},
		{when.Since, 17, "last week", "Mon 2026-12-14 00:00 CET"},
		{when.Since, 17, "last hour", "Fri 2026-12-25 16:00 CET"},
		{when.Since, 17, "last Friday", "Fri 2026-12-18 00:00 CET"},
		{when.Since, 17, "12/20/2026 9:05", "Sun 2026-12-20 09:05 CET"},
		{when.Since, 17, "next Monday", "hasn't come yet"},
		{when.Start, 17, "next tuesday 3am", "Tue 2026-12-29 03:00 CET"},
		{when.Start, 17, "next Friday at 8pm", "Fri 2027-01-01 20:00 CET"},
		{when.Start, 17, "next Sat 02:00", "can mean " + night + " or Sat 2027-01-02 02:00 CET"},
		{when.Start, 17, "this Saturday 2am", night},
		{when.Start, 17, "2026-12-25T21:30:00-03:30", night},
		{when.Start, 17, "next 3am", "isn't a time"},
		{when.End, 17, "next Monday", "Mon 2026-12-28 00:00 CET"},
		{when.Since, 17, "last Monday", "Mon 2026-12-21 00:00 CET"},
		{when.Since, 17, "tomorrow", "hasn't come yet"},
	} {
		at, err := tt.read(tt.text, friday(t, tt.hour))
		got := when.Full(at)
		if err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("%q at %d:00: %s, want %s", tt.text, tt.hour, got, tt.want)
		}
	}
}

// What is accepted is to come, and its echo means the same.
func FuzzStart(f *testing.F) {
	for _, seed := range []string{"in 90s", "Sat 02:00", "2027-10-31 02:30 CEST", "", "in 9999w 9999w"} {
		f.Add(seed)
	}
	now := friday(f, 17)
	f.Fuzz(func(t *testing.T, text string) {
		if at, err := when.Start(text, now); err == nil {
			if again, err := when.Start(when.Full(at), now); !at.After(now) || err != nil || !again.Equal(at) {
				t.Errorf("%q is %s, and that is %s: %v", text, at, again, err)
			}
		}
	})
}

// FuzzFrom checks that a time of --before is never in the future, and means the same when it is written in full.
func FuzzFrom(f *testing.F) {
	for _, seed := range []string{"today", "Mon 14:00", "7 days ago", "last quarter", "November", "2026-10-25 02:30 CET", "9999w ago"} {
		f.Add(seed)
	}

	now := friday(f, 17)
	f.Fuzz(func(t *testing.T, text string) {
		at, err := when.From(text, now)
		if err != nil || at.Year() < 2000 { // No backup is that old, so no command gets such a time in full.
			return
		}

		again, err := when.From(when.Full(at.In(now.Location())), now)
		if at.After(now) || err != nil || !again.Equal(at) {
			t.Errorf("%q is %s, and that is %s: %v", text, at, again, err)
		}
	})
}
