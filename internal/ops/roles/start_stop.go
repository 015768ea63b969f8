// Package roles contains the operations that start, stop, restart, add and remove the roles of ALS nodes, and the setup of SSH
// between nodes.
package roles

import (
	"fmt"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

const familyRoles = "roles"

// startStopOperation returns the operation start, stop or restart.
func startStopOperation(name, summary, detail, proof string) model.Operation {
	op := model.Operation{
		Name: name, Family: familyRoles, Effect: model.FixedEffect(model.Restart), Survey: true, Wide: name != opStartName,
		Resumes: name == opStartName,
		Summary: summary, Detail: detail, Proof: proof,
		Example: name + " dea --node 10.0.0.12 @prod",
		Asks:    prose.Capitalized(name) + " {roles} on {target}",
		Params: []model.Param{{Name: "ROLE", Kind: model.KindRole, Optional: true, Many: true,
			Help: "roles or role groups (data-services, microcloud); default: all roles"}},
		Flags: []model.Flag{{Name: model.FlagNode, Kind: model.KindIP,
			Help: "only this node; default: every node that has the role"}},
		Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
			if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
				return nil, err
			}

			probes := []model.Step{probe.Roles(c)}
			if name == opRestartName {
				probes = slices.Concat(probes, probe.HistoryBefore(c, model.Core),
					probe.Supervised(c, probe.ExpandGroups(r.Args), r.Flag(model.FlagNode)))
			}
			return append(probes, precheck.Probes(c, roleNeeds(r, c))...), nil
		},
		Plan:  planStartStop,
		Judge: judge.ByDesiredState(startStopWording),
	}

	if name == opRestartName {
		op.Holds = checkRestartedNode
	}
	if name == opStopName {
		op.Cautions = []string{detail}
	}
	return op
}

// Start is `start`, which starts roles. A new status proves success.
var Start = startStopOperation(opStartName, "start roles", "", "a new `kato status` shows the roles running.").
	WithListing(model.TopicStartStop, 20, "start roles")

// Stop is `stop`, which stops roles. A new status proves success.
var Stop = startStopOperation(opStopName, "stop roles",
	"Without ROLE and --node, everything on every node stops, including applications.",
	"a new `kato status` says that the roles are stopped.").
	WithListing(model.TopicStartStop, 30, "stop roles")

const (
	opStartName   = "start"
	opStopName    = "stop"
	opRestartName = "restart"
)

// Restart is `restart`, which restarts roles of ALS or a service of plain hosts.
var Restart = model.Both(restartOnALS, restartOnHosts)

// restartOnALS is `restart` for roles. New processes and a new status prove success. The status alone proves nothing, since the roles
// ran before too.
var restartOnALS = startStopOperation(opRestartName, "stop roles and start them again",
	"alsbot restarts one node at a time. It stops if kato reports an error, or if a role isn't running again within 2 minutes. "+
		"The remaining nodes stay untouched.",
	probe.NewProcessesWords+", and a new `kato status` shows them running.\n"+
		"If alsbot can't see the processes, it is enough that "+probe.NewEntryWords+". Otherwise the run ends as not confirmed.").
	WithListing(model.TopicStartStop, 10, "restart roles")

// roleNeeds returns the preconditions of every operation that changes roles. They only warn, so that they never block the repair of
// a cluster that hangs.
func roleNeeds(r model.Request, c model.Cluster) []precheck.Need {
	needs := []precheck.Need{{Check: precheck.NoOtherJob, Node: model.Core, Warn: true}}
	if node := c.StepNode(r.Flag(model.FlagNode)); r.Has(model.FlagNode) && node != model.Core {
		needs = append(needs, precheck.Need{Check: precheck.NoOtherJob, Node: node, Warn: true})
	}
	return needs
}

