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

// desiredAfterPatch returns the goal of a patch command: the patches are installed or removed on one node ("" for all), and their roles
// have restarted.
func desiredAfterPatch(r model.Request, names []string, node string, pairs []model.RoleOnNode) (desired []state.Desired) {
	value := judge.PatchInstalled
	if r.Operation == opRevertName || r.Operation == opResetName {
		value = judge.PatchMissing
	}

	for _, name := range names {
		desired = append(desired, state.Desired{Subject: judge.PatchOn(name, node), Value: value})
	}

	switch r.Operation {
	// The list of patches can't prove a reinstall: it is the same before and after.
	case opReinstallName:
		desired = append(desired, state.Desired{Subject: state.Subject{Kind: judge.SubjectReinstall}, Value: probe.CommandDone})
	case opUpdateName:
		desired = append(desired, state.Desired{Subject: state.Subject{Kind: judge.SubjectFetched}, Value: probe.CommandDone})
	case opResetName:
		// Without names, the record couldn't be read when the plan was made.
		if len(desired) == 0 {
			desired = append(desired, state.Desired{Subject: state.Subject{Kind: factRecord}})
		}
	}

	if r.Operation == opResetName || r.Has(probe.FlagNoRestart) || len(pairs) == 0 {
		return desired
	}
	if r.Operation != opReinstallName {
		desired = append(desired, state.Desired{Subject: judge.RestartOf(""), Value: probe.CommandDone})
	}

	return append(desired, judge.DesiredRoles(pairs, "running")...)
}

var patchDone = map[string]string{opInstallName: "Installed", opReinstallName: "Installed again", opRevertName: "Removed"}

// patchOutcome returns what became of the command that patches.
func patchOutcome(c model.Cluster, p model.Plan, rs model.Results) state.Fact {
	r, _ := lastCall(rs, stepPatch)
	step := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.ResultKey() == r.Key })
	if step < 0 {
		step = len(p.Steps) - 1
	}
	return judge.CommandFact(c, p, rs, p.Steps, step, p.Operation, failure.Occurred(r, failure.CleanExit))
}

// patchWording words the result of install, reinstall and revert.
func patchWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	said := patchOutcome(c, p, rs)
	seen := probe.RestartsOf(c, p, rs, p.Roles)
	if r.Operation == opReinstallName && said.Value != probe.CommandFailed { // The list is the same before and after a reinstall.
		said = seen.Fact(said)
	}

	end := judge.Wording{Done: patchDone[r.Operation] + ": " + prose.List(p.PatchNames()), Facts: patchesByRecord(p, said, seen, now)}
	end.Facts[state.Subject{Kind: r.Operation}] = said
	end.Facts[judge.RestartOf("")] = patchRestart(seen, said)
	if r.Operation == opInstallName {
		end.Undo = undoInstall(c, p)
	}

	end.Besides = unplannedPatches(c, p, rs, now)
	end.Desired = desiredCompleteLists(p.Before, now)
	now = judge.WithFacts(now, end.Facts)
	end.Again = patchAdvice(r, c, p, rs, now, seen)
	if missing := missingPatches(now, p); len(missing) > 0 { // A missing patch explains the missing restart.
		end.Moot = []state.Subject{judge.RestartOf("")}
		end.Touched = partialResult(p, missing, seen)
	}

	haltedAtFirst(&end, c, p, rs)
	if !r.Has(probe.FlagNoRestart) {
		end.More = " No role had to restart."
		if len(p.Roles) > 0 {
			end.More = " " + prose.Capitalized(prose.RunningClause(len(p.Roles), "affected role")) + "."
		}
		remarkOnOmitted(&end, p)
		return end
	}

	restarted := probe.RestartedRoles(c, p, rs, nil)
	old := slices.DeleteFunc(slices.Clone(p.Roles), func(on model.RoleOnNode) bool { return slices.Contains(restarted, on) })
	end.More = " No role restarted."
	if len(old) > 0 {
		end.More = " Still running the old code: " + model.RoleWords(old) + "."
		end.Next = model.Offer("To load the new code, type %s.", c.RoleCommands("restart", old)...)
	}

	remarkOnOmitted(&end, p)
	return end
}

// patchRestart returns what became of the restart that ends a patch command. kato is documented to restart the roles of a
// patch. So where the list shows the patch and nothing speaks against the restart, it is done.
func patchRestart(seen probe.Restarts, said state.Fact) state.Fact {
	switch became := seen.Fact(said); became.Value {
	case probe.NotRestarted:
		return state.Fact{Value: probe.NotRestarted + " for " + model.RoleWords(seen.Same)}
	case "", probe.NotInHistory: // The list shows that the command ran, so a history without it is of no use.
		return state.Fact{Value: probe.CommandDone}
	default:
		return became
	}
}

