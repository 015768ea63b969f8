package als

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/als/kato"
)

// What `kato status` finds, held against the list of nodes: kato may leave out
// a node, and a role that is not in the status is not known to run.

// probeNodes returns the probe of the list of nodes.
func (c Cluster) probeNodes() Step {
	return c.probe(probeNodes, "node", "list").tolerated()
}

func orNoneRoles(roles []string) string {
	if len(roles) == 0 {
		return "(roles not read)"
	}
	return strings.Join(roles, " ")
}

func judgeStatus(r Request, c Cluster, p Plan, rs Results) Verdict {
	status, err := rolesIn(rs, probeRoles)
	if len(c.Nodes) == 0 { // without a survey
		c.Nodes, _ = whole(nodeListIn(rs, probeNodes))
	}
	status = c.oneStatus(status)
	rows := [][]string{{"NODE", "ROLE", "STATE"}}
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			rows = append(rows, []string{nodeWords(node), role, string(status.Of(node, role))})
		}
	}
	slices.SortStableFunc(rows[1:], func(a, b []string) int { // what doesn't run comes first
		switch runs := kato.Condition(a[2]).Healthy(); {
		case runs == kato.Condition(b[2]).Healthy():
			return 0
		case runs:
			return 1
		}
		return -1
	})
	v := Verdict{Outcome: Succeeded, Report: table(rows), Table: rows, Whole: !r.Has("all"), Next: statusAdvice(c, status)}
	if err == nil {
		err = missingInStatus(p, rs, status, true)
	}
	if err != nil {
		return partRead(err, readWords(status, "role"), v)
	}
	v.Data.Roles = countRoles(status)
	v.Summary = v.Data.Roles.Text
	v.Concern = v.Data.Roles.Down > 0
	if nodes, unread := whole(nodeListIn(rs, probeNodes)); unread == nil {
		if more := strangers(nodes, status); len(more) > 0 {
			v.Concern = true
			v.Summary += " In kato's status but not in its list of nodes: " + list(more) + "."
		}
	}
	return v
}

// readWords says what was read of a status that is not whole.
func readWords(status kato.Status, noun string) string {
	bad, all := unhealthy(status)
	return fmt.Sprintf("%d of %s on %s %s running", all-len(bad), count(all, noun), count(len(status), "node"), be(all-len(bad)))
}

// missingInStatus holds a status against the list of nodes, and returns an
// error if the status lacks any of them, or that cannot be told. roles is
// false for a status of processes.
func missingInStatus(p Plan, rs Results, status kato.Status, roles bool) error {
	if !slices.ContainsFunc(p.Steps, func(s Step) bool { return s.ResultKey() == probeNodes.key }) {
		return nil // the plan of an earlier version
	}
	nodes, err := whole(nodeListIn(rs, probeNodes))
	if err != nil {
		return fmt.Errorf("alsbot couldn't check whether these are all nodes: %w", err)
	}
	absent, missing := status.Lacks(nodes)
	switch {
	case len(absent) > 0:
		return fmt.Errorf("kato's status doesn't show %d of %s: %s", len(absent), count(len(nodes), "node"), list(absent))
	case len(missing) > 0 && roles:
		return errors.New("kato's status doesn't show roles that are in its list of nodes: " + list(missing))
	}
	return nil
}

// strangers returns the nodes of a status that a list of nodes lacks.
func strangers(nodes []kato.Node, status kato.Status) []string {
	if len(nodes) == 1 && len(status) == 1 || len(nodes) == 0 {
		return nil
	}
	var out []string
	for _, ip := range status.Nodes("") {
		if !slices.ContainsFunc(nodes, func(n kato.Node) bool { return n.IP == ip }) {
			out = append(out, nodeWords(ip))
		}
	}
	return out
}

// statusAdvice says what to do about the roles that do not run.
func statusAdvice(c Cluster, status kato.Status) (advice Advice) {
	var moving, resting bool
	var fallen []roleOn
	var silent []string
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			st := status.Of(node, role)
			if st == "FATAL" {
				fallen = append(fallen, roleOn{Node: node, Role: role})
			}
			switch {
			case st.Silent() && !slices.Contains(silent, nodeWords(node)):
				silent = append(silent, nodeWords(node))
			case st.Silent(), st.Healthy():
			case st.Moving():
				moving = true
			default:
				resting = true
			}
		}
	}
	if len(silent) > 0 {
		advice = Advise("Check the connection to %s: the state of the roles there is unknown.", list(silent))
	}
	if moving {
		advice = advice.And(Advise("Roles that are STARTING may need a minute."))
	}
	if len(fallen) > 0 {
		advice = advice.And(seeWhy(c, fallen[0]))
	}
	if resting {
		advice = advice.And(Advise("To start FATAL or STOPPED roles, type %s.", c.command("start", "ROLE", "--node", "IP")))
	}
	return advice
}

