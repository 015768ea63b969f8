package machine

import (
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
)

// This file contains what alsbot knows of a host's sites between rolls. A site then counts as a service, which is failed while one of
// its requests no longer works.

// sitesAfter returns the test requests to a host's websites that alsbot once saw working, each with its last answer. seen is the new
// check of the host. A request is forgotten once the web server's config lacks it. While nothing listens on its port, it neither works
// nor fails.
func (r ServiceReading) sitesAfter(seen baseline.Services) (known baseline.Sites) {
	// The check has no answers from sites.
	if !seen.HasSites {
		return r.Sites
	}

	working := seen.Sites.Where(baseline.Site.Works)
	for _, before := range r.Sites {
		now, isListed := seen.Sites.Find(before.SiteRequest)
		isNamelessAndRefused := now.Host == "" && now.Status == baseline.Closed
		switch {
		case isNamelessAndRefused && working.HasPort(now.Port):
			// Other sites work on that port, so somebody made the server refuse requests without a name. The request is forgotten.
			// Away means that the site's address isn't the host's at present.
		case now.Works(), now.Fails(), now.Status == baseline.Away:
			known = append(known, now)
		// The new answer shows nothing, so the earlier one stays.
		case isListed:
			known = append(known, before)
		// No web server listens on the port.
		case !slices.Contains(seen.WebPorts, before.Port):
			before.Status = baseline.Unasked
			known = append(known, before)
		}
	}

	for _, now := range working {
		if _, isKnown := known.Find(now.SiteRequest); !isKnown && len(known) < baseline.MaxRequests {
			known = append(known, now)
		}
	}

	return known
}

// withSites adds the known sites to the services of an observation, each as failed or as running.
func withSites(seen baseline.Services, known baseline.Sites) baseline.Services {
	failed := known.Where(baseline.Site.Fails).Names()
	seen.Failed = slices.Concat(seen.Failed, failed)
	seen.Running = slices.Concat(seen.Running, without(known.Names(), failed))
	return seen
}

// sitesAfterTurn returns the known requests to a host's websites after a run worked on the host. passed names the sites that passed the
// run's checks, and their earlier failures are forgotten.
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
	if ignore.HasService(name) {
		return true
	}

	requests := r.Sites.Named(name)
	ignored := requests.Where(ignore.HasSite)
	return len(requests) > 0 && len(ignored) == len(requests)
}

// statusOf returns the HTTP status with which the named sites fail. It returns 0 if none fails, if they don't all have the same status, or
// if they fail without an HTTP status.
func (r ServiceReading) statusOf(names []string) int {
	failed := r.Sites.Named(names...).Where(baseline.Site.Fails)
	if len(failed) == 0 {
		return 0
	}

	status := failed[0].Status
	if slices.ContainsFunc(failed, func(s baseline.Site) bool { return s.Status != status }) {
		return 0
	}
	return max(int(status), 0)
}

// unsteadyFor is how long a site counts as unsteady after the checks between rolls saw it fail and recover twice.
const unsteadyFor = 7 * 24 * time.Hour

// IsUnsteady reports whether a site began to fail more than once within unsteadyFor before now.
func (r ServiceReading) IsUnsteady(site string, now time.Time) bool {
	recentFailures := 0
	for _, spell := range r.Faults[site].Spells() {
		if now.Sub(spell.From) <= unsteadyFor {
			recentFailures++
		}
	}
	return recentFailures > 1
}