// patchesByRecord decides about one node's patches where kato's list, though readable, covers only the whole cluster.
// kato's record of the command tells then, or the restart that ends the command.
func patchesByRecord(p model.Plan, said state.Fact, seen probe.Restarts, now state.State) state.State {
	facts := state.State{}
	for _, w := range p.Desired {
		switch {
		// The list has decided this want, or it is unknown for another reason, which kato's record can't make up for.
		case now[w.Subject].Unread != judge.NotByNode:
		case said.Value == probe.CommandDone, seen.Fact(said).Value == probe.CommandDone:
			facts[w.Subject] = state.Fact{Value: w.Value}
		case said.Value != "": // The command is known not to have succeeded, so the patch isn't in the wanted state.
			var opposite string
			switch w.Value {
			case judge.PatchInstalled:
				opposite = judge.PatchMissing
			case judge.PatchMissing:
				opposite = judge.PatchInstalled
			}
			facts[w.Subject] = state.Fact{Value: opposite}
		}
	}

	return facts
}

// partialResult says what a run did achieve although some of its patches are not in the wanted state.
func partialResult(p model.Plan, missing []state.Miss, seen probe.Restarts) (said string) {
	others := slices.DeleteFunc(p.PatchNames(), func(name string) bool {
		return slices.ContainsFunc(missing, func(m state.Miss) bool { return m.Desired.Subject.Name == name })
	})
	if len(others) > 0 {
		said = patchDone[p.Operation] + ": " + prose.UpToThree(others) + ". "
	}

	if restarted := slices.Concat(seen.Renewed, seen.Partly); len(restarted) > 0 {
		return said + "Restarted: " + model.RoleWords(restarted)
	}

	// That nothing restarted is certain only if the processes of every role were seen.
	if len(seen.Same) > 0 && len(seen.Unseen) == 0 {
		return said + "Nothing was restarted"
	}
	return said
}

// desiredCompleteLists requires kato's lists to be as complete as before the run. A truncated list doesn't show a patch as missing, but
// that doesn't prove it installed.
func desiredCompleteLists(before, now state.State) (desired []state.Desired) {
	listed := state.Subject{Kind: judge.SubjectListed}
	counted := state.Subject{Kind: judge.SubjectCounted}
	if had := before[listed].Value; had != "" && now[listed].Value != "" {
		desired = append(desired, state.Desired{Subject: listed, Relation: state.AtLeast, Value: had, MissIsUnconfirmed: true})
	}
	// If kato's own count of patches agreed with its list before, it must still agree. A difference only leaves the run unconfirmed.
	if _, read := now[counted]; read && before[counted].Value == state.None {
		desired = append(desired, judge.DesiredNone(judge.SubjectCounted, true))
	}
	return desired
}

// unplannedPatches returns the patches that were installed although the plan didn't show them: kato itself fetches a patch that was
// published after the last check. It leaves out those that the comparison of the states before and after already reports.
func unplannedPatches(c model.Cluster, p model.Plan, rs model.Results, now state.State) (changes []state.Change) {
	r, _ := lastCall(rs, stepPatch)
	names := kato.ReadPatched(r.Output)
	if p.Operation == opInstallName {
		names = append(names, newlyInstalled(c, p, rs, now)...)
	}

	for _, name := range prose.Unique(names) {
		on := judge.PatchOn(name, "")
		was, is := p.Before[on].Value, now[on].Value
		// The comparison of the states reports a patch only if both values are known and differ.
		if !slices.Contains(p.PatchNames(), name) && (was == "" || is == "" || was == is) {
			changes = append(changes, state.Change{Subject: on, Before: cmp.Or(was, "not in the plan"), After: cmp.Or(is, judge.PatchInstalled)})
		}
	}

	return changes
}

// newlyInstalled returns the installed patches that are new in the list of all patches. Without that list, it returns those that are
// no longer pending.
func newlyInstalled(c model.Cluster, p model.Plan, rs model.Results, now state.State) []string {
	_, waitingRead := now[state.Subject{Kind: judge.SubjectCounted}]
	if _, allRead := now[state.Subject{Kind: judge.SubjectListed}]; !allRead {
		return slices.DeleteFunc(patchesOf(p.Before), func(name string) bool {
			_, waits := now[judge.PatchOn(name, "")]
			return waits || !waitingRead || p.Before[judge.PatchOn(name, "")].Value == judge.PatchInstalled
		})
	}

	return slices.DeleteFunc(patchesOf(now), func(name string) bool {
		_, known := p.Before[judge.PatchOn(name, "")]
		// A patch counts as new only if the list of all patches was read before the run too.
		noEarlierList := p.Noted(judge.SubjectListed) == ""
		return known || noEarlierList || now[judge.PatchOn(name, "")].Value == judge.PatchMissing ||
			!forSomeNode(c, rs, name)
	})
}

// forSomeNode reports whether a patch may be on a node. kato also lists patches for roles that no node has.
func forSomeNode(c model.Cluster, rs model.Results, name string) bool {
	all, _ := judge.AllPatches(c, rs, judge.ReadingAfter)
	pt, _ := all.Find(name)
	return slices.ContainsFunc(c.Nodes, func(n kato.Node) bool { return judge.AppliesTo(c, pt, n.IP) })
}

