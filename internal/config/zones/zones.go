// Package zones keeps the rules of time zones up to date. An update of tzdata may change them while alsbot runs.
package zones

import (
	"sync"
	"time"
)

// readEvery is how long the rules of a zone are used before its file is read again.
const readEvery = 5 * time.Minute

type reading struct {
	zone *time.Location
	at   time.Time
}

var byName sync.Map

// Current returns a zone with the rules that the system has now. A zone that can't be loaded by its name stays as it is.
func Current(zone *time.Location) *time.Location {
	if last, isKnown := byName.Load(zone.String()); isKnown && time.Since(last.(reading).at).Abs() < readEvery {
		return last.(reading).zone
	}
	fresh, err := time.LoadLocation(zone.String())
	if err != nil {
		return zone
	}
	byName.Store(zone.String(), reading{fresh, time.Now()})
	return fresh
}
