package osupdates

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/text/prose"
)

// This file restarts the services that still run files which an update has replaced, and reports what remains.

// restartLimit leaves a database the time to stop and to start.
const restartLimit = 30 * time.Minute

var stepRestart = model.StepID{Key: "os-restart", Label: "restart the services that run old code"}

// choosesPackages reports whether a request is about some packages only.
func choosesPackages(r model.Request, c model.Cluster) bool {
	return len(r.Args) > 0 || c.Like != nil
}

// limitsOf returns what a turn that installs some packages may act on. A request that chooses packages acts only on the files of
// the packages that it names or installs, and of those that the runs before a retry were to install.
func limitsOf(r model.Request, c model.Cluster, name string, installed []apt.Package) apt.Limits {
	limits := apt.Limits{Never: roll.NeverRestarted(c, name), Exclude: exclusionsOf(c, name)}
	if !choosesPackages(r, c) {
		return limits
	}

	for _, p := range installed {
		limits.Only = append(limits.Only, p.Name)
	}

	if len(installed) == 0 { // The turn finishes what an earlier run of the same command has installed.
		if r.NamesPackages() { // With a CVE ID and nothing else, all old code counts.
			limits.Only = slices.Clone(r.Args)
		}
		for _, one := range c.History.Attempted {
			limits.Only = append(limits.Only, one.Name)
		}
		limits.Only = append(limits.Only, provedNames(c)...)
	}

	limits.Only = slices.Compact(slices.Sorted(slices.Values(limits.Only)))
	return limits
}

// provedNames returns the packages of the run that --like names.
func provedNames(c model.Cluster) (names []string) {
	if c.Like == nil {
		return nil
	}
	for _, proved := range c.Like.Releases {
		for _, one := range proved {
			names = append(names, one.Name)
		}
	}
	return names
}

// restartSteps returns the steps that end the work on a node. After a reboot they find nothing to restart.
func restartSteps(c model.Cluster, name string, limits apt.Limits) []model.Step {
	if !c.IsHosts() {
		return nil
	}
	limits.Afresh = !awaitsRepair(c, name)
	restart := stepRestart.Step(c.StepNode(name), apt.RestartCommand(limits)).WithLimit(restartLimit)
	restart.Guard = turn.ExemptsUnits
	return []model.Step{restart}
}

// IsRestart reports whether a step restarts the services that run old code. It needn't be sent if the node has just said, in its
// answer about a reboot, that there are none: see apt.HasNothingToRestart.
func IsRestart(s model.Step) bool { return s.Key == stepRestart.Key }

// awaitsRepair reports whether a run has left a node drained or unfinished, and nobody has accepted that.
func awaitsRepair(c model.Cluster, name string) bool {
	return slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool {
		return item.Node == c.StepNode(name) && item.OutOfService() && !item.Acknowledged && !item.AtWork
	})
}

// finishes reports whether a request may finish on a node what was installed before it. If the request chooses packages, it
// finishes only what an earlier run of the same command has left.
func finishes(r model.Request, c model.Cluster, n node) bool {
	return !choosesPackages(r, c) || len(roll.PendingWork(c, n.listedName).Items) > 0
}

// dueForRestart returns the nodes that have services to restart before anything is installed.
func dueForRestart(r model.Request, c model.Cluster, nodes []node) (names []string) {
	for _, n := range nodes {
		if finishes(r, c, n) && len(n.restartable()) > 0 {
			names = append(names, n.listedName)
		}
	}
	return names
}

// restartsOf returns the nodes on which a plan restarts services.
func restartsOf(p model.Plan) (names []string) {
	for _, s := range p.Steps {
		if s.Key == stepRestart.Key {
			names = append(names, s.Turn.Node)
		}
	}
	return names
}

// stopIfDown stops a plan that would put a node back in service, although a service hasn't come back from its restart there.
// A node that gets packages may have its turn, because they may be its repair.
func stopIfDown(p *model.Plan, c model.Cluster, nodes []node) {
	for _, n := range nodes {
		if len(n.OldCode.Down) > 0 && len(n.Plan) == 0 && awaitsRepair(c, n.listedName) {
			clause, fix := notBack(c, n.OldCode.Down, n.name())
			p.Findings.StopAt(n.listedName, clause, fix.And(model.Advise("Then type %s.", model.Typed("retry "+c.Run))))
		}
	}
}

// notBack says that services don't run after their restart.
func notBack(c model.Cluster, services []string, node string) (clause string, fix model.Advice) {
	return "The " + agree(services, "service ", "services ") + series(services) + " didn't come back on " + node +
			" after " + agree(services, "its", "their") + " restart",
		roll.OfferRestart(c, services[0]+".service", node)
}

