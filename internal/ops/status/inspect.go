package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file contains the commands that show details of roles, processes and nodes, and the command that runs kato's own health tests.

var (
	stepRoleInfo = probe.KatoStepID("roles")
	stepInfo     = probe.KatoStepID("info")
	stepInspect  = probe.KatoStepID("inspect")
	stepUptime   = model.StepID{Key: "uptime", Label: "ask how long the node has been up"}
)

// Roles is `roles`, which shows the processes of each role.
var Roles = model.Operation{
	Name: "roles", Family: family, Effect: model.FixedEffect(model.Read),
	Shell:   []string{"role info"},
	Summary: "show which processes make up a role",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 70, Text: "the processes of a role"},
	Example: "roles mysql @prod",
	Params: []model.Param{{Name: "ROLE", Kind: model.KindRole, Optional: true, Many: true,
		Help: "the roles to show; default: all roles"}},
	Plan:  probe.PlanKatoRead(stepRoleInfo, func(r model.Request) []string { return append([]string{"role", "info"}, r.Args...) }),
	Judge: probe.JudgeAnswer(stepRoleInfo, probe.ShowAnswer),
}

// Processes is `processes`, which shows whether each process of each node runs.
var Processes = model.Operation{
	Name: "processes", Family: family, Effect: model.FixedEffect(model.Read),
	Shell:   []string{"process list"},
	Summary: "show each node's processes, and whether they are running",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 60, Text: "which processes are running"},
	Example: "processes --node 10.0.0.12 @prod",
	Flags:   model.NodeFlag("only this node"),
	Plan:    planProcesses,
	Judge:   judgeProcesses,
}

// planProcesses plans to read kato's list of processes. For the whole cluster, it also reads the list of nodes, so that the verdict
// notices a node that kato leaves out.
func planProcesses(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	if r.Has(model.FlagNode) {
		return model.NewReadPlan(r, probe.Kato(c, probe.ProcessesID, r.WithNode("process", "list")...)), nil
	}
	return model.NewReadPlan(r, probe.Kato(c, probe.ProcessesID, "process", "list", "--cluster"), probe.Nodes(c)), nil
}

// judgeProcesses shows the state of each process, and names those that aren't running. If kato's answer is incomplete, or is about
// other nodes than requested, the verdict says so and shows what was read.
func judgeProcesses(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	if _, ok := rs.Of(probe.ProcessesID, ""); !ok {
		return probe.NoAnswer()
	}

	requestedNode := r.Flag(model.FlagNode)
	processes, err := readProcesses(c, p, rs, requestedNode)

	rows := [][]string{{"NODE", "PROCESS", "STATE"}}
	var problems []string
	total, down := 0, 0
	for _, node := range processes.Nodes("") {
		nodeName := model.NodeName(cmp.Or(node, requestedNode))
		unhealthy := map[kato.Condition][]string{}
		for _, process := range processes.Roles(node) {
			total++
			condition := processes.Of(node, process)
			rows = append(rows, []string{nodeName, process, string(condition)})
			if !condition.Healthy() {
				down++
				unhealthy[condition] = append(unhealthy[condition], process)
			}
		}

		for _, condition := range slices.Sorted(maps.Keys(unhealthy)) {
			names := unhealthy[condition]
			problems = append(problems, fmt.Sprintf("%s on %s %s %s", prose.List(names), nodeName, prose.IsOrAre(len(names)), condition))
		}
	}

	v := model.Verdict{Outcome: model.Succeeded, Report: prose.Table(rows), Table: rows, Whole: true,
		Summary: "All " + prose.Count(total, "process") + " are running."}
	if total == 1 {
		v.Summary = "The only process is running."
	}
	if err != nil {
		return probe.PartialVerdict(err, runningCount(processes, "process"), v)
	}

	if len(problems) > 0 {
		v.Concern = true
		v.Summary = fmt.Sprintf("%d of %s %sn't running: %s.",
			down, prose.Count(total, "process"), prose.IsOrAre(down), strings.Join(problems, "; "))
		v.Next = model.Advise("To start a process, start its role. To find its role, type %s.", c.Command("roles"))
	}

	return v
}

