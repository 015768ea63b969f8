package alspatch

import (
	"cmp"
	"fmt"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// This file judges patch commands. A new list of patches shows where each is installed, and new processes show that its
// roles have restarted.

const factRecord = "the record of installed patches"

// desiredAfterPatch returns the desired state after a patch command: the named patches are installed or removed on one node ("" for
// all), and the affected roles have restarted and are running.
func desiredAfterPatch(r model.Request, names []string, node string, roles []model.RoleOnNode) (desired []state.Desired) {
	value := judge.PatchInstalled
	if r.Operation == opRevertName || r.Operation == opResetName {
		value = judge.PatchMissing
	}

	for _, name := range names {
		desired = append(desired, state.Desired{Subject: judge.PatchOn(name, node), Value: value})
	}

	switch r.Operation {
	case opReinstallName: // The list of patches can't prove a reinstall: it is the same before and after.
		desired = append(desired, state.Desired{Subject: state.Subject{Kind: judge.SubjectReinstall}, Value: probe.CommandDone})
	case opUpdateName:
		desired = append(desired, state.Desired{Subject: state.Subject{Kind: judge.SubjectFetched}, Value: probe.CommandDone})
	case opResetName:
		// Without names, the record couldn't be read when the plan was made.
		if len(desired) == 0 {
			desired = append(desired, state.Desired{Subject: state.Subject{Kind: factRecord}})
		}
	}

	restartsRoles := r.Operation != opResetName && !r.Has(probe.FlagNoRestart) && len(roles) > 0
	if !restartsRoles {
		return desired
	}

	if r.Operation != opReinstallName { // The outcome of a reinstall already includes its restart.
		desired = append(desired, state.Desired{Subject: judge.RestartOf(""), Value: probe.CommandDone})
	}
	return append(desired, judge.DesiredRoles(roles, "running")...)
}

// patchDone contains the words that begin the summary of each operation's success.
var patchDone = map[string]string{opInstallName: "Installed", opReinstallName: "Installed again", opRevertName: "Removed"}

// patchOutcome says whether a run's last `kato patch` command succeeded, according to its output and to kato's log or history.
// The fact has no value if that is unknown.
func patchOutcome(c model.Cluster, p model.Plan, rs model.Results) state.Fact {
	result, _ := lastCall(rs, stepPatch)
	index := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.ResultKey() == result.Key })
	if index < 0 { // No call has a result, so the plan's last step stands for all.
		index = len(p.Steps) - 1
	}
	return judge.CommandFact(c, p, rs, p.Steps, index, p.Operation, failure.Occurred(result, failure.CleanExit))
}

// patchWording returns the facts and the texts for the verdict on installing, reinstalling or reverting ALS patches: what was done, how to
// undo it, and what to do after a failure. now is the state after the run.
func patchWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	outcome := patchOutcome(c, p, rs)
	restarts := probe.RestartsOf(c, p, rs, p.Roles)
	// The list of patches is the same before and after a reinstall, so the new processes have to prove it.
	if r.Operation == opReinstallName && outcome.Value != probe.CommandFailed {
		outcome = restarts.Fact(outcome)
	}

	wording := judge.Wording{Done: patchDone[r.Operation] + ": " + prose.List(p.PatchNames())}
	wording.Facts = patchesByRecord(p, outcome, restarts, now)
	wording.Facts[state.Subject{Kind: r.Operation}] = outcome
	wording.Facts[judge.RestartOf("")] = patchRestart(restarts, outcome)
	if r.Operation == opInstallName {
		wording.Undo = undoInstall(c, p)
	}
	wording.Besides = unplannedPatches(c, p, rs, now)
	wording.Desired = desiredCompleteLists(p.Before, now)

	now = judge.WithFacts(now, wording.Facts)
	wording.Again = patchAdvice(r, c, p, rs, now, restarts)
	if missing := missingPatches(now, p); len(missing) > 0 { // A missing patch explains the missing restart, so the verdict omits it.
		wording.Moot = []state.Subject{judge.RestartOf("")}
		wording.Touched = partialResult(p, missing, restarts)
	}

	haltedAtFirst(&wording, c, p, rs)
	describeRoles(&wording, r, c, p, rs)
	remarkOnOmitted(&wording, p)
	return wording
}

// describeRoles adds to the summary of a success whether the affected roles run again. With --no-restart, it names the roles that
// still run the old code instead, and offers to restart them.
func describeRoles(wording *judge.Wording, r model.Request, c model.Cluster, p model.Plan, rs model.Results) {
	if !r.Has(probe.FlagNoRestart) {
		wording.More = " No role had to restart."
		if len(p.Roles) > 0 {
			wording.More = " " + prose.Capitalized(prose.RunningClause(len(p.Roles), "affected role")) + "."
		}
		return
	}

	withOldCode := rolesWithout(p.Roles, probe.RestartedRoles(c, p, rs, nil))
	wording.More = " No role restarted."
	if len(withOldCode) > 0 {
		wording.More = " Still running the old code: " + model.RoleWords(withOldCode) + "."
		wording.Next = model.OfferTo("load the new code", c.RoleCommands("restart", withOldCode)...)
	}
}

