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

// planAddRemove plans `role add` or `role remove` on one node: one kato command with those of the requested roles that would change.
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

	var currentRoles []string
	for _, pair := range c.AllRoles(status) {
		if pair.Node == ip {
			currentRoles = append(currentRoles, pair.Role)
		}
	}

	if len(currentRoles) == 0 {
		p.Findings.Stop("alsbot doesn't know which roles "+model.NodeName(ip)+" has", model.Advise("To check, type %s.", c.Command("nodes")))
		return p, nil
	}

	isRemoval := r.Operation == opRoleRemoveName
	var pairs []model.RoleOnNode
	var roles []string
	for _, role := range probe.ExpandGroups(r.Args) {
		// Only a role that the node has can be removed, and only a role that it lacks can be added.
		changes := slices.Contains(currentRoles, role) == isRemoval
		if changes && !slices.Contains(roles, role) {
			roles = append(roles, role)
			pairs = append(pairs, model.RoleOnNode{Role: role, Node: ip})
		}
	}

	if len(pairs) == 0 {
		verb := " already has "
		if isRemoval {
			verb = " doesn't have "
		}
		p.Nothing = model.NodeName(ip) + verb + prose.List(r.Args)
		return p, nil
	}

	p.Findings.Add(addRemoveFindings(c, status, pairs, isRemoval)...)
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

// addRemoveFindings checks a `role add` or `role remove` on an ALS node. It stops the plan for roles that can't be added or removed, and
// warns of unknown roles and of what a removal interrupts. pairs contains each role to change, with its node.
func addRemoveFindings(c model.Cluster, status kato.Status, pairs []model.RoleOnNode, isRemoval bool) (findings model.Findings) {
	for _, pair := range pairs {
		role := pair.Role
		nodesWithRole := c.NodesWith(role)
		_, isStandard := impact.OutageByRole[role]
		isUnknown := !isStandard && len(nodesWithRole) == 0
		isNeededByCore := c.StepNode(pair.Node) == model.Core && (role == "controller" || role == "router")
		isSharedDataService := len(nodesWithRole) > 1 && slices.Contains(probe.RoleGroups["data-services"], role)

		switch {
		case !isRemoval && role == "primary":
			findings.Stop("a cluster has one core, "+model.NodeName(c.CoreIP())+", and only that has the role primary",
				model.Advise("Leave it out, and name the other roles one by one.").NeedingOtherWords())
		case !isRemoval && isUnknown:
			similar := model.Advice{Text: prose.DidYouMean(role, slices.Sorted(maps.Keys(impact.OutageByRole)))}
			findings = append(findings, model.Finding{Level: model.Warn, Key: "unknown-role", Subjects: []string{role},
				Text: "alsbot doesn't know the role " + role,
				Fix:  similar.And(model.Advise("To see all roles, type %s.", c.Command("roles")))})
		case isRemoval && (role == "base" || role == "primary"):
			findings.Stop("a node can't lose the role "+role, model.Advise("Leave it out.").NeedingOtherWords())
		case isRemoval && isNeededByCore:
			findings.Warn("the core needs the role "+role+", even if other nodes have it", model.Advise("Leave it out."))
		case isRemoval && isSharedDataService:
			findings.Warn("the data that "+role+" has on this node doesn't move to the others", model.Advice{})
		}
	}

	if isRemoval {
		findings = append(findings, stopFindings(c, opRoleRemoveName, pairs, status)...)
	}
	return findings
}

// desiredAfterAddRemove returns the desired state after the change: kato lists the node with its new set of roles, added roles run, and
// removed roles are stopped. pairs must not be empty, and must all be on one node.
func desiredAfterAddRemove(c model.Cluster, operation string, pairs []model.RoleOnNode) []state.Desired {
	node, _ := c.Node(pairs[0].Node)
	roles := slices.Clone(node.Roles)
	for _, pair := range pairs {
		roles = append(roles, pair.Role)
	}

	roleState := "running"
	if operation == opRoleRemoveName {
		roleState = "stopped"
		isRemoved := func(role string) bool { return slices.Contains(pairs, model.RoleOnNode{Role: role, Node: node.IP}) }
		roles = slices.DeleteFunc(roles, isRemoved)
	}

	list := state.Desired{Subject: state.Subject{Kind: judge.SubjectRoleList, Node: node.IP}, Value: judge.RolesValue(roles)}
	return append([]state.Desired{list}, judge.DesiredRoles(pairs, roleState)...)
}

// addRemoveWording returns the texts for the verdict on `role add` or `role remove`. now is the state that was observed after the run.
// For a role that the node's list of roles lacks, Wording.Facts corrects that state. For example, a removed role that kato's status no
// longer mentions counts as stopped.
func addRemoveWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	isRemoval := r.Operation == opRoleRemoveName
	wording := judge.Wording{Done: "Added: " + model.RoleWords(p.Roles), Again: model.ReadOutput, Facts: state.State{}}
	absent := state.Fact{Value: judge.RoleAbsent}
	if isRemoval {
		wording.Done = "Removed: " + model.RoleWords(p.Roles)
		absent.Value = "stopped"
	} else {
		wording.Undo = append([]string{opRoleRemoveName}, r.Args...)
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesAfterID)
	hasStatus := err == nil

	for _, pair := range p.Roles {
		listedRoles := strings.Split(now[state.Subject{Kind: judge.SubjectRoleList, Node: pair.Node}].Value, ", ")
		if listedRoles[0] == "" { // The node's list of roles wasn't read, so nothing can be added to the common facts.
			continue
		}

		_, isInStatus := status[pair.Node][pair.Role]
		observed := now[pair.Subject()]
		switch {
		case slices.Contains(listedRoles, pair.Role):
			// kato stops a role before it removes the role. If the removal failed, the role must still run.
			if isRemoval {
				wording.Desired = append(wording.Desired, judge.DesiredRoles([]model.RoleOnNode{pair}, "running")...)
			}
		case hasStatus && !isInStatus: // The status doesn't list a role that the node no longer has.
			wording.Facts[pair.Subject()] = absent
		case observed.Value == "running": // A removed role may take a moment to stop.
			observed.Moving = true
			wording.Facts[pair.Subject()] = observed
		}
	}

	return wording
}
