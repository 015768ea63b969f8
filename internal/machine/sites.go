package machine

import (
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
)

// This file has what alsbot knows of a host's sites between rolls. A site then counts as a service, which has failed while one of
// its requests no longer works.

// sitesAfter returns the requests that alsbot has seen working, each with its last answer. A request is forgotten once the server's
// config lacks it. While nothing listens on its port, it neither works nor fails.
func (r ServiceReading) sitesAfter(seen baseline.Services) (known baseline.Sites) {
	if !seen.HasSites {
		return r.Sites
	}

	for _, before := range r.Sites {
		now, isListed := seen.Sites.Find(before.SiteRequest)
		switch {
		case now.Host == "" && now.Status == baseline.Closed && seen.Sites.Where(baseline.Site.Works).HasPort(now.Port):
			// Somebody has made the server refuse requests without a name.
		case now.Works(), now.Fails(), now.Status == baseline.Away:
			known = append(known, now)
		case isListed:
			known = append(known, before)
		case !slices.Contains(seen.WebPorts, before.Port):
			before.Status = baseline.Unasked
			known = append(known, before)
		}
	}

	for _, now := range seen.Sites.Where(baseline.Site.Works) {
		if _, isKnown := known.Find(now.SiteRequest); !isKnown && len(known) < baseline.MaxRequests {
			known = append(known, now)
		}
	}

	return known
}

// withSites adds some known sites to the services that a look has seen.
func withSites(seen baseline.Services, known baseline.Sites) baseline.Services {
	failed := known.Where(baseline.Site.Fails).Names()
	seen.Failed = slices.Concat(seen.Failed, failed)
	seen.Running = slices.Concat(seen.Running, slices.DeleteFunc(known.Names(), func(name string) bool { return slices.Contains(failed, name) }))
	return seen
}

// sitesAfterTurn forgets the failures of the sites with which a host has passed its turn.
func (r ServiceReading) sitesAfterTurn(passed []string) baseline.Sites {
	known := slices.Clone(r.Sites)
	for i, s := range known {
		if s.Fails() && slices.Contains(passed, s.Name) {
			known[i].Status = baseline.Unasked
		}
	}
	return known
}

// Ignores reports whether the config exempts a service, a container or a site. A site is exempt through its server or its port too.
func (r ServiceReading) Ignores(name string, ignore baseline.Patterns) bool {
	requests := r.Sites.Named(name)
	return ignore.HasService(name) || len(requests) > 0 && len(requests.Where(ignore.HasSite)) == len(requests)
}

// statusOf returns the status of HTTP with which some sites fail, or 0 if they don't all have the same.
func (r ServiceReading) statusOf(names []string) int {
	failed := r.Sites.Named(names...).Where(baseline.Site.Fails)
	if len(failed) == 0 || slices.ContainsFunc(failed, func(s baseline.Site) bool { return s.Status != failed[0].Status }) {
		return 0
	}
	return max(int(failed[0].Status), 0)
}

// unsteadyFor is how long a site counts as unsteady after a check between rolls has seen it fail and recover twice.
const unsteadyFor = 7 * 24 * time.Hour

// IsUnsteady reports whether a site has lately come and gone.
func (r ServiceReading) IsUnsteady(site string, now time.Time) bool {
	recent := slices.DeleteFunc(slices.Clone(r.Faults[site].Spells()), func(s Spell) bool { return now.Sub(s.From) > unsteadyFor })
	return len(recent) > 1
}