// rolesWithout returns a copy of some roles without the unwanted ones.
func rolesWithout(roles, unwanted []model.RoleOnNode) []model.RoleOnNode {
	return slices.DeleteFunc(slices.Clone(roles), func(role model.RoleOnNode) bool { return slices.Contains(unwanted, role) })
}

// patchRestart says whether the roles restarted at the end of a patch command. restarts is what their processes show, and outcome is that
// of the command. kato is documented to restart the roles of a patch. So the restart counts as done if kato's list shows the patch, and
// nothing speaks against the restart.
func patchRestart(restarts probe.Restarts, outcome state.Fact) state.Fact {
	restart := restarts.Fact(outcome)
	switch restart.Value {
	case probe.NotRestarted:
		return state.Fact{Value: probe.NotRestarted + " for " + model.RoleWords(restarts.Same)}
	case "", probe.NotInHistory: // Nothing is known, or kato's history lacks the command. The list shows that it ran.
		return state.Fact{Value: probe.CommandDone}
	default:
		return restart
	}
}

// patchesByRecord decides whether a command for one node installed or removed its patches, if kato's list can't show that because it
// covers only the whole cluster. The patches count as changed if the command succeeded (outcome), or if the restart that ends the command
// happened. A patch gets no fact if neither is known.
func patchesByRecord(p model.Plan, outcome state.Fact, restarts probe.Restarts, now state.State) state.State {
	facts := state.State{}
	for _, desired := range p.Desired {
		// Skip a patch that the list shows, or that is unknown for another reason, for which kato's record is no substitute.
		if now[desired.Subject].Unread != judge.NotByNode {
			continue
		}

		switch {
		case outcome.Value == probe.CommandDone, restarts.Fact(outcome).Value == probe.CommandDone:
			facts[desired.Subject] = state.Fact{Value: desired.Value}
		case outcome.Value != "": // The command is known not to have succeeded, so the patch isn't in the desired state.
			var opposite string
			switch desired.Value {
			case judge.PatchInstalled:
				opposite = judge.PatchMissing
			case judge.PatchMissing:
				opposite = judge.PatchInstalled
			}
			facts[desired.Subject] = state.Fact{Value: opposite}
		}
	}

	return facts
}

// partialResult says what a run did achieve, although the patches in missing are not in the desired state: which other patches
// succeeded, and which roles restarted.
func partialResult(p model.Plan, missing []state.Miss, restarts probe.Restarts) (text string) {
	isMissing := func(name string) bool {
		return slices.ContainsFunc(missing, func(miss state.Miss) bool { return miss.Desired.Subject.Name == name })
	}
	if succeeded := slices.DeleteFunc(p.PatchNames(), isMissing); len(succeeded) > 0 {
		text = patchDone[p.Operation] + ": " + prose.UpToThree(succeeded) + ". "
	}

	if restarted := slices.Concat(restarts.Renewed, restarts.Partly); len(restarted) > 0 {
		return text + "Restarted: " + model.RoleWords(restarted)
	}

	// It is certain that nothing restarted only if the processes of every role were seen.
	if len(restarts.Same) > 0 && len(restarts.Unknown) == 0 {
		return text + "Nothing was restarted"
	}
	return text
}

// desiredCompleteLists returns further conditions for the success of a patch run: kato's lists of patches must be as complete as before
// the run. A truncated list doesn't show a patch as missing, but that doesn't prove that the patch is installed.
func desiredCompleteLists(before, now state.State) (desired []state.Desired) {
	// This subject's value is the length of the list of all patches, and is empty if that list wasn't read.
	listed := state.Subject{Kind: judge.SubjectListed}
	listedBefore := before[listed].Value
	if listedBefore != "" && now[listed].Value != "" {
		desired = append(desired, state.Desired{Subject: listed, Relation: state.AtLeast, Value: listedBefore, MissIsUnconfirmed: true})
	}

	// If kato's own count of patches agreed with its list before, it must still agree. A difference only leaves the run unconfirmed.
	counted := state.Subject{Kind: judge.SubjectCounted}
	if _, wasRead := now[counted]; wasRead && before[counted].Value == state.None {
		const missIsUnconfirmed = true
		desired = append(desired, judge.DesiredNone(judge.SubjectCounted, missIsUnconfirmed))
	}
	return desired
}

