package failedhost

import (
	"slices"
	"testing"
	"time"
)

func TestWhenAReadingReleasesAVersion(t *testing.T) {
	// healthy is a reading of a host that has the suspect version, some minutes after the failure.
	healthy := func(minutes int, changes ...func(*Read)) Read {
		at := night.Add(time.Duration(minutes) * time.Minute)
		read := Read{At: at, Healthy: true, Starts: "1", Has: map[string]Presence{"shop 2": Same}}
		for _, change := range changes {
			change(&read)
		}
		return read
	}
	has := func(presence Presence) func(*Read) { return func(r *Read) { r.Has["shop 2"] = presence } }

	for _, tt := range []struct {
		name       string
		events     []Event
		isReleased bool
	}{
		{"one good reading", []Event{healthy(10)}, false},
		{"one good reading that watched for crashes", []Event{healthy(10, func(r *Read) { r.Observed = true })}, true},
		{"good for four minutes", []Event{healthy(10), healthy(14)}, false},
		{"good for five minutes", []Event{healthy(10), healthy(15)}, true},
		{"the service restarted in between", []Event{healthy(10), healthy(15, func(r *Read) { r.Starts = "2" })}, false},
		{"the host was unhealthy in between", []Event{healthy(10), healthy(12, func(r *Read) { r.Healthy = false }), healthy(15)}, false},
		{"the restart is still to come", []Event{healthy(10), healthy(15, func(r *Read) { r.Untried = true })}, false},
		{"the service still runs old code", []Event{healthy(10), healthy(15, func(r *Read) { r.RunsOldCode = true })}, false},
		{"somebody downgraded the package", []Event{healthy(10, has(Older)), healthy(15, has(Older))}, false},
		{"a newer version works", []Event{healthy(10, has(Newer)), healthy(15, has(Newer))}, false},
		{"the package wasn't read", []Event{healthy(10, has(0)), healthy(15, has(0))}, false},
	} {
		state := after(slices.Concat([]Event{failure("p1", "shop")}, tt.events)...)
		if isReleased := len(state) == 0; isReleased != tt.isReleased {
			t.Errorf("%s: the cases are %+v", tt.name, state)
		}
	}
}

func TestWhatElseReleasesAVersion(t *testing.T) {
	runsShop := func(service string) bool { return service == "shop.service" }
	runsNothing := func(string) bool { return false }
	excludesNothing := Settled{Excludes: func(string) bool { return false }}
	later := night.Add(time.Hour)

	for _, tt := range []struct {
		name       string
		events     []Event
		isReleased bool
	}{
		{"another host runs the service with it", []Event{Proved{Began: later, Named: second("shop"), Runs: runsShop}}, true},
		{"that host lacks the service", []Event{Proved{Began: later, Named: second("shop"), Runs: runsNothing}}, false},
		{"that run began before the failure", []Event{Proved{Began: night.Add(-time.Hour), Named: second("shop"), Runs: runsShop}}, false},
		{"nobody asked for that version", []Event{Proved{Began: later, Tried: second("shop"), Runs: runsShop}}, false},
		{"a person acknowledged the run", []Event{Acknowledged{"p1"}, excludesNothing}, true},
		{"the host wasn't read since", []Event{Acknowledged{"p1"}}, false},
		{"a person acknowledged another run", []Event{Acknowledged{"p0"}, excludesNothing}, false},
		{"no host is offered it after 90 days", []Event{Aged{At: night.AddDate(0, 0, 90)}}, false},
		{"no host is offered it after 91 days", []Event{Aged{At: night.AddDate(0, 0, 91)}}, true},
		{"a host is still offered it", []Event{Aged{At: night.AddDate(0, 0, 91), Current: map[string]bool{"shop 2": true}}}, false},
	} {
		state := after(slices.Concat([]Event{failure("p1", "shop")}, tt.events)...)
		if isReleased := len(state) == 0; isReleased != tt.isReleased {
			t.Errorf("%s: the cases are %+v", tt.name, state)
		}
	}
}
