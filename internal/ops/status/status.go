// Package status has the operations that show how a cluster is: `status` and `nodes` on both kinds of cluster, and the
// roles, processes, version and history of ALS.
package status

import (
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
	status, err := probe.RolesIn(rs, probe.RolesID)
	// The operation has no survey, so the nodes come from the plan's own step.
	if len(c.Nodes) == 0 {
		c.Nodes, _ = probe.IfComplete(probe.NodeListIn(rs, probe.NodesID))
	}
	status = probe.WithCanonicalNames(c, status)
	if IsOfSome(r) && err == nil {
		return onlyNode(r.Flag(model.FlagNode), c, status)
	}
	rows := [][]string{{"NODE", "ROLE", "STATE"}}
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			rows = append(rows, []string{model.NodeName(node), role, string(status.Of(node, role))})
		}
	}
	slices.SortStableFunc(rows[1:], func(a, b []string) int { // Roles that don't run come first.
		aRuns, bRuns := kato.Condition(a[2]).Healthy(), kato.Condition(b[2]).Healthy()
		switch {
		case aRuns == bRuns:
			return 0
		case aRuns:
			return 1
		}
		return -1
	})
	v := model.Verdict{Outcome: model.Succeeded, Report: prose.Table(rows), Table: rows, Whole: !r.Has("all"),
		Next: probe.StatusAdvice(c, status)}
	if err == nil {
		const checkRolesToo = true
		err = missingInStatus(p, rs, status, checkRolesToo)
	}
	if err != nil {
		return probe.PartialVerdict(err, runningCount(status, "role"), v)
	}
	v.Data.Roles = judge.CountRoles(status)
	v.Data.Roles.CheckResults = new(checkResultsOfRoles(status))
	if v.Data.Roles.Down > 0 && onlyReboots(c, status) {
		v.Data.Roles.WhyUncertain = "a node rebooted during the last check"
	}

	screen := screenOfRoles(status, *v.Data.Roles)
	if nodes, unread := probe.IfComplete(probe.NodeListIn(rs, probe.NodesID)); unread == nil {
		if more := probe.UnlistedNodes(nodes, status); len(more) > 0 {
			screen = append(screen, model.Line{Icon: model.IconWarn, Text: "In kato's status but not in its list of nodes: " + prose.List(more) + "."})
		}
	}

	v.Show(append(screen, notesOf(itemsOf(c))...))
	if !v.Whole { // With --all, people want kato's own list.
		v.Screen = nil
	}
	return withItems(v, itemsOf(c))
}

// onlyReboots reports whether the reboots that a run has ordered explain each role that is down. Without the core, no role works.
func onlyReboots(c model.Cluster, status kato.Status) bool {
	rebooting := itemsOf(c).Rebooting()
	if len(rebooting) == 0 || slices.Contains(rebooting, model.Core) {
		return len(rebooting) > 0
	}
	return !slices.ContainsFunc(status.Nodes(""), func(node string) bool {
		isDown := func(role string) bool { return !status.Of(node, role).Healthy() }
		return !slices.Contains(rebooting, node) && slices.ContainsFunc(status.Roles(node), isDown)
	})
}

// runningCount says how many roles or processes run, for a status that could be read only in part.
func runningCount(status kato.Status, noun string) string {
	bad, all := probe.Unhealthy(status)
	return fmt.Sprintf("%d of %s on %s %s running", all-len(bad), prose.Count(all, noun), prose.Count(len(status), "node"),
		prose.IsOrAre(all-len(bad)))
}

// missingInStatus compares a status with the list of nodes. It returns an error if the status lacks a node or the list can't be
// read. If roles is true, a missing role is an error too.
func missingInStatus(p model.Plan, rs model.Results, status kato.Status, roles bool) error {
	if !slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.ResultKey() == probe.NodesID.Key }) {
		// A plan for a single node doesn't list the nodes.
		return nil
	}

	nodes, err := probe.IfComplete(probe.NodeListIn(rs, probe.NodesID))
	if err != nil {
		return fmt.Errorf("alsbot couldn't check whether these are all nodes: %w", err)
	}

	absent, missing := status.Lacks(nodes)
	switch {
	case len(absent) > 0:
		return fmt.Errorf("kato's status doesn't show %d of %s: %s", len(absent), prose.Count(len(nodes), "node"), prose.List(absent))
	case len(missing) > 0 && roles:
		return errors.New("kato's status doesn't show roles that are in its list of nodes: " + prose.List(missing))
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
	Judge: func(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
		nodes, err := probe.NodeListIn(rs, probe.NodesID)
		rows := [][]string{{"NODE", "CORE", "ROLES"}}
		var screen []model.Line
		core := 0
		for _, n := range nodes {
			mark := ""
			if slices.Contains(n.Roles, "primary") {
				mark = "core"
				core++
			}
			rows = append(rows, []string{n.IP, mark, roleList(n.Roles)})
			screen = append(screen, model.Line{Head: strings.TrimSpace(n.IP + " " + mark), Text: roleList(n.Roles)})
		}
		v := model.Verdict{Outcome: model.Succeeded, Report: prose.Table(rows), Table: rows, Whole: true}
		headline := model.Line{Text: prose.Count(len(nodes), "node") + "."}
		switch {
		case err != nil:
			return probe.PartialVerdict(err, prose.Count(len(nodes), "node"), v)
		// The core's line may be missing from kato's output.
		case core != 1:
			headline.Icon = model.IconWarn
			headline.Text = fmt.Sprintf("%s, %d of them with the role primary: normally only one has it.", prose.Count(len(nodes), "node"), core)
		}
		v.Show(slices.Concat([]model.Line{headline}, screen, notesOf(itemsOf(c))))
		return withItems(v, itemsOf(c))
	},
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
	Judge: func(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
		version, err := probe.ReadPart(rs, probe.VersionID, kato.ReadVersion)
		if err != nil && version != "" {
			return probe.PartialVerdict(err, version, model.Verdict{Report: version + "\n"})
		}
		if err != nil {
			return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
		}
		generation := c.Generation
		if generation == "" {
			generation = probe.GenerationOf(version)
		}
		if generation == "" {
			return model.Verdict{Outcome: model.Succeeded, Whole: true, Concern: true,
				Summary: "kato " + version + ", a version that alsbot doesn't know.",
				Next:    probe.FixGeneration}
		}
		return model.Verdict{Outcome: model.Succeeded, Whole: true, Data: model.Data{Version: version},
			Summary: "kato " + version + ", which behaves as " + string(generation) + "."}
	},
}
