// Package status contains the operations that show the state of a cluster: `status` and `nodes` on both kinds of cluster, and the
// roles, processes, version and history of ALS.
package status

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// family is the heading in help, which these operations share with those that start and stop roles.
const family = "roles"

// roleList returns a node's roles for the table of `nodes`.
func roleList(roles []string) string {
	if len(roles) == 0 {
		return "(roles not read)"
	}
	return strings.Join(roles, " ")
}

// judgeStatus reports which roles run. It compares kato's status with the list of nodes, because kato may leave out a node, and a
// role that is not in the status is not known to run.
func judgeStatus(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	if len(c.Nodes) == 0 { // The nodes weren't looked up before this operation, so they come from the plan's own step.
		c.Nodes, _ = probe.IfComplete(probe.NodeListIn(rs, probe.NodesID))
	}

	// With an error, the part of the status that was read is still shown.
	status, err := probe.RolesIn(rs, probe.RolesID)
	status = probe.WithCanonicalNames(c, status)
	if IsOfSome(r) && err == nil {
		return onlyNode(r.Flag(model.FlagNode), c, status)
	}

	rows := tableOfRoles(status)
	v := model.Verdict{Outcome: model.Succeeded, Report: prose.Table(rows), Table: rows, Whole: !r.Has("all"),
		Next: probe.StatusAdvice(c, status)}
	if err != nil {
		return probe.PartialVerdict(err, runningCount(status, "role"), v)
	}

	const checkRolesToo = true
	if err := missingInStatus(p, rs, status, checkRolesToo); err != nil {
		return probe.PartialVerdict(err, runningCount(status, "role"), v)
	}

	v.Data.Roles = judge.CountRoles(status)
	v.Data.Roles.CheckResults = new(checkResultsOfRoles(status))
	if v.Data.Roles.Down > 0 && onlyReboots(c, status) {
		v.Data.Roles.WhyUncertain = "a node rebooted during the last check"
	}

	screen := screenOfRoles(status, *v.Data.Roles)
	if nodes, err := probe.IfComplete(probe.NodeListIn(rs, probe.NodesID)); err == nil {
		if unlisted := probe.UnlistedNodes(nodes, status); len(unlisted) > 0 {
			text := "In kato's status but not in its list of nodes: " + prose.List(unlisted) + "."
			screen = append(screen, model.Line{Icon: model.IconWarn, Text: text})
		}
	}

	v.Show(append(screen, notesOf(itemsOf(c))...))
	if !v.Whole { // With --all, people get kato's own list instead of the screen.
		v.Screen = nil
	}

	return withItems(v, itemsOf(c))
}

// tableOfRoles returns a table with a heading, and a row for each role of each node. Roles that don't run come first.
func tableOfRoles(status kato.Status) [][]string {
	var down, running [][]string
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			condition := status.Of(node, role)
			row := []string{model.NodeName(node), role, string(condition)}
			if condition.Healthy() {
				running = append(running, row)
			} else {
				down = append(down, row)
			}
		}
	}

	heading := [][]string{{"NODE", "ROLE", "STATE"}}
	return slices.Concat(heading, down, running)
}

// onlyReboots reports whether the roles that are down in an ALS cluster are down only because alsbot is rebooting their nodes.
// It is false if no node is rebooting.
func onlyReboots(c model.Cluster, status kato.Status) bool {
	rebooting := itemsOf(c).Rebooting()
	if len(rebooting) == 0 {
		return false
	}
	if slices.Contains(rebooting, model.Core) { // Without the core, no role works.
		return true
	}

	for _, node := range status.Nodes("") {
		isDown := func(role string) bool { return !status.Of(node, role).Healthy() }
		hasRoleDown := slices.ContainsFunc(status.Roles(node), isDown)
		if hasRoleDown && !slices.Contains(rebooting, node) {
			return false
		}
	}

	return true
}

// runningCount says how many roles or processes run, for a status that could be read only in part. noun is "role" or "process".
func runningCount(status kato.Status, noun string) string {
	unhealthy, total := probe.Unhealthy(status)
	running := total - len(unhealthy)
	return fmt.Sprintf("%d of %s on %s %s running",
		running, prose.Count(total, noun), prose.Count(len(status), "node"), prose.IsOrAre(running))
}

