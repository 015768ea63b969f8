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

// This file words why fixes need a person, and chooses what that person should do.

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

// IsReported reports whether the channel has had a message about the need's cause.
func (n Need) IsReported() bool { return n.Cause.IsReported() }

// IsReported is true for what a schedule or its run says in a message of its own.
func (c Cause) IsReported() bool { return c > OnPlan && c <= LeftOut }

// Need returns the first need. found is false if there is none, or if the lack of a schedule is all that there is to say.
func (o *Forecast) Need() (n Need, found bool) { return o.need, o.need.Cause != OnPlan }

func (o *Forecast) firstNeed() (n Need) {
	needy := o.where(func(f Decision) bool {
		return f.Cause != OnPlan && f.Cause != Unscheduled && !f.CanWait && f.Kind != Reboot && f.Kind != Restart
	})
	if len(needy) == 0 {
		return n
	}

	first := slices.MinFunc(needy, func(a, b Decision) int { return cmp.Or(cmp.Compare(a.Cause, b.Cause), a.ready.at.Compare(b.ready.at)) })
	alike := o.where(func(f Decision) bool { return f.Cause == first.Cause && f.by == first.by && f.Name != "" })
	n = Need{Cause: first.Cause, Why: o.why(first, alike)}
	n.Do, n.ByHand = o.remedy(first, alike)
	return n
}

func (o *Forecast) where(keep func(Decision) bool) (some []Decision) {
	for _, f := range o.Decisions {
		if keep(f) {
			some = append(some, f)
		}
	}
	return some
}

func (o *Forecast) why(f Decision, alike []Decision) string {
	fixes := prose.Series(namesOf(alike))
	if f.Cause == Uncorrected && o.mayBeInnocent(f) {
		return fixes + " went back together with other updates, and may be innocent"
	}
	if f.Cause == Uncorrected {
		return o.whyHeld(namesOf(alike))
	}
	if f.isAtWork() {
		return fixes + " " + prose.IsOrAre(len(namesOf(alike))) + " being installed"
	}
	if f.by.AwaitsApproval && f.by.Schedule == "" {
		return "the request for " + fixes + " still needs an approval"
	}

	schedule := "schedule " + f.by.Schedule
	switch f.Cause {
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
		return "@" + f.by.Test.Staging.Name + " can't test " + fixes
	case Unread:
		return "the waiting versions of " + fixes + " aren't known yet"
	case Uncovered:
		return "no schedule installs " + fixes
	case Slipped:
		return o.whySlipped(f, namesOf(alike))
	case PassedOver:
		return schedule + " has run without installing " + fixes
	case Untried:
		return "no schedule brings " + fixes + " to @" + f.by.Test.Staging.Name
	case Blocked:
		return "the test of " + fixes + " can't go on"
	default:
		if f.At.IsZero() {
			return schedule + " can't start in time for " + fixes
		}
		return fixes + " would go out too late, " + day(f.At, o.now)
	}
}

// whyHeld says since when some late fixes are held back. Their own age says nothing about that.
func (o *Forecast) whyHeld(fixes []string) string {
	held := prose.Series(fixes) + " " + prose.IsOrAre(len(fixes)) + " held back"
	suspects := o.where(func(f Decision) bool { return f.Item == machine.Suspect })
	if len(suspects) == 0 { // A host of another cluster has failed with them.
		return held + " until a corrected version comes"
	}

	first := slices.MinFunc(suspects, func(a, b Decision) int { return a.Since.Compare(b.Since) })
	if o.now.Sub(first.Since) > o.cluster.MaxAge {
		return "no corrected version of " + prose.Series(fixes) + " has come in " + prose.Age(o.now, first.Since)
	}

	since := first.Since.In(o.now.Location())
	held += " since "
	if since.Format(time.DateOnly) != o.now.Format(time.DateOnly) {
		held += since.Format("Mon 2 Jan ")
	}

	held += since.Format("15:04")
	if others := slices.DeleteFunc(namesOf(suspects), func(name string) bool { return slices.Contains(fixes, name) }); len(others) > 0 {
		held += ", together with " + prose.Series(others)
	}
	return held
}

func (o *Forecast) mayBeInnocent(f Decision) bool {
	return slices.ContainsFunc(f.Software, func(one model.Software) bool { return slices.Contains(o.cluster.HeldTogether, one.Name) })
}

func (f Decision) isAtWork() bool { return f.by != nil && f.by.IsAtWork }

