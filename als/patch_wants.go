package als

import (
	"cmp"
	"fmt"
	"slices"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// What patch commands are to bring about. A new list shows where a patch is. Their processes show that
// its roles have restarted.

const (
	factPatch     = "patch"
	factListed    = "patches on kato's list"
	factCounted   = "patches that kato counts otherwise"
	factRecord    = "the record of installed patches"
	factReinstall = "patch reinstall"
	factFetched   = "fetching the list of patches"

	patchThere = "installed"
	patchGone  = "missing"
	notByNode  = "kato's list covers the whole cluster"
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
		wants = append(wants, state.Want{Subject: state.Subject{Kind: factReinstall}, Value: commandDone})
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
	all, unread := allPatches(c, rs, in)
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

// allPatches reads the list that has the installed patches too, from the first source that can be read.
func allPatches(c Cluster, rs Results, in readingOf) (all kato.PatchList, err error) {
	for _, id := range []stepID{in.patchNodes, in.allPatches, patchText.id(in.patchNodes)} {
		if all, err = c.patches(rs, id); err == nil {
			break
		}
	}
	return all, err
}

// patchFact tells whether a node has a patch, or without one, all that it is for. The list of what waits says it
// for the whole cluster in old versions of kato, and the list of all by node.
func patchFact(c Cluster, on state.Subject, waiting, all kato.PatchList, err error) state.Fact {
	pt, waits := waiting.Find(on.Name)
	if known, ok := all.Find(on.Name); ok && known.Nodes && !pt.Nodes && (known.Pending() || !waits) {
		pt, waits, err = known, true, nil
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
		return state.Fact{Unread: notByNode}
	}
	return state.Fact{Value: patchGone}
}

var patchDone = map[string]string{opInstallName: "Installed", opReinstallName: "Installed again", opRevertName: "Removed"}

// patchOutcome returns what became of the command that patches.
func patchOutcome(c Cluster, p Plan, rs Results) state.Fact {
	r, _ := rs.find(stepPatch, "")
	bad := hasFailed(r, cleanExit)
	return commandFact(c, p, rs, p.Steps, len(p.Steps)-1, p.Operation, bad)
}

func patchEnding(r Request, c Cluster, p Plan, rs Results, now state.State) ending {
	said := patchOutcome(c, p, rs)
	seen := restartsOf(c, p, rs, p.Roles)
	if r.Operation == opReinstallName && said.Value != commandFailed { // The list is the same before and after a reinstall.
		said = seen.fact(said)
	}
	end := ending{done: patchDone[r.Operation] + ": " + list(p.patches()), facts: patchesByRecord(p, said, seen, now)}
	end.facts[state.Subject{Kind: r.Operation}], end.facts[restartOf("")] = said, patchRestart(seen, said)
	end.besides, end.wants = unshown(c, p, rs, now), sameCount(p.Before, now)
	now = with(now, end.facts)
	end.again = patchAgain(r, c, p, rs, now, seen)
	if missing := missingPatches(now, p); len(missing) > 0 { // A missing patch explains the missing restart.
		end.moot, end.touched = []state.Subject{restartOf("")}, patchTouched(p, missing, seen)
	}
	haltedAtFirst(&end, c, p, rs)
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

// patchRestart returns what became of the restart that ends a patch command. kato is documented to restart the roles of a
// patch. So where the list shows the patch and nothing speaks against the restart, it is done.
func patchRestart(seen restarted, said state.Fact) state.Fact {
	switch became := seen.fact(said); became.Value {
	case notRestarted:
		return state.Fact{Value: notRestarted + " for " + pairWords(seen.same)}
	case "", notInHistory: // The list shows that the command ran, so a history without it is of no use.
		return state.Fact{Value: commandDone}
	default:
		return became
	}
}

// patchesByRecord decides about one node's patches where kato's list, though readable, covers only the whole cluster.
// kato's record of the command tells then, or the restart that ends the command.
func patchesByRecord(p Plan, said state.Fact, seen restarted, now state.State) state.State {
	facts := state.State{}
	for _, w := range p.Wants {
		switch {
		case now[w.Subject].Unread != notByNode:
		case said.Value == commandDone, seen.fact(said).Value == commandDone:
			facts[w.Subject] = state.Fact{Value: w.Value}
		case said.Value != "":
			facts[w.Subject] = state.Fact{Value: map[string]string{patchThere: patchGone, patchGone: patchThere}[w.Value]}
		}
	}
	return facts
}

// patchTouched says what a run has done that missed some of its patches.
func patchTouched(p Plan, missing []state.Miss, seen restarted) (said string) {
	others := slices.DeleteFunc(p.patches(), func(name string) bool {
		return slices.ContainsFunc(missing, func(m state.Miss) bool { return m.Want.Subject.Name == name })
	})
	if len(others) > 0 {
		said = patchDone[p.Operation] + ": " + upToThree(others) + ". "
	}
	if turned := slices.Concat(seen.renewed, seen.partly); len(turned) > 0 {
		return said + "Restarted: " + pairWords(turned)
	}
	if len(seen.same) > 0 && len(seen.unseen) == 0 {
		return said + "Nothing was restarted"
	}
	return said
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

// unshown returns the patches that went in although nobody was shown them, as far as the two readings don't differ in them:
// kato itself fetches a patch that was published after the last check. Either kato's output names it, or its lists do.
func unshown(c Cluster, p Plan, rs Results, now state.State) (changes []state.Change) {
	r, _ := rs.find(stepPatch, "")
	names := kato.ReadPatched(r.Output)
	if p.Operation == opInstallName {
		names = append(names, newlyInstalled(c, p, rs, now)...)
	}
	for _, name := range unique(names) {
		on := patchOn(name, "")
		was, is := p.Before[on].Value, now[on].Value
		if !slices.Contains(p.patches(), name) && (was == "" || is == "" || was == is) {
			changes = append(changes, state.Change{Subject: on, Before: cmp.Or(was, "not in the plan"), After: cmp.Or(is, patchThere)})
		}
	}
	return changes
}

// newlyInstalled returns the patches that the list of all patches has as new and installed. Without that list it returns those
// that no longer wait.
func newlyInstalled(c Cluster, p Plan, rs Results, now state.State) []string {
	_, waitingRead := now[state.Subject{Kind: factCounted}]
	if _, allRead := now[state.Subject{Kind: factListed}]; !allRead {
		return slices.DeleteFunc(patchesOf(p.Before), func(name string) bool {
			_, waits := now[patchOn(name, "")]
			return waits || !waitingRead || p.Before[patchOn(name, "")].Value == patchThere
		})
	}
	return slices.DeleteFunc(patchesOf(now), func(name string) bool {
		_, known := p.Before[patchOn(name, "")]
		return known || p.noted(factListed) == "" || now[patchOn(name, "")].Value == patchGone || !forSomeNode(c, rs, name)
	})
}

// forSomeNode reports whether a patch may be on a node. kato also lists patches for roles that no node has.
func forSomeNode(c Cluster, rs Results, name string) bool {
	all, _ := allPatches(c, rs, readingAfter)
	pt, _ := all.Find(name)
	return slices.ContainsFunc(c.Nodes, func(n kato.Node) bool { return appliesTo(c, pt, n.IP) })
}

// patchAgain says what to type if the patches aren't where they should be.
func patchAgain(r Request, c Cluster, p Plan, rs Results, now state.State, seen restarted) Advice {
	missing := missingPatches(now, p)
	wrong := len(missing) > 0
	old := slices.DeleteFunc(slices.Clone(p.Roles), func(on roleOn) bool { return slices.Contains(seen.renewed, on) })
	switch {
	case wrong && !missing[0].Proven, len(now.Misses(sameCount(p.Before, now))) > 0:
		return Advise("To check, type %s.", c.command("patch", "status", "--all"))
	case !wrong && r.Operation == opReinstallName && now[state.Subject{Kind: r.Operation}].Value == "":
		return Advise("To check, type %s.", c.command("logs", "kato"))
	case !wrong && r.Operation != opReinstallName && len(old) > 0:
		return loadNew("Their", c, old)
	case r.Operation != opInstallName && !wrong:
		return ReadOutput
	case r.Operation == opRevertName || r.Operation == opResetName:
		return ReadOutput
	}
	again := installAgain(r, c)
	next := offer("To install what is missing, type %s.", again)
	if bug, is := knownBug(r, c, p, rs, now); is {
		next = bug
	}
	in := func(name string) bool { return now[patchOn(name, patchTarget(r, c))].Value == patchThere }
	if p.broken(rs) && slices.ContainsFunc(p.patches(), in) && len(old) > 0 {
		next = next.And(loadNew("The others are in, but their", c, old))
	}
	return next
}

func loadNew(whose string, c Cluster, old []roleOn) Advice {
	return offer(whose+" roles may still run the old code. To load the new code, type %s.", turnCommands(c, opRestartName, old)...)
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
	missing := waiting.Pending()
	fresh := slices.DeleteFunc(patchNames(missing), func(name string) bool { return slices.Contains(patchesOf(p.Before), name) })
	end := ending{done: fmt.Sprintf("The list was fetched: %s missing, %d of them new", isAre(len(missing), "patch"), len(fresh)),
		report: patchTable(missing), facts: state.State{{Kind: factFetched}: fetched}, besides: unshown(c, p, rs, now),
		again: Advise("Check that the core reaches the patch server (a proxy may be needed), then try again.")}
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
