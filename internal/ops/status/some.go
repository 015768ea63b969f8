package status

import (
	"fmt"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file contains `status --node`. Its result says nothing about the other hosts, so it is shown and never recorded.

// IsOfSome reports whether a request asks for the status of only some hosts or nodes.
func IsOfSome(r model.Request) bool {
	return r.Operation == statusName && r.Definition == "" && r.Has(model.FlagNode)
}

const statusName = "status"

// withChosenHosts returns the cluster with only the hosts that `status --node` names, and their open items. For any other request, it
// returns the cluster unchanged. If the request names an unknown host, it returns a refusal and a cluster without hosts.
func withChosenHosts(r model.Request, c model.Cluster) (model.Cluster, error) {
	if !IsOfSome(r) {
		return c, nil
	}

	choice, err := roll.Choose(r, c)
	isOtherHost := func(n kato.Node) bool { return !slices.Contains(choice.Nodes, n.Name()) }
	isOfOtherHost := func(item machine.ShownItem) bool { return !slices.Contains(choice.Nodes, item.Node) }

	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), isOtherHost)
	c.History.Open = slices.DeleteFunc(slices.Clone(c.History.Open), isOfOtherHost)
	return c, err
}

// maxNamedServices is how many services or sites the screen of one host names.
const maxNamedServices = 12

// details returns the rows that list a host's running services, its working sites and its disks, for the screen of that one host.
func (h hostState) details() (rows []model.Line) {
	add := func(head string, names []string) {
		if more := len(names) - maxNamedServices; more > 0 {
			names = append(names[:maxNamedServices:maxNamedServices], fmt.Sprintf("and %d more", more))
		}
		if len(names) > 0 {
			rows = append(rows, model.Line{Head: head, Text: prose.JoinAll(names)})
		}
	}

	var services, sites, disks []string
	if h.services != nil {
		units := prose.Unique(slices.Concat(h.services.Listening, h.services.Running)) // Those with a port matter most.
		for _, unit := range units {
			services = append(services, printed.Printable(baseline.Short(unit), maxCause))
		}

		for _, site := range h.services.Sites {
			if site.Works() {
				name := baseline.Sites{site}.Names()[0]
				sites = append(sites, baseline.Plain(name))
			}
		}
	}

	for _, d := range h.disks {
		disks = append(disks, fmt.Sprintf("%s is %d %% full", d.Point, d.Percent))
	}

	add("Running", services)
	add("Answering", prose.Unique(sites))
	add("Disks", disks)
	return rows
}

// onlyNode returns the verdict of an ALS cluster's status for the one node that a request names.
func onlyNode(name string, c model.Cluster, status kato.Status) model.Verdict {
	name = c.CanonicalName(name)
	if len(status.Roles(name)) == 0 {
		return model.Verdict{Outcome: model.Failed, Summary: "kato's status doesn't show " + name + ".",
			Next: model.OfferTo("list the nodes", c.Command("nodes"))}
	}

	nodeStatus := kato.Status{name: status[name]}
	count := judge.CountRoles(nodeStatus)
	rows := [][]string{{"NODE", "ROLE", "STATE"}}
	for _, role := range nodeStatus.Roles(name) {
		rows = append(rows, []string{model.NodeName(name), role, string(nodeStatus.Of(name, role))})
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Report: prose.Table(rows), Table: rows,
		Next: probe.StatusAdvice(c, nodeStatus)}
	v.Show(screenOfRoles(nodeStatus, *count))
	return v
}