// restartRule is what approvers read about restarts. The list of services exists only after the installation.
func restartRule(r model.Request, c model.Cluster) string {
	switch {
	case !c.IsHosts():
		return "Packages may restart their own services. alsbot only reports the others."
	case choosesPackages(r, c):
		return "Services that use the updated files restart" + exceptions(c) + "."
	}
	return "Services that run old code restart" + exceptions(c) + "."
}

// exceptions names the patterns of os.never_restart that hold on all nodes, as the end of a sentence.
func exceptions(c model.Cluster) string {
	if len(c.OS.NeverRestart) == 0 {
		return ""
	}
	return ", except " + series(c.OS.NeverRestart)
}

// restartedNodes returns the nodes with all services that have restarted there, through alsbot, a package or systemd.
func restartedNodes(c model.Cluster, p model.Plan, rs model.Results) []node {
	nodes := readNodes(c, rs, stepRestart, restartsOf(p))
	compared := roll.Restarted(rs)
	for i := range nodes {
		old := &nodes[i].OldCode
		old.Restarted = prose.Unique(append(old.Restarted, compared[nodes[i].listedName]...))
	}
	return nodes
}

// restartResult says which services a run has restarted; "" if none. Hosts with the same services share a clause, and restartList
// has the details if there are many such groups.
func restartResult(c model.Cluster, p model.Plan, rs model.Results) string {
	var alike groups
	var on, clauses []string
	services := map[string][]string{}
	for _, n := range restartedNodes(c, p, rs) {
		if restarted := n.OldCode.Restarted; len(restarted) > 0 {
			key := strings.Join(slices.Sorted(slices.Values(restarted)), " ")
			alike.add(key, n.name())
			services[key] = restarted
			on = append(on, n.name())
		}
	}

	if len(on) == 0 {
		return ""
	}
	if len(alike.texts) > maxRestartGroups {
		return "Restarted services on " + prose.NameOrCount(on, "node") + ". "
	}

	for _, key := range alike.texts {
		clauses = append(clauses, series(services[key])+" on "+prose.NameOrCount(alike.nodes[key], "node"))
	}

	return "Restarted " + strings.Join(clauses, ", and ") + ". "
}

// maxRestartGroups is how many groups of hosts a sentence about restarts names.
const maxRestartGroups = 2

// restartList names each restarted service with its nodes, if the result has no room for all.
func restartList(c model.Cluster, p model.Plan, rs model.Results) string {
	nodes := restartedNodes(c, p, rs)
	var restarted groups
	for _, n := range nodes {
		for _, service := range n.OldCode.Restarted {
			restarted.add(service, n.name())
		}
	}

	differ := slices.ContainsFunc(restarted.texts, func(service string) bool {
		return !slices.Equal(restarted.nodes[service], restarted.nodes[restarted.texts[0]])
	})
	if len(restarted.texts) <= 3 && !differ {
		return ""
	}
	return restarted.section("Restarted", len(nodes)+1)
}

// whyOld says, as a clause, why alsbot leaves a class of old code running; "" for the class that it restarts.
func whyOld(c model.Cluster, class apt.Class) string {
	if !c.IsHosts() {
		return "alsbot restarts no services on ALS nodes"
	}

	return map[apt.Class]string{
		apt.NeedsReboot:  "only a reboot is safe",
		apt.NeverRestart: "os.never_restart forbids the restart",
		apt.OfExcluded:   "os.exclude names the package",
		apt.Own:          "alsbot doesn't restart itself",
		apt.Job:          "a restart would repeat a job",
		apt.OfUser:       "alsbot restarts no service of a user's systemd",
		apt.Unowned:      "no service owns the process",
		apt.Unmanaged:    "without systemd, alsbot restarts nothing",
	}[class]
}

func runsOldCode(n node) bool { return len(n.OldCode.Stale) > 0 }