// missingInStatus compares a status with the list of nodes. It returns an error if the status lacks a node or the list can't be
// read. With checkRoles, a missing role is an error too.
func missingInStatus(p model.Plan, rs model.Results, status kato.Status, checkRoles bool) error {
	listsNodes := slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.ResultKey() == probe.NodesID.Key })
	if !listsNodes { // A plan for a single node doesn't list the nodes.
		return nil
	}

	nodes, err := probe.IfComplete(probe.NodeListIn(rs, probe.NodesID))
	if err != nil {
		return fmt.Errorf("alsbot couldn't check whether these are all nodes: %w", err)
	}

	missingNodes, missingRoles := status.Lacks(nodes)
	switch {
	case len(missingNodes) > 0:
		return fmt.Errorf("kato's status doesn't show %d of %s: %s", len(missingNodes), prose.Count(len(nodes), "node"),
			prose.List(missingNodes))
	case len(missingRoles) > 0 && checkRoles:
		return errors.New("kato's status doesn't show roles that are in its list of nodes: " + prose.List(missingRoles))
	}

	return nil
}

// Status is `status`, which shows whether each role of each node runs, or whether each host is healthy.
var Status = model.Both(statusOnALS, statusOnHosts)

var statusOnALS = model.Operation{
	Name: statusName, Also: "health healthy check ok state", Family: family, Effect: model.FixedEffect(model.Read),
	Summary: "show each node's roles, and whether they are running",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 10, Text: "which roles are running"},
	Example: "status @prod",
	Flags:   append(model.NodeFlag("only this node"), model.Flag{Name: "all", Help: "include roles that no node has"}),
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		args := []string{"status"}
		if r.Has("all") {
			args = append(args, "--all")
		}
		return model.NewReadPlan(r, probe.Kato(c, probe.RolesID, args...), probe.Nodes(c)), nil
	},
	Judge: judgeStatus,
}

// Nodes is `nodes`, which lists the nodes and their roles.
var Nodes = model.Both(nodesOnALS, nodesOnHosts)

var nodesOnALS = model.Operation{
	Name: "nodes", Shell: []string{"node list"}, Family: family, Effect: model.FixedEffect(model.Read),
	Summary: "list the nodes and their roles",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 50, Text: "nodes and their roles"},
	Example: "nodes @prod",
	Alias:   "hosts",
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		return model.NewReadPlan(r, probe.Kato(c, probe.NodesID, "node", "list")), nil
	},
	Judge: judgeNodes,
}

// judgeNodes lists the nodes of an ALS cluster with their roles. It warns unless exactly one node is the core.
func judgeNodes(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	// With an error, the nodes that were read are still shown.
	nodes, err := probe.NodeListIn(rs, probe.NodesID)

	rows := [][]string{{"NODE", "CORE", "ROLES"}}
	var screen []model.Line
	cores := 0
	for _, n := range nodes {
		mark := ""
		if slices.Contains(n.Roles, "primary") {
			mark = "core"
			cores++
		}
		rows = append(rows, []string{n.IP, mark, roleList(n.Roles)})
		screen = append(screen, model.Line{Head: strings.TrimSpace(n.IP + " " + mark), Text: roleList(n.Roles)})
	}

	v := model.Verdict{Outcome: model.Succeeded, Report: prose.Table(rows), Table: rows, Whole: true}
	if err != nil {
		return probe.PartialVerdict(err, prose.Count(len(nodes), "node"), v)
	}

	headline := model.Line{Text: prose.Count(len(nodes), "node") + "."}
	if cores != 1 { // The core's line may be missing from kato's output.
		headline.Icon = model.IconWarn
		headline.Text = fmt.Sprintf("%s, %d of them with the role primary: normally only one has it.", prose.Count(len(nodes), "node"),
			cores)
	}

	v.Show(slices.Concat([]model.Line{headline}, screen, notesOf(itemsOf(c))))
	return withItems(v, itemsOf(c))
}

// Version is `version`, which shows kato's version and the generation that alsbot takes it for.
var Version = model.Operation{
	Name: "version", Shell: []string{"node version"}, Family: family, Effect: model.FixedEffect(model.Read),
	Summary: "show the version of kato on the core",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 90, Text: "the version of kato"},
	Example: "version @prod",
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		return model.NewReadPlan(r, probe.Kato(c, probe.VersionID, "version")), nil
	},
	Judge: judgeVersion,
}

// judgeVersion shows kato's version, and its generation: the family of releases that it behaves like. The generation is the one that is
// already known for the cluster, or else is derived from the version. A version of no known generation is a concern.
func judgeVersion(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	version, err := probe.ReadPart(rs, probe.VersionID, kato.ReadVersion)
	if err != nil && version != "" {
		return probe.PartialVerdict(err, version, model.Verdict{Report: version + "\n"})
	}
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}

	generation := cmp.Or(c.Generation, probe.GenerationOf(version))
	if generation == "" {
		return model.Verdict{Outcome: model.Succeeded, Whole: true, Concern: true,
			Summary: "kato " + version + ", a version that alsbot doesn't know.",
			Next:    probe.FixGeneration}
	}

	return model.Verdict{Outcome: model.Succeeded, Whole: true, Data: model.Data{Version: version},
		Summary: "kato " + version + ", which behaves as " + string(generation) + "."}
}
