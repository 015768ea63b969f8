package machine

import (
	"slices"
	"time"
)

// Offer contains the updates that one reading was the first to find on a machine. A version is written "NAME VERSION".
type Offer struct {
	Since    time.Time `json:"since"`
	Versions []string  `json:"versions"`
}

// Offers says since when apt has offered each update that waits on a machine, the oldest first.
type Offers []Offer

// After updates since when apt has offered each waiting version. versions is what a check found that began at the time at. A version
// keeps its earlier date, unless that lies in the future. All other versions get the date at, also one that was gone in between.
func (offers Offers) After(versions []string, at time.Time) (next Offers) {
	undated := map[string]bool{}
	for _, version := range versions {
		undated[version] = true
	}

	// The new offer comes last, and so takes the versions that no earlier offer has dated.
	newOffer := Offer{Since: at, Versions: versions}
	for _, offer := range append(slices.Clip(offers), newOffer) {
		if !IsPlausible(offer.Since, at) {
			continue
		}

		var stillOffered []string
		for _, version := range offer.Versions {
			if undated[version] {
				stillOffered = append(stillOffered, version)
				delete(undated, version)
			}
		}
		if len(stillOffered) > 0 {
			next = append(next, Offer{Since: offer.Since, Versions: stillOffered})
		}
	}

	return next
}

// Versions returns all versions that wait.
func (offers Offers) Versions() (versions []string) {
	for _, offer := range offers {
		versions = append(versions, offer.Versions...)
	}
	return versions
}
