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

// judgePatch compares dpkg's list of each node whose installation has run with the versions of the plan.
func judgePatch(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v, after := afterwards(r, c, p, rs)
	w := workOf(p)
	for _, name := range roll.LeftOut(p, rs) {
		delete(w, name)
	}

	var installed []node
	var patched []string
	installations := resultsOf(rs, stepInstall)
	for _, n := range after {
		result, ran := installations[c.StepNode(n.listedName)]
		if !ran {
			continue
		}
		during := node{Output: apt.Read(result), listedName: n.listedName}
		installed = append(installed, during)
		if result.OK() {
			prove(&v, c, w[n.listedName], during, n)
			patched = append(patched, n.listedName)
		}
	}

	names := w.packageNames(c)
	v.Account.Result = restartResult(c, p, rs) + rebootResult(p, rs)
	if len(installed) > 0 && len(patched) == len(w) && !slices.ContainsFunc(installed, hasChanged) {
		v.Account.Result = "The updates were already installed on " + prose.NameOrCount(namesOf(installed, anyNode), "node") + ". " +
			v.Account.Result
	} else if names = withoutOvertaken(names, w, installed); len(names) > 0 {
		v.Account.Result = "Installed " + prose.NameOrCount(names, "package") + " on " +
			prose.NameOrCount(namesOf(installed, anyNode), "node") + ". " + v.Account.Result
	} else if len(w) == 0 && len(workOf(p)) > 0 {
		v.Account.Result = "Nothing was installed"
	}

	judgePurges(&v, c, p, rs, after)
	remarkOnInstalls(&v, c, w, installed)
	noteInstallations(v.Data.OS, w, installed, after)
	noteEarlier(v.Data.OS, c.History.Attempted, after)
	remarkOnOmitted(&v, r, c, p, after)
	if len(roll.Failed(p, rs)) == 0 { // A failure names what it holds back itself.
		remarkOnHeldBack(&v, p)
	}

	remarkOnUnkept(&v, rs, installed)
	// A run with --like installs only the versions of an earlier run, so even a complete one may leave security updates.
	if c.Like != nil && len(patched) == len(w) {
		remarkOnWaiting(&v, r, c, after)
	}
	if clause, fix := failedSourceClause(after); clause != "" {
		v.AddRemark(clause, fix)
	}
	if clause := unratedClause(after); clause != "" && wantsSecurityUpdates(r, c) {
		v.Account.Remarks = append(v.Account.Remarks, clause)
	}
	if text := leftOut(r, after); text != "" && len(patched) > 0 {
		v.AddRemark(text, model.Advice{})
	}

	restarts := resultsOf(rs, stepRestart)
	changed := slices.DeleteFunc(slices.Clone(after), func(n node) bool {
		restart, ran := restarts[c.StepNode(n.listedName)]
		return !slices.Contains(patched, n.listedName) && (!ran || !restart.OK())
	})

	rebooted := roll.Rebooted(p, rs)
	remarkOnReboots(&v, r, c, changed, rebooted)
	if len(patched) > 0 && !c.IsHosts() {
		v.Account.Remarks = append(v.Account.Remarks, baseImageNote)
	}
	if reasons := rebootReasons(c, rs, roll.RebootedNow(p, rs)); len(reasons) > 0 {
		v.Account.Result += ". The reboot was needed for " + prose.UpToThree(reasons)
	}

	remarkOnRepeatedNeed(&v, c, rs, after, rebooted)
	remarkOnOldCode(&v, r, c, p, rs, after)
	if _, stopped := roll.StoppedAt(p, rs); !stopped { // A run that has stopped has a more urgent result.
		if clause, fix := missedReboots(r, c, p, after); clause != "" {
			v.AddRemark(clause, fix)
		}
		remarkOnModules(&v, c, rs, patched)
	}

	v = conclude(v, r, c, p, rs)
	noteFailedHosts(&v, c, p, rs, after)
	offerUndoBeside(&v, c, p, rs)
	offerProof(&v, r, c)
	return v
}

func hasChanged(during node) bool { return len(during.Changed) > 0 }

