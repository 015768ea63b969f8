package als

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/als/kato"
)

// This file has the reads that show details of roles, processes and nodes, and the read that runs kato's own health tests.

var (
	stepRoleInfo   = katoStepID("roles")
	probeProcesses = katoStepID("processes")
	stepInfo       = katoStepID("info")
	stepInspect    = katoStepID("inspect")
	stepUptime     = stepID{"uptime", "ask how long the node has been up"}
)

var opRoles = Operation{
	Name: "roles", Family: familyRoles, Effect: always(Read),
	Shell:   []string{"role info"},
	Summary: "show which processes make up a role",
	Listing: Listing{Topic: TopicCheck, Rank: 70, Text: "the processes of a role"},
	Example: "roles mysql @prod",
	Params:  []Param{{Name: "ROLE", Kind: KindRole, Optional: true, Many: true, Help: "roles; without any, all of them"}},
	Plan:    planKatoRead(stepRoleInfo, func(r Request) []string { return append([]string{"role", "info"}, r.Args...) }),
	Judge:   judgeAnswer(stepRoleInfo, showAnswer),
}

var opProcesses = Operation{
	Name: "processes", Family: familyRoles, Effect: always(Read),
	Shell:   []string{"process list"},
	Summary: "show the processes of every node, or of one, and whether they run",
	Listing: Listing{Topic: TopicCheck, Rank: 60, Text: "which processes are running"},
	Example: "processes --node 10.0.0.12 @prod",
	Flags:   nodeFlag("this node only"),
	Plan:    planProcesses,
	Judge:   judgeProcesses,
}

// planProcesses also lists the nodes if the request is for the whole cluster, so that a node which kato leaves out is noticed.
func planProcesses(r Request, c Cluster, _ Results) (Plan, error) {
	if r.Has(flagNode) {
		return readPlan(r, c.probe(probeProcesses, withNode(r, "process", "list")...)), nil
	}
	return readPlan(r, c.probe(probeProcesses, "process", "list", "--cluster"), c.probeNodes()), nil
}

func judgeProcesses(r Request, c Cluster, p Plan, rs Results) Verdict {
	if _, ok := rs.find(probeProcesses, ""); !ok {
		return noAnswer()
	}
	s, err := processesIn(rs, probeProcesses)
	if len(c.Nodes) == 0 { // The operation has no survey, so the nodes come from the plan's own step.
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

var opInfo = Operation{
	Name: "info", Family: familyRoles, Effect: always(Read),
	Summary: "show a node's roles, the roles it could have, and the cluster's endpoint",
	Listing: Listing{Topic: TopicCheck, Rank: 80, Text: "a node's roles and endpoint"},
	Example: "info --node 10.0.0.12 @prod",
	Flags:   nodeFlag("this node; without it, the core"),
	Plan:    planKatoRead(stepInfo, func(r Request) []string { return withNode(r, "info") }),
	Judge:   judgeAnswer(stepInfo, showAnswer),
}

var opUptime = Operation{
	Name: "uptime", Family: familyRoles, Effect: always(Read), Survey: true,
	Summary:     "show how long each node has been up, and its load",
	Listing:     Listing{Topic: TopicCheck, Rank: 100, Text: "uptime and load of each node"},
	Overridable: true,
	Example:     "uptime @prod",
	Plan:        planOnEveryNode(stepUptime, func(Cluster) []string { return []string{"uptime"} }),
	Judge:       judgeEveryNode(stepUptime, uptimeRow, ""),
}

// uptimeRow returns what the command uptime prints after the time of day.
func uptimeRow(output []byte) (text string, healthy bool) {
	_, up, _ := strings.Cut(kato.Printable(strings.Join(kato.Lines(output), " "), 200), " up ")
	return up, true
}

var opInspect = Operation{
	Name: "inspect", Family: familyRoles, Effect: always(Read),
	Summary: "run kato's health tests on the core",
	Listing: Listing{Topic: TopicCheck, Rank: 110, Text: "run kato's health tests"},
	Example: "inspect @prod",
	Plan:    planKatoRead(stepInspect, func(Request) []string { return []string{"inspect"} }),
	Judge:   judgeAnswer(stepInspect, judgeInspect),
}

// judgeInspect counts the tests by their lines, and holds that against kato's
// own count. kato's exit status says only whether a test failed, and in old
// versions not even that.
func judgeInspect(answer Result) Verdict {
	in, err := readAnswer(answer, answer.Step, kato.ReadTests)
	if answer.Trouble == "" && answer.Exit == 1 && !missingKato(answer) && !answer.Cut && len(in.Failed) > 0 {
		// Status 1 only says that a test has failed, so the answer is valid.
		in, err = kato.ReadTests(answer.Output)
	}
	if shown, only := shownAsItIs(answer); err != nil && len(in.Rows) == 0 && only {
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
