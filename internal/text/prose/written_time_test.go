package prose_test

import (
	"testing"

	"alsbot/internal/text/prose"
)

func TestWrittenTimesMoveToAZoneOutsideQuotations(t *testing.T) {
	const quoted = " `runs --since 2027-01-01 10:00 UTC` “2027-01-01 10:00 UTC”"
	got := prose.InZone("Sun 2027-01-03 23:30 UTC, 2027-07-01 10:00:05 UTC"+quoted, "Europe/Berlin")
	if want := "Mon 2027-01-04 00:30 CET, 2027-07-01 12:00:05 CEST" + quoted; got != want {
		t.Errorf("got %s", got)
	}
}
