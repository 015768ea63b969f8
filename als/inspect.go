package als

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/als/kato"
)

// Details of roles and processes, and kato's own health tests.

var opRoles = reading(Operation{
	Name: "roles", Shell: []string{"role info"}, Summary: "show which processes make up a role",
	Example: "roles mysql @prod",
	Params:  []Param{{Name: "ROLE", Kind: KindRole, Optional: true, Many: true, Help: "roles; without any, all of them"}},
}, func(r Request) []string { return append([]string{"role", "info"}, r.Args...) })

var probeProcesses = runKato.of("processes", " processes")

var opProcesses = withNodes(reading(Operation{
	Name: "processes", Shell: []string{"process list"}, Summary: "show the processes of every node, or of one, and whether they run",
	Example: "processes --node 10.0.0.12 @prod",
	Flags:   nodeFlag("this node only"),
	Judge:   judgeProcesses,
}, func(r Request) []string {
	if r.Has(flagNode) {
		return withNode(r, "process", "list")
	}
	return []string{"process", "list", "--cluster"}
}))

// withNodes adds the list of nodes to a look at the whole cluster.
func withNodes(op Operation) Operation {
	plan := op.Plan
	op.Plan = func(r Request, c Cluster, rs Results) (Plan, error) {
		p, err := plan(r, c, rs)
		if !r.Has(flagNode) {
			p.Steps = append(p.Steps, c.probeNodes())
		}
		return p, err
	}
	return op
}

func judgeProcesses(r Request, c Cluster, p Plan, rs Results) Verdict {
	s, err := processesIn(rs, probeProcesses)
	if len(c.Nodes) == 0 { // without a survey
		c.Nodes, _ = whole(nodeListIn(rs, probeNodes))
	}
	s = c.oneStatus(s)
	if err == nil {
		err = missingInStatus(p, rs, s, false)
	}
	if ip := r.Flag(flagNode); err == nil && ip != "" && s[""] == nil && (len(s) > 1 || s[ip] == nil) {
		err = fmt.Errorf("alsbot asked kato for %s, but got %s", ip, list(s.Nodes("")))
	}
	rows := [][]string{{"NODE", "PROCESS", "STATE"}}
	var bad []string
	total, down := 0, 0
	for _, node := range s.Nodes("") {
		name := node
		if name == "" {
			name = r.Flag(flagNode)
		}
		where := nodeWords(name)
		alike := map[kato.Condition][]string{}
		for _, process := range s.Roles(node) {
			total++
			st := s.Of(node, process)
			rows = append(rows, []string{where, process, string(st)})
			if !st.Healthy() {
				down++
				alike[st] = append(alike[st], process)
			}
		}
		for _, st := range slices.Sorted(maps.Keys(alike)) {
			bad = append(bad, fmt.Sprintf("%s on %s %s %s", list(alike[st]), where, be(len(alike[st])), st))
		}
	}
	v := Verdict{Outcome: Succeeded, Report: table(rows), Table: rows, Whole: true,
		Summary: "All " + count(total, "process") + " are running."}
	if total == 1 {
		v.Summary = "The only process is running."
	}
	if err != nil {
		return partRead(err, readWords(s, "process"), v)
	}
	if len(bad) > 0 {
		v.Concern = true
		v.Summary = fmt.Sprintf("%d of %s %sn't running: %s.", down, count(total, "process"), be(down), strings.Join(bad, "; "))
		v.Next = Advise("To start a process, start its role. To find its role, type %s.", c.command("roles"))
	}
	return v
}

var opInfo = reading(Operation{
	Name: "info", Summary: "show a node's roles, the roles it could have, and the cluster's endpoint",
	Example: "info --node 10.0.0.12 @prod",
	Flags:   nodeFlag("this node; without it, the core"),
}, func(r Request) []string { return withNode(r, "info") })

var opInspect = reading(Operation{
	Name: "inspect", Summary: "run kato's health tests on the core",
	Example: "inspect @prod",
	Judge:   judgeInspect,
}, func(Request) []string { return []string{"inspect"} })

// judgeInspect counts the tests by their lines, and holds that against kato's
// own count. kato's exit status says only whether a test failed, and in old
// versions not even that.
func judgeInspect(_ Request, _ Cluster, _ Plan, rs Results) Verdict {
	in, err := readPart(rs, stepID{rs[0].Key, rs[0].Step}, kato.ReadTests)
	if rs[0].Trouble == "" && rs[0].Exit == 1 && !missingKato(rs[0]) && !rs[0].Cut && len(in.Failed) > 0 { // this is what the status means
		in, err = kato.ReadTests(rs[0].Output)
	}
	if shown, only := shownAsItIs(rs[0]); err != nil && len(in.Rows) == 0 && only {
		return shown
	}
	v := Verdict{Outcome: Succeeded, Report: table(in.Rows), Summary: fmt.Sprintf("All %d tests passed.", in.Passed)}
	switch {
	case err != nil:
		return partRead(err, fmt.Sprintf("%s, %d of them failed", count(in.Passed+len(in.Failed), "test"), len(in.Failed)), v)
	case len(in.Failed) > 0:
		v.Concern, v.Next = true, Advise("Read the output of this run for the reasons.")
		v.Summary = fmt.Sprintf("%d of %d tests failed: %s.", len(in.Failed), in.Passed+len(in.Failed), list(in.Failed))
	}
	v.Report = ""
	return v
}
