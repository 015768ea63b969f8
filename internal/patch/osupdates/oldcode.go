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

// This file restarts the services that still run files which an update replaced (old code), and reports the old code that remains.

// restartLimit is the time limit of the restarts on a node. It is long enough for a database to stop and to start.
const restartLimit = 30 * time.Minute

var stepRestart = model.StepID{Key: "os-restart", Label: "restart the services that run old code"}

// choosesPackages reports whether a request is about some packages only.
func choosesPackages(r model.Request, c model.Cluster) bool {
	return len(r.Args) > 0 || c.Like != nil
}

// limitsOf says which services `os patch` may restart on the named node, and which packages may cause its reboot. installed contains
// what the node gets. A request for all updates or all security updates is limited only by os.never_restart and os.exclude.
// A request such as `os patch curl` acts only on the files of the packages that it names or installs, and of the packages that the
// runs before a retry were to install.
func limitsOf(r model.Request, c model.Cluster, name string, installed []apt.Package) apt.Limits {
	limits := apt.Limits{Never: roll.NeverRestarted(c, name), Exclude: exclusionsOf(c, name)}
	if !choosesPackages(r, c) {
		return limits
	}

	for _, p := range installed {
		limits.Only = append(limits.Only, p.Name)
	}

	if len(installed) == 0 { // The turn finishes what an earlier run of the same command installed.
		if r.NamesPackages() { // With a CVE ID and nothing else, all old code counts.
			limits.Only = slices.Clone(r.Args)
		}
		for _, attempted := range c.History.Attempted {
			limits.Only = append(limits.Only, attempted.Name)
		}
		limits.Only = append(limits.Only, provedNames(c)...)
	}

	slices.Sort(limits.Only)
	limits.Only = slices.Compact(limits.Only)
	return limits
}

// provedNames returns the packages of the run that --like names.
func provedNames(c model.Cluster) (names []string) {
	if c.Like == nil {
		return nil
	}
	for _, proved := range c.Like.Releases {
		for _, software := range proved {
			names = append(names, software.Name)
		}
	}
	return names
}

// restartSteps returns the last step of patching a plain host, which restarts the services that still run replaced files.
// After a reboot, the step finds nothing to restart. ALS nodes get no such step.
func restartSteps(c model.Cluster, name string, limits apt.Limits) []model.Step {
	if !c.IsHosts() {
		return nil
	}

	// While the host awaits a repair, the services that didn't come back from an earlier restart are remembered.
	limits.Afresh = !awaitsRepair(c, name)
	restart := stepRestart.Step(c.StepNode(name), apt.RestartCommand(limits)).WithLimit(restartLimit)
	// A service that wouldn't start again is left out of the restart.
	restart.Guard = turn.ExemptsUnits
	return []model.Step{restart}
}

// IsRestart reports whether a step restarts the services that run old code. The step needn't be sent if the node just said, in its
// answer about a reboot, that there are no such services: see apt.HasNothingToRestart.
func IsRestart(s model.Step) bool { return s.Key == stepRestart.Key }

// awaitsRepair reports whether a run left the named node drained or unfinished, and nobody acknowledged that.
func awaitsRepair(c model.Cluster, name string) bool {
	return slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool {
		isUnattended := !item.Acknowledged && !item.AtWork
		return item.Node == c.StepNode(name) && item.OutOfService() && isUnattended
	})
}

// finishesEarlierUpdates reports whether a request may restart or reboot a node for updates that were installed before the request.
// A request that chooses packages may do that only if an earlier run of the same command left work there.
func finishesEarlierUpdates(r model.Request, c model.Cluster, n node) bool {
	return !choosesPackages(r, c) || len(roll.PendingWork(c, n.listedName).Items) > 0
}

