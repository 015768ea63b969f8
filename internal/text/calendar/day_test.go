package calendar_test

import (
	"testing"
	"time"

	"alsbot/internal/text/calendar"
)

func TestDaysAsPeopleWriteThem(t *testing.T) {
	for want, texts := range map[string][]string{
		"2027-12-20": {
			"2027-12-20", "2027/12/20", "2027.12.20", "20271220", "20.12.2027", "20. 12. 2027", "20.12.27", "20/12/2027", "12/20/2027",
			"12/20/27", "20-12-2027", "12.20.2027", "20 Dec 2027", "20 december 2027", "20. Dec. 2027", "20-Dec-27", "20DEC2027",
			"Dec 20, 2027", "December 20th 2027", "20th of December, 2027", "2027 Dec 20", "Mon, 20 Dec 2027", "Monday 2027-12-20",
		},
		"2028-01-03": {"3.1.2028", "03.01.2028", "2028-1-3", "2028/01/03", "Mon 03/01/2028"},
		"2027-06-04": {"June 4, 2027", "4 June 27"},
		"2027-09-09": {"9/9/2027", "9 Sept 2027"},
		"0000-12-20": {"12-20", "20-12", "12/20", "20.12.", "20 Dec", "Dec 20"},
		"0000-01-02": {"01-02", "2.1."},
		"0000-02-29": {"02-29", "29 Feb"},

		"can mean 3 Jan 2028 or 1 Mar 2028":   {"03/01/2028", "3-1-2028"},
		"can mean 2 Jan or 1 Feb":             {"1/2", "1-2"},
		"can mean 27 Dec 2020 or 20 Dec 2027": {"20/12/27"},
		"isn't a day": {
			"", "20", "Dec", "Dec 2027", "2027-12", "2027-02-29", "31.4.2027", "2027-20-12", "13/13/2027", "20 Dez 2027", "20 Ju 2027",
			"Tue 20 Dec 2027", "2027-12-20 18:00", "20 Dec 2027 18", "-20.12.2027", "20.12.202", "20-24 Dec", "20 Dec Jan", "0000-12-20",
		},
	} {
		for _, text := range texts {
			d, err := calendar.Read(text)
			got := d.Format(time.DateOnly)
			if err != nil {
				got = err.Error()
			}
			if got != want {
				t.Errorf("%q: %s, want %s", text, got, want)
			}
		}
	}
}

// Each reading, written as an error lists it, has no other reading.
func FuzzReadings(f *testing.F) {
	for _, seed := range []string{"03/01/2028", "Mon, 20 Dec 2027", "12-20", "1.2.3", "20271220"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, d := range calendar.Readings(text) {
			layout := "2 Jan 2006"
			if calendar.Yearly(d) {
				layout = "2 Jan"
			}
			if again, err := calendar.Read(d.Format(layout)); err != nil || !again.Equal(d) {
				t.Errorf("%q is %s, and that is %s: %v", text, d, again, err)
			}
		}
	})
}
