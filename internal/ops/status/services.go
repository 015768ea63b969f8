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

// This file reads the services and the disks of plain hosts for `status`.

// glance is what a quick inspection found out about the services and the disks of a host.
type glance struct {
	services *baseline.Services // services is nil unless systemd answered.
	// isUnknown is true if systemd didn't answer, although it did before. lacksDocker is the same for Docker, and is also true if
	// Docker hangs. lacksSites is the same for the program that checks the sites.
	isUnknown, lacksDocker, lacksSites bool
	// failures is the open item with the host's failed services after this inspection. Without Subjects, there is no such item.
	failures machine.Item
	// unread contains clauses about what couldn't be read, each without the host's name.
	unread []string
	disks  []baseline.Disk
	// missing contains the services that didn't come back after a reboot. failedUnits contains the failed units that alsbot never saw
	// running.
	missing, failedUnits []string
}

// mayHaveProblem reports whether a host has a lesser problem that `problems` may list: a nearly full disk, something that couldn't be read,
// or a service that failed or didn't come back after a reboot.
func (g glance) mayHaveProblem() bool {
	hasFullDisk := slices.ContainsFunc(g.disks, func(d baseline.Disk) bool { return d.Percent >= baseline.NearlyFull })
	hasGaps := g.isUnknown || len(g.unread) > 0
	hasUnitsDown := len(g.missing) > 0 || len(g.failedUnits) > 0
	return hasFullDisk || hasGaps || hasUnitsDown
}

// readGlance parses what a host told `status` about its services, containers, web sites and disks. It compares them with what the host had
// before, to find what has failed or can no longer be read. The result is empty if roll.ignore turns that comparison off for the cluster.
func readGlance(c model.Cluster, answer model.Result) (g glance) {
	if !roll.Compares(c) {
		return g
	}

	observed := roll.ObservationIn(answer)
	history := c.History.Services[answer.Node]
	g.disks = observed.Disks
	if !observed.HasUnits() {
		switch {
		case slices.Contains(observed.Gaps, baseline.NoSystemd): // A host without systemd has no services to read.
		// alsbot saw services running here before, so systemd should have answered.
		case len(history.Lasting) > 0:
			g.isUnknown = true
		default:
			g.unread = append(g.unread, "the services couldn't be read")
		}
		return g
	}

	ignore := roll.RulesOf(c).Ignore
	// Sites that may fail because of alsbot's own work don't count. updated is the host's history with the present state added.
	services := observed.Services().Excusing(func(s baseline.Site) bool { return mayBeOwnWork(c, answer.Node, s) })
	updated := history.After(services, answer.Began)
	g.services = &services
	g.failures, _ = updated.Item(ignore)

	// Gaps are the reasons why something couldn't be read, such as a Docker that doesn't answer.
	gaps := observed.GapsFor(ignore)
	dockerFails := slices.Contains(gaps, baseline.DockerFails)
	hadContainers := slices.ContainsFunc(updated.Lasting, baseline.IsContainer)
	switch {
	case slices.Contains(gaps, baseline.DockerHangs), dockerFails && hadContainers:
		g.lacksDocker = true
	case dockerFails:
		g.unread = append(g.unread, "the containers couldn't be read")
	}
	g.lacksSites = slices.Contains(gaps, baseline.NoSites) && len(updated.Sites) > 0

	// A failed unit that alsbot saw running before is in g.failures already. The others are listed apart.
	for _, unit := range services.Failed {
		isInOpenItem := slices.Contains(updated.Failed, unit)
		isIgnored := ignore.HasUnit(unit) || baseline.IsContainer(unit) // Hosts keep many containers that ended long ago.
		if !isInOpenItem && !isIgnored {
			g.failedUnits = append(g.failedUnits, printed.Printable(baseline.Short(unit), 60))
		}
	}

	// These services listened on a port before a reboot, and haven't run since.
	for _, unit := range updated.Boots.Missing {
		if !ignore.HasUnit(unit) {
			g.missing = append(g.missing, baseline.Short(unit))
		}
	}

	return g
}

// mayBeOwnWork reports whether alsbot's own work may be the reason why a web site on a host fails. That is so while a run is changing any
// host of the cluster. It is also so if the site's host is drained, and the site gives no answer or a gateway's error, such as 502.
func mayBeOwnWork(c model.Cluster, host string, site baseline.Site) bool {
	for _, item := range c.History.Open {
		// The site may depend on any host that a run is changing now. That run then judges the site itself.
		isInTurn := item.AtWork && (item.Kind == machine.Drained || item.Kind == machine.Unfinished)
		if isInTurn {
			return true
		}

		// A drain of the site's own host may put up a maintenance page, or stop the app.
		isDrained := item.Kind == machine.Drained && item.Node == host
		if isDrained && (site.Status.IsOfGateway() || !site.Status.IsAnswer()) {
			return true
		}
	}

	return false
}

// servicesOf returns the services of the hosts whose systemd answered, by host. They are stored with what alsbot last read on each machine,
// so that a later `status` notices a service that has failed since.
func servicesOf(hosts []hostState) *map[string]baseline.Services {
	byHost := map[string]baseline.Services{}
	for _, h := range hosts {
		if h.services != nil {
			byHost[h.name] = *h.services
		}
	}
	return &byHost
}

// whyServicesAreUnknown says on which hosts systemd, Docker or the check of the sites no longer answers, and returns the shell command
// that shows the fault. Both results are "" if there is no such host.
func whyServicesAreUnknown(hosts []hostState) (clause string, check model.Typed) {
	var noSystemd, noDocker, noSites []string
	for _, h := range hosts {
		switch {
		case h.rebooting: // A host that reboots isn't expected to answer.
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
		// The program that checks the sites needs Perl.
		return "the sites of " + prose.NameOrCount(noSites, "host") + " couldn't be asked", "sudo perl -v"
	}

	return "", ""
}