// withoutOvertaken leaves out the packages that every node which was to get them has had in a newer version, unless that leaves none.
func withoutOvertaken(names []string, w work, installed []node) []string {
	rest := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		hadNewer := func(n node) bool { return n.Newer[name] != "" }
		return slices.ContainsFunc(installed, hadNewer) && !slices.ContainsFunc(installed, func(n node) bool {
			return !hadNewer(n) && slices.ContainsFunc(w[n.listedName], func(p apt.Package) bool { return p.Name == name })
		})
	})
	if len(rest) == 0 {
		return names
	}
	return rest
}

// judgeReboot leaves the proof to the roll, whose step ends only with a new boot ID.
func judgeReboot(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v, after := afterwards(r, c, p, rs)
	v.Account.Result = rebootResult(p, rs)
	remarkOnRepeatedNeed(&v, c, rs, after, roll.Rebooted(p, rs))
	return conclude(v, r, c, p, rs)
}

// afterwards returns a success that has the verification as its data, and the nodes as the verification has read them.
func afterwards(r model.Request, c model.Cluster, p model.Plan, rs model.Results) (model.Verdict, []node) {
	names, _ := chosen(r, c) // The plan has refused an unknown node.
	return afterwardsOn(c, p, rs, names)
}

// afterwardsOn is afterwards for a verification of some nodes.
func afterwardsOn(c model.Cluster, p model.Plan, rs model.Results, names []string) (model.Verdict, []node) {
	leftOut := roll.LeftOut(p, rs)
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(leftOut, name) })
	v := model.Verdict{Outcome: model.Succeeded}
	nodes := readNodes(c, rs, stepAfter, names)
	v.Data.PackageInventory = inventoryOf(c, nodes)
	met := roll.RisksMet(rs)
	for i := range nodes {
		nodes[i].restartRisks = met[nodes[i].listedName].RestartRisks
	}

	if _, read := rs.Of(stepAfter, ""); read {
		v.Data.OS = readingOf(c, nodes, rs, stepAfter)
	}
	return v, nodes
}

// conclude adds the problem of the script that has stopped a run, if one has, and how far the roll has come.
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

	if failed.Trouble != "" {
		clause = "The download on " + model.NodeName(name) + " didn't finish: " + failed.Trouble
	}

	v.Outcome = model.Failed
	v.Account.Wrong = []string{clause}
	v.Next = fix
	if failed.Key != stepDownload.Key {
		return roll.Conclude(v, c, p, rs)
	}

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
		return r.Trouble == "" && r.Exit != 0
	}
	return false
}

// prove fails a verdict unless a node has each planned version, or the newer one that the installation has found there.
func prove(v *model.Verdict, c model.Cluster, planned []apt.Package, during, after node) {
	if unconfirmIfUnread(v, c, after) {
		return
	}

	var missing []string
	for _, p := range planned {
		has := after.Installed[p.Name]
		rightVersion := has.Version == p.Version || has.Version == during.Newer[p.Name]
		if has.State != "installed" || !rightVersion {
			missing = append(missing, p.Name+" "+p.Version)
		}
	}

	if len(missing) > 0 {
		disprove(v, c, prose.UpToThree(missing)+" "+prose.IsOrAre(len(missing))+" not installed on "+after.name())
	}
}

// unconfirmIfUnread makes a success unconfirmed if a node's installed packages weren't read, and reports whether they weren't.
func unconfirmIfUnread(v *model.Verdict, c model.Cluster, after node) bool {
	if !after.Described && v.Outcome == model.Succeeded { // An earlier node's problem keeps its place.
		clause, _ := after.unknown()
		v.Outcome = model.Unconfirmed
		v.Account.Wrong = []string{clause}
		v.Next = model.Offer("Check this: %s.", c.Command("os", "status"))
	}
	return !after.Described
}

// disprove fails a verdict because of what dpkg lists. That takes the place of the doubt about an earlier node.
func disprove(v *model.Verdict, c model.Cluster, clause string) {
	if v.Outcome == model.Unconfirmed {
		v.Account.Wrong = nil
	}
	v.Outcome = model.Failed
	v.Next = model.Offer("To see what is installed, type %s.", c.Command("os", "status"))
	v.Account.Wrong = append(v.Account.Wrong, clause)
}