// unplannedPatches returns the patches that were installed although the plan didn't show them: kato itself fetches a patch that was
// published after the last check. It leaves out those that the comparison of the states before and after already reports.
func unplannedPatches(c model.Cluster, p model.Plan, rs model.Results, now state.State) (changes []state.Change) {
	result, _ := lastCall(rs, stepPatch)
	names := kato.ReadPatched(result.Output)
	if p.Operation == opInstallName {
		names = append(names, newlyInstalled(c, p, rs, now)...)
	}

	for _, name := range prose.Unique(names) {
		subject := judge.PatchOn(name, "")
		before, after := p.Before[subject].Value, now[subject].Value
		// The comparison of the states reports a patch only if both values are known and differ.
		isAlreadyReported := before != "" && after != "" && before != after
		if isAlreadyReported || slices.Contains(p.PatchNames(), name) {
			continue
		}

		changes = append(changes, state.Change{Subject: subject, Before: cmp.Or(before, "not in the plan"),
			After: cmp.Or(after, judge.PatchInstalled)})
	}

	return changes
}

// newlyInstalled finds the patches that kato fetched and installed during a run. These are the installed patches that are new in kato's
// list of all patches. Without that list, it returns those that are no longer waiting.
func newlyInstalled(c model.Cluster, p model.Plan, rs model.Results, now state.State) (names []string) {
	if _, hasListOfAll := now[state.Subject{Kind: judge.SubjectListed}]; !hasListOfAll {
		return noLongerWaiting(p.Before, now)
	}

	// A patch counts as new only if the list of all patches was read before the run too.
	if p.Noted(judge.SubjectListed) == "" {
		return nil
	}

	for _, name := range patchesOf(now) {
		subject := judge.PatchOn(name, "")
		_, wasKnown := p.Before[subject]
		if wasKnown || now[subject].Value == judge.PatchMissing {
			continue
		}
		if forSomeNode(c, rs, name) {
			names = append(names, name)
		}
	}
	return names
}

// noLongerWaiting returns the patches that weren't installed before a run, and that have left kato's list of missing (waiting) patches.
// It returns none if that list wasn't read after the run.
func noLongerWaiting(before, now state.State) (names []string) {
	// A state has this subject only if the list of waiting patches was read.
	if _, hasList := now[state.Subject{Kind: judge.SubjectCounted}]; !hasList {
		return nil
	}

	for _, name := range patchesOf(before) {
		subject := judge.PatchOn(name, "")
		_, isWaiting := now[subject]
		if !isWaiting && before[subject].Value != judge.PatchInstalled {
			names = append(names, name)
		}
	}
	return names
}

// forSomeNode reports whether a patch may be on a node. kato also lists patches for roles that no node has.
func forSomeNode(c model.Cluster, rs model.Results, name string) bool {
	list, _ := judge.AllPatches(c, rs, judge.ReadingAfter)
	patch, _ := list.Find(name)
	return slices.ContainsFunc(c.Nodes, func(n kato.Node) bool { return judge.AppliesTo(c, patch, n.IP) })
}

// patchAdvice returns the advice for the case that a patch command didn't succeed: to check again, to restart roles, or to install what
// is missing. now is the state after the run.
func patchAdvice(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State,
	restarts probe.Restarts) model.Advice {
	missing := missingPatches(now, p)
	isPatchUnknown := len(missing) > 0 && !missing[0].Proven
	listsAreShorter := len(now.Misses(desiredCompleteLists(p.Before, now))) > 0
	if isPatchUnknown || listsAreShorter { // Only a new list can show how things stand.
		return model.Advise("To check, type %s.", c.Command("patch", "status", "--all"))
	}

	// Renewed contains the roles that have new processes.
	withOldCode := rolesWithout(p.Roles, restarts.Renewed)
	if len(missing) == 0 {
		isReinstall := r.Operation == opReinstallName
		switch {
		case isReinstall && now[state.Subject{Kind: r.Operation}].Value == "":
			// The patch is listed, but it is unknown whether the reinstall itself happened.
			return model.Advise("To check, type %s.", c.Command("logs", "kato"))
		case !isReinstall && len(withOldCode) > 0:
			return restartAdvice("Their", c, withOldCode)
		case r.Operation != opInstallName:
			return model.ReadOutput
		}
	}
	if r.Operation == opRevertName || r.Operation == opResetName {
		return model.ReadOutput
	}

	advice := model.OfferTo("install what is missing", installAgain(r, c))
	if workaround, found := knownBug(r, c, p, rs, now); found {
		advice = workaround
	}

	isInstalled := func(name string) bool {
		return now[judge.PatchOn(name, patchTarget(r, c))].Value == judge.PatchInstalled
	}
	failedHalfway := judge.StepFailed(p, rs) && slices.ContainsFunc(p.PatchNames(), isInstalled)
	if failedHalfway && len(withOldCode) > 0 {
		advice = advice.And(restartAdvice("The others are in, but their", c, withOldCode))
	}

	return advice
}

