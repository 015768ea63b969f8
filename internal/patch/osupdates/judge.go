package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// judgePatch decides whether a run of `os patch` succeeded, and writes its report. For each node whose installation ran, it compares
// dpkg's list with the versions of the plan. It then adds remarks on everything else that the run changed or left open.
func judgePatch(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v, after := afterwards(r, c, p, rs)
	w := workOf(p)
	for _, name := range roll.LeftOut(p, rs) {
		delete(w, name)
	}

	var installed []node // installed contains the output of each installation that ran, whether it succeeded or not.
	var patched []string // patched contains the nodes whose installation succeeded.
	installations := resultsOf(rs, stepInstall)
	for _, n := range after {
		result, ran := installations[c.StepNode(n.listedName)]
		if !ran {
			continue
		}

		during := node{Output: apt.Read(result), listedName: n.listedName}
		installed = append(installed, during)
		if result.OK() {
			verifyInstalled(&v, c, w[n.listedName], during, n)
			patched = append(patched, n.listedName)
		}
	}

	allPatched := len(patched) == len(w)
	v.Account.Result = patchResult(c, p, rs, w, installed, allPatched)

	judgePurges(&v, c, p, rs, after)
	remarkOnInstalls(&v, c, w, installed)
	noteInstallations(v.Data.OS, w, installed, after)
	noteEarlier(v.Data.OS, c.History.Attempted, after)
	remarkOnOmitted(&v, r, c, p, after)
	if len(roll.Failed(p, rs)) == 0 { // The report of a failed host already names what is held back.
		remarkOnHeldBack(&v, p)
	}

	remarkOnUnkept(&v, rs, installed)
	// A run with --like installs only the versions of an earlier run, so even a complete run may leave security updates.
	if c.Like != nil && allPatched {
		remarkOnWaiting(&v, r, c, after)
	}
	if clause, fix := failedSourceClause(after); clause != "" {
		v.AddRemark(clause, fix)
	}
	if clause := unratedClause(after); clause != "" && wantsSecurityUpdates(r, c) {
		v.Account.Remarks = append(v.Account.Remarks, clause)
	}
	if text := leftOutClause(r, after); text != "" && len(patched) > 0 {
		v.AddRemark(text, model.Advice{})
	}

	rebooted := roll.Rebooted(p, rs)
	remarkOnReboots(&v, r, c, patchedOrRestarted(c, rs, after, patched), rebooted)
	if len(patched) > 0 && !c.IsHosts() {
		v.Account.Remarks = append(v.Account.Remarks, baseImageNote)
	}
	if reasons := rebootReasons(c, rs, roll.RebootedNow(p, rs)); len(reasons) > 0 {
		v.Account.Result += ". The reboot was needed for " + prose.UpToThree(reasons)
	}

	remarkOnRepeatedNeed(&v, c, rs, after, rebooted)
	remarkOnOldCode(&v, r, c, p, rs, after)
	if _, stopped := roll.StoppedAt(p, rs); !stopped { // A run that stopped has a more urgent result.
		if clause, fix := missedReboots(r, c, p, after); clause != "" {
			v.AddRemark(clause, fix)
		}
		remarkOnModules(&v, c, rs, patched)
	}

	v = conclude(v, r, c, p, rs)
	noteFailedHosts(&v, c, p, rs, after)
	offerUndoOnOtherHost(&v, c, p, rs)
	offerProof(&v, r, c)
	return v
}

// patchResult says what a run of `os patch` installed, restarted and rebooted. w contains the planned packages by node, without the
// nodes that the run left out. installed contains the output of each installation that ran. allPatched is true if the installation
// succeeded on all nodes of w.
func patchResult(c model.Cluster, p model.Plan, rs model.Results, w work, installed []node, allPatched bool) string {
	restartsAndReboots := restartResult(c, p, rs) + rebootResult(p, rs)
	nodes := prose.NameOrCount(namesOf(installed, anyNode), "node")
	packages := withoutOvertaken(w.packageNames(c), w, installed)

	changedNothing := len(installed) > 0 && !slices.ContainsFunc(installed, hasChanged)
	allLeftOut := len(w) == 0 && len(workOf(p)) > 0
	switch {
	case allPatched && changedNothing:
		return "The updates were already installed on " + nodes + ". " + restartsAndReboots
	case len(packages) > 0:
		return "Installed " + prose.NameOrCount(packages, "package") + " on " + nodes + ". " + restartsAndReboots
	case allLeftOut:
		return "Nothing was installed"
	}
	return restartsAndReboots
}

