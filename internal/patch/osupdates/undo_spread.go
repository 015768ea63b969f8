package osupdates

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file extends an undo to the hosts that the undone run never reached, but to which another installer, such as
// unattended-upgrades, brought the same bad versions.

// withUnreached returns the cluster as if the undone run had also reached each host on which it only kept the old packages.
func withUnreached(c model.Cluster) model.Cluster {
	c.Undoable.Hosts = maps.Clone(c.Undoable.Hosts)
	maps.Copy(c.Undoable.Hosts, c.Undoable.Unreached)
	return c
}

// withSpread extends an undo to the hosts that the undone run never patched (Unreached), but that got its versions from another
// installer, such as unattended-upgrades. It returns the cluster as if the run had installed them there. Such a host counts as a failed
// host if it is unhealthy, or lost the same services or sites as the run's failed hosts. An unreached host that can't be read counts
// only if the request names it.
func withSpread(r model.Request, c model.Cluster, rs model.Results) model.Cluster {
	undoable := &c.Undoable
	undoable.Hosts = maps.Clone(undoable.Hosts)
	undoable.FailedHosts = maps.Clone(undoable.FailedHosts)

	inspections := resultsOf(rs, stepInspect)
	unhealthy := roll.FailedHosts(c, rs)
	services := roll.ServicesIn(rs)

	for host, planned := range undoable.Unreached {
		inspection, wasAsked := inspections[host]
		reading := apt.Read(inspection)
		isUnreadable := wasAsked && !reading.Described
		if isUnreadable && r.Has(model.FlagNode) {
			undoable.Hosts[host] = planned
		}

		received := installedByOthers(r, c, reading, planned)
		if len(received) == 0 {
			continue
		}
		undoable.Hosts[host] = received

		blame := undoable.Blame
		blame.Lost = lostOnUnreached(c, rs, host, services)
		if len(blame.Lost) > 0 || slices.Contains(unhealthy, host) {
			undoable.FailedHosts[host] = blame
		}
	}

	return c
}

// lostOnUnreached is for a host that got the bad versions of a run from another installer. It returns the services and sites that broke
// on the run's own hosts, and that are down on this host too. If a site is down, the running services behind the lost sites count as
// well, such as PHP-FPM. services contains the present services of each host.
func lostOnUnreached(c model.Cluster, rs model.Results, host string, services map[string]baseline.Services) (lost []string) {
	now, isRead := services[host]
	if isRead {
		known := c.History.Services[host].After(now, c.Now)
		lost = unitsThatWentDown(c.Undoable.Blame.Lost, known, now)
	}

	sites := sitesDown(c, rs, host)
	if len(sites) == 0 {
		return lost
	}

	var apps []string
	for _, unit := range c.Undoable.Apps {
		if slices.Contains(now.Running, unit) {
			apps = append(apps, unit)
		}
	}
	return prose.Unique(slices.Concat(lost, sites.Names(), apps))
}

// sitesDown returns the websites that the undone run broke on another host, and that now fail on the given host too, although the run
// never patched it.
func sitesDown(c model.Cluster, rs model.Results, host string) baseline.Sites {
	lostElsewhere := c.Undoable.Sites[host].Named(c.Undoable.Blame.Lost...)
	return lostElsewhere.Where(func(s baseline.Site) bool {
		now, _ := roll.ObservationOf(rs, host).Services().Sites.Find(s.SiteRequest)
		return s.IsLostIn(now)
	})
}

// unitsThatWentDown returns those of the units that ran on a host before, and that failed, ended or keep restarting. known is the host's
// record of its services, in which Lasting lists those that alsbot saw running. now is its present state.
func unitsThatWentDown(units []string, known machine.ServiceReading, now baseline.Services) []string {
	isFine := func(unit string) bool {
		if slices.Contains(known.Failed, unit) {
			return false
		}

		isFirstStart := slices.Contains(now.Starting, unit) && now.Restarts[unit] == 0
		runs := slices.Contains(now.Running, unit) || isFirstStart
		shouldRun := strings.HasSuffix(unit, ".service") && slices.Contains(known.Lasting, unit)
		return runs || !shouldRun
	}
	return slices.DeleteFunc(slices.Clone(units), isFine)
}

// noteRevivals tells an undo which services and sites must be back on each host that another installer broke with the run's versions.
// Otherwise the undo fails there. The plan needs these lists, because the run never reached such a host, and so never recorded what
// worked there.
func noteRevivals(p *model.Plan, c model.Cluster, rs model.Results, hosts []string) {
	p.Roll.Revives = map[string][]string{}
	p.Roll.RevivesSites = map[string]baseline.Sites{}
	for _, host := range hosts {
		if _, isFailedHost := c.Undoable.FailedHosts[host]; isFailedHost && c.Undoable.Unreached[host] != nil {
			p.Roll.Revives[host] = failedServices(c, host, machine.ServiceReading{})
			p.Roll.RevivesSites[host] = sitesDown(c, rs, host)
		}
	}
}

// installedByOthers returns those of a run's planned changes that a host got from another installer, such as unattended-upgrades.
// reading has the host's installed versions. A version between the old and the planned one counts too. A later run may have brought
// the good updates, so only the sources with a version that is held back as suspect count, unless the request names both the package
// and the host. Packages that are new to the host count only together with a replaced one.
func installedByOthers(r model.Request, c model.Cluster, reading apt.Output, planned []changelog.Package) []changelog.Package {
	sourceCounts := map[string]bool{}
	for _, p := range planned {
		isRequested := isNamedInUndo(r, p) && r.Has(model.FlagNode)
		isHeld := slices.Contains(c.Suspects.Held, model.Software{Name: p.Name, Version: p.New})
		if isRequested || isHeld {
			sourceCounts[sourceOfChange(p)] = true
		}
	}

	var replaced, added []changelog.Package
	for _, p := range planned {
		current, exists := reading.Installed[p.Name]
		if !exists {
			continue
		}

		isAboveOld := apt.CompareVersions(current.Version, p.Old) > 0
		isAbovePlanned := apt.CompareVersions(current.Version, p.New) > 0
		if !isAboveOld || isAbovePlanned {
			continue
		}

		p.New = current.Version
		if isRemovableAddition(p) {
			added = append(added, p)
		} else if sourceCounts[sourceOfChange(p)] {
			replaced = append(replaced, p)
		}
	}

	if len(replaced) == 0 {
		return nil
	}
	return append(replaced, added...)
}
