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

// withClocks returns the unrated updates of a reading, each with its clock.
func withClocks(seen, before []Unrated, offers Offers, at time.Time) []Unrated {
	all := slices.Clone(seen)
	for i, u := range all {
		all[i].Since = at
		for _, offer := range offers {
			if slices.Contains(offer.Versions, u.Package+" "+u.Version) {
				all[i].Since = offer.Since
			}
		}

		for _, old := range before {
			if old.Package == u.Package && old.From == u.From && IsPlausible(old.Since, at) {
				all[i].Since = old.Since
			}
		}
	}

	return all
}