// readProcesses returns the state of each process in the answer of `kato process list`. It uses kato.Status, with processes in the place of
// roles. requestedNode is the value of --node, or "". With an error, it still returns the part that was read, for display.
func readProcesses(c model.Cluster, p model.Plan, rs model.Results, requestedNode string) (kato.Status, error) {
	if len(c.Nodes) == 0 { // The nodes weren't looked up before this operation, so they come from the plan's own step.
		c.Nodes, _ = probe.IfComplete(probe.NodeListIn(rs, probe.NodesID))
	}

	processes, err := probe.ProcessesIn(rs, probe.ProcessesID)
	processes = probe.WithCanonicalNames(c, processes)
	if err != nil {
		return processes, err
	}

	const checkRolesToo = false
	if err := missingInStatus(p, rs, processes, checkRolesToo); err != nil {
		return processes, err
	}

	// The answer must be about the requested node alone. If kato named no node in it, the processes have the key "", and are accepted.
	namesNodes := processes[""] == nil
	isAboutOtherNodes := len(processes) > 1 || processes[requestedNode] == nil
	if requestedNode != "" && namesNodes && isAboutOtherNodes {
		return processes, fmt.Errorf("alsbot asked kato for %s, but got %s", requestedNode, prose.List(processes.Nodes("")))
	}

	return processes, nil
}

// Info is `info`, which shows what `kato info` says about a node.
var Info = model.Operation{
	Name: "info", Family: family, Effect: model.FixedEffect(model.Read),
	Summary: "show a node's current and available roles, and the cluster's endpoint",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 80, Text: "a node's roles and endpoint"},
	Example: "info --node 10.0.0.12 @prod",
	Flags:   model.NodeFlag("the node; default: the core"),
	Plan:    probe.PlanKatoRead(stepInfo, func(r model.Request) []string { return r.WithNode("info") }),
	Judge:   probe.JudgeAnswer(stepInfo, probe.ShowAnswer),
}

// Uptime is `uptime`, which shows the uptime and load of every node.
var Uptime = model.Operation{
	Name: "uptime", Family: family, Effect: model.FixedEffect(model.Read), Survey: true,
	Summary:     "show how long each node has been up, and its load",
	Listing:     model.HelpListing{Topic: model.TopicCheck, Rank: 100, Text: "uptime and load of each node"},
	Overridable: true,
	Kinds:       model.OnBoth,
	Example:     "uptime @prod",
	Plan:        probe.PlanOnEveryNode(stepUptime, func(model.Cluster) []string { return []string{"uptime"} }),
	Judge:       probe.JudgeEveryNode(stepUptime, uptimeRow, ""),
}

// uptimeRow returns what the command uptime prints after the word "up". Any uptime counts as healthy.
func uptimeRow(output []byte) (text string, healthy bool) {
	line := printed.Printable(strings.Join(printed.Lines(output), " "), 200)
	_, uptime, _ := strings.Cut(line, " up ")
	return uptime, true
}

// Inspect is `inspect`, which runs kato's health tests on the core.
var Inspect = model.Operation{
	Name: "inspect", Family: family, Effect: model.FixedEffect(model.Read),
	Summary: "run kato's health tests on the core",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 110, Text: "run kato's health tests"},
	Example: "inspect @prod",
	Plan:    probe.PlanKatoRead(stepInspect, func(model.Request) []string { return []string{"inspect"} }),
	Judge:   probe.JudgeAnswer(stepInspect, judgeInspect),
}

// judgeInspect says how many of the health tests of `kato inspect` passed, and names those that failed. It counts the tests by their lines,
// and compares that with kato's own count. kato's exit status says only whether a test failed, and in old versions not even that.
func judgeInspect(answer model.Result) model.Verdict {
	tests, err := probe.ReadAnswer(answer, answer.Step, kato.ReadTests)

	// Status 1 only says that a test failed, so the answer is still valid.
	isComplete := answer.Trouble == "" && !answer.Cut && !failure.MissingKato(answer)
	reportsFailedTests := answer.Exit == 1 && len(tests.Failed) > 0
	if isComplete && reportsFailedTests {
		tests, err = kato.ReadTests(answer.Output)
	}

	// If the layout is unknown and no test was recognized, people get kato's output as it is.
	if err != nil && len(tests.Rows) == 0 {
		if v, isShowable := probe.ShownAsItIs(answer); isShowable {
			return v
		}
	}

	v := model.Verdict{Outcome: model.Succeeded, Report: prose.Table(tests.Rows), Summary: fmt.Sprintf("All %d tests passed.", tests.Passed)}
	switch {
	case err != nil:
		read := fmt.Sprintf("%s, %d of them failed", prose.Count(tests.Passed+len(tests.Failed), "test"), len(tests.Failed))
		return probe.PartialVerdict(err, read, v)
	case len(tests.Failed) > 0:
		v.Concern = true
		v.Next = model.Advise("Read the output of this run for the reasons.")
		v.Summary = fmt.Sprintf("%d of %d tests failed: %s.", len(tests.Failed), tests.Passed+len(tests.Failed), prose.List(tests.Failed))
	}

	v.Report = "" // The table is shown only for an answer that was read in part.
	return v
}
