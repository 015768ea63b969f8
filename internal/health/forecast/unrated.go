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

// Vendor contains the unrated updates from one archive: either those that are on plan, or the others.
type Vendor struct {
	Archive        string
	Sources, Hosts []string
	// Since is when the first of these updates began to wait.
	Since time.Time
	// Plan says when they go out, as in "on Thursday". It is "" if nothing will install them.
	Plan string
	// IsDue is true if the updates have waited for too long without a plan. Do then installs them,
	// and ByHand says how to get later updates installed by a schedule.
	IsDue  bool
	Do     model.Typed
	ByHand string
}

// JudgeUnrated decides whether schedules will install the unrated updates: those from a vendor's archive whose changelog names no CVE.
// It groups them by their archive, and by whether anything will install them. It omits the versions that are held back.
func JudgeUnrated(c Cluster, nodes []model.OSNode, now time.Time) (vendors []Vendor) {
	type groupKey struct {
		archive  string
		isOnPlan bool
	}
	var order []groupKey
	groups := map[groupKey][]Decision{}

	for _, node := range nodes {
		for _, update := range node.Fixes.Unrated {
			work := Work{
				Kind:     Unrated,
				Node:     node.Node,
				Name:     update.Source,
				Release:  node.Release,
				Since:    update.Since,
				Seen:     update.Since,
				Software: []model.Software{{Name: update.Package, Version: update.Version}},
			}
			decision := c.decide(work, now)
			if decision.Kind == Held {
				continue
			}

			key := groupKey{update.Archive, decision.Cause == OnPlan}
			if groups[key] == nil {
				order = append(order, key)
			}
			groups[key] = append(groups[key], decision)
		}
	}

	for _, key := range order {
		decisions := groups[key]
		vendor := Vendor{Archive: key.archive, Sources: namesOf(decisions), Hosts: nodesOf(decisions)}
		vendor.Since = slices.MinFunc(decisions, compareSince).Since
		if key.isOnPlan {
			vendor.Plan = day(slices.MaxFunc(decisions, compareAt).At, now)
		} else if now.Sub(vendor.Since) > UnratedPatience {
			vendor.IsDue = true
			vendor.Do, vendor.ByHand = c.nextStepForUnrated(decisions, now)
		}
		vendors = append(vendors, vendor)
	}

	return vendors
}

// nextStepForUnrated returns the next command toward installing some of a vendor's updates whose changelog names no CVE.
// If a schedule tests its updates on a staging cluster, the command keeps the test of the first such schedule.
// byHand describes the change of the config with which schedules would install later updates.
func (c Cluster) nextStepForUnrated(decisions []Decision, now time.Time) (do model.Typed, byHand string) {
	install := model.Request{Operation: patchHosts, Cluster: c.Name}
	var updates []expedite.Update
	for _, d := range decisions {
		software := d.Software[0]
		if !slices.Contains(install.Args, software.Name) && len(install.Args) < maxNamed {
			install.Args = append(install.Args, software.Name)
			updates = append(updates, expedite.Update{Software: software, Source: d.Name, Release: d.Release})
		}
	}

	var stage model.Stage
	for _, change := range c.ScheduledChanges {
		if test := change.Test; change.Schedule != "" && test != nil {
			stage.Test = &model.Tested{On: test.Staging.Name, Hidden: test.Hidden}
			test.Staging.AddTrials(stage.Test, now, versionage.AnyNode)
			break
		}
	}

	return expedite.Next(install, stage, updates).Do, c.adviceForLaterUpdates(decisions[0], stage)
}

// adviceForLaterUpdates returns a sentence that says what to change, so that schedules install a vendor's later updates.
// d says why a present update of that vendor waits. stage names the staging cluster, if a schedule uses one.
func (c Cluster) adviceForLaterUpdates(d Decision, stage model.Stage) string {
	clusters := "@" + c.Name
	switch {
	case d.Cause == Untestable:
		return "For later updates, give @" + d.change.Test.Staging.Name + " the package too, or add --" + model.FlagWithUntestable +
			" to schedule " + d.change.Schedule + "."
	// No schedule installs the version on staging.
	case d.Cause == Untried:
		clusters = "@" + d.change.Test.Staging.Name
	case d.Cause != Unscheduled:
		return "For later updates, find out why schedule " + d.change.Schedule + " hasn't installed these."
	case stage.Test != nil:
		clusters = "@" + stage.Test.On + " and " + clusters
	}

	return "For later updates, schedule `os patch --all` on " + clusters + "."
}
