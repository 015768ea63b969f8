package status

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file has what `status` says about the services and the disks of plain hosts.

// glance is what a host has said about those.
type glance struct {
	services *baseline.Services // services is nil unless systemd has answered.
	// isUnknown is true if systemd hasn't answered, although it has before. lacksDocker is the same for Docker, and is also true if
	// Docker hangs. lacksSites is the same for the program that asks the sites.
	isUnknown, lacksDocker, lacksSites bool
	// failures is the host's open item after this reading, if it has any Subjects.
	failures machine.Item
	// unread has clauses about what couldn't be read, each without the host.
	unread []string
	disks  []baseline.Disk
	// missing has the services that a reboot has lost, and failedUnits the failed units that alsbot has never seen running.
	missing, failedUnits []string
}

// isOdd reports whether the list of problems may have something to say about the host.
func (g glance) isOdd() bool {
	isFull := slices.ContainsFunc(g.disks, func(d baseline.Disk) bool { return d.Percent >= baseline.NearlyFull })
	return isFull || g.isUnknown || len(g.unread)+len(g.missing)+len(g.failedUnits) > 0
}

func readGlance(c model.Cluster, answer model.Result) (g glance) {
	if !roll.Compares(c) {
		return g
	}

	look := roll.ObservationIn(answer)
	ignore := roll.RulesOf(c).Ignore
	g.disks = look.Disks
	if !look.HasUnits() {
		switch {
		case slices.Contains(look.Gaps, baseline.NoSystemd):
		case len(c.History.Services[answer.Node].Lasting) > 0:
			g.isUnknown = true
		default:
			g.unread = append(g.unread, "the services couldn't be read")
		}
		return g
	}

	seen := look.Services().Excusing(func(s baseline.Site) bool { return mayBeOwnWork(c, answer.Node, s) })
	now := c.History.Services[answer.Node].After(seen, answer.Began)
	g.services = &seen
	g.failures, _ = now.Item(ignore)
	hadContainers := slices.ContainsFunc(now.Lasting, baseline.IsContainer)
	switch gaps := look.GapsFor(ignore); {
	case slices.Contains(gaps, baseline.DockerHangs), slices.Contains(gaps, baseline.DockerFails) && hadContainers:
		g.lacksDocker = true
	case slices.Contains(gaps, baseline.DockerFails):
		g.unread = append(g.unread, "the containers couldn't be read")
	}

	if slices.Contains(look.GapsFor(ignore), baseline.NoSites) {
		g.lacksSites = len(now.Sites) > 0
	}

	for _, unit := range seen.Failed {
		// Hosts keep many containers that have ended long ago.
		if !slices.Contains(now.Failed, unit) && !ignore.HasUnit(unit) && !baseline.IsContainer(unit) {
			g.failedUnits = append(g.failedUnits, printed.Printable(baseline.Short(unit), 60))
		}
	}

	for _, unit := range now.Boots.Missing {
		if !ignore.HasUnit(unit) {
			g.missing = append(g.missing, baseline.Short(unit))
		}
	}

	return g
}

// mayBeOwnWork reports whether alsbot's own work may be why a site fails. A site may depend on any host that has its turn, and the roll
// decides about it. A drain may put up a page of maintenance, or stop the app.
func mayBeOwnWork(c model.Cluster, host string, s baseline.Site) bool {
	return slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool {
		isDrained := item.Kind == machine.Drained && item.Node == host
		isInTurn := item.AtWork && (item.Kind == machine.Drained || item.Kind == machine.Unfinished)
		return isInTurn || isDrained && (s.Status.IsOfGateway() || !s.Status.IsAnswer())
	})
}

// servicesOf returns the services of the hosts whose systemd has answered, for their machines' readings.
func servicesOf(hosts []hostState) *map[string]baseline.Services {
	all := map[string]baseline.Services{}
	for _, h := range hosts {
		if h.services != nil {
			all[h.name] = *h.services
		}
	}
	return &all
}

// whyServicesAreUnknown says on which hosts systemd or Docker no longer answers, and which command shows that. Both are "" if there is none.
func whyServicesAreUnknown(hosts []hostState) (clause string, check model.Typed) {
	var noSystemd, noDocker, noSites []string
	for _, h := range hosts {
		switch {
		case h.rebooting:
		case h.isUnknown:
			noSystemd = append(noSystemd, h.name)
		case h.lacksDocker:
			noDocker = append(noDocker, h.name)
		case h.lacksSites:
			noSites = append(noSites, h.name)
		}
	}

	switch {
	case len(noSystemd) > 0:
		return "the services of " + prose.NameOrCount(noSystemd, "host") + " couldn't be read", "systemctl status"
	case len(noDocker) > 0:
		return "Docker doesn't answer on " + prose.NameOrCount(noDocker, "host") + ", so the containers are unknown", "docker ps"
	case len(noSites) > 0:
		return "the sites of " + prose.NameOrCount(noSites, "host") + " couldn't be asked", "sudo perl -v"
	}

	return "", ""
}