// planStartStop plans start, stop and restart: one kato command for each node, with
// that node's roles.
func planStartStop(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return model.Plan{}, err
	}

	p := model.NewPlan(r, model.Restart)
	p.Patience = probe.RolePatience
	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		finding := model.FindingOf(model.Warn, err)
		finding.Text += "; alsbot can't check afterwards whether it worked"
		p.Findings.Add(finding)
	}

	pairs, err := requestedRoles(r, c, status)
	if err != nil {
		return model.Plan{}, err
	}

	// Warn of nodes that only the status knows, unless the request names them.
	var ignoredNodes []string
	for _, ip := range probe.UnlistedNodes(c.Nodes, status) {
		if len(rolesOn(pairs, ip)) == 0 {
			ignoredNodes = append(ignoredNodes, ip)
		}
	}
	if len(ignoredNodes) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "strangers", Subjects: ignoredNodes,
			Text: "kato's status has nodes that its list of nodes lacks, " + prose.List(ignoredNodes) + ": alsbot leaves their roles alone",
			Fix:  model.Advise("Name one with %s.", model.Typed("--node IP"))})
	}

	already := "these roles run already: "
	if r.Operation == opStopName {
		already = "these roles are stopped already: "
	}

	judge.SetDesiredState(&p, c, rs, already+model.RoleWords(pairs), desiredAfterStartStop(r.Operation, pairs)...)
	// SetDesiredState sets Nothing if the roles are in the desired state already. A restart has work to do even then.
	if p.Nothing != "" && r.Operation != opRestartName {
		return p, nil
	}

	p.Nothing = ""
	p.Facts = []model.Fact{{Key: "roles", Name: "roles", Value: model.AllRoleWords(pairs)}}
	p.Steps = startStopSteps(r, c, pairs)
	p.Verify = []model.Step{probe.Kato(c, probe.RolesAfterID, "status")}
	p.Roles = pairs
	if r.Operation == opRestartName {
		p.Verify = append(p.Verify, probe.HistoryAfter(c, rs, opRestartName)...)
		probe.NoteHistory(&p, rs, opRestartName)
		probe.NoteProcesses(&p, c, rs)
	}

	p.Notes = p.DurationNote(c)
	precheck.Apply(&p, c, roleNeeds(r, c), rs)
	p.Findings.Add(startStopFindings(r, c, pairs, status)...)
	return p, nil
}

// rolesOn returns the pairs that are on one node.
func rolesOn(pairs []model.RoleOnNode, node string) (onNode []model.RoleOnNode) {
	for _, pair := range pairs {
		if pair.Node == node {
			onNode = append(onNode, pair)
		}
	}
	return onNode
}

// requestedRoles returns the roles that a request is about, node by node. It
// refuses a role that no node has, and a cluster whose roles are not known.
func requestedRoles(r model.Request, c model.Cluster, status kato.Status) ([]model.RoleOnNode, error) {
	existing := c.AllRoles(status)
	wanted := probe.ExpandGroups(r.Args)
	var requested []model.RoleOnNode
	for _, pair := range existing {
		matchesRole := len(wanted) == 0 || slices.Contains(wanted, pair.Role)
		matchesNode := !r.Has(model.FlagNode) || r.Flag(model.FlagNode) == pair.Node
		if matchesRole && matchesNode {
			requested = append(requested, pair)
		}
	}

	for _, arg := range r.Args {
		named := probe.ExpandGroups([]string{arg})
		isNamed := func(pair model.RoleOnNode) bool { return slices.Contains(named, pair.Role) }
		if !slices.ContainsFunc(requested, isNamed) {
			return nil, unknownRoleError(arg, r.Flag(model.FlagNode), existing)
		}
	}

	if len(requested) == 0 {
		return nil, model.Refuse(model.Advise("Name the roles: type %s.", c.Command(r.Operation, "ROLE")),
			"alsbot doesn't know the cluster's roles")
	}
	return requested, nil
}

// unknownRoleError refuses a role that a node doesn't have, and lists the roles that the node has. If node is "", it does so for the
// whole cluster. existing contains all roles of all nodes.
func unknownRoleError(role, node string, existing []model.RoleOnNode) error {
	var roles []string
	for _, pair := range existing {
		matchesNode := node == "" || pair.Node == node
		if matchesNode && !slices.Contains(roles, pair.Role) {
			roles = append(roles, pair.Role)
		}
	}

	slices.Sort(roles)
	place := "no node of the cluster has"
	if node != "" {
		place = "node " + node + " doesn't have"
	}

	advice := model.Advice{Text: prose.DidYouMean(role, roles)}.And(model.Advise("Roles: %s.", prose.ListOrNone(roles)))
	return model.Refuse(advice, "%s the role %s", place, role)
}

