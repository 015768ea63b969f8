package forecast

import (
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/patch/expedite"
	"alsbot/internal/records/versionage"
)

// This file decides about the unrated updates. They stay apart from the fixes, because `os patch` installs them only on request.

// UnratedPatience is how long an unrated update may wait without a plan before it needs a person.
const UnratedPatience = 30 * 24 * time.Hour

// Vendor has the unrated updates from one archive, either those that are on plan or the others.
type Vendor struct {
	Archive        string
	Sources, Hosts []string
	// Since is when the first of them began to wait.
	Since time.Time
	// Plan says when they go out, as in "on Thursday". It is "" if nothing will install them.
	Plan string
	// IsDue is true if they have waited for too long without a plan. Do then installs them, and ByHand says how to get the next ones.
	IsDue  bool
	Do     model.Typed
	ByHand string
}

// JudgeUnrated decides about the unrated updates of some machines.
func JudgeUnrated(c Cluster, nodes []model.OSNode, now time.Time) (all []Vendor) {
	type group struct {
		archive  string
		isOnPlan bool
	}
	var order []group
	decisions := map[group][]Decision{}

	for _, n := range nodes {
		for _, u := range n.Fixes.Unrated {
			f := c.decide(Work{Kind: Unrated, Node: n.Node, Name: u.Source, Release: n.Release, Since: u.Since, Seen: u.Since,
				Software: []model.Software{{Name: u.Package, Version: u.Version}}}, now)
			g := group{u.Archive, f.Cause == OnPlan}
			if f.Kind == Held {
				continue
			}
			if decisions[g] == nil {
				order = append(order, g)
			}
			decisions[g] = append(decisions[g], f)
		}
	}

	for _, g := range order {
		v := Vendor{Archive: g.archive, Sources: namesOf(decisions[g]), Hosts: nodesOf(decisions[g])}
		v.Since = slices.MinFunc(decisions[g], func(a, b Decision) int { return a.Since.Compare(b.Since) }).Since
		if g.isOnPlan {
			v.Plan = day(slices.MaxFunc(decisions[g], func(a, b Decision) int { return a.At.Compare(b.At) }).At, now)
		} else if v.IsDue = now.Sub(v.Since) > UnratedPatience; v.IsDue {
			v.Do, v.ByHand = c.nextStepFor(decisions[g], now)
		}
		all = append(all, v)
	}

	return all
}

// nextStepFor returns the next step for some unrated updates, which keeps their test, and the change of the config that brings later ones.
func (c Cluster) nextStepFor(decisions []Decision, now time.Time) (do model.Typed, byHand string) {
	install := model.Request{Operation: patchHosts, Cluster: c.Name}
	var updates []expedite.Update
	for _, f := range decisions {
		if one := f.Software[0]; !slices.Contains(install.Args, one.Name) && len(install.Args) < maxNamed {
			install.Args = append(install.Args, one.Name)
			updates = append(updates, expedite.Update{Software: one, Source: f.Name, Release: f.Release})
		}
	}

	var stage model.Stage
	if i := slices.IndexFunc(c.ScheduledChanges, func(r *ScheduledChange) bool { return r.Schedule != "" && r.Test != nil }); i >= 0 {
		test := c.ScheduledChanges[i].Test
		stage.Test = &model.Tested{On: test.Staging.Name, Hidden: test.Hidden}
		test.Staging.AddTrials(stage.Test, now, versionage.AnyNode)
	}

	return expedite.Next(install, stage, updates).Do, c.forLaterUpdates(decisions[0], stage)
}

// forLaterUpdates says what keeps the schedules from installing a vendor's updates.
func (c Cluster) forLaterUpdates(f Decision, stage model.Stage) string {
	where := "@" + c.Name
	switch {
	case f.Cause == Untestable:
		return "For later updates, give @" + f.by.Test.Staging.Name + " the package too, or add --" + model.FlagWithUntestable +
			" to schedule " + f.by.Schedule + "."
	case f.Cause == Untried:
		where = "@" + f.by.Test.Staging.Name
	case f.Cause != Unscheduled:
		return "For later updates, find out why schedule " + f.by.Schedule + " hasn't installed these."
	case stage.Test != nil:
		where = "@" + stage.Test.On + " and " + where
	}

	return "For later updates, schedule `os patch --all` on " + where + "."
}
