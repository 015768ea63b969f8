package status

import (
	"fmt"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/planning/roll"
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
	// remarks has clauses about what is only named, each without the host. unread has those about what couldn't be read.
	remarks, unread []string
	disks           []baseline.Disk
	// missing has the services that a reboot has lost, and failedUnits the failed units that alsbot has never seen running.
	missing, failedUnits []string
}

func (g *glance) noteUnread(clause string) {
	g.remarks, g.unread = append(g.remarks, clause), append(g.unread, clause)
}

func readGlance(c model.Cluster, answer model.Result) (g glance) {
	if !roll.Compares(c) {
		return g
	}
	look := roll.LookIn(answer)
	ignore := roll.RulesOf(c).Ignore
	g.disks = look.Disks
	for _, disk := range look.Disks {
		if disk.Percent >= baseline.NearlyFull {
			g.remarks = append(g.remarks, fmt.Sprintf("%s is %d %% full", disk.Point, disk.Percent))
		}
	}
	if !look.HasUnits() {
		switch {
		case slices.Contains(look.Gaps, baseline.NoSystemd):
		case len(c.History.Services[answer.Node].Lasting) > 0:
			g.isUnknown = true
		default:
			g.noteUnread("the services couldn't be read")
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
		g.noteUnread("the containers couldn't be read")
	}
	if slices.Contains(look.GapsFor(ignore), baseline.NoSites) {
		g.lacksSites = len(now.Sites) > 0
	}
	for _, unit := range seen.Failed {
		// Hosts keep many containers that have ended long ago.
		if !slices.Contains(now.Failed, unit) && !ignore.HasUnit(unit) && !baseline.IsContainer(unit) {
			name := printed.Printable(baseline.Short(unit), 60)
			g.failedUnits, g.remarks = append(g.failedUnits, name), append(g.remarks, name+" is a failed unit")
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
	return slices.ContainsFunc(c.History.Open, func(item machine.Shown) bool {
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

// doubtAbout says on which hosts systemd or Docker no longer answers, and which command shows that. Both are "" if there is none.
func doubtAbout(hosts []hostState) (clause string, check model.Typed) {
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

// maxRemarks is how many things a summary names that are no problem.
const maxRemarks = 3

// withRemarks ends a summary with what is only named: full disks, and failed units that alsbot has never seen running.
func withRemarks(v model.Verdict, hosts []hostState) model.Verdict {
	var remarks []string
	on := map[string][]string{}
	for _, h := range hosts {
		for _, remark := range h.remarks {
			remarks = append(remarks, remark)
			on[remark] = append(on[remark], h.name)
		}
	}
	remarks = prose.Unique(remarks)
	for _, remark := range remarks[:min(len(remarks), maxRemarks)] {
		v.Summary += " On " + prose.NameOrCount(on[remark], "host") + ", " + remark + "."
	}
	if more := len(remarks) - maxRemarks; more > 0 {
		v.Summary += " The output has " + prose.Count(more, "more such finding") + "."
	}
	return v
}
