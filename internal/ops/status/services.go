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
	// isUnknown is true if systemd hasn't answered, although it has before.
	isUnknown bool
	// failures is the host's open item after this reading, if it has any Subjects.
	failures machine.Item
	// remarks has clauses about what is only named, each without the host.
	remarks []string
}

func readGlance(c model.Cluster, answer model.Result) (g glance) {
	if !roll.Compares(c) {
		return g
	}
	look := roll.LookIn(answer)
	ignore := roll.RulesOf(c).Ignore
	for _, disk := range look.FullDisks {
		g.remarks = append(g.remarks, fmt.Sprintf("%s is %d %% full", disk.Point, disk.Percent))
	}
	if !look.HasUnits() {
		switch {
		case slices.Contains(look.Gaps, baseline.NoSystemd):
		case len(c.History.Services[answer.Node].Lasting) > 0:
			g.isUnknown = true
		default:
			g.remarks = append(g.remarks, "the services couldn't be read")
		}
		return g
	}
	seen := look.Services()
	now := c.History.Services[answer.Node].After(seen, answer.Began)
	g.services = &seen
	g.failures, _ = now.Item(ignore)
	for _, unit := range seen.Failed {
		if !slices.Contains(now.Failed, unit) && !ignore.HasUnit(unit) {
			g.remarks = append(g.remarks, printed.Printable(baseline.Short(unit), 60)+" is a failed unit")
		}
	}
	return g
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

// withUnknownServices returns the hosts whose systemd no longer answers.
func withUnknownServices(hosts []hostState) (names []string) {
	for _, h := range hosts {
		if h.isUnknown {
			names = append(names, h.name)
		}
	}
	return names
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
