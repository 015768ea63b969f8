package promotion

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/patch/expedite"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/versionage"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// This file has the second half of the way that package expedite begins: from a patch of staging to the cluster that tests there.

// onward offers what a person has patched on staging for the clusters whose schedules test there. It also does so if staging had all
// of that already. The command names no cluster if there are several, or if some readers of the run may not see the only one.
func (f Finder) onward(ctx context.Context, r runs.Run) (p reply.Promotion, err error) {
	if !isByHand(r) || !hasWorked(r) {
		return p, nil
	}

	stages := configured.Stages(f.Config)
	if !stages[r.Request.Cluster].IsStaging {
		return p, nil
	}

	var waiting access.Clusters
	err = f.Store.View(ctx, func(tx store.Tx) error {
		isHeld, err := namesASuspect(tx, r.Request)
		for _, c := range f.peers(r.Request.Cluster) {
			if test := stages[c.Name].Test; isHeld || test == nil || test.On != r.Request.Cluster {
				continue
			}
			lacks, unread := mayLack(tx, c.Name, r)
			err = errors.Join(err, unread)
			if lacks {
				waiting = append(waiting, c)
			}
		}

		return err
	})
	if err != nil || len(waiting) == 0 {
		return p, err
	}

	same := model.Request{Operation: r.Request.Operation, Args: r.Request.Args, Flags: r.Request.FlagsAmong("all")}
	stage := stages[waiting[0].Name]
	if visible, _ := f.Rights.SeenByViewersOf(ctx, r.Request.Cluster, waiting); len(waiting) == 1 && len(visible) == 1 {
		same.Cluster = waiting[0].Name
	} else {
		stage.Limits = nil // They name the hosts of one cluster.
	}

	// The fix of a CVE is whole only with all packages of its source.
	withUntestable := stage.Test.WithUntestable && len(same.Args) == 0 || len(changelog.CVEsAmong(same.Args)) > 0
	if withUntestable && !same.Has("all") { // The flag would puzzle an approver if it had no effect.
		withUntestable, err = f.hasUntestableFix(ctx, waiting[0].Name, r.Request.Cluster)
	}
	return reply.Promotion{Command: expedite.Promoted(same, stage, withUntestable).Command(), Next: waiting[0].Name}, err
}

// hasUntestableFix reports whether a cluster waits for the fix of a package that staging lacks.
func (f Finder) hasUntestableFix(ctx context.Context, cluster, staging string) (found bool, err error) {
	err = f.Store.View(ctx, func(tx store.Tx) error {
		t := &model.Tested{On: staging}
		err := f.AddTrials(tx, t, versionage.Packages, time.Now(), versionage.AnyNode)
		states, unread := machinestore.States(tx, cluster)
		for _, s := range states {
			found = found || slices.ContainsFunc(s.Updates.Packages, func(name string) bool { return !t.Has(name) })
		}
		return errors.Join(err, unread)
	})
	return found, err
}

// namesASuspect reports whether a request names a package that is held back anywhere. The same name would release it there.
func namesASuspect(tx store.Tx, req model.Request) (bool, error) {
	all, err := machinestore.Suspects(tx)
	for _, item := range slices.Concat(slices.Collect(maps.Values(all))...) {
		if slices.ContainsFunc(machine.PackagesOf(item.Subjects), func(name string) bool { return slices.Contains(req.Args, name) }) {
			return true, err
		}
	}
	return false, err
}

// isByHand reports whether a person has asked for the newest packages of one cluster.
func isByHand(r runs.Run) bool {
	return osupdates.IsPatch(r.Request) && !r.Request.Dry && r.By.Source != runs.FromSchedule && r.By != runs.System &&
		r.Sequence == nil && r.Cluster.Like == nil
}

// hasWorked reports whether a run has succeeded, and has either changed something or has found all done.
func hasWorked(r runs.Run) bool {
	return r.State == runs.Succeeded && (r.Plan.Nothing == "" || !skipped.Waits(*r.Plan) && !osupdates.LeavesFixUnknown(*r.Plan))
}

// mayLack reports whether a cluster may still need what a run on staging has asked for.
func mayLack(tx store.Tx, cluster string, r runs.Run) (bool, error) {
	if installed := ops.SoftwareOf(*r.Plan); len(installed) > 0 {
		has, err := report.HoldingOf(tx, cluster, installed)
		return !has.Whole, err
	}

	states, err := machinestore.States(tx, cluster)
	for _, s := range states {
		if s.Updates.Security > s.Updates.SuspectSecurity {
			return true, err
		}
	}

	return len(r.Request.Args) > 0, err
}

// shorterTest says that a request gives its updates less time on staging than the cluster's schedule does; "" if it doesn't.
func (f Finder) shorterTest(r runs.Run) string {
	if !osupdates.IsPatch(r.Request) || r.By.Source == runs.FromSchedule {
		return ""
	}

	usual, own := cmp.Or(configured.Stages(f.Config)[r.Request.Cluster].Test, &model.Tested{}), r.Cluster.Tested
	starts := slices.MaxFunc([]time.Time{r.Asked, r.At}, time.Time.Compare)
	// For readers who may not see staging, only the terms count.
	hasHadItsTime := !own.Hidden && (own.Since.IsZero() || starts.Sub(own.Since) >= usual.For)
	if own.For >= usual.For || hasHadItsTime {
		return ""
	}
	return "The test is shorter than the usual " + usual.Time() + "."
}
