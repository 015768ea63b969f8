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

// This file extends an undo to the hosts that the run never reached, and to which another installer has brought its bad versions.

// withUnreached returns the cluster as if the run had reached each host on which it has kept packages.
func withUnreached(c model.Cluster) model.Cluster {
	c.Undoable.Hosts = maps.Clone(c.Undoable.Hosts)
	maps.Copy(c.Undoable.Hosts, c.Undoable.Unreached)
	return c
}

// withSpread returns the cluster as if the run had installed what the stage Look has found on those hosts.
// One that can't be read counts only if the request names it.
func withSpread(r model.Request, c model.Cluster, rs model.Results) model.Cluster {
	u := &c.Undoable
	u.Hosts, u.FailedHosts = maps.Clone(u.Hosts), maps.Clone(u.FailedHosts)
	looks := resultsOf(rs, stepInspect)
	unhealthy, services := roll.FailedHosts(c, rs), roll.ServicesIn(rs)

	for host, planned := range u.Unreached {
		look, wasAsked := looks[host]
		read := apt.Read(look)
		if wasAsked && !read.Described && r.Has(model.FlagNode) {
			u.Hosts[host] = planned
		}

		got := spreadTo(r, c, read, planned)
		if len(got) == 0 {
			continue
		}

		u.Hosts[host] = got
		blame := u.Blame
		blame.Lost = nil
		if now, isRead := services[host]; isRead {
			blame.Lost = downAmong(u.Blame.Lost, c.History.Services[host].After(now, c.Now), now)
		}

		if down := sitesDown(c, rs, host); len(down) > 0 {
			apps := slices.DeleteFunc(slices.Clone(u.Apps), func(unit string) bool { return !slices.Contains(services[host].Running, unit) })
			blame.Lost = prose.Unique(slices.Concat(blame.Lost, down.Names(), apps))
		}

		if len(blame.Lost) > 0 || slices.Contains(unhealthy, host) {
			u.FailedHosts[host] = blame
		}
	}

	return c
}

// sitesDown returns the sites that the run has cost another host, and that fail on an unreached one now.
func sitesDown(c model.Cluster, rs model.Results, host string) baseline.Sites {
	return c.Undoable.Sites[host].Named(c.Undoable.Blame.Lost...).Where(func(s baseline.Site) bool {
		now, _ := roll.ObservationOf(rs, host).Services().Sites.Find(s.SiteRequest)
		return s.IsLostIn(now)
	})
}

// downAmong returns those of some services that have run on a host, and that have failed, have ended or keep restarting.
func downAmong(units []string, known machine.ServiceReading, now baseline.Services) []string {
	return slices.DeleteFunc(slices.Clone(units), func(unit string) bool {
		runs := slices.Contains(now.Running, unit) || slices.Contains(now.Starting, unit) && now.Restarts[unit] == 0
		hasEnded := strings.HasSuffix(unit, ".service") && slices.Contains(known.Lasting, unit) && !runs
		return !hasEnded && !slices.Contains(known.Failed, unit)
	})
}

// noteRevivals lets the turns of such hosts fail unless their lost services and sites are back. No earlier baseline has those.
func noteRevivals(p *model.Plan, c model.Cluster, rs model.Results, hosts []string) {
	p.Roll.Revives, p.Roll.RevivesSites = map[string][]string{}, map[string]baseline.Sites{}
	for _, host := range hosts {
		if _, isFailedHost := c.Undoable.FailedHosts[host]; isFailedHost && c.Undoable.Unreached[host] != nil {
			p.Roll.Revives[host], p.Roll.RevivesSites[host] = failedServices(c, host, machine.ServiceReading{}), sitesDown(c, rs, host)
		}
	}
}

// spreadTo returns the planned changes that a host has got all the same, also as a version in between. A later run may have brought the
// good ones, so only the sources with a held version count, unless the request names both the package and the host.
func spreadTo(r model.Request, c model.Cluster, read apt.Output, planned []changelog.Package) []changelog.Package {
	counts := map[string]bool{}
	for _, p := range planned {
		isNamed := slices.ContainsFunc(r.Args[1:], func(typed string) bool { return isNamedBy(typed, p) })
		if isNamed && r.Has(model.FlagNode) || slices.Contains(c.Suspects.Held, model.Software{Name: p.Name, Version: p.New}) {
			counts[sourceOfChange(p)] = true
		}
	}

	var replaced, added []changelog.Package
	for _, p := range planned {
		has, exists := read.Installed[p.Name]
		if !exists || apt.CompareVersions(has.Version, p.New) > 0 || apt.CompareVersions(has.Version, p.Old) <= 0 {
			continue
		}
		p.New = has.Version
		if why, _ := onlyByHand(p); p.Old == "" && why == "" {
			added = append(added, p)
		} else if counts[sourceOfChange(p)] {
			replaced = append(replaced, p)
		}
	}

	if len(replaced) == 0 {
		return nil
	}
	return append(replaced, added...)
}
