package forecast

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/when"
)

// This file describes why fixes need a person, and chooses what that person should do.

// Need is the first thing to do about the fixes that aren't on plan.
type Need struct {
	Cause Cause
	// Why is a clause that names the fixes and the cause.
	Why string
	// Do is the command that helps. It skips no test that staging could still give.
	Do model.Typed
	// ByHand says what to do if Do is empty, or isn't enough.
	ByHand string
}

// IsReported reports whether the channel already got a message about the need's cause.
func (n Need) IsReported() bool { return n.Cause.IsReported() }

// IsReported is true for the causes from Paused to LeftOut. A schedule or its run posts a message of its own about those.
func (c Cause) IsReported() bool { return c > OnPlan && c <= LeftOut }

// Need returns the first need. found is false if there is none, or if the lack of a schedule is all that there is to say.
func (f *Forecast) Need() (n Need, found bool) { return f.need, f.need.Cause != OnPlan }

// firstNeed returns the first thing that a person has to do so that the waiting updates get installed, such as to resume a paused schedule.
// It takes the reason that comes first among the constants of Cause, and covers all work that the same schedule leaves undone for it.
// It returns the zero Need if there is none. Reboots, restarts, and work that can wait or has no schedule don't count.
func (f *Forecast) firstNeed() Need {
	needy := f.where(func(d Decision) bool {
		hasBlocker := d.Cause != OnPlan && d.Cause != Unscheduled
		isInstallation := d.Kind != Reboot && d.Kind != Restart
		return hasBlocker && isInstallation && !d.CanWait
	})
	if len(needy) == 0 {
		return Need{}
	}

	first := slices.MinFunc(needy, func(a, b Decision) int {
		return cmp.Or(cmp.Compare(a.Cause, b.Cause), a.ready.at.Compare(b.ready.at))
	})
	alike := f.where(func(d Decision) bool {
		hasSameReason := d.Cause == first.Cause && d.change == first.change
		// Only updates and patches have a name. Reboots and restarts have none.
		return hasSameReason && d.Name != ""
	})

	need := Need{Cause: first.Cause, Why: f.why(first, alike)}
	need.Do, need.ByHand = f.remedy(first, alike)
	return need
}

// where returns the decisions that keep accepts.
func (f *Forecast) where(keep func(Decision) bool) (kept []Decision) {
	for _, d := range f.Decisions {
		if keep(d) {
			kept = append(kept, d)
		}
	}
	return kept
}

// why returns a clause that says why an update won't be installed in time, such as "schedule nightly is paused, and won't install curl".
// alike contains the decisions about all updates that wait for the same reason and the same schedule or request as d.
// The clause names those updates.
func (f *Forecast) why(d Decision, alike []Decision) string {
	fixes := prose.Series(namesOf(alike))
	// Uncorrected means that a version is held back because a host failed with it, and that no corrected version came in time.
	if d.Cause == Uncorrected && f.mayBeInnocent(d) {
		return fixes + " went back together with other updates, and may be innocent"
	}
	if d.Cause == Uncorrected {
		return f.whyHeld(namesOf(alike))
	}
	if d.isAtWork() {
		return fixes + " " + prose.IsOrAre(len(namesOf(alike))) + " being installed"
	}
	// Without a schedule's name, the change is a single request.
	if d.change.AwaitsApproval && d.change.Schedule == "" {
		return "the request for " + fixes + " still needs an approval"
	}

	schedule := "schedule " + d.change.Schedule
	switch d.Cause {
	case Paused:
		return schedule + " is paused, and won't install " + fixes
	case Failing:
		return schedule + " has failed, and may not install " + fixes
	case Missed:
		return schedule + " has missed its run for " + fixes
	case Stopped:
		return "a bad update has stopped " + schedule + " before it installed " + fixes
	case LeftOut:
		return schedule + " has left out " + prose.Series(nodesOf(alike))
	case Untestable:
		return "@" + d.change.Test.Staging.Name + " can't test " + fixes
	case Unread:
		return "the waiting versions of " + fixes + " aren't known yet"
	case Uncovered:
		return "no schedule installs " + fixes
	case Slipped:
		return f.whySlipped(d, namesOf(alike))
	case PassedOver:
		return schedule + " has run without installing " + fixes
	case Untried:
		return "no schedule brings " + fixes + " to @" + d.change.Test.Staging.Name
	case Blocked:
		return "the test of " + fixes + " can't go on"
	default: // TooLate
		if d.At.IsZero() {
			return schedule + " can't start in time for " + fixes
		}
		return fixes + " would go out too late, " + day(d.At, f.now)
	}
}

