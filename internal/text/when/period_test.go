package when_test

import (
	"testing"
	"time"

	"alsbot/internal/text/when"
)

func TestPeriodsOfTheCalendar(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2027, time.January, 31, 0, 30, 0, 0, berlin) // It is a Sunday, and still Saturday in UTC.
	for text, want := range map[string]string{
		"last quarter": "2026-10-01 2027-01-01", "Last-Quarter": "2026-10-01 2027-01-01", "this quarter": "2027-01-01 2027-04-01",
		"last month": "2026-12-01 2027-01-01", "last year": "2026-01-01 2027-01-01", "this week": "2027-01-25 2027-02-01",
		"last week": "2027-01-18 2027-01-25", "2026-Q3": "2026-07-01 2026-10-01", "q3 2025": "2025-07-01 2025-10-01",
		"Q2": "2026-04-01 2026-07-01", "Q1": "2027-01-01 2027-04-01", "November": "2026-11-01 2026-12-01",
		"2026-11": "2026-11-01 2026-12-01", "2026": "2026-01-01 2027-01-01", "yesterday": "2027-01-30 2027-01-31",
		"2026-10-25": "2026-10-25 2026-10-26", "30 Sep": "2026-09-30 2026-10-01", "Monday": "2027-01-25 2027-01-26",
		"2027-03-31": "2027-03-31 2027-04-01", "feb 2024": "2024-02-01 2024-03-01",
	} {
		from, to, err := when.Period(text, now)
		if got := from.Format(time.DateOnly) + " " + to.Format(time.DateOnly); err != nil || got != want || from.Hour()+to.Hour() != 0 {
			t.Errorf("%s is %s to %s, not %s: %v", text, from, to, want, err)
		}
	}
	for _, text := range []string{"", "prod", "Q5", "2026-Q3 2025", "2h", "14:00", "yesterday 14:00", "01/02/2026", "2026-02-30", "last"} {
		if from, to, err := when.Period(text, now); err == nil {
			t.Errorf("%q is taken for %s to %s", text, from, to)
		}
	}
}

func TestTheEndsOfAPeriod(t *testing.T) {
	now := time.Date(2027, time.January, 11, 9, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"2026-09-30": "09-30 00:00 10-01 00:00", "last quarter": "10-01 00:00 01-01 00:00",
		"2026-09-30 14:00": "09-30 14:00 09-30 14:00", "2h": "01-11 07:00 01-11 07:00",
	} {
		from, early := when.From(text, now)
		to, late := when.Through(text, now)
		if got := from.Format("01-02 15:04 ") + to.Format("01-02 15:04"); early != nil || late != nil || got != want {
			t.Errorf("from and through %s are %s, not %s: %v, %v", text, got, want, early, late)
		}
	}
}

func TestEveryPrintedTimeIsReadBack(t *testing.T) {
	now := friday(t, 17)
	want := time.Date(2026, 12, 24, 9, 5, 0, 0, now.Location())
	for _, text := range []string{
		"Thu 2026-12-24 09:05 CET", "2026-12-24 08:05 UTC", "2026-12-24 08:05:00 UTC", "2026-12-24 09:05", "2026-12-24 09:05:00",
		"2026-12-24T08:05:00Z", "2026-12-24T08:05:00.123456789Z", "2026-12-24T09:05:00+01:00", "2026-12-24T13:35:00+05:30",
		"20261224T080500Z", "2026-12-24 05:05 -03", "2026-12-24 13:50 +0545", "2026-12-24 08:05 (UTC)",
		"2026-12-24 03:05 (America/New_York)", "Thu 24 Dec 09:05 CET", "24 Dec 08:05 UTC", "Thu 09:05 CET", "yesterday 09:05 CET",
		"Yesterday at 9:05 AM", "yesterday at 9:05\u202fAM", "yesterday at 09:05", "Dec 24, 2026 at 9:05 AM", "Dec 24th at 9:05",
	} {
		from, early := when.From(text, now)
		to, late := when.Through(text, now)
		if early != nil || late != nil || !from.Equal(want) || !to.Equal(want) {
			t.Errorf("%q is read as %s and %s: %v, %v", text, from, to, early, late)
		}
	}
}

func TestAPeriodBeginsWhereItsNameDoes(t *testing.T) {
	now := friday(t, 17)
	for _, text := range []string{"last week", "last-week", "Last Week", "this week", "last month", "last year", "last Friday", "Q3"} {
		want, _, noPeriod := when.Period(text, now)
		if got, err := when.From(text, now); err != nil || noPeriod != nil || !got.Equal(want) {
			t.Errorf("%q begins %s, but as a start it is %s: %v, %v", text, want, got, noPeriod, err)
		}
	}
}
