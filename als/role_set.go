package als

import (
	"maps"
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// Which roles a node has: `kato role add` and `kato role remove`.

var (
	stepSetRoles    = stepID{"role-set", "change the node's roles"}
	probeNodesAfter = stepID{"nodes-after", "list the nodes again"}
)

const (
	opRoleAddName    = "role add"
	opRoleRemoveName = "role remove"

	roleAbsent = "missing" // the state of a role that its node doesn't have
)

// setRoles returns the operation that adds roles to a node, or removes them.
func setRoles(name string, action RoleAction, summary, detail, proof string) Operation {
	op := Operation{
		Name: name, Family: familyRoles, Effect: always(Restart), Survey: true,
		Summary: summary, Detail: detail, Proof: proof, RoleAction: action,
		Example: name + " dea --node 10.0.0.12 @prod",
		Asks:    map[string]string{opRoleAddName: "Add {roles} to", opRoleRemoveName: "Remove {roles} from"}[name] + " {target}",
		Params:  []Param{{Name: "ROLE", Kind: KindRole, Many: true, Help: "roles or role groups (data-services, microcloud)"}},
		Flags:   nodeFlag("this node; needed where there are several"),
		Checks: func(r Request, c Cluster) ([]Step, error) {
			if _, err := namedNode(r, c); err != nil {
				return nil, err
			}
			return append([]Step{c.probeRoles()}, c.probesFor(turnNeeds(r, c))...), nil
		},
		Plan:  planSetRoles,
		Judge: judged(setEnding),
		Shows: func(Request) []string { return []string{"nodes", "status"} },
		EarlierWants: func(_ Request, c Cluster, p Plan) []state.Want {
			if len(p.Roles) == 0 {
				return nil
			}
			return setWants(c, name, p.Roles)
		},
	}
	if action == AddsRoles {
		op.Undo = undoneBy(opRoleRemoveName)
	}
	return op
}

// opRoleAdd is proven by a new list of nodes and a new status.
var opRoleAdd = setRoles(opRoleAddName, AddsRoles, "add roles to a node and start them",
	"A new data service begins empty. Applications can use it once its role runs.",
	"a new `kato node list` has the roles on the node, and a new `kato status` says that they run.").
	listed(TopicSetup, 10, "add roles to a node")

// opRoleRemove is proven by a new list of nodes.
var opRoleRemove = setRoles(opRoleRemoveName, RemovesRoles, "stop roles on a node and remove them from it",
	"Their data stays on the node. `role add` brings a role back.",
	"a new `kato node list` doesn't have the roles on the node, and a new `kato status` doesn't say that they run there.").
	listed(TopicSetup, 20, "remove roles from a node")

func planSetRoles(r Request, c Cluster, rs Results) (Plan, error) {
	p := newPlan(r, Restart)
	p.Patience = patience
	ip, err := namedNode(r, c)
	if err != nil {
		return p, err
	}
	status, err := c.status(rs, probeRoles)
	if err != nil {
		p.Findings.add(findingOf(Warn, err))
	}
	var have []string
	for _, w := range allRoles(c, status) {
		if w.Node == ip {
			have = append(have, w.Role)
		}
	}
	if len(have) == 0 {
		p.Findings.stop("alsbot doesn't know which roles "+nodeWords(ip)+" has", Advise("To check, type %s.", c.command("nodes")))
		return p, nil
	}
	remove := r.Operation == opRoleRemoveName
	var pairs []roleOn
	var roles []string
	for _, role := range expandGroups(r.Args) {
		if slices.Contains(have, role) == remove && !slices.Contains(roles, role) {
			roles, pairs = append(roles, role), append(pairs, roleOn{role, ip})
		}
	}
	if len(pairs) == 0 {
		p.Nothing = nodeWords(ip) + map[bool]string{false: " already has ", true: " doesn't have "}[remove] + list(r.Args)
		return p, nil
	}
	p.Findings.add(setFindings(c, status, pairs, remove)...)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	argv := append(append(c.kato(strings.Fields(r.Operation)...), roles...), "--node", ip)
	if c.at(ip) == Core {
		argv = argv[:len(argv)-2]
	}
	p.Facts = []Fact{{"roles", "roles", allPairWords(pairs)}}
	p.Steps = []Step{stepSetRoles.on(Core, argv)}
	p.Verify = []Step{c.probe(probeNodesAfter, "node", "list"), c.probe(probeRolesAfter, "status")}
	p.Roles = pairs
	p.want(c, rs, "", setWants(c, r.Operation, pairs)...)
	p.Notes = p.lastTime(c)
	p.checkNeeds(c, turnNeeds(r, c), rs)
	return p, nil
}

// setFindings warns of roles that alsbot doesn't know, and of what stops with those that go.
func setFindings(c Cluster, s kato.Status, pairs []roleOn, remove bool) (out Findings) {
	for _, on := range pairs {
		role := on.Role
		_, known := stopsWith[role]
		switch hosts := c.NodesWith(role); {
		case !remove && role == "primary":
			out.stop("a cluster has one core, "+nodeWords(c.CoreIP())+", and only that has the role primary",
				Advise("Leave it out, and name the other roles one by one.").rewording())
		case !remove && !known && len(hosts) == 0:
			out = append(out, Finding{Level: Warn, Key: "unknown-role", Subjects: []string{role}, Text: "alsbot doesn't know the role " + role,
				Fix: Advice{Text: DidYouMean(role, slices.Sorted(maps.Keys(stopsWith)))}.And(Advise("To see all roles, type %s.", c.command("roles")))})
		case remove && (role == "base" || role == "primary"):
			out.stop("a node can't lose the role "+role, Advise("Leave it out.").rewording())
		case remove && c.at(on.Node) == Core && (role == "controller" || role == "router"):
			out.warn("the core needs the role "+role+", even if other nodes have it", Advise("Leave it out."))
		case remove && len(hosts) > 1 && slices.Contains(roleGroups["data-services"], role):
			out.warn("the data that "+role+" has on this node doesn't move to the others", Advice{})
		}
	}
	if remove {
		out = append(out, stopFindings(c, opRoleRemoveName, pairs, s)...)
	}
	return out
}

// setWants wants kato's list to have the node with these roles more, or less, and the roles to run, or to have
// stopped.
func setWants(c Cluster, operation string, pairs []roleOn) []state.Want {
	node, _ := c.Node(pairs[0].Node)
	roles, value := slices.Clone(node.Roles), "running"
	for _, on := range pairs {
		roles = append(roles, on.Role)
	}
	if operation == opRoleRemoveName {
		value = "stopped"
		roles = slices.DeleteFunc(roles, func(role string) bool { return slices.Contains(pairs, roleOn{role, node.IP}) })
	}
	list := state.Want{Subject: state.Subject{Kind: factRoles, Node: node.IP}, Value: rolesValue(roles)}
	return append([]state.Want{list}, roleWants(pairs, value)...)
}

func setEnding(r Request, c Cluster, p Plan, rs Results, now state.State) ending {
	end := ending{done: "Added: " + pairWords(p.Roles), again: ReadOutput, facts: state.State{}}
	gone := state.Fact{Value: roleAbsent}
	if r.Operation == opRoleRemoveName {
		end.done, gone.Value = "Removed: "+pairWords(p.Roles), "stopped"
	}
	status, unread := c.status(rs, probeRolesAfter)
	for _, on := range p.Roles {
		_, shown := status[on.Node][on.Role]
		has := strings.Split(now[state.Subject{Kind: factRoles, Node: on.Node}].Value, ", ")
		switch found := now[on.subject()]; {
		case has[0] == "":
		case slices.Contains(has, on.Role):
			if r.Operation == opRoleRemoveName { // kato stops a role first: one that is still there has to run
				end.wants = append(end.wants, roleWants([]roleOn{on}, "running")...)
			}
		case unread == nil && !shown: // the status won't list it any more
			end.facts[on.subject()] = gone
		case found.Value == "running": // it may take a moment to stop
			found.Moving = true
			end.facts[on.subject()] = found
		}
	}
	return end
}