// whyHeld returns a clause about late security updates that are held back because a host failed with them: "curl is held back since 03:10".
// That time comes from the cluster's records of such suspect versions, because the age of a fix doesn't show when it was held back.
func (f *Forecast) whyHeld(fixes []string) string {
	held := prose.Series(fixes) + " " + prose.IsOrAre(len(fixes)) + " held back"
	suspects := f.where(func(d Decision) bool { return d.Item == machine.Suspect })
	if len(suspects) == 0 { // A host of another cluster failed with these fixes.
		return held + " until a corrected version comes"
	}

	oldest := slices.MinFunc(suspects, compareSince)
	if f.now.Sub(oldest.Since) > f.cluster.MaxAge {
		return "no corrected version of " + prose.Series(fixes) + " has come in " + prose.Age(f.now, oldest.Since)
	}

	since := oldest.Since.In(f.now.Location())
	held += " since "
	if since.Format(time.DateOnly) != f.now.Format(time.DateOnly) {
		held += since.Format("Mon 2 Jan ")
	}
	held += since.Format("15:04")

	others := slices.DeleteFunc(namesOf(suspects), func(name string) bool { return slices.Contains(fixes, name) })
	if len(others) > 0 {
		held += ", together with " + prose.Series(others)
	}
	return held
}

// mayBeInnocent reports whether a held version was rolled back together with other packages, so that it may not be the bad one.
func (f *Forecast) mayBeInnocent(d Decision) bool {
	return slices.ContainsFunc(d.Software, func(software model.Software) bool {
		return slices.Contains(f.cluster.HeldTogether, software.Name)
	})
}

// isAtWork reports whether the request that will do the work is already running.
func (d Decision) isAtWork() bool { return d.change != nil && d.change.IsAtWork }

// remedy returns what a person should do about an update that no schedule will install in time: a command to type,
// and a sentence about what to do by hand. Either may be empty.
// alike contains the decisions about all updates that wait for the same reason and the same schedule or request as d.
func (f *Forecast) remedy(d Decision, alike []Decision) (do model.Typed, byHand string) {
	if d.isAtWork() {
		return model.Cluster{Name: f.cluster.Name}.Command("runs", "running"), ""
	}

	switch d.Cause {
	// A host failed with the version, and no corrected version came in time.
	case Uncorrected:
		return f.remedyUncorrected(d)
	case Paused:
		return d.change.command("resume"), ""
	// The schedule's last run went on without these hosts.
	case LeftOut:
		return commandForNodes(d.change.Request, nodesOf(alike)), ""
	// The waiting versions aren't known, so the hosts have to be read again.
	case Unread:
		return f.cluster.statusCommand(), ""
	// The schedule patches other packages or other hosts.
	case Uncovered:
		forAllPackages := d.change.Request
		forAllPackages.Args = nil
		return commandForNodes(forAllPackages, nodesOf(alike)), "Add a schedule that covers the rest."
	case Untestable:
		return f.remedyUntestable(d, alike)
	case TooLate, Slipped:
		return f.remedyLate(d)
	// The schedule's last run should have installed the update, and didn't.
	case PassedOver:
		showLastRun := model.Typed("run " + d.change.Last().Run)
		return d.change.command("run"), model.Advise("Remove the obstacle first. To see it, type %s.", showLastRun).Text
	// No schedule installs the version on the staging cluster.
	case Untried:
		return model.Cluster{Name: d.change.Test.Staging.Name}.Command(d.change.Request.Operation), ""
	case Blocked:
		staging := d.change.Test.Staging
		if len(staging.Nodes) == 0 && !d.change.Test.Hidden { // alsbot has never read the software of staging.
			return staging.statusCommand(), ""
		}
		return "", "Find out why @" + staging.Name + " doesn't run the fix, and repair that."
	default:
		return d.change.command("run"), ""
	}
}

// remedyUncorrected returns the command and the advice for a version that is held back because a host failed with it,
// and for which no corrected version came in time.
func (f *Forecast) remedyUncorrected(d Decision) (do model.Typed, byHand string) {
	// Several packages were rolled back together, so this one may not be the bad one.
	if f.mayBeInnocent(d) {
		return f.cluster.statusCommand(), "" // The answer to this command offers to try each held version.
	}

	isUnscheduledFix := func(other Decision) bool { return other.Kind == Fix && other.Cause == Unscheduled }
	if slices.ContainsFunc(f.Decisions, isUnscheduledFix) {
		do = model.Cluster{Name: f.cluster.Name}.Command(patchHosts) // The other fixes needn't wait for the correction.
	}
	return do, model.Advise("Ask the maintainer for a correction. If the version is safe, type %s.", f.installUntested(d)).Text
}

// remedyUntestable returns the command and the advice for updates that the staging cluster can't test, because it lacks the package
// or a host with the same release. alike contains the decisions about those updates, including d, and is overwritten.
// The command installs, without a test, those of them that wait for no other test.
func (f *Forecast) remedyUntestable(d Decision, alike []Decision) (do model.Typed, byHand string) {
	ready := slices.DeleteFunc(alike, func(other Decision) bool { return other.ready.at.After(f.now) })
	if len(ready) > 0 {
		do = f.installUntested(ready...)
	}

	if !f.cluster.IsHosts || d.change.Test.WithUntestable {
		return do, "Give @" + d.change.Test.Staging.Name + " a host with the same release."
	}
	return do, "Add --" + model.FlagWithUntestable + " to schedule " + d.change.Schedule + ", so that such fixes go out too."
}

