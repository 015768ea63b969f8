package roles

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// `kato role add` and `kato role remove` change which roles a node has.

var stepSetRoles = model.StepID{Key: "role-set", Label: "change the node's roles"}

const (
	opRoleAddName    = "role add"
	opRoleRemoveName = "role remove"
)

// addRemoveOperation returns the operation that adds roles to a node, or removes them.
func addRemoveOperation(name, summary, detail, proof string) model.Operation {
	asks := "Add {roles} to {target}"
	if name == opRoleRemoveName {
		asks = "Remove {roles} from {target}"
	}

	return model.Operation{
		Name: name, Family: familyRoles, Effect: model.FixedEffect(model.Restart), Survey: true,
		Summary: summary, Detail: detail, Proof: proof,
		Example: name + " dea --node 10.0.0.12 @prod",
		Asks:    asks,
		Params:  []model.Param{{Name: "ROLE", Kind: model.KindRole, Many: true, Help: "roles or role groups (data-services, microcloud)"}},
		Flags:   model.NodeFlag("the node; required if the cluster has several"),
		Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
			if _, err := r.NamedNode(c); err != nil {
				return nil, err
			}
			return append([]model.Step{probe.Roles(c)}, precheck.Probes(c, roleNeeds(r, c))...), nil
		},
		Plan:  planAddRemove,
		Judge: judge.ByDesiredState(addRemoveWording),
		Shows: func(model.Request) []string { return []string{"nodes", "status"} },
	}
}

// Add is `role add`. A new list of nodes and a new status prove success.
var Add = addRemoveOperation(opRoleAddName, "add roles to a node and start them",
	"A new data service starts empty. Applications can use it when its role is running.",
	"a new `kato node list` has the roles on the node, and a new `kato status` shows them running.").
	WithListing(model.TopicSetup, 10, "add roles to a node")

// Remove is `role remove`. A new list of nodes and a new status prove success.
var Remove = addRemoveOperation(opRoleRemoveName, "stop roles on a node and remove them from it",
	"The data of the roles stays on the node. `role add` adds a role again.",
	"a new `kato node list` doesn't have the roles on the node, and a new `kato status` doesn't show them running there.").
	WithListing(model.TopicSetup, 20, "remove roles from a node")

func planAddRemove(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	p.Patience = probe.RolePatience
	ip, err := r.NamedNode(c)
	if err != nil {
		return p, err
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		p.Findings.Add(model.FindingOf(model.Warn, err))
	}

	var have []string
	for _, w := range c.AllRoles(status) {
		if w.Node == ip {
			have = append(have, w.Role)
		}
	}

	if len(have) == 0 {
		p.Findings.Stop("alsbot doesn't know which roles "+model.NodeName(ip)+" has", model.Advise("To check, type %s.", c.Command("nodes")))
		return p, nil
	}

	remove := r.Operation == opRoleRemoveName
	var pairs []model.RoleOnNode
	var roles []string
	for _, role := range probe.ExpandGroups(r.Args) {
		hasRole := slices.Contains(have, role)
		changes := remove && hasRole || !remove && !hasRole
		if changes && !slices.Contains(roles, role) {
			roles = append(roles, role)
			pairs = append(pairs, model.RoleOnNode{Role: role, Node: ip})
		}
	}

	if len(pairs) == 0 {
		verb := " already has "
		if remove {
			verb = " doesn't have "
		}
		p.Nothing = model.NodeName(ip) + verb + prose.List(r.Args)
		return p, nil
	}

	p.Findings.Add(addRemoveFindings(c, status, pairs, remove)...)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	argv := append(c.KatoArgv(strings.Fields(r.Operation)...), roles...)
	if c.StepNode(ip) != model.Core {
		argv = append(argv, "--node", ip)
	}

	p.Facts = []model.Fact{{Key: "roles", Name: "roles", Value: model.AllRoleWords(pairs)}}
	p.Steps = []model.Step{stepSetRoles.Step(model.Core, argv)}
	p.Verify = []model.Step{probe.Kato(c, probe.NodesAfterID, "node", "list"), probe.Kato(c, probe.RolesAfterID, "status")}
	p.Roles = pairs
	judge.SetDesiredState(&p, c, rs, "", desiredAfterAddRemove(c, r.Operation, pairs)...)
	p.Notes = p.DurationNote(c)
	precheck.Apply(&p, c, roleNeeds(r, c), rs)
	return p, nil
}

