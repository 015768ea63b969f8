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

// This file has `status --node`. Its reading says nothing about the other hosts, so it is shown and never recorded.

// IsOfSome reports whether a request asks for the status of only some hosts or nodes.
func IsOfSome(r model.Request) bool {
	return r.Operation == statusName && r.Definition == "" && r.Has(model.FlagNode)
}

const statusName = "status"

// narrowed returns the cluster with only the hosts that a request names, and their open items.
func narrowed(r model.Request, c model.Cluster) (model.Cluster, error) {
	if !IsOfSome(r) {
		return c, nil
	}
	choice, err := roll.Choose(r, c)
	isOther := func(name string) bool { return !slices.Contains(choice.Nodes, name) }
	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), func(n kato.Node) bool { return isOther(n.Name()) })
	c.History.Open = slices.DeleteFunc(slices.Clone(c.History.Open), func(item machine.ShownItem) bool { return isOther(item.Node) })
	return c, err
}

// maxNamedServices is how many services or sites the screen of one host names.
const maxNamedServices = 12

// details returns the rows with what a host has said of its services, sites and disks.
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
		for _, unit := range prose.Unique(slices.Concat(h.services.Listening, h.services.Running)) { // Those with a port matter most.
			services = append(services, printed.Printable(baseline.Short(unit), maxCause))
		}
		for _, site := range slices.DeleteFunc(slices.Clone(h.services.Sites), func(s baseline.Site) bool { return !s.Works() }) {
			sites = append(sites, baseline.Plain(baseline.Sites{site}.Names()[0]))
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
			Next: model.Offer("To list the nodes, type %s.", c.Command("nodes"))}
	}
	own := kato.Status{name: status[name]}
	count := judge.CountRoles(own)
	rows := [][]string{{"NODE", "ROLE", "STATE"}}
	for _, role := range own.Roles(name) {
		rows = append(rows, []string{model.NodeName(name), role, string(own.Of(name, role))})
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Report: prose.Table(rows), Table: rows, Next: probe.StatusAdvice(c, own)}
	v.Show(screenOfRoles(own, *count))
	return v
}