// statusCommand returns the command that lists the patches or updates that wait on the cluster.
func (c Cluster) statusCommand() model.Typed {
	if c.IsHosts {
		return model.Cluster{Name: c.Name}.Command("os", "status")
	}
	return model.Cluster{Name: c.Name}.Command("patch", "status")
}

// remedyLate returns the quickest command that installs an update which its schedule would install too late.
// The command doesn't skip the update's test on the staging cluster. If there is no such command, byHand says how to skip the test.
func (f *Forecast) remedyLate(d Decision) (do model.Typed, byHand string) {
	// The offered version appeared long after the fix began to wait, so a newer version replaced an earlier one.
	wasReplaced := d.change.Test != nil && d.Seen.Sub(d.Since) > d.change.Test.For
	if wasReplaced {
		byHand = model.Advise("If a newer version comes before each test has ended, type %s.", f.installUntested(d)).Text
	}

	// This is the schedule or request that has yet to install the version on staging, or nil.
	onStaging := d.ready.stagingChange
	switch {
	case onStaging != nil && onStaging.Schedule != "": // The test can begin sooner.
		return onStaging.command("run"), byHand
	case !d.ready.at.After(f.now): // No test remains to wait for.
		return d.change.command("run"), ""
	case onStaging == nil && d.change.Schedule != "": // An extra run after the test may come before the schedule.
		// This is the schedule's usual time of day, after the test has ended.
		night := d.change.Night(d.ready.at)
		isSooner := d.At.IsZero() || night.Before(d.At)
		if !night.IsZero() && isSooner {
			request := withFlag(d.change.Request, model.FlagAt, when.Full(night.In(f.now.Location())))
			return model.Typed(request.Command()), byHand
		}
	}

	return "", model.Advise("Decide whether it can wait for its test. If not, type %s.", f.installUntested(d)).Text
}

// command returns the command `schedule VERB NAME` for a schedule, where verb is "run" or "resume".
// For a request, it ignores verb and returns the request's own command without a time.
func (sc *ScheduledChange) command(verb string) model.Typed {
	if sc.Schedule == "" {
		return model.Typed(sc.Request.Plain().Command())
	}
	return model.Cluster{Name: sc.Request.Cluster}.Command("schedule", verb, sc.Schedule)
}

// maxNamed is how many packages or hosts a command names. The next report offers the others.
const maxNamed = 20

// installUntested returns the command that installs some updates without a test on staging. On ALS, it installs only the first patch.
func (f *Forecast) installUntested(fixes ...Decision) model.Typed {
	c := model.Cluster{Name: f.cluster.Name}
	if !f.cluster.IsHosts {
		return c.Command(patchALS, fixes[0].Name)
	}

	words := []string{patchHosts}
	for _, fix := range fixes {
		for _, software := range fix.Software {
			words = append(words, software.Name)
		}
	}

	words = prose.Unique(words)
	if len(words) == 1 { // No version is known, so the command names the source package.
		words = append(words, fixes[0].Name)
	}
	return c.Command(words[:min(len(words), 1+maxNamed)]...)
}

// commandForNodes returns a request's command, limited to the first maxNamed nodes and without --skip.
// Without nodes, the request is unchanged.
func commandForNodes(r model.Request, nodes []string) model.Typed {
	if len(nodes) > 0 {
		r = withFlag(r, model.FlagNode, strings.Join(nodes[:min(len(nodes), maxNamed)], ","))
		delete(r.Flags, model.FlagSkip)
	}
	return model.Typed(r.Command())
}

// withFlag returns a copy of a request in which a flag has one value. The copy has its own map of flags.
func withFlag(r model.Request, name, value string) model.Request {
	flags := map[string][]string{}
	maps.Copy(flags, r.Flags)
	flags[name] = []string{value}
	r.Flags = flags
	return r
}

// Mark writes into each open item, such as a host's pending reboot, when schedules will take care of it, so that screens can show that.
// If they won't do so in time, items about updates and suspect versions get the cluster's first reason, and the command that helps.
// Items for which the forecast has no work stay as they are.
func (f *Forecast) Mark(items []machine.ShownItem) {
	type itemKey struct {
		node string
		kind machine.Kind
	}
	decisions := map[itemKey][]Decision{}
	for _, d := range f.Decisions {
		key := itemKey{d.Node, d.Item}
		decisions[key] = append(decisions[key], d)
	}

	need, _ := f.Need()
	for i, item := range items {
		ofItem := Forecast{cluster: f.cluster, now: f.now, Decisions: decisions[itemKey{item.Node, item.Kind}]}
		if len(ofItem.Decisions) == 0 || !isPlannable(item) {
			continue
		}

		switch {
		case ofItem.IsOnPlan():
			items[i].Forecast = machine.ItemForecast{Plan: ofItem.Plan(0)}
		case item.Kind == machine.Updates || item.Kind == machine.Suspect:
			items[i].Forecast = machine.ItemForecast{Why: need.Why, Do: string(need.Do)}
		}
	}
}

// IsOnPlan reports whether all work is on plan.
func (f *Forecast) IsOnPlan() bool {
	return !slices.ContainsFunc(f.Decisions, func(d Decision) bool { return d.Cause != OnPlan })
}