// addRemoveFindings refuses roles that can't be added or removed, and warns of unknown roles and of what a removal interrupts.
func addRemoveFindings(c model.Cluster, s kato.Status, pairs []model.RoleOnNode, remove bool) (out model.Findings) {
	for _, on := range pairs {
		role := on.Role
		_, known := impact.OutageByRole[role]
		switch hosts := c.NodesWith(role); {
		case !remove && role == "primary":
			out.Stop("a cluster has one core, "+model.NodeName(c.CoreIP())+", and only that has the role primary",
				model.Advise("Leave it out, and name the other roles one by one.").NeedingOtherWords())
		case !remove && !known && len(hosts) == 0:
			out = append(out, model.Finding{Level: model.Warn, Key: "unknown-role", Subjects: []string{role},
				Text: "alsbot doesn't know the role " + role,
				Fix: model.Advice{Text: prose.DidYouMean(role, slices.Sorted(maps.Keys(impact.OutageByRole)))}.And(
					model.Advise("To see all roles, type %s.", c.Command("roles")))})
		case remove && (role == "base" || role == "primary"):
			out.Stop("a node can't lose the role "+role, model.Advise("Leave it out.").NeedingOtherWords())
		case remove && c.StepNode(on.Node) == model.Core && (role == "controller" || role == "router"):
			out.Warn("the core needs the role "+role+", even if other nodes have it", model.Advise("Leave it out."))
		case remove && len(hosts) > 1 && slices.Contains(probe.RoleGroups["data-services"], role):
			out.Warn("the data that "+role+" has on this node doesn't move to the others", model.Advice{})
		}
	}

	if remove {
		out = append(out, stopFindings(c, opRoleRemoveName, pairs, s)...)
	}
	return out
}

// desiredAfterAddRemove returns the goal of the change: kato lists the node with its new set of roles, added roles run, and removed roles
// have stopped.
func desiredAfterAddRemove(c model.Cluster, operation string, pairs []model.RoleOnNode) []state.Desired {
	node, _ := c.Node(pairs[0].Node)
	roles := slices.Clone(node.Roles)
	value := "running"
	for _, on := range pairs {
		roles = append(roles, on.Role)
	}

	if operation == opRoleRemoveName {
		value = "stopped"
		roles = slices.DeleteFunc(roles, func(role string) bool { return slices.Contains(pairs, model.RoleOnNode{Role: role, Node: node.IP}) })
	}

	list := state.Desired{Subject: state.Subject{Kind: judge.SubjectRoleList, Node: node.IP}, Value: judge.RolesValue(roles)}
	return append([]state.Desired{list}, judge.DesiredRoles(pairs, value)...)
}

func addRemoveWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	end := judge.Wording{Done: "Added: " + model.RoleWords(p.Roles), Again: model.ReadOutput, Facts: state.State{}}
	gone := state.Fact{Value: judge.RoleAbsent}
	if r.Operation == opRoleRemoveName {
		end.Done = "Removed: " + model.RoleWords(p.Roles)
		gone.Value = "stopped"
	} else {
		end.Undo = append([]string{opRoleRemoveName}, r.Args...)
	}

	status, unread := probe.ReadStatus(c, rs, probe.RolesAfterID)
	for _, on := range p.Roles {
		_, shown := status[on.Node][on.Role]
		has := strings.Split(now[state.Subject{Kind: judge.SubjectRoleList, Node: on.Node}].Value, ", ")
		switch found := now[on.Subject()]; {
		// The node's list of roles wasn't read, so nothing can be added to the common facts.
		case has[0] == "":
		case slices.Contains(has, on.Role):
			// kato stops a role before it removes it. If the removal failed, the role must still run.
			if r.Operation == opRoleRemoveName {
				end.Desired = append(end.Desired, judge.DesiredRoles([]model.RoleOnNode{on}, "running")...)
			}
		// The status doesn't list a role that the node no longer has.
		case unread == nil && !shown:
			end.Facts[on.Subject()] = gone
		// A removed role may take a moment to stop.
		case found.Value == "running":
			found.Moving = true
			end.Facts[on.Subject()] = found
		}
	}

	return end
}