// patchedOrRestarted returns those of the nodes whose names are in patched, or on which the run restarted services with success.
func patchedOrRestarted(c model.Cluster, rs model.Results, nodes []node, patched []string) (changed []node) {
	restarts := resultsOf(rs, stepRestart)
	for _, n := range nodes {
		restart, ran := restarts[c.StepNode(n.listedName)]
		wasRestarted := ran && restart.OK()
		if wasRestarted || slices.Contains(patched, n.listedName) {
			changed = append(changed, n)
		}
	}
	return changed
}

// hasChanged reports whether the output of an installation lists a package that it changed.
func hasChanged(during node) bool { return len(during.Changed) > 0 }

// withoutOvertaken returns the package names without those of which every node already had a newer version than the planned one.
// If that leaves none, it returns all names. installed contains the output of each installation that ran.
func withoutOvertaken(names []string, w work, installed []node) []string {
	var rest []string
	for _, name := range names {
		if !isOvertaken(name, w, installed) {
			rest = append(rest, name)
		}
	}

	if len(rest) == 0 {
		return names
	}
	return rest
}

// isOvertaken reports whether every node that was to get a package already had a newer version of it. installed contains the output of
// each installation that ran.
func isOvertaken(name string, w work, installed []node) bool {
	foundNewer := false
	for _, n := range installed {
		if n.Newer[name] != "" {
			foundNewer = true
		} else if containsPackage(w[n.listedName], name) {
			return false
		}
	}
	return foundNewer
}

// judgeReboot returns the verdict of `os reboot`. It needn't verify the reboots, because the roll's step ends only with a new boot ID.
func judgeReboot(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v, after := afterwards(r, c, p, rs)
	v.Account.Result = rebootResult(p, rs)
	remarkOnRepeatedNeed(&v, c, rs, after, roll.Rebooted(p, rs))
	return conclude(v, r, c, p, rs)
}

// afterwards begins a verdict from the reading at the end of a run. It returns a successful verdict with that reading as its data, and
// the nodes as they were read.
func afterwards(r model.Request, c model.Cluster, p model.Plan, rs model.Results) (model.Verdict, []node) {
	names, _ := chosen(r, c) // An unknown node can't occur here, because the plan would have refused it.
	return beginVerdict(c, p, rs, names)
}

// beginVerdict begins the verdict of a run from what was read from the named nodes at its end. It returns a successful verdict with
// that data, and the nodes as they were read. It omits the nodes that the run left out, and may modify names.
func beginVerdict(c model.Cluster, p model.Plan, rs model.Results, names []string) (model.Verdict, []node) {
	leftOut := roll.LeftOut(p, rs)
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(leftOut, name) })

	v := model.Verdict{Outcome: model.Succeeded}
	nodes := readNodes(c, rs, stepAfter, names)
	v.Data.PackageInventory = inventoryOf(c, nodes)
	risks := roll.RisksMet(rs)
	for i := range nodes {
		nodes[i].restartRisks = risks[nodes[i].listedName].RestartRisks
	}

	// The empty name matches the result of any node.
	if _, wasRead := rs.Of(stepAfter, ""); wasRead {
		v.Data.OS = readingOf(c, nodes, rs, stepAfter)
	}
	return v, nodes
}

