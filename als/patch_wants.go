package als

import (
	"fmt"
	"slices"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// What patch commands are to bring about. A new list shows where a patch is. That its roles have restarted, only
// kato's history can tell: they ran before, too.

const (
	factPatch   = "patch"
	factListed  = "patches on kato's list"
	factCounted = "patches that kato counts otherwise"
	factRecord  = "the record of installed patches"
	factFetched = "fetching the list of patches"

	patchThere = "installed"
	patchGone  = "missing"
)

func patchOn(name, node string) state.Subject {
	return state.Subject{Kind: factPatch, Name: name, Node: node}
}

// patchWants wants patches to be in, or out, on one node ("": all), and their roles to have restarted.
func patchWants(r Request, names []string, node string, pairs []roleOn) (wants []state.Want) {
	value := patchThere
	if r.Operation == opRevertName || r.Operation == opResetName {
		value = patchGone
	}
	for _, name := range names {
		wants = append(wants, state.Want{Subject: patchOn(name, node), Value: value})
	}
	switch r.Operation {
	case opReinstallName: // the list is the same before and after
		wants = append(wants, state.Want{Subject: state.Subject{Kind: r.Operation}, Value: commandDone})
	case opUpdateName:
		wants = append(wants, state.Want{Subject: state.Subject{Kind: factFetched}, Value: commandDone})
	case opResetName:
		if len(wants) == 0 { // it couldn't be read
			wants = append(wants, state.Want{Subject: state.Subject{Kind: factRecord}})
		}
	}
	if r.Operation == opResetName || r.Has(flagNoRestart) || len(pairs) == 0 {
		return wants
	}
	if r.Operation != opReinstallName {
		wants = append(wants, state.Want{Subject: restartOf(""), Value: commandDone})
	}
	return append(wants, roleWants(pairs, "running")...)
}

// patches returns the patches that the plan is about.
func (p Plan) patches() (names []string) {
	for _, w := range p.Wants {
		if w.Subject.Kind == factPatch {
			names = append(names, w.Subject.Name)
		}
	}
	return names
}

// readPatches notes where each patch is that kato lists or a want names.
func readPatches(c Cluster, s state.State, rs Results, in readingOf, wants []state.Want) {
	waiting, err := c.patches(rs, in.patches)
	all, unread := c.patches(rs, in.patchNodes)
	if unread != nil {
		all, unread = c.patches(rs, probeAllPatches) // after a change, that isn't read
	}
	for _, w := range wants {
		if on := w.Subject; on.Kind == factPatch {
			s[on] = patchFact(c, on, waiting, all, err)
		}
	}
	if err != nil {
		return
	}
	s[state.Subject{Kind: factCounted}] = state.Fact{Value: state.None}
	if m := waiting.Mismatch(); m != "" {
		s[state.Subject{Kind: factCounted}] = state.Fact{Unread: m}
	}
	if unread == nil {
		s[state.Subject{Kind: factListed}] = state.Fact{Value: fmt.Sprintf("%d patches", len(all.Patches))}
	}
	for _, pt := range slices.Concat(waiting.Patches, all.Patches) {
		onOneNode := func(w state.Want) bool { return w.Subject.Name == pt.Name && w.Subject.Node != "" }
		if on := patchOn(pt.Name, ""); !slices.ContainsFunc(wants, onOneNode) {
			s[on] = patchFact(c, on, waiting, all, nil)
		}
	}
}

// patchFact tells whether a node has a patch, or without one, all that it is for. The list of what waits says it
// for the whole cluster in old versions of kato, and the list of all by node.
func patchFact(c Cluster, on state.Subject, waiting, all kato.PatchList, err error) state.Fact {
	pt, waits := waiting.Find(on.Name)
	if known, ok := all.Find(on.Name); ok && known.Nodes && !pt.Nodes && (known.Pending() || !waits) {
		pt, waits = known, true
	}
	left := slices.DeleteFunc(slices.Clone(pt.MissingOn), func(ip string) bool { return on.Node != "" && ip != on.Node })
	switch {
	case err != nil:
		return factOf("", err)
	case !waits, pt.Nodes && len(left) == 0:
		return state.Fact{Value: patchThere}
	case on.Node == "" && len(pt.InstalledOn) > 0:
		return state.Fact{Value: patchGone + " on " + list(left)}
	case on.Node != "" && !pt.Nodes && !onlyFor(c, pt, on.Node):
		return state.Fact{Unread: "kato's list covers the whole cluster"}
	}
	return state.Fact{Value: patchGone}
}

var patchDone = map[string]string{opInstallName: "Installed", opReinstallName: "Installed again", opRevertName: "Removed"}

// patchOutcome returns what became of the command that patches.
func patchOutcome(c Cluster, p Plan, rs Results) state.Fact {
	r, _ := rs.find(stepPatch, "")
	_, bad := trouble(r)
	return commandFact(c, p, rs, p.Steps, len(p.Steps)-1, p.Operation, bad)
}

func patchEnding(r Request, c Cluster, p Plan, rs Results, now state.State) ending {
	said := patchOutcome(c, p, rs)
	now[state.Subject{Kind: r.Operation}], now[restartOf("")] = said, said
	if said.Value == notInHistory && r.Operation != opReinstallName { // the list shows whether kato did something
		now[restartOf("")] = state.Fact{Unread: "kato's history doesn't have it"}
	}
	for subject, fact := range now {
		if subject.Kind == factPatch && subject.Node != "" && fact.Unread != "" && said.Value != "" {
			now[subject] = state.Fact{Value: map[bool]string{true: patchThere, false: patchGone}[said.Value == commandDone]}
		}
	}
	if len(missingPatches(now, p)) > 0 { // that says it
		now[restartOf("")] = state.Fact{Value: commandDone}
	}
	noteUnshown(p, rs, now)
	end := ending{done: patchDone[r.Operation] + ": " + list(p.patches()), again: patchAgain(r, c, p, rs, now),
		wants: sameCount(p.Before, now)}
	if !r.Has(flagNoRestart) {
		end.more = " No role had to restart."
		if len(p.Roles) > 0 {
			end.more = " " + capitalized(runningClause(len(p.Roles))) + "."
		}
		return end
	}
	turned := turnedRoles(c, p, rs, nil)
	old := slices.DeleteFunc(slices.Clone(p.Roles), func(on roleOn) bool { return slices.Contains(turned, on) })
	if end.more = " No role restarted."; len(old) > 0 {
		end.more = " Still running the old code: " + pairWords(old) + "."
		end.next = offer("To load the new code, type %s.", turnCommands(c, opRestartName, old)...)
	}
	return end
}

// sameCount wants kato's lists to be as whole as they were. That a list which has lost patches lacks one as missing
// proves nothing.
func sameCount(before, now state.State) (wants []state.Want) {
	listed, counted := state.Subject{Kind: factListed}, state.Subject{Kind: factCounted}
	if had := before[listed].Value; had != "" && now[listed].Value != "" {
		wants = append(wants, state.Want{Subject: listed, Relation: state.AtLeast, Value: had, Doubt: true})
	}
	if _, read := now[counted]; read && before[counted].Value == state.None {
		wants = append(wants, none(factCounted, true))
	}
	return wants
}

// noteUnshown notes the patches that kato names and nobody was shown: one that was published after the last look is
// fetched by kato itself.
func noteUnshown(p Plan, rs Results, now state.State) {
	r, _ := rs.find(stepPatch, "")
	for _, name := range kato.ReadPatched(r.Output) {
		if slices.Contains(p.patches(), name) {
			continue
		}
		on := patchOn(name, "")
		p.Before[on] = state.Fact{Value: "not in the plan"}
		if now[on].Value == "" {
			now[on] = state.Fact{Value: patchThere}
		}
	}
}

// patchAgain says what to type if the patches aren't where they should be.
func patchAgain(r Request, c Cluster, p Plan, rs Results, now state.State) Advice {
	missing := missingPatches(now, p)
	wrong := len(missing) > 0
	switch {
	case wrong && !missing[0].Proven, len(now.Misses(sameCount(p.Before, now))) > 0:
		return Advise("To check, type %s.", c.command("patch", "status", "--all"))
	case !wrong && r.Operation != opReinstallName && len(p.Roles) > 0:
		return loadNew("Their", c, p)
	case r.Operation != opInstallName && !wrong:
		return Advise("Read the output of this run, then try again.")
	case r.Operation == opRevertName || r.Operation == opResetName:
		return Advise("Read the output of this run. To check the patches, type %s.", c.command("patch", "status", "--all"))
	}
	again := installAgain(r, c)
	next := offer("Read the output of this run, then type %s; kato goes on with what is missing.", again)
	if bug, is := knownBug(r, c, p, rs, now); is {
		next = bug
	}
	in := func(name string) bool { return now[patchOn(name, patchTarget(r, c))].Value == patchThere }
	if p.broken(rs) && slices.ContainsFunc(p.patches(), in) {
		next = next.And(loadNew("The others are in, but their", c, p))
	}
	return next
}

func loadNew(whose string, c Cluster, p Plan) Advice {
	return offer(whose+" roles may still run the old code. To load the new code, type %s.", turnCommands(c, opRestartName, p.Roles)...)
}

// missingPatches returns the patches that aren't where they should be.
func missingPatches(now state.State, p Plan) []state.Miss {
	return slices.DeleteFunc(now.Misses(p.Wants), func(m state.Miss) bool { return m.Want.Subject.Kind != factPatch })
}

// installAgain returns the command that continues an installation on the same
// nodes. It is always `patch install`: kato does not reinstall a patch that
// its record lacks.
func installAgain(r Request, c Cluster) Typed {
	words := withNode(r, append([]string{opInstallName}, r.Args...)...)
	for _, flag := range []string{flagOnlyThis, flagNoRestart} {
		if r.Has(flag) {
			words = append(words, "--"+flag)
		}
	}
	return c.command(words...)
}

// updateEnding tells a list that was fetched from one that is as it was.
func updateEnding(_ Request, c Cluster, p Plan, rs Results, now state.State) ending {
	noteUnshown(p, rs, now)
	fetched, listed := patchOutcome(c, p, rs), patchesOf(now)
	_, read := p.Before[state.Subject{Kind: factCounted}]
	changed := read && !slices.Equal(patchesOf(p.Before), listed)
	switch {
	case fetched.Value == commandDone, changed && fetched.Value != commandFailed:
		fetched.Value, fetched.Unread = commandDone, ""
	case fetched.Unread != "":
		fetched.Unread = "it is unchanged, and " + fetched.Unread
	}
	waiting, err := c.patches(rs, probePatchesAfter)
	if err != nil {
		fetched = factOf("", err)
	}
	now[state.Subject{Kind: factFetched}] = fetched
	missing := waiting.Pending()
	fresh := slices.DeleteFunc(patchNames(missing), func(name string) bool { return slices.Contains(patchesOf(p.Before), name) })
	end := ending{done: fmt.Sprintf("The list was fetched: %s missing, %d of them new", isAre(len(missing), "patch"), len(fresh)),
		report: patchTable(missing),
		again:  Advise("Check that the core reaches the patch server (a proxy may be needed), then try again.")}
	if len(missing) > 0 {
		end.next = offer("To install, type %s.", c.command("patch", "install"))
	}
	return end
}

func patchesOf(s state.State) (names []string) {
	for on := range s {
		if on.Kind == factPatch && on.Node == "" {
			names = append(names, on.Name)
		}
	}
	slices.Sort(names)
	return names
}

func resetEnding(r Request, c Cluster, _ Plan, rs Results, _ state.State) ending {
	after, _ := c.patches(rs, probePatchesAfter)
	return ending{done: "The record of installed patches is gone; kato offers " + count(len(after.Pending()), "patch"),
		report: patchTable(after.Pending()),
		next:   offer("To install them again, type %s.", installAgain(r, c)), again: ReadOutput}
}