// restartAdvice offers to restart roles that may run old code. whose begins the sentence, as in "Their".
func restartAdvice(whose string, c model.Cluster, roles []model.RoleOnNode) model.Advice {
	return model.Advise("%s roles may still run the old code.", whose).
		And(model.OfferTo("load the new code", c.RoleCommands("restart", roles)...))
}

// missingPatches returns the patches of a plan that aren't in their desired state. For a revert, those are the patches that remain.
func missingPatches(now state.State, p model.Plan) (missing []state.Miss) {
	for _, miss := range now.Misses(p.Desired) {
		if miss.Desired.Subject.Kind == model.SubjectPatch {
			missing = append(missing, miss)
		}
	}
	return missing
}

// installAgain returns the command that continues an installation on the same nodes. It is always `patch install`, because kato
// doesn't reinstall a patch that its record lacks.
func installAgain(r model.Request, c model.Cluster) model.Typed {
	words := r.WithNode(append([]string{opInstallName}, r.Args...)...)
	for _, flag := range []string{model.FlagLike, model.FlagTestedOn, model.FlagTestedFor} {
		if r.Has(flag) {
			words = append(words, "--"+flag, r.Flag(flag))
		}
	}

	for _, flag := range []string{probe.FlagOnlyThis, probe.FlagNoRestart} {
		if r.Has(flag) {
			words = append(words, "--"+flag)
		}
	}

	return c.Command(words...)
}

// updateWording returns the facts and the texts for the verdict on `patch update`.
func updateWording(_ model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	fetched := fetchOutcome(c, p, rs, now)
	waiting, err := probe.ReadPatches(c, rs, probe.PatchesAfterID)
	if err != nil {
		fetched = judge.FactOf("", err)
	}

	missing := waiting.Pending()
	knownBefore := patchesOf(p.Before)
	newNames := slices.DeleteFunc(patchNames(missing), func(name string) bool { return slices.Contains(knownBefore, name) })
	wording := judge.Wording{
		Done:    fmt.Sprintf("The list was fetched: %s missing, %d of them new", prose.CountIs(len(missing), "patch"), len(newNames)),
		Report:  patchTable(missing),
		Facts:   state.State{{Kind: judge.SubjectFetched}: fetched},
		Besides: unplannedPatches(c, p, rs, now),
		Again:   model.Advise("Check that the core reaches the patch server (a proxy may be needed), then try again."),
	}
	if len(missing) > 0 {
		wording.Next = model.OfferTo("install", c.ScheduleOr(c.Command("patch", "install")))
	}

	return wording
}

// fetchOutcome returns whether `patch update` fetched the list of patches. A changed list proves that, unless the command is known to
// have failed. Otherwise kato's history decides. If the outcome is unknown, the fact's Unread says why.
func fetchOutcome(c model.Cluster, p model.Plan, rs model.Results, now state.State) state.Fact {
	fetched := patchOutcome(c, p, rs)
	// A state has this subject only if the list of waiting patches was read.
	_, hadList := p.Before[state.Subject{Kind: judge.SubjectCounted}]
	listChanged := hadList && !slices.Equal(patchesOf(p.Before), patchesOf(now))
	isProvenByList := listChanged && fetched.Value != probe.CommandFailed

	switch {
	case fetched.Value == probe.CommandDone, isProvenByList:
		fetched.Value = probe.CommandDone
		fetched.Unread = ""
	case fetched.Unread != "":
		fetched.Unread = "it is unchanged, and " + fetched.Unread
	}
	return fetched
}

// patchesOf returns the sorted names of the patches that a state contains for the whole cluster.
func patchesOf(s state.State) (names []string) {
	for subject := range s {
		if subject.Kind == model.SubjectPatch && subject.Node == "" {
			names = append(names, subject.Name)
		}
	}
	slices.Sort(names)
	return names
}

// resetWording returns the texts for the verdict on `patch reset`.
func resetWording(r model.Request, c model.Cluster, _ model.Plan, rs model.Results, _ state.State) judge.Wording {
	after, _ := probe.ReadPatches(c, rs, probe.PatchesAfterID)
	offered := after.Pending()
	return judge.Wording{
		Done:   "The record of installed patches is gone; kato offers " + prose.Count(len(offered), "patch"),
		Report: patchTable(offered),
		Next:   model.OfferTo("install them again", installAgain(r, c)),
		Again:  model.ReadOutput,
	}
}
