package machine

import (
	"slices"
	"time"
)

// Unrated is a waiting update from another origin than the distribution, whose changelog names no CVE. Vendors seldom say which of
// their updates are security updates, so it may be one.
type Unrated struct {
	Package string `json:"package"`
	Source  string `json:"source"`
	Archive string `json:"archive"`
	// From is the installed version, and Version the offered one.
	From    string `json:"from"`
	Version string `json:"version"`
	// Since is when alsbot first saw an update above the installed version. A newer version doesn't restart that clock.
	Since time.Time `json:"since"`
}

// withClocks returns a copy of seen, the unrated updates of a reading at the time at, and sets Since in each. An update keeps its date
// from before, the previous reading, as long as the installed version is the same. Otherwise it gets the date of its offer.
func withClocks(seen, before []Unrated, offers Offers, at time.Time) []Unrated {
	updates := slices.Clone(seen)
	for i := range updates {
		u := &updates[i]
		u.Since = at
		for _, offer := range offers {
			if slices.Contains(offer.Versions, u.Package+" "+u.Version) {
				u.Since = offer.Since
			}
		}

		for _, old := range before {
			isSameUpdate := old.Package == u.Package && old.From == u.From
			if isSameUpdate && IsPlausible(old.Since, at) {
				u.Since = old.Since
			}
		}
	}

	return updates
}