// patchAdvice says what to type if the patches aren't where they should be.
func patchAdvice(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State,
	seen probe.Restarts) model.Advice {
	missing := missingPatches(now, p)
	wrong := len(missing) > 0
	old := slices.DeleteFunc(slices.Clone(p.Roles), func(on model.RoleOnNode) bool { return slices.Contains(seen.Renewed, on) })
	switch {
	// A patch's state is in doubt, or kato's lists are less complete than before, so a new list has to tell.
	case wrong && !missing[0].Proven, len(now.Misses(desiredCompleteLists(p.Before, now))) > 0:
		return model.Advise("To check, type %s.", c.Command("patch", "status", "--all"))
	// The patch is listed, but it is unknown whether the reinstall itself has happened.
	case !wrong && r.Operation == opReinstallName && now[state.Subject{Kind: r.Operation}].Value == "":
		return model.Advise("To check, type %s.", c.Command("logs", "kato"))
	case !wrong && r.Operation != opReinstallName && len(old) > 0:
		return restartAdvice("Their", c, old)
	case r.Operation != opInstallName && !wrong:
		return model.ReadOutput
	case r.Operation == opRevertName || r.Operation == opResetName:
		return model.ReadOutput
	}

	again := installAgain(r, c)
	next := model.Offer("To install what is missing, type %s.", again)
	if bug, is := knownBug(r, c, p, rs, now); is {
		next = bug
	}

	installed := func(name string) bool {
		return now[judge.PatchOn(name, patchTarget(r, c))].Value == judge.PatchInstalled
	}
	if judge.StepFailed(p, rs) && slices.ContainsFunc(p.PatchNames(), installed) && len(old) > 0 {
		next = next.And(restartAdvice("The others are in, but their", c, old))
	}

	return next
}

// restartAdvice offers to restart roles that may run old code. whose begins the sentence, as in "Their".
func restartAdvice(whose string, c model.Cluster, old []model.RoleOnNode) model.Advice {
	return model.Offer(whose+" roles may still run the old code. To load the new code, type %s.", c.RoleCommands("restart", old)...)
}

// missingPatches returns the patches that aren't where they should be.
func missingPatches(now state.State, p model.Plan) []state.Miss {
	return slices.DeleteFunc(now.Misses(p.Desired), func(m state.Miss) bool { return m.Desired.Subject.Kind != model.SubjectPatch })
}

// installAgain returns the command that continues an installation on the same
// nodes. It is always `patch install`: kato does not reinstall a patch that
// its record lacks.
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

// updateWording words the result of `patch update`. A changed list proves that it was fetched; otherwise kato's history decides.
func updateWording(_ model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	fetched := patchOutcome(c, p, rs)
	listed := patchesOf(now)
	// A state has this subject only if the list of waiting patches was read.
	_, read := p.Before[state.Subject{Kind: judge.SubjectCounted}]
	changed := read && !slices.Equal(patchesOf(p.Before), listed)
	switch {
	case fetched.Value == probe.CommandDone, changed && fetched.Value != probe.CommandFailed:
		fetched.Value, fetched.Unread = probe.CommandDone, ""
	case fetched.Unread != "":
		fetched.Unread = "it is unchanged, and " + fetched.Unread
	}

	waiting, err := probe.ReadPatches(c, rs, probe.PatchesAfterID)
	if err != nil {
		fetched = judge.FactOf("", err)
	}

	missing := waiting.Pending()
	fresh := slices.DeleteFunc(patchNames(missing), func(name string) bool { return slices.Contains(patchesOf(p.Before), name) })
	done := fmt.Sprintf("The list was fetched: %s missing, %d of them new", prose.CountIs(len(missing), "patch"), len(fresh))
	end := judge.Wording{Done: done,
		Report: patchTable(missing), Facts: state.State{{Kind: judge.SubjectFetched}: fetched}, Besides: unplannedPatches(c, p, rs, now),
		Again: model.Advise("Check that the core reaches the patch server (a proxy may be needed), then try again.")}
	if len(missing) > 0 {
		end.Next = model.Offer("To install, type %s.", c.ScheduleOr(c.Command("patch", "install")))
	}

	return end
}

// patchesOf returns the sorted names of the patches that a state has for the whole cluster.
func patchesOf(s state.State) (names []string) {
	for on := range s {
		if on.Kind == model.SubjectPatch && on.Node == "" {
			names = append(names, on.Name)
		}
	}
	slices.Sort(names)
	return names
}

// resetWording words the result of `patch reset`.
func resetWording(r model.Request, c model.Cluster, _ model.Plan, rs model.Results, _ state.State) judge.Wording {
	after, _ := probe.ReadPatches(c, rs, probe.PatchesAfterID)
	return judge.Wording{Done: "The record of installed patches is gone; kato offers " + prose.Count(len(after.Pending()), "patch"),
		Report: patchTable(after.Pending()),
		Next:   model.Offer("To install them again, type %s.", installAgain(r, c)), Again: model.ReadOutput}
}