// remarkOnInstalls reports what the installations have met besides the plan. The report has each item, with its nodes.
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
			if !slices.ContainsFunc(w[n.listedName], func(p apt.Package) bool { return p.Name == name }) {
				unplanned.add(name, n.name())
			}
		}
	}

	remark := func(g groups, heading string) {
		if len(g.texts) > 0 {
			v.AddRemark(heading+": "+prose.UpToThree(g.texts), model.Advice{})
			// A total that no item reaches makes the section name the nodes of every item.
			v.Report += g.section(heading, len(nodes)+1)
		}
	}

	remark(unplanned, "Something else has changed packages at the same time")
	const newerStay = "Newer versions were already installed, and stay"
	if c.Later && len(newer.texts) > 0 { // A fix that couldn't wait may have overtaken the run.
		v.Account.Remarks = append(v.Account.Remarks, newerStay+": "+prose.UpToThree(newer.texts))
	} else {
		remark(newer, newerStay)
	}

	remark(kept, "Local config files were kept. The packages' own are beside them")
	v.Report = strings.TrimPrefix(v.Report, "\n")
	if on := namesOf(nodes, func(n node) bool { return n.MarksLost }); len(on) > 0 {
		v.AddRemark("apt's auto marks couldn't be restored on "+prose.NameOrCount(on, "node"), model.Advice{})
	}
}

// remarkOnReboots reports the patched nodes that weren't rebooted, and may need it. The roll reports those that it has spared.
func remarkOnReboots(v *model.Verdict, r model.Request, c model.Cluster, patched []node, rebooted []string) {
	patched = slices.DeleteFunc(patched, func(n node) bool { return slices.Contains(rebooted, n.listedName) })
	if names := namesOf(patched, needsReboot); len(names) > 0 && r.Has(flagNoReboot) {
		v.AddRemark(prose.NameOrCount(names, "node")+agree(names, " needs", " need")+" a reboot", rebootAdvice(r, c, patched))
	}
	if text, fix := undecided(r, c, patched); text != "" {
		v.AddRemark(text, fix)
	}
}

// remarkOnRepeatedNeed reports the nodes that ask for a reboot although they have just had one.
func remarkOnRepeatedNeed(v *model.Verdict, c model.Cluster, rs model.Results, nodes []node, rebooted []string) {
	var still, again []string
	asked := rebootQuestions(rs)
	for i, n := range nodes {
		switch {
		case !needsReboot(n) || !slices.Contains(rebooted, n.listedName):
		case repeatsNeed(n, apt.RebootReasonOf(asked[c.StepNode(n.listedName)])):
			still = append(still, n.name())
			v.Data.OS.Nodes[i].RebootRepeated = true
		default:
			again = append(again, n.name())
		}
	}

	if len(still) > 0 {
		v.AddRemark(prose.NameOrCount(still, "node")+agree(still, " still asks", " still ask")+" for a reboot, and didn't get a second one",
			model.Advise("Check which kernel the boot loader starts."))
	}
	if len(again) > 0 {
		v.AddRemark(prose.NameOrCount(again, "node")+agree(again, " asks", " ask")+" for another reboot, and didn't get a second one",
			model.Offer("To see why, type %s.", c.Command("os", "status")))
	}
}

// rebootQuestions returns each node's answer to whether it needs a reboot.
func rebootQuestions(rs model.Results) map[string]model.Result {
	asked := map[string]model.Result{}
	for _, r := range rs {
		if roll.IsRebootQuestion(r) {
			asked[r.Node] = r
		}
	}
	return asked
}

// rebootReasons returns why some nodes have asked for their reboots.
func rebootReasons(c model.Cluster, rs model.Results, rebooted []string) (reasons []string) {
	asked := rebootQuestions(rs)
	for _, name := range rebooted {
		reasons = append(reasons, apt.RebootReasonOf(asked[c.StepNode(name)])...)
	}
	return prose.Unique(reasons)
}

// rebootResult says which nodes this run has rebooted.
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
