// Package zones keeps the rules of time zones up to date. An update of tzdata may change them while alsbot runs.
package zones

import (
	"sync"
	"time"
)

// readEvery is how long the rules of a zone are used before its file is read again.
const readEvery = 5 * time.Minute

// cachedZone is a zone with the time at which its rules were read.
type cachedZone struct {
	zone   *time.Location
	readAt time.Time
}

// byName contains a cachedZone for each name of a zone.
var byName sync.Map

// Current returns a zone with the rules that the system has now. A zone that can't be loaded by its name stays as it is.
func Current(zone *time.Location) *time.Location {
	if stored, ok := byName.Load(zone.String()); ok {
		cached := stored.(cachedZone)
		if time.Since(cached.readAt).Abs() < readEvery {
			return cached.zone
		}
	}

	fresh, err := time.LoadLocation(zone.String())
	if err != nil {
		return zone
	}

	byName.Store(zone.String(), cachedZone{fresh, time.Now()})
	return fresh
}
