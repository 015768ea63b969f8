package versionage_test

import (
	"testing"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/records/versionage"
)

func TestWhichFaultsCountAgainstAVersion(t *testing.T) {
	hour := func(n int) (at time.Time) {
		if n > 0 {
			at = time.Unix(int64(n)*3600, 0)
		}
		return at
	}
	fault := func(from, until int, needs ...string) machine.Fault {
		return machine.Fault{From: hour(from), Until: hour(until), First: hour(from), Needs: needs, NeedsAreKnown: true}
	}
	repeated := func(hours int, starts ...int) machine.Fault {
		f := fault(starts[0], starts[0]+hours)
		for _, from := range starts[1:] {
			f.Earlier, f.Spell = f.Spells(), fault(from, from+hours).Spell
		}
		return f
	}
	installed := versionage.Stay{After: hour(99), Since: hour(100)}
	replaced := versionage.Stay{After: hour(99), Since: hour(100), Until: hour(150)}
	for name, row := range map[string]struct {
		stay   versionage.Stay
		fault  machine.Fault
		ignore baseline.Patterns
		want   model.Omission
	}{
		"a later one that lasts":             {stay: installed, fault: fault(101, 0), want: model.Broken},
		"a later one that is ignored":        {stay: installed, fault: fault(101, 0), ignore: baseline.Patterns{"shop"}},
		"a later one that has just ended":    {stay: installed, fault: fault(152, 153, "openssl"), want: model.Interrupted},
		"a later one that ended long ago":    {stay: installed, fault: fault(101, 152, "openssl")},
		"an earlier one":                     {stay: installed, fault: fault(50, 0, "libc6")},
		"an earlier one of its own service":  {stay: installed, fault: fault(50, 0, "openssl"), want: model.Broken},
		"an earlier one that wasn't read":    {stay: installed, fault: machine.Fault{Spell: fault(50, 0).Spell}, want: model.Broken},
		"an earlier one, stored by 1.3.0":    {stay: versionage.Stay{Since: hour(100)}, fault: fault(50, 0)},
		"one after its replacement":          {stay: replaced, fault: fault(151, 0, "openssl")},
		"one that its replacement has cured": {stay: replaced, fault: fault(149, 151, "openssl"), want: model.Interrupted},
		"a short one of another service":     {stay: installed, fault: fault(152, 153)},
		"a long one of another service":      {stay: installed, fault: fault(101, 154), want: model.Interrupted},
		"two long ones of another service":   {stay: installed, fault: repeated(30, 101, 160), want: model.Interrupted},
		"blips after the test":               {stay: installed, fault: repeated(1, 150, 160, 170, 180)},
		"blips since the installation":       {stay: installed, fault: repeated(1, 110, 120, 140, 180), want: model.Interrupted},
	} {
		services := machine.ServiceReading{Faults: map[string]machine.Fault{"shop.service": row.fault}}
		b := versionage.Bench{State: machine.State{Services: services}, Ignore: row.ignore}
		if got := b.Try(openssl, row.stay, hour(200), 48*time.Hour).Why; got != row.want {
			t.Errorf("with %s, the reason is %q, want %q", name, got, row.want)
		}
	}
}

func TestFailedChecksCostOnlyTheirTime(t *testing.T) {
	hour := func(n int64) time.Time { return time.Unix(n*3600, 0) }
	var b versionage.Bench
	for _, from := range []int64{110, 140} {
		b.State.SeeChecks(false, nil, hour(from))
		b.State.SeeChecks(true, nil, hour(from+2))
	}
	b.State.Absences = machine.Absences{{From: hour(111), Until: hour(113)}}
	for at, want := range map[int64]model.Omission{152: model.TooNew, 153: ""} {
		if got := b.Try(openssl, versionage.Stay{Since: hour(100)}, hour(at), 48*time.Hour).Why; got != want {
			t.Errorf("at hour %d, the reason is %q, want %q", at, got, want)
		}
	}
}