// dueForRestart returns the nodes on which services still run files that an earlier update replaced, and on which the request may
// restart them. Such a node has work even if it gets no package.
func dueForRestart(r model.Request, c model.Cluster, nodes []node) (names []string) {
	for _, n := range nodes {
		if finishesEarlierUpdates(r, c, n) && len(n.restartable()) > 0 {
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

// stopIfDown stops a plan that would put a node back in service, although a service didn't come back from its restart in an earlier run.
// A node that gets packages (n.Plan) stops nothing, because the packages may repair it.
func stopIfDown(p *model.Plan, c model.Cluster, nodes []node) {
	for _, n := range nodes {
		isStillBroken := len(n.OldCode.Down) > 0 && awaitsRepair(c, n.listedName)
		if isStillBroken && len(n.Plan) == 0 {
			clause, fix := notBack(c, n.OldCode.Down, n.name())
			p.Findings.StopAt(n.listedName, clause, fix.And(model.Advise("Then type %s.", model.Typed("retry "+c.Run))))
		}
	}
}

// notBack says that services on a node don't run after their restart, and offers to restart the first of them again.
func notBack(c model.Cluster, services []string, nodeName string) (clause string, fix model.Advice) {
	subject := "The " + agree(services, "service ", "services ") + series(services)
	clause = subject + " didn't come back on " + nodeName + " after " + agree(services, "its", "their") + " restart"
	return clause, roll.OfferRestart(c, services[0]+".service", nodeName)
}

// restartRule tells approvers by which rule services restart. A list of the services exists only after the installation.
func restartRule(r model.Request, c model.Cluster) string {
	switch {
	case !c.IsHosts():
		return "Packages may restart their own services. alsbot only reports the others."
	case choosesPackages(r, c):
		return "Services that use the updated files restart" + exceptions(c) + "."
	}
	return "Services that run old code restart" + exceptions(c) + "."
}

// exceptions names the patterns of os.never_restart that apply to all nodes, as the end of a sentence. It returns "" if there are none.
func exceptions(c model.Cluster) string {
	if len(c.OS.NeverRestart) == 0 {
		return ""
	}
	return ", except " + series(c.OS.NeverRestart)
}

// restartedNodes returns the nodes on which a plan restarts services. OldCode.Restarted of each node lists all services that restarted
// there, whether through alsbot, a package or systemd.
func restartedNodes(c model.Cluster, p model.Plan, rs model.Results) []node {
	nodes := readNodes(c, rs, stepRestart, restartsOf(p))
	compared := roll.Restarted(rs)
	for i := range nodes {
		old := &nodes[i].OldCode
		old.Restarted = prose.Unique(append(old.Restarted, compared[nodes[i].listedName]...))
	}
	return nodes
}

// restartResult says which services a run restarted; "" if none. Hosts with the same services share a clause. If there are many such
// groups, the sentence only names the hosts, and restartList gives the details.
func restartResult(c model.Cluster, p model.Plan, rs model.Results) string {
	var byServices groups
	var nodeNames, clauses []string
	services := map[string][]string{}
	for _, n := range restartedNodes(c, p, rs) {
		if restarted := n.OldCode.Restarted; len(restarted) > 0 {
			key := strings.Join(slices.Sorted(slices.Values(restarted)), " ")
			byServices.add(key, n.name())
			services[key] = restarted
			nodeNames = append(nodeNames, n.name())
		}
	}

	if len(nodeNames) == 0 {
		return ""
	}
	if len(byServices.texts) > maxRestartGroups {
		return "Restarted services on " + prose.NameOrCount(nodeNames, "node") + ". "
	}

	for _, key := range byServices.texts {
		clauses = append(clauses, series(services[key])+" on "+prose.NameOrCount(byServices.nodes[key], "node"))
	}

	return "Restarted " + strings.Join(clauses, ", and ") + ". "
}

// maxRestartGroups is how many groups of hosts a sentence about restarts names.
const maxRestartGroups = 2

// restartList returns a section that names each restarted service with its nodes. It returns "" if the sentence of restartResult is
// enough, because all nodes restarted the same few services.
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
	const maxServicesInSentence = 3
	if len(restarted.texts) <= maxServicesInSentence && !differ {
		return ""
	}

	// With a total above the number of nodes, the section names the nodes of every service.
	return restarted.section("Restarted", len(nodes)+1)
}

// whyNotRestarted says for each class of old code on a plain host why alsbot doesn't restart it.
var whyNotRestarted = map[apt.Class]string{
	apt.NeedsReboot:  "only a reboot is safe",
	apt.NeverRestart: "os.never_restart forbids the restart",
	apt.OfExcluded:   "os.exclude names the package",
	apt.Own:          "alsbot doesn't restart itself",
	apt.Job:          "a restart would repeat a job",
	apt.OfUser:       "alsbot restarts no service of a user's systemd",
	apt.Unowned:      "no service owns the process",
	apt.Unmanaged:    "without systemd, alsbot restarts nothing",
}

// whyOld says, as a clause, why alsbot leaves a class of old code running; "" for the class that it restarts.
func whyOld(c model.Cluster, class apt.Class) string {
	if !c.IsHosts() {
		return "alsbot restarts no services on ALS nodes"
	}
	return whyNotRestarted[class]
}

// runsOldCode reports whether a process on the node still runs a file that an update replaced.
func runsOldCode(n node) bool { return len(n.OldCode.Stale) > 0 }

// oldCodeClauses returns sentences about the services that still run files which an update replaced (old code). They also say on which
// nodes that is unknown, and which services didn't come back from a restart.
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
		reasons = prose.Unique(reasons)
		// The reason is "" for a service that alsbot can restart.
		if len(reasons) == 1 && reasons[0] != "" {
			clause += ": " + reasons[0]
		}
		clauses = append(clauses, clause)
	}

	isOldCodeUnknown := func(n node) bool { return n.OldCode.Unknown != "" }
	if i := slices.IndexFunc(nodes, isOldCodeUnknown); i >= 0 {
		nodeNames := prose.NameOrCount(namesOf(nodes, isOldCodeUnknown), "node")
		clauses = append(clauses, "It is unknown whether old code runs on "+nodeNames+": "+nodes[i].OldCode.Unknown)
	}

	if i := slices.IndexFunc(nodes, func(n node) bool { return len(n.OldCode.Down) > 0 }); i >= 0 {
		clause, _ := notBack(c, nodes[i].OldCode.Down, nodes[i].name())
		clauses = append(clauses, clause)
	}

	return clauses
}