func (o *Forecast) remedy(f Decision, alike []Decision) (do model.Typed, byHand string) {
	if f.isAtWork() {
		return model.Cluster{Name: o.cluster.Name}.Command("runs", "running"), ""
	}

	switch f.Cause {
	case Uncorrected:
		if o.mayBeInnocent(f) {
			return o.cluster.read(), "" // That offers to try each.
		}
		if slices.ContainsFunc(o.Decisions, func(other Decision) bool { return other.Kind == Fix && other.Cause == Unscheduled }) {
			do = model.Cluster{Name: o.cluster.Name}.Command(patchHosts) // The other fixes needn't wait for the correction.
		}
		return do, model.Advise("Ask the maintainer for a correction. If the version is safe, type %s.", o.untested(f)).Text
	case Paused:
		return f.by.command("resume"), ""
	case LeftOut:
		return onNodes(f.by.Request, nodesOf(alike)), ""
	case Unread:
		return o.cluster.read(), ""
	case Uncovered:
		all := f.by.Request
		all.Args = nil
		return onNodes(all, nodesOf(alike)), "Add a schedule that covers the rest."
	case Untestable:
		if ready := slices.DeleteFunc(alike, func(f Decision) bool { return f.ready.at.After(o.now) }); len(ready) > 0 {
			do = o.untested(ready...)
		}
		if !o.cluster.IsHosts || f.by.Test.WithUntestable {
			return do, "Give @" + f.by.Test.Staging.Name + " a host with the same release."
		}
		return do, "Add --" + model.FlagWithUntestable + " to schedule " + f.by.Schedule + ", so that such fixes go out too."
	case TooLate, Slipped:
		return o.sooner(f)
	case PassedOver:
		return f.by.command("run"), model.Advise("Remove the obstacle first. To see it, type %s.", model.Typed("run "+f.by.Last().Run)).Text
	case Untried:
		return model.Cluster{Name: f.by.Test.Staging.Name}.Command(f.by.Request.Operation), ""
	case Blocked:
		staging := f.by.Test.Staging
		if len(staging.Nodes) == 0 && !f.by.Test.Hidden { // alsbot has never read its software.
			return staging.read(), ""
		}
		return "", "Find out why @" + staging.Name + " doesn't run the fix, and repair that."
	default:
		return f.by.command("run"), ""
	}
}

// read returns the command that lists what waits on the cluster.
func (c Cluster) read() model.Typed {
	if c.IsHosts {
		return model.Cluster{Name: c.Name}.Command("os", "status")
	}
	return model.Cluster{Name: c.Name}.Command("patch", "status")
}

// sooner returns the quickest way for a fix that keeps its test.
func (o *Forecast) sooner(f Decision) (do model.Typed, byHand string) {
	if isReplaced := f.by.Test != nil && f.Seen.Sub(f.Since) > f.by.Test.For; isReplaced {
		byHand = model.Advise("If a newer version comes before each test has ended, type %s.", o.untested(f)).Text
	}

	switch bringer := f.ready.bringer; {
	case bringer != nil && bringer.Schedule != "":
		return bringer.command("run"), byHand
	case !f.ready.at.After(o.now):
		return f.by.command("run"), ""
	case bringer == nil && f.by.Schedule != "":
		if night := f.by.Night(f.ready.at); !night.IsZero() && (f.At.IsZero() || night.Before(f.At)) {
			return model.Typed(withFlag(f.by.Request, model.FlagAt, when.Full(night.In(o.now.Location()))).Command()), byHand
		}
	}

	return "", model.Advise("Decide whether it can wait for its test. If not, type %s.", o.untested(f)).Text
}

// command returns the command that runs or resumes a schedule. For a request, it returns the same without a time.
func (r *ScheduledChange) command(verb string) model.Typed {
	if r.Schedule == "" {
		return model.Typed(r.Request.Plain().Command())
	}
	return model.Cluster{Name: r.Request.Cluster}.Command("schedule", verb, r.Schedule)
}

// maxNamed is how many packages or hosts a command names. The next report offers the others.
const maxNamed = 20

// untested returns the command that installs some fixes without a test.
func (o *Forecast) untested(fixes ...Decision) model.Typed {
	c := model.Cluster{Name: o.cluster.Name}
	if !o.cluster.IsHosts {
		return c.Command(patchALS, fixes[0].Name)
	}

	words := []string{patchHosts}
	for _, f := range fixes {
		for _, one := range f.Software {
			words = append(words, one.Name)
		}
	}

	if words = prose.Unique(words); len(words) == 1 {
		words = append(words, fixes[0].Name)
	}
	return c.Command(words[:min(len(words), 1+maxNamed)]...)
}

func onNodes(r model.Request, nodes []string) model.Typed {
	if len(nodes) > 0 {
		r = withFlag(r, model.FlagNode, strings.Join(nodes[:min(len(nodes), maxNamed)], ","))
		delete(r.Flags, model.FlagSkip)
	}
	return model.Typed(r.Command())
}

func withFlag(r model.Request, name, value string) model.Request {
	flags := map[string][]string{}
	maps.Copy(flags, r.Flags)
	flags[name] = []string{value}
	r.Flags = flags
	return r
}

// Mark gives open items what people's screens say about their work. Items without any work stay as they are.
func (o *Forecast) Mark(items []machine.ShownItem) {
	type place struct {
		node string
		item machine.Kind
	}
	decisions := map[place][]Decision{}
	for _, f := range o.Decisions {
		decisions[place{f.Node, f.Item}] = append(decisions[place{f.Node, f.Item}], f)
	}

	need, _ := o.Need()
	for i, item := range items {
		own := Forecast{cluster: o.cluster, now: o.now, Decisions: decisions[place{item.Node, item.Kind}]}
		switch {
		case len(own.Decisions) == 0 || !isPlannable(item):
		case own.IsOnPlan():
			items[i].Forecast = machine.ItemForecast{Plan: own.Plan(0)}
		case item.Kind == machine.Updates || item.Kind == machine.Suspect:
			items[i].Forecast = machine.ItemForecast{Why: need.Why, Do: string(need.Do)}
		}
	}
}

// IsOnPlan reports whether all work is on plan.
func (o *Forecast) IsOnPlan() bool {
	return !slices.ContainsFunc(o.Decisions, func(f Decision) bool { return f.Cause != OnPlan })
}