// conclude completes the verdict of a patch, a reboot or an undo with how far the run got through its nodes. If an apt script failed,
// the verdict fails with that script's problem.
func conclude(v model.Verdict, r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	i := slices.IndexFunc(rs, isFailedScript)
	if i < 0 {
		return roll.Conclude(v, c, p, rs)
	}

	failed := rs[i]
	name := failed.Node
	if name == model.Core {
		name = c.CoreIP()
	}

	problem := apt.Read(failed).Problems[0]
	clause, fix := explain(c, problem, model.NodeName(name))
	if problem.Kind == apt.ProblemRestart && len(problem.DownServices()) > 0 {
		clause, fix = notBack(c, problem.DownServices(), model.NodeName(name))
		roll.QuoteJournal(&v, printed.Lines(failed.Output))
	}

	// Trouble says why a command didn't end by itself. Among the failed scripts, only a download can have that.
	if failed.Trouble != "" {
		clause = "The download on " + model.NodeName(name) + " didn't finish: " + failed.Trouble
	}

	v.Outcome = model.Failed
	v.Account.Wrong = []string{clause}
	v.Next = fix
	if failed.Key != stepDownload.Key {
		return roll.Conclude(v, c, p, rs)
	}

	// All nodes download before the first node installs anything.
	v.Account.Touched = []string{"Nothing was installed on any node"}
	v.Next = fix.Specific().And(model.Advise("To try again, type %s.", model.Typed("retry "+c.Run)))
	if FailedByItself(failed) {
		v.Next = v.Next.And(roll.OfferSkip(r.Plain(), c, []string{name}))
	}

	return v.WithSummary()
}

// isFailedScript reports whether a result is a download that failed in any way, or another apt script that exited with an error.
func isFailedScript(r model.Result) bool {
	switch r.Key {
	case stepDownload.Key:
		return !r.OK() && !r.LeftOut
	case stepInstall.Key, stepIdle.Key, stepPurge.Key, stepRestart.Key, stepUndo.Key:
		return exitedWithError(r)
	}
	return false
}

// verifyInstalled fails a verdict unless a node has each planned version, or the newer version that the installation found there.
// during is the output of the installation, and after is the reading of the node at the end of the run.
func verifyInstalled(v *model.Verdict, c model.Cluster, planned []apt.Package, during, after node) {
	if unconfirmIfUnread(v, c, after) {
		return
	}

	var missing []string
	for _, p := range planned {
		current := after.Installed[p.Name]
		rightVersion := current.Version == p.Version || current.Version == during.Newer[p.Name]
		if current.State != "installed" || !rightVersion {
			missing = append(missing, p.Name+" "+p.Version)
		}
	}

	if len(missing) > 0 {
		disprove(v, c, prose.UpToThree(missing)+" "+prose.IsOrAre(len(missing))+" not installed on "+after.name())
	}
}

// unconfirmIfUnread reports whether a node's installed packages couldn't be read. In that case, it turns a successful verdict into an
// unconfirmed one.
func unconfirmIfUnread(v *model.Verdict, c model.Cluster, after node) bool {
	if after.Described {
		return false
	}

	// If the verdict already names the problem of an earlier node, that problem stays.
	if v.Outcome == model.Succeeded {
		clause, _ := after.unknown()
		v.Outcome = model.Unconfirmed
		v.Account.Wrong = []string{clause}
		v.Next = model.Offer("Check this: %s.", c.Command("os", "status"))
	}
	return true
}

// disprove fails a verdict because dpkg's list differs from the plan, as clause says. If the verdict was unconfirmed because of an
// earlier node, the failure replaces that reason.
func disprove(v *model.Verdict, c model.Cluster, clause string) {
	if v.Outcome == model.Unconfirmed {
		v.Account.Wrong = nil
	}
	v.Outcome = model.Failed
	v.Next = model.OfferTo("see what is installed", c.Command("os", "status"))
	v.Account.Wrong = append(v.Account.Wrong, clause)
}

// remarkOnInstalls reports the surprises in the output of installations: packages that something else changed, versions newer than the
// planned ones (w), and local config files that dpkg kept. The verdict's report lists each of them with its nodes.
func remarkOnInstalls(v *model.Verdict, c model.Cluster, w work, nodes []node) {
	var kept, newer, unplanned groups
	for _, n := range nodes {
		for _, file := range n.Kept {
			kept.add(file, n.name())
		}

		for _, p := range w[n.listedName] {
			if version := n.Newer[p.Name]; version != "" {
				newer.add(p.Name+" "+version, n.name())
			}
		}

		for _, name := range n.Changed {
			if !containsPackage(w[n.listedName], name) {
				unplanned.add(name, n.name())
			}
		}
	}

	remark := func(g groups, heading string) {
		if len(g.texts) > 0 {
			v.AddRemark(heading+": "+prose.UpToThree(g.texts), model.Advice{})
			// A section omits the nodes of an item that all nodes have. With a total above the number of nodes, it always names them.
			v.Report += g.section(heading, len(nodes)+1)
		}
	}

	remark(unplanned, "Something else has changed packages at the same time")
	const newerStay = "Newer versions were already installed, and stay"
	if c.Later && len(newer.texts) > 0 { // The run was planned ahead, and an urgent fix may have been installed in the meantime.
		v.Account.Remarks = append(v.Account.Remarks, newerStay+": "+prose.UpToThree(newer.texts))
	} else {
		remark(newer, newerStay)
	}

	remark(kept, "Local config files were kept. The packages' own are beside them")
	v.Report = strings.TrimPrefix(v.Report, "\n")

	if lostMarks := namesOf(nodes, func(n node) bool { return n.MarksLost }); len(lostMarks) > 0 {
		v.AddRemark("apt's auto marks couldn't be restored on "+prose.NameOrCount(lostMarks, "node"), model.Advice{})
	}
}

