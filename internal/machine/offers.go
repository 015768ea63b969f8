package machine

import (
	"slices"
	"time"
)

// Offer has the updates that one reading was the first to find on a machine. A version is written "NAME VERSION".
type Offer struct {
	Since    time.Time `json:"since"`
	Versions []string  `json:"versions"`
}

// Offers says since when apt has offered each update that waits on a machine, the oldest first.
type Offers []Offer

// After returns the offers after a reading that has found some versions. A version that was gone in between begins anew.
func (all Offers) After(versions []string, at time.Time) (next Offers) {
	undated := map[string]bool{}
	for _, version := range versions {
		undated[version] = true
	}

	for _, offer := range append(slices.Clip(all), Offer{Since: at, Versions: versions}) {
		var still []string
		for _, version := range offer.Versions {
			if undated[version] && IsPlausible(offer.Since, at) {
				still = append(still, version)
				delete(undated, version)
			}
		}
		if len(still) > 0 {
			next = append(next, Offer{Since: offer.Since, Versions: still})
		}
	}

	return next
}

// Versions returns all versions that wait.
func (all Offers) Versions() (versions []string) {
	for _, offer := range all {
		versions = append(versions, offer.Versions...)
	}
	return versions
}
