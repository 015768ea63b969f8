package config_test

import (
	"testing"
	"time"

	"alsbot/internal/config"
)

func TestAFreezeHasItsFirstAndItsLastDay(t *testing.T) {
	yearly, once := config.Freeze{From: "12-24", To: "01-01"}, config.Freeze{From: "2026-12-24", To: "2026-12-24"}
	for _, tt := range []struct {
		freeze   config.Freeze
		at, ends string
	}{
		{yearly, "2026-12-23 23:59:59", ""},
		{yearly, "2026-12-24 00:00:00", "2027-01-02"},
		{yearly, "2031-01-01 23:59:59", "2031-01-02"},
		{yearly, "2027-01-02 00:00:00", ""},
		{once, "2026-12-24 12:00:00", "2026-12-25"},
		{once, "2027-12-24 12:00:00", ""},
		{config.Freeze{From: "12-01", To: "12-31"}, "2026-12-31 12:00:00", "2027-01-01"},
		{config.Freeze{From: "02-20", To: "02-29"}, "2027-02-28 12:00:00", "2027-03-01"},
		{config.Freeze{From: "02-20", To: "02-29"}, "2027-03-01 12:00:00", ""},
		{config.Freeze{From: "02-20", To: "02-29"}, "2028-02-29 12:00:00", "2028-03-01"},
		{config.Freeze{From: "02-20", To: "02-28"}, "2027-02-28 12:00:00", "2027-03-01"},
		{config.Freeze{From: "02-20", To: "02-28"}, "2028-02-29 12:00:00", ""},
		{config.Freeze{From: "12-20", To: "02-29"}, "2027-12-24 12:00:00", "2028-03-01"},
		{config.Freeze{From: "02-29", To: "02-29"}, "2027-03-01 12:00:00", ""},
		{config.Freeze{From: "02-29", To: "03-02"}, "2027-03-01 12:00:00", "2027-03-03"},
	} {
		zone := time.FixedZone("east", 9*3600)
		at, _ := time.ParseInLocation(time.DateTime, tt.at, zone)
		if want, _ := time.ParseInLocation(time.DateOnly, tt.ends, zone); !tt.freeze.Ends(at).Equal(want) {
			t.Errorf("%v at %s ends at %s", tt.freeze, tt.at, tt.freeze.Ends(at))
		}
	}
}