// unhealthy lists in words the roles, or processes, that do not run, and
// returns how many there are in all.
func unhealthy(status kato.Status) (bad []string, all int) {
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			all++
			if st := status.Of(node, role); !st.Healthy() {
				bad = append(bad, fmt.Sprintf("%s on %s is %s", role, nodeWords(node), st))
			}
		}
	}
	return bad, all
}

var probeNodes = stepID{"nodes", "list the nodes"}

var opStatus = Operation{
	Name: "status", Also: "health healthy check ok state", Family: familyRoles, Effect: always(Read),
	Summary: "show the roles of every node and whether they run",
	Listing: Listing{Topic: TopicCheck, Rank: 10, Text: "which roles are running"},
	Example: "status @prod",
	Flags:   []Flag{{Name: "all", Help: "include roles that no node has"}},
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		args := []string{"status"}
		if r.Has("all") {
			args = append(args, "--all")
		}
		return readPlan(r, c.probe(probeRoles, args...), c.probeNodes()), nil
	},
	Judge: judgeStatus,
}

var opNodes = Operation{
	Name: "nodes", Shell: []string{"node list"}, Family: familyRoles, Effect: always(Read),
	Summary: "list the nodes and their roles",
	Listing: Listing{Topic: TopicCheck, Rank: 50, Text: "nodes and their roles"},
	Example: "nodes @prod",
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		return readPlan(r, c.probe(probeNodes, "node", "list")), nil
	},
	Judge: func(_ Request, c Cluster, _ Plan, rs Results) Verdict {
		nodes, err := nodeListIn(rs, probeNodes)
		rows := [][]string{{"NODE", "CORE", "ROLES"}}
		core := 0
		for _, n := range nodes {
			mark := ""
			if slices.Contains(n.Roles, "primary") {
				mark = "core"
				core++
			}
			rows = append(rows, []string{n.IP, mark, orNoneRoles(n.Roles)})
		}
		v := Verdict{Outcome: Succeeded, Summary: count(len(nodes), "node") + ".", Report: table(rows), Table: rows, Whole: true}
		switch {
		case err != nil:
			return partRead(err, count(len(nodes), "node"), v)
		case core != 1: // perhaps the core's line is missing
			v.Concern = true
			v.Summary = fmt.Sprintf("%s, %d of them with the role primary: normally only one has it.", count(len(nodes), "node"), core)
		}
		return v
	},
}

var opVersion = Operation{
	Name: "version", Shell: []string{"node version"}, Family: familyRoles, Effect: always(Read),
	Summary: "show the version of kato on the core",
	Listing: Listing{Topic: TopicCheck, Rank: 90, Text: "the version of kato"},
	Example: "version @prod",
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		return readPlan(r, c.probe(probeVersion, "version")), nil
	},
	Judge: func(_ Request, c Cluster, _ Plan, rs Results) Verdict {
		v, err := readPart(rs, probeVersion, kato.ReadVersion)
		if err != nil && v != "" {
			return partRead(err, v, Verdict{Report: v + "\n"})
		}
		if err != nil {
			return nothingRead(findingOf(Stop, err))
		}
		g := c.Generation
		if g == "" {
			g = generationOf(v)
		}
		if g == "" {
			return Verdict{Outcome: Succeeded, Whole: true, Concern: true, Summary: "kato " + v + ", a version that alsbot doesn't know.",
				Next: fixGeneration}
		}
		return Verdict{Outcome: Succeeded, Whole: true, Summary: "kato " + v + ", which behaves as " + string(g) + ".", Data: Data{Version: v}}
	},
}

// onlyMoving reports whether all roles that do not run are starting or stopping.
func onlyMoving(status kato.Status) bool {
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			if st := status.Of(node, role); !st.Healthy() && !st.Moving() {
				return false
			}
		}
	}
	return true
}
