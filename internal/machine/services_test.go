package machine

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/machine/baseline"
)

func TestWhenAContainerCountsAsFailed(t *testing.T) {
	const name = "db.container"
	one := []string{name}
	runs := func(restarts int) baseline.Services {
		return baseline.Services{HasContainers: true, Running: one, Restarts: map[string]int{name: restarts}}
	}
	starts := func(restarts int) baseline.Services {
		return baseline.Services{HasContainers: true, Starting: one, Restarts: map[string]int{name: restarts}}
	}
	died := baseline.Services{HasContainers: true, Failed: one}
	stopped := baseline.Services{HasContainers: true}
	for story, row := range map[string]struct {
		readings []baseline.Services
		failed   bool
	}{
		"it dies":                               {[]baseline.Services{runs(0), died}, true},
		"it has died long ago":                  {[]baseline.Services{died}, false},
		"it is stopped, and Docker restarts":    {[]baseline.Services{runs(0), stopped, died}, false},
		"it dies, and Docker hangs":             {[]baseline.Services{runs(0), died, {DockerIsBusy: true}}, true},
		"it dies while Docker is down":          {[]baseline.Services{runs(0), {}, died}, true},
		"it restarts each hour":                 {[]baseline.Services{runs(40), starts(41), runs(41), starts(42)}, false},
		"it restarts once between two readings": {[]baseline.Services{runs(40), starts(41), starts(42)}, true},
		"it has never run":                      {[]baseline.Services{starts(7)}, true},
		"it runs steadily after a loop":         {[]baseline.Services{starts(7), runs(9)}, false},
		"a person starts it anew, and it fails": {[]baseline.Services{runs(40), starts(0), starts(2)}, true},
	} {
		var r ServiceReading
		for _, seen := range row.readings {
			r = r.After(seen, time.Unix(1, 0))
		}
		if failed := slices.Contains(r.Failed, name); failed != row.failed {
			t.Errorf("if %s, the reading is %+v", story, r)
		}
	}
}

func TestRestartsDuringATurnAreNoLoop(t *testing.T) {
	const name = "app.container"
	r := ServiceReading{}.AfterTurn([]string{name}, time.Unix(1, 0))
	for _, row := range []struct {
		restarts int
		loops    bool
	}{{3, false}, {4, false}, {5, true}} {
		seen := baseline.Services{HasContainers: true, Starting: []string{name}, Restarts: map[string]int{name: row.restarts}}
		r = r.After(seen, time.Unix(1, 0))
		if loops := len(r.Looping) > 0; loops != row.loops {
			t.Errorf("after %d restarts, the reading is %+v", row.restarts, r)
		}
	}
}

func TestWhenAServiceCountsAsLooping(t *testing.T) {
	const name = "shop.service"
	runs := func(restarts int) baseline.Services {
		return baseline.Services{Running: []string{name}, Restarts: map[string]int{name: restarts}}
	}
	starts := func(restarts int) baseline.Services {
		return baseline.Services{Starting: []string{name}, Restarts: map[string]int{name: restarts}}
	}
	crashes := func(restarts int) baseline.Services {
		seen := starts(restarts)
		seen.Exits = map[string]baseline.Exits{name: baseline.Crashed}
		return seen
	}
	works := func(restarts int) baseline.Services {
		seen := starts(restarts)
		seen.Exits = map[string]baseline.Exits{name: baseline.Clean}
		return seen
	}
	for story, row := range map[string]struct {
		known    ServiceReading
		readings []baseline.Services
		failed   bool
		// faultFrom is the hour of the reading with which the trouble has begun, or -1.
		faultFrom int64
	}{
		"it begins to crash":             {readings: []baseline.Services{runs(0), starts(9), starts(90)}, failed: true, faultFrom: 1},
		"it has crashed once":            {readings: []baseline.Services{runs(0), starts(1)}, faultFrom: -1},
		"it crashes each hour":           {readings: []baseline.Services{runs(0), runs(1), runs(2), runs(3)}, faultFrom: 2},
		"it recovers, and crashes again": {readings: []baseline.Services{runs(0), crashes(9), runs(0), crashes(19)}, failed: true, faultFrom: 1},
		"it rests, and restarts again":   {readings: []baseline.Services{runs(0), starts(9), runs(9), starts(19)}, faultFrom: 1},
		"it exits cleanly":               {readings: []baseline.Services{runs(0), works(9), runs(9), works(19)}, faultFrom: -1},
		"a worker begins to crash":       {readings: []baseline.Services{runs(0), runs(5), works(9), crashes(19)}, failed: true, faultFrom: 1},
		"it is a worker":                 {readings: []baseline.Services{runs(50), starts(60), runs(70), starts(80)}, faultFrom: 0},
		"it turns out to be a worker":    {readings: []baseline.Services{runs(0), runs(5), starts(9)}, faultFrom: 1},
		"release 1.3.0 knew the worker":  {known: ServiceReading{Lasting: []string{name}}, readings: []baseline.Services{starts(60)}},
	} {
		r := row.known
		for i, seen := range row.readings {
			r = r.After(seen, time.Unix(int64(i)*3600+1800, 0))
		}
		from := int64(-1)
		if fault, has := r.Faults[name]; has {
			from = fault.First.Unix() / 3600
		}
		if slices.Contains(r.Failed, name) != row.failed || from != row.faultFrom {
			t.Errorf("if %s, the reading is %+v", story, r)
		}
	}
}

func TestAbsencesNeverCountAsPresence(t *testing.T) {
	hour := func(n int) time.Time { return time.Unix(int64(n)*3600, 0) }
	var all Absences
	for i := range maxAbsences + 1 {
		all = all.Begin(hour(10 * i)).Begin(hour(10*i + 1)).End(hour(10*i + 2))
	}
	all = all.Begin(hour(500))
	for span, want := range map[[2]int]time.Duration{{0, 22}: 0, {31, 45}: 11 * time.Hour, {490, 600}: 10 * time.Hour} {
		if got := all.Outside(hour(span[0]), hour(span[1])); got != want {
			t.Errorf("in the hours %v, the machine was there for %s, want %s", span, got, want)
		}
	}
}