// remarkOnReboots reports the patched nodes that weren't rebooted, and may need a reboot. Package roll reports the nodes that alsbot
// must not reboot. The function may modify patched.
func remarkOnReboots(v *model.Verdict, r model.Request, c model.Cluster, patched []node, rebooted []string) {
	patched = slices.DeleteFunc(patched, func(n node) bool { return slices.Contains(rebooted, n.listedName) })
	if names := namesOf(patched, needsReboot); len(names) > 0 && r.Has(flagNoReboot) {
		v.AddRemark(prose.NameOrCount(names, "node")+agree(names, " needs", " need")+" a reboot", rebootAdvice(r, c, patched))
	}
	if text, fix := undecidedClause(r, c, patched); text != "" {
		v.AddRemark(text, fix)
	}
}

// remarkOnRepeatedNeed reports the nodes that ask for a reboot although the run just rebooted them. If the reason is the same as
// before, it also marks that in the verdict's data. v.Data.OS.Nodes must contain the same nodes as nodes, in the same order.
func remarkOnRepeatedNeed(v *model.Verdict, c model.Cluster, rs model.Results, nodes []node, rebooted []string) {
	var sameReason, newReason []string
	answers := rebootAnswers(rs)
	for i, n := range nodes {
		if !needsReboot(n) || !slices.Contains(rebooted, n.listedName) {
			continue
		}

		earlierReason := apt.RebootReasonOf(answers[c.StepNode(n.listedName)])
		if repeatsNeed(n, earlierReason) {
			sameReason = append(sameReason, n.name())
			v.Data.OS.Nodes[i].RebootRepeated = true
		} else {
			newReason = append(newReason, n.name())
		}
	}

	if len(sameReason) > 0 {
		asking := prose.NameOrCount(sameReason, "node") + agree(sameReason, " still asks", " still ask")
		v.AddRemark(asking+" for a reboot, and didn't get a second one",
			model.Advise("Check which kernel the boot loader starts."))
	}
	if len(newReason) > 0 {
		asking := prose.NameOrCount(newReason, "node") + agree(newReason, " asks", " ask")
		v.AddRemark(asking+" for another reboot, and didn't get a second one",
			model.OfferTo("see why", c.Command("os", "status")))
	}
}

// rebootAnswers returns each node's answer to the question whether it needs a reboot, by the node as steps name it.
func rebootAnswers(rs model.Results) map[string]model.Result {
	answers := map[string]model.Result{}
	for _, r := range rs {
		if roll.IsRebootQuestion(r) {
			answers[r.Node] = r
		}
	}
	return answers
}

// rebootReasons returns why the rebooted nodes asked for their reboots, each reason once.
func rebootReasons(c model.Cluster, rs model.Results, rebooted []string) (reasons []string) {
	answers := rebootAnswers(rs)
	for _, name := range rebooted {
		reasons = append(reasons, apt.RebootReasonOf(answers[c.StepNode(name)])...)
	}
	return prose.Unique(reasons)
}

// rebootResult says which nodes this run rebooted.
func rebootResult(p model.Plan, rs model.Results) string {
	var names []string
	for _, name := range roll.RebootedNow(p, rs) {
		names = append(names, model.NodeName(name))
	}
	if len(names) == 0 {
		return "No node was rebooted"
	}
	return "Rebooted " + prose.NameOrCount(names, "node")
}
