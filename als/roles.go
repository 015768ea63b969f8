package als

import (
	"fmt"
	"slices"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// Roles: which run where, and `kato start`, `stop` and `restart`.

const familyRoles = "roles"

// turn returns the operation start, stop or restart.
func turn(name string, action RoleAction, summary, detail, proof string) Operation {
	op := Operation{
		Name: name, Family: familyRoles, Effect: always(Restart), Survey: true, Wide: name != opStartName, Resumes: name == opStartName,
		Summary: summary, Detail: detail, Proof: proof, RoleAction: action,
		Example: name + " dea --node 10.0.0.12 @prod",
		Asks:    capitalized(name) + " {roles} on {target}",
		Params: []Param{{Name: "ROLE", Kind: KindRole, Optional: true, Many: true,
			Help: "roles or role groups (data-services, microcloud); without any, all roles"}},
		Flags: []Flag{{Name: flagNode, Kind: KindIP, Help: "on this node only; without it, on every node that has the role"}},
		Checks: func(r Request, c Cluster) ([]Step, error) {
			if err := c.hasNode(r.Flag(flagNode)); err != nil {
				return nil, err
			}
			probes := []Step{c.probeRoles()}
			if name == opRestartName {
				probes = slices.Concat(probes, historyProbes(c, Core), c.supervisedProbes(expandGroups(r.Args), r.Flag(flagNode)))
			}
			return append(probes, c.probesFor(turnNeeds(r, c))...), nil
		},
		Plan:         planTurn,
		Judge:        judged(turnEnding),
		EarlierWants: func(_ Request, _ Cluster, p Plan) []state.Want { return turnWants(name, p.Roles) },
	}
	switch name {
	case opRestartName:
		op.Holds = restartHolds
	case opStopName:
		op.Undo = undoneBy(opStartName)
	}
	return op
}

// opStart is proven by a new status.
var opStart = turn(opStartName, StartsRoles, "start roles", "", "a new `kato status` says that the roles run.").
	listed(TopicStartStop, 20, "start roles")

// opStop is proven by a new status.
var opStop = turn(opStopName, StopsRoles, "stop roles",
	"Without ROLE and --node, everything on every node stops, including applications.",
	"a new `kato status` says that the roles are stopped.").
	listed(TopicStartStop, 30, "stop roles")

const (
	opStartName   = "start"
	opStopName    = "stop"
	opRestartName = "restart"
)

// opRestart is proven by new processes and a new status. The
// status alone proves nothing, since the roles ran before too.
var opRestart = turn(opRestartName, RestartsRoles, "stop roles and start them again",
	"alsbot restarts node after node. It stops at kato's first error, and where a role doesn't run again within 2 minutes: "+
		"it leaves the other nodes as they are.",
	newProcessesWords+", and a new `kato status` says that they run. Running roles alone prove nothing.\n"+
		"Where alsbot can't see the processes, it is enough that "+newEntryWords+". Without either, the restart is not confirmed.").
	listed(TopicStartStop, 10, "restart roles")

// roleGroups are kato's role groups.
var roleGroups = map[string][]string{
	"data-services": {"mysql", "postgresql", "redis", "mongodb", "rabbit", "memcached", "filesystem"},
	"microcloud":    {"base", "primary", "controller", "router", "dea", "filesystem", "mysql", "postgresql"},
}

// stopsWithout says what stops working if a role stops on some nodes; "" if that
// isn't known.
func stopsWithout(role string, elsewhere []string) string {
	switch others := slices.Contains(elsewhere, role); {
	case others && role == "dea":
		return "apps there go down until another DEA has room to start them"
	case others:
		return "the other nodes with this role must take over"
	}
	return stopsWith[role]
}

// rolesElsewhere returns the roles for which any node will do, and that also run on other nodes
// than these. DEAs that restart one after the other have each other.
func rolesElsewhere(c Cluster, action RoleAction, pairs []roleOn, s kato.Status) (roles []string) {
	for _, role := range interchangeable {
		stopping := 0
		goesOn := slices.ContainsFunc(nodesWithRole(c, s, role), func(ip string) bool {
			if slices.Contains(pairs, roleOn{role, ip}) {
				stopping++
				return false
			}
			return len(s) == 0 || s.Of(ip, role).Healthy()
		})
		if goesOn || role == "dea" && stopping > 1 && !action.OnlyStops() {
			roles = append(roles, role)
		}
	}
	return roles
}

// interchangeable are the roles whose work another node with the same role takes over.
var interchangeable = []string{"controller", "router", "load_balancer", "dea"}

// stopsWith says what stops working if no node has a role any more.
var stopsWith = map[string]string{
	"base":          "no logs are collected from there",
	"primary":       "the whole cluster is down",
	"controller":    "no one can deploy or change apps; they keep running",
	"router":        "no app can be reached",
	"load_balancer": "no app can be reached",
	"dea":           "all apps are down",
	"filesystem":    "apps can't reach their files",
	"harbor":        "apps can't be reached at harbor's ports",
	"mysql":         "apps can't reach MySQL",
	"postgresql":    "apps can't reach PostgreSQL",
	"mongodb":       "apps can't reach MongoDB",
	"redis":         "apps can't reach Redis",
	"memcached":     "apps can't reach memcached",
	"rabbit":        "apps can't reach RabbitMQ",
	"rabbit3":       "apps can't reach RabbitMQ",
}

// turnNeeds returns the preconditions of start, stop and restart. They only
// warn: people who fix a cluster that hangs must not be stopped.
func turnNeeds(r Request, c Cluster) []Need {
	needs := []Need{{noOtherJob, Core, true}}
	if node := c.at(r.Flag(flagNode)); r.Has(flagNode) && node != Core {
		needs = append(needs, Need{noOtherJob, node, true})
	}
	return needs
}

// planTurn plans start, stop and restart: one kato command for each node, with
// that node's roles.
func planTurn(r Request, c Cluster, rs Results) (Plan, error) {
	if err := c.hasNode(r.Flag(flagNode)); err != nil {
		return Plan{}, err
	}
	p := newPlan(r, Restart)
	p.Patience = patience
	status, err := c.status(rs, probeRoles)
	if err != nil {
		f := findingOf(Warn, err)
		f.Text += "; alsbot can't check afterwards whether it worked"
		p.Findings.add(f)
	}
	pairs, err := rolesToTurn(r, c, status)
	if err != nil {
		return Plan{}, err
	}
	left := slices.DeleteFunc(strangers(c.Nodes, status), func(ip string) bool {
		return slices.ContainsFunc(pairs, func(p roleOn) bool { return p.Node == ip })
	})
	if len(left) > 0 {
		p.Findings.add(Finding{Level: Warn, Key: "strangers", Subjects: left, Text: "kato's status has nodes that its list of nodes lacks, " +
			list(left) + ": alsbot leaves their roles alone", Fix: Advise("Name one with %s.", Typed("--node IP"))})
	}
	already := "these roles run already: "
	if r.Operation == opStopName {
		already = "these roles are stopped already: "
	}
	if p.want(c, rs, already+pairWords(pairs), turnWants(r.Operation, pairs)...); p.Nothing != "" && r.Operation != opRestartName {
		return p, nil
	}
	p.Nothing = ""
	p.Facts = []Fact{{"roles", "roles", allPairWords(pairs)}}
	p.Steps = turnSteps(r, c, pairs)
	p.Verify = []Step{c.probe(probeRolesAfter, "status")}
	p.Roles = pairs
	if r.Operation == opRestartName {
		p.Verify = append(p.Verify, historyAfter(c, rs, opRestartName)...)
		noteHistory(&p, rs, opRestartName)
		noteProcesses(&p, c, rs)
	}
	p.Notes = p.lastTime(c)
	p.checkNeeds(c, turnNeeds(r, c), rs)
	p.Findings.add(turnFindings(r, c, pairs, status)...)
	return p, nil
}

// rolesToTurn returns the roles that a request is about, node by node. It
// refuses a role that no node has, and a cluster whose roles are not known.
func rolesToTurn(r Request, c Cluster, s kato.Status) ([]roleOn, error) {
	have, wanted := allRoles(c, s), expandGroups(r.Args)
	var out []roleOn
	for _, pair := range have {
		if (len(wanted) == 0 || slices.Contains(wanted, pair.Role)) && (!r.Has(flagNode) || r.Flag(flagNode) == pair.Node) {
			out = append(out, pair)
		}
	}
	for _, arg := range r.Args {
		named := expandGroups([]string{arg})
		if !slices.ContainsFunc(out, func(p roleOn) bool { return slices.Contains(named, p.Role) }) {
			return nil, noRole(arg, r.Flag(flagNode), have)
		}
	}
	if len(out) == 0 {
		return nil, refuse(Advise("Name the roles: type %s.", c.command(r.Operation, "ROLE")), "alsbot doesn't know the cluster's roles")
	}
	return out, nil
}

// allRoles returns the roles of every node, each once: those that the survey
// found, or else those in the status.
func allRoles(c Cluster, s kato.Status) []roleOn {
	var have []roleOn
	known := map[roleOn]bool{}
	add := func(node string, roles []string) {
		for _, role := range roles {
			if pair := (roleOn{role, node}); !known[pair] {
				have, known[pair] = append(have, pair), true
			}
		}
	}
	for _, n := range c.Nodes {
		add(n.IP, n.Roles)
		add(n.IP, s.Roles(n.IP)) // kato lists no role that doesn't run
	}
	if len(c.Nodes) > 1 {
		return have
	}
	for _, ip := range s.Nodes("") { // the survey found only the core: the status may list more nodes
		if ip != "" {
			add(ip, s.Roles(ip))
		}
	}
	return have
}

func expandGroups(args []string) []string {
	var out []string
	for _, a := range args {
		if g, ok := roleGroups[a]; ok {
			out = append(out, g...)
			continue
		}
		out = append(out, a)
	}
	return out
}

func noRole(role, node string, have []roleOn) error {
	var roles []string
	for _, p := range have {
		if (node == "" || p.Node == node) && !slices.Contains(roles, p.Role) {
			roles = append(roles, p.Role)
		}
	}
	slices.Sort(roles)
	place := "no node of the cluster has"
	if node != "" {
		place = "node " + node + " doesn't have"
	}
	return refuse(Advice{Text: DidYouMean(role, roles)}.And(Advise("Roles: %s.", orNone(roles))), "%s the role %s", place, role)
}

// turnSteps returns one step for each node. The core starts first and stops
// last, since the other nodes need it.
func turnSteps(r Request, c Cluster, pairs []roleOn) []Step {
	var nodes []string
	roles := map[string][]string{}
	for _, p := range pairs {
		if !slices.Contains(nodes, p.Node) {
			nodes = append(nodes, p.Node)
		}
		roles[p.Node] = append(roles[p.Node], p.Role)
	}
	slices.SortStableFunc(nodes, func(a, b string) int {
		if x, y := a == c.CoreIP(), b == c.CoreIP(); x != y {
			if x == (r.Operation != opStopName) {
				return -1
			}
			return 1
		}
		return kato.ByIP(a, b)
	})
	var steps []Step
	for _, ip := range nodes {
		argv := c.kato(r.Operation)
		if len(r.Args) > 0 {
			argv = append(argv, roles[ip]...)
		}
		id := stepID{r.Operation, r.Operation + " roles"}.of(ip, " on "+nodeWords(ip))
		if c.at(ip) != Core {
			argv = append(argv, "--node", ip)
		}
		// If one node fails, a start or stop continues with the others, and the
		// new status tells which failed. A restart ends there: if roles do not
		// come back on one node, the next node must not go down too.
		steps = append(steps, Step{Key: id.key, Name: id.label, Node: Core, Argv: argv, Tolerate: r.Operation != opRestartName})
	}
	return steps
}

// turnFindings warns of what will stop working.
func turnFindings(r Request, c Cluster, pairs []roleOn, s kato.Status) []Finding {
	var out Findings
	if len(r.Args) == 0 && !r.Has(flagNode) && len(c.Nodes) > 1 {
		out.warn(fmt.Sprintf("this affects everything, on all %d nodes", len(c.Nodes)),
			Advise("One role only: %s.", c.command(r.Operation, "dea")))
	}
	if r.Operation == opStartName {
		return out
	}
	down := slices.DeleteFunc(slices.Clone(pairs), func(p roleOn) bool { return !s.Of(p.Node, p.Role).Down() })
	if len(down) > 0 && r.Operation == opRestartName {
		out = append(out, Finding{Level: Warn, Key: "starts-stopped", Subjects: []string{pairWords(down)},
			Text: "stopped now, and the restart starts them: " + pairWords(down),
			Fix:  Advise("If somebody stopped them on purpose, name the roles to restart.")})
	}
	return append(append(out, stopFindings(c, r.Operation, pairs, s)...), sharedFindings(c, pairs)...)
}

// stopFindings says what stops working with each role.
func stopFindings(c Cluster, operation string, pairs []roleOn, s kato.Status) (out Findings) {
	until := map[string]string{opRestartName: ", while it restarts", opStopName: ", until it starts again"}[operation]
	roles, _ := byRole(pairs)
	for _, role := range roles {
		if w := stopsWithout(role, rolesElsewhere(c, lookup(operation).RoleAction, pairs, s)); w != "" {
			out = append(out, Finding{Level: Warn, Text: role + " stops: " + w + until, Stops: true})
		}
	}
	return out
}

// sharedFindings warns of processes that other roles of the same node also
// need.
func sharedFindings(c Cluster, pairs []roleOn) []Finding {
	var out Findings
	for _, process := range []string{"postgresql", "redis_server"} {
		users := kato.RolesSharing(process)
		for _, n := range c.Nodes {
			var stopping, staying []string
			for _, role := range n.Roles {
				switch {
				case !slices.Contains(users, role):
				case slices.Contains(pairs, roleOn{role, n.IP}):
					stopping = append(stopping, role)
				default:
					staying = append(staying, role)
				}
			}
			if len(stopping) > 0 && len(staying) > 0 {
				out.warn(fmt.Sprintf("this may also interrupt %s on %s: they share the process %s with %s", list(staying), n.IP, process,
					list(stopping)), Advice{})
			}
		}
	}
	return out
}
