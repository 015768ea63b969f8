package promotion

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/planning/configured"
	"alsbot/internal/planning/hurry"
	"alsbot/internal/planning/omit"
	"alsbot/internal/records/machinestore"
	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// This file has the second half of the way that package hurry begins: from a patch of staging to the cluster that tests there.

// onward offers what a person has patched on staging for the clusters whose schedules test there. It also does so if staging had all
// of that already. The command names no cluster if there are several.
func (f Finder) onward(ctx context.Context, r runs.Run) (p reply.Promotion, err error) {
	if !isByHand(r) || !hasWorked(r) {
		return p, nil
	}
	staging := r.Request.Cluster
	tests := configured.Tests(f.Config)
	later := slices.DeleteFunc(f.peers(staging), func(c config.Cluster) bool { return tests[c.Name].On != staging })
	if len(later) == 0 {
		return p, nil
	}
	if later, err = f.Rights.SeenByViewersOf(ctx, staging, later); err != nil {
		return p, err
	}
	var waiting []string
	err = f.Store.View(ctx, func(tx store.Tx) (err error) {
		waiting = nil
		for _, c := range later {
			lacks, unread := mayLack(tx, c.Name, r)
			if err = errors.Join(err, unread); lacks {
				waiting = append(waiting, c.Name)
			}
		}
		return err
	})
	if err != nil || len(waiting) == 0 {
		return p, err
	}
	same := model.Request{Operation: r.Request.Operation, Args: r.Request.Args}
	if r.Request.Has("all") {
		same.Flags = map[string][]string{"all": r.Request.Flags["all"]}
	}
	if len(waiting) == 1 {
		same.Cluster = waiting[0]
	}
	// The fix of a CVE is whole only with all packages of its source.
	withUntestable := tests[waiting[0]].WithUntestable && len(same.Args) == 0 || len(changelog.CVEsAmong(same.Args)) > 0
	return reply.Promotion{Command: model.Command(hurry.Promoted(same, staging, withUntestable)), Next: waiting[0]}, nil
}

// isByHand reports whether a person has asked for the newest packages of one cluster.
func isByHand(r runs.Run) bool {
	return ospatch.IsPatch(r.Request) && !r.Request.Dry && r.By.Source != runs.FromSchedule && r.By != runs.System &&
		r.Sequence == nil && r.Cluster.Like == nil
}

// hasWorked reports whether a run has succeeded, and has either changed something or has found all done.
func hasWorked(r runs.Run) bool {
	return r.State == runs.Succeeded && (r.Plan.Nothing == "" || !omit.Waits(*r.Plan) && !ospatch.LeavesFixInDoubt(*r.Plan))
}

// mayLack reports whether a cluster may still need what a run on staging has asked for.
func mayLack(tx store.Tx, cluster string, r runs.Run) (bool, error) {
	if installed := als.SoftwareOf(*r.Plan); len(installed) > 0 {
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
	if !ospatch.IsPatch(r.Request) || r.By.Source == runs.FromSchedule {
		return ""
	}
	usual, own := configured.Tests(f.Config)[r.Request.Cluster], r.Cluster.Tested
	starts := slices.MaxFunc([]time.Time{r.Asked, r.At}, time.Time.Compare)
	// For readers who may not see staging, only the terms count.
	hasHadItsTime := !own.Hidden && (own.Since.IsZero() || starts.Sub(own.Since) >= usual.For)
	if own.For >= usual.For || hasHadItsTime {
		return ""
	}
	return "The test is shorter than the usual " + usual.Time() + "."
}
