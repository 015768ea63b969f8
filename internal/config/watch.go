package config

import (
	"slices"
	"time"
)

// Watch sets the periodic checks of whether the clusters are reachable, and whether their roles run.
type Watch struct {
	Every time.Duration `koanf:"every"` // Every is the interval. 0 turns the checks off.
	// Mention lists the people and groups whom an urgent alert mentions. If it is nil, the alert mentions the cluster's approvers.
	Mention []string `koanf:"mention"`
}

const (
	usualWatchEvery = 5 * time.Minute
	// shortWatchEvery is the interval below which a role's ordinary start can last for two checks, which causes an alert.
	shortWatchEvery = time.Minute
	// leastWatchEvery keeps a wrong unit, as in 5ms, from flooding the nodes with checks.
	leastWatchEvery = time.Second
)

func (w Watch) check(r *report) {
	r.checkMemberIDs("watch.mention", w.Mention)
	if w.Every > 0 && w.Every < leastWatchEvery {
		r.add("watch.every", "%s is less than a second: write 5m for five minutes, or 0 to turn the checks off", w.Every)
	}
}

// warnWatch warns if the periodic health checks of the clusters are so frequent that they cause false alerts. If they are turned off,
// it warns of webhooks and mail targets that wait for their events.
func (c *Config) warnWatch() {
	if every := c.Watch.Every; every > 0 && every < shortWatchEvery {
		c.warnf("watch.every: is only %s: a role that is starting, or a short network failure, can cause an alert", every)
	}
	if c.Watch.Every != 0 {
		return
	}

	for _, event := range []string{OnUnreachable, OnRolesDown} {
		// A target with the default events didn't ask for this event in particular.
		asksForEvent := func(n Notify) bool { return slices.Contains(n.On, event) && !slices.Equal(n.On, defaultEvents) }
		if i := slices.IndexFunc(c.Notify, asksForEvent); i >= 0 {
			c.warnf("watch.every: is 0, which turns the checks off: %s never gets the event %s", c.Notify[i].Name, event)
		}
	}
}
