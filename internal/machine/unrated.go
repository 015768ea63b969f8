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

// withWaitingSince returns a copy of seen, and sets since when each update has been waiting. seen contains the vendors' updates that may
// be security updates, from a check at the time at. An update keeps its date from the previous check (before) as long as the installed
// version is the same. Otherwise it gets the date at which apt first offered it.
func withWaitingSince(seen, before []Unrated, offers Offers, at time.Time) []Unrated {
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