// oldCodeAdvice offers `os patch` if that would restart a service which still runs replaced files on one of the nodes. A restart that
// is known to fail doesn't count.
func oldCodeAdvice(r model.Request, c model.Cluster, nodes []node) model.Advice {
	for _, n := range nodes {
		n.restartRisks = slices.Concat(n.restartRisks, n.failedRestartRisks(c)) // n is a copy.
		if len(n.restartable()) > 0 {
			return model.OfferTo("run the new code", c.ScheduleOr(command(r, c, "os", "patch")))
		}
	}
	return model.Advice{}
}

// oldCodeList returns a section that lists what runs old code, with the reason why alsbot leaves it running. The processes of logins and
// containers are only counted, because they cause no restart and no reboot.
func oldCodeList(c model.Cluster, nodes []node) string {
	var old groups
	for _, n := range nodes {
		for _, s := range n.OldCode.Stale {
			text := s.Name + ": " + whyOld(c, s.Class)
			old.add(strings.TrimSuffix(text, ": "), n.name()) // A restartable service has no reason.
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

// remarkOnOldCode reports the services that a run restarted, and what still runs old code. It leaves out the old code if the run stopped:
// such a run has a more urgent result, and the records of the machines contain the rest.
func remarkOnOldCode(v *model.Verdict, r model.Request, c model.Cluster, p model.Plan, rs model.Results, after []node) {
	v.Report += restartList(c, p, rs)
	if _, stopped := roll.StoppedAt(p, rs); !stopped {
		next := oldCodeAdvice(r, c, withoutTriedRestarts(r, c, p, after)).And(userRestart(after))
		for _, clause := range oldCodeClauses(c, after) {
			v.AddRemark(clause, next)
			next = model.Advice{} // Only the first remark has the advice.
		}

		if slices.ContainsFunc(after, runsOldCode) {
			v.Report += oldCodeList(c, after)
		}
	}

	v.Report = strings.TrimPrefix(v.Report, "\n")
}

// withoutTriedRestarts returns the nodes on which a run didn't try to restart all services that run replaced files. Only there would
// another `os patch` help. After a request such as `os patch curl`, that is all nodes, because it restarts only the users of curl.
func withoutTriedRestarts(r model.Request, c model.Cluster, p model.Plan, nodes []node) (untried []node) {
	if choosesPackages(r, c) {
		return nodes
	}

	tried := restartsOf(p)
	for _, n := range nodes {
		if !slices.Contains(tried, n.listedName) {
			untried = append(untried, n)
		}
	}
	return untried
}

// FindingOldCode is the key of the warning about old code in a plan that has nothing to do.
const FindingOldCode = "os-old-code"

// warnOfOldCode reports the services that still run replaced files, in a plan of `os patch` that has nothing to do. It also reports the
// reboots that are due, because a node whose updates were all dropped gets no restarts and no reboot.
func warnOfOldCode(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	clauses := oldCodeClauses(c, nodes)
	fix := oldCodeAdvice(r, c, nodes)
	if clause, reboot := missedReboots(r, c, *p, nodes); clause != "" {
		clauses = append(clauses, clause)
		fix = fix.Or(reboot)
	}
	if len(clauses) == 0 {
		return
	}

	// The answer to such a plan shows only one warning, unless updates are waiting. If there is a warning already, the text is appended
	// to the reason why there is nothing to do.
	text := strings.Join(clauses, ". ")
	if len(p.Warnings()) > 0 && !skipped.Waits(*p) {
		p.Nothing += ". " + text
		return
	}
	p.Findings.Add(model.Finding{Level: model.Warn, Key: FindingOldCode, Volatile: true, Text: text, Fix: fix})
}