// startStopSteps returns one step for each node. The core starts first and stops
// last, since the other nodes need it.
func startStopSteps(r model.Request, c model.Cluster, pairs []model.RoleOnNode) []model.Step {
	var nodes []string
	roles := map[string][]string{}
	for _, p := range pairs {
		if !slices.Contains(nodes, p.Node) {
			nodes = append(nodes, p.Node)
		}
		roles[p.Node] = append(roles[p.Node], p.Role)
	}

	coreOrder := -1 // the result of comparing the core with another node
	if r.Operation == opStopName {
		coreOrder = 1
	}

	slices.SortStableFunc(nodes, func(a, b string) int {
		aIsCore, bIsCore := a == c.CoreIP(), b == c.CoreIP()
		switch {
		case aIsCore && !bIsCore:
			return coreOrder
		case bIsCore && !aIsCore:
			return -coreOrder
		}
		return kato.ByIP(a, b)
	})

	var steps []model.Step
	for _, ip := range nodes {
		argv := c.KatoArgv(r.Operation)
		if len(r.Args) > 0 {
			argv = append(argv, roles[ip]...)
		}
		if c.StepNode(ip) != model.Core {
			argv = append(argv, "--node", ip)
		}

		id := model.StepID{Key: r.Operation, Label: r.Operation + " roles"}.For(ip, " on "+model.NodeName(ip))
		step := id.Step(model.Core, argv)

		// If one node fails, a start or a stop continues with the others, and the new status shows which node failed. A restart ends
		// there: if roles don't come back on one node, the next node must not go down too.
		if r.Operation == opRestartName {
			steps = append(steps, roll.Bare(ip, step))
		} else {
			steps = append(steps, step.Tolerated())
		}
	}

	return steps
}

// startStopFindings warns of what will stop working.
func startStopFindings(r model.Request, c model.Cluster, pairs []model.RoleOnNode, status kato.Status) []model.Finding {
	var findings model.Findings
	isForEverything := len(r.Args) == 0 && !r.Has(model.FlagNode)
	if isForEverything && len(c.Nodes) > 1 {
		findings.Warn(fmt.Sprintf("this affects everything, on all %d nodes", len(c.Nodes)),
			model.Advise("One role only: %s.", c.Command(r.Operation, "dea")))
	}

	if r.Operation == opStartName {
		return findings
	}

	var down []model.RoleOnNode
	for _, pair := range pairs {
		if status.Of(pair.Node, pair.Role).Down() {
			down = append(down, pair)
		}
	}
	if len(down) > 0 && r.Operation == opRestartName {
		findings = append(findings, model.Finding{Level: model.Warn, Key: "starts-stopped", Subjects: []string{model.RoleWords(down)},
			Text: "stopped now, and the restart starts them: " + model.RoleWords(down),
			Fix:  model.Advise("If somebody stopped them on purpose, name the roles to restart.")})
	}

	findings = append(findings, stopFindings(c, r.Operation, pairs, status)...)
	return append(findings, sharedFindings(c, pairs)...)
}

// stopFindings returns a warning for each role whose stop, restart or removal interrupts something, which the warning names.
func stopFindings(c model.Cluster, operation string, pairs []model.RoleOnNode, status kato.Status) (findings model.Findings) {
	var until string
	switch operation {
	case opRestartName:
		until = ", while it restarts"
	case opStopName:
		until = ", until it starts again"
	}

	roles, _ := model.GroupByRole(pairs)
	for _, role := range roles {
		elsewhere := impact.RolesElsewhere(c, model.ActionOf(operation).Roles, pairs, status)
		if outage := impact.OutageOfRole(role, elsewhere); outage != "" {
			findings = append(findings, model.Finding{Level: model.Warn, Text: role + " stops: " + outage + until, Stops: true})
		}
	}

	return findings
}

// sharedFindings warns if a role that stops shares a process with a role that keeps running on the same node.
func sharedFindings(c model.Cluster, pairs []model.RoleOnNode) []model.Finding {
	var findings model.Findings
	for _, process := range []string{"postgresql", "redis_server"} {
		sharingRoles := kato.RolesSharing(process)
		for _, n := range c.Nodes {
			var stopping, staying []string
			for _, role := range n.Roles {
				if !slices.Contains(sharingRoles, role) {
					continue
				}
				if slices.Contains(pairs, model.RoleOnNode{Role: role, Node: n.IP}) {
					stopping = append(stopping, role)
				} else {
					staying = append(staying, role)
				}
			}

			if len(stopping) > 0 && len(staying) > 0 {
				findings.Warn(fmt.Sprintf("this may also interrupt %s on %s: they share the process %s with %s", prose.List(staying),
					n.IP, process,
					prose.List(stopping)), model.Advice{})
			}
		}
	}

	return findings
}