// oldCodeClauses says what runs old code on some nodes, where that is unknown, and which services are down.
func oldCodeClauses(c model.Cluster, nodes []node) (clauses []string) {
	var names, reasons []string
	for _, n := range nodes {
		names = append(names, n.OldCode.Names()...)
		for _, s := range n.OldCode.Stale {
			reasons = append(reasons, whyOld(c, s.Class))
		}
	}

	if len(names) > 0 {
		clause := "Old code still runs in " + series(names) + onNodes(c, namesOf(nodes, runsOldCode))
		if reasons = prose.Unique(reasons); len(reasons) == 1 && reasons[0] != "" {
			clause += ": " + reasons[0]
		}
		clauses = append(clauses, clause)
	}

	unknown := func(n node) bool { return n.OldCode.Unknown != "" }
	if i := slices.IndexFunc(nodes, unknown); i >= 0 {
		clauses = append(clauses,
			"It is unknown whether old code runs on "+prose.NameOrCount(namesOf(nodes, unknown), "node")+": "+nodes[i].OldCode.Unknown)
	}

	if i := slices.IndexFunc(nodes, func(n node) bool { return len(n.OldCode.Down) > 0 }); i >= 0 {
		clause, _ := notBack(c, nodes[i].OldCode.Down, nodes[i].name())
		clauses = append(clauses, clause)
	}

	return clauses
}

// oldCodeAdvice offers the command that restarts services, if it has any to restart.
func oldCodeAdvice(r model.Request, c model.Cluster, nodes []node) model.Advice {
	if !slices.ContainsFunc(nodes, func(n node) bool {
		n.restartRisks = slices.Concat(n.restartRisks, n.failedRestartRisks(c))
		return len(n.restartable()) > 0
	}) {
		return model.Advice{}
	}
	return model.Offer("To run the new code, type %s.", c.ScheduleOr(command(r, c, "os", "patch")))
}

// oldCodeList lists what runs old code, with the reason why alsbot leaves it, and counts the processes that are no reason for anything.
func oldCodeList(c model.Cluster, nodes []node) string {
	var old groups
	for _, n := range nodes {
		for _, s := range n.OldCode.Stale {
			old.add(strings.TrimSuffix(s.Name+": "+whyOld(c, s.Class), ": "), n.name())
		}

		for _, service := range n.OldCode.Futile {
			old.add(service+" deletes a library of its own, so a restart didn't help and isn't repeated", n.name())
		}

		if n.OldCode.Sessions > 0 {
			old.add(processes(n.OldCode.Sessions)+" of logins and their jobs, which alsbot leaves alone", n.name())
		}
		if n.OldCode.Containers > 0 {
			old.add(processes(n.OldCode.Containers)+" in containers, which alsbot leaves alone", n.name())
		}
	}

	return old.section("Old code", len(nodes))
}

// series names a few services for a sentence, each once, and counts the rest.
func series(names []string) string { return prose.Series(prose.Unique(slices.Clone(names))) }

func processes(count int) string { return prose.Count(count, "process") }

// remarkOnOldCode reports what runs old code after a run that has gone through. A run that has stopped has a more urgent result,
// and the records of the machines have the rest.
func remarkOnOldCode(v *model.Verdict, r model.Request, c model.Cluster, p model.Plan, rs model.Results, after []node) {
	v.Report += restartList(c, p, rs)
	if _, stopped := roll.StoppedAt(p, rs); !stopped {
		untried := slices.Clone(after)
		if tried := restartsOf(p); !choosesPackages(r, c) { // A run that chooses packages restarts only what uses those.
			untried = slices.DeleteFunc(untried, func(n node) bool { return slices.Contains(tried, n.listedName) })
		}

		next := oldCodeAdvice(r, c, untried).And(userRestart(after))
		for _, clause := range oldCodeClauses(c, after) {
			v.AddRemark(clause, next)
			next = model.Advice{}
		}

		if slices.ContainsFunc(after, runsOldCode) {
			v.Report += oldCodeList(c, after)
		}
	}

	v.Report = strings.TrimPrefix(v.Report, "\n")
}

// FindingOldCode is the key of the warning about old code in a plan that has nothing to do.
const FindingOldCode = "os-old-code"

// warnOfOldCode tells of old code in a plan that has nothing to do. The answer to such a plan has room for only one warning, unless
// updates are waiting. A node whose updates were all dropped has lost its restarts and its reboot with its turn.
func warnOfOldCode(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	clauses, fix := oldCodeClauses(c, nodes), oldCodeAdvice(r, c, nodes)
	if clause, reboot := missedReboots(r, c, *p, nodes); clause != "" {
		clauses = append(clauses, clause)
		fix = fix.Or(reboot)
	}

	switch {
	case len(clauses) == 0:
	case len(p.Warnings()) > 0 && !skipped.Waits(*p):
		p.Nothing += ". " + strings.Join(clauses, ". ")
	default:
		p.Findings.Add(model.Finding{Level: model.Warn, Key: FindingOldCode, Volatile: true, Text: strings.Join(clauses, ". "), Fix: fix})
	}
}
