package promotion

import (
	"cmp"
	"context"
	"errors"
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

// This file contains the second half of the route that package expedite begins: from a patch of staging to the cluster that tests there.

// offerFromStaging suggests the next command after a person patched a staging cluster: the same patch on the clusters whose schedules name
// it in --tested-on. It also does so if staging had all of those updates already.
// The command names no cluster if there are several, or if some readers of the run may not see the only one.
func (f Finder) offerFromStaging(ctx context.Context, r runs.Run) (p reply.Promotion, err error) {
	if !isManualPatch(r) || !hasWorked(r) {
		return p, nil
	}

	stages := configured.Stages(f.Config)
	if !stages[r.Request.Cluster].IsStaging {
		return p, nil
	}

	var waiting access.Clusters
	err = f.Store.View(ctx, func(tx store.Tx) (err error) {
		waiting, err = f.clustersThatNeedPatch(tx, r, stages)
		return err
	})
	if err != nil || len(waiting) == 0 {
		return p, err
	}

	next := waiting[0].Name
	request := model.Request{Operation: r.Request.Operation, Args: r.Request.Args, Flags: r.Request.FlagsAmong("all")}
	stage := stages[next]
	if visible, _ := f.Rights.SeenByViewersOf(ctx, r.Request.Cluster, waiting); len(waiting) == 1 && len(visible) == 1 {
		request.Cluster = next
	} else {
		stage.Limits = nil // The limits name the hosts of one cluster.
	}

	// --with-untestable also installs the updates of packages that staging lacks, and so can't test.
	// The fix of a CVE needs it, because the fix is whole only with all packages of its source.
	namesCVE := len(changelog.CVEsAmong(request.Args)) > 0
	followsSchedule := stage.Test.WithUntestable && len(request.Args) == 0
	withUntestable := namesCVE || followsSchedule
	if withUntestable && !request.Has("all") { // The flag would puzzle an approver if it had no effect.
		withUntestable, err = f.hasUntestableFix(ctx, next, r.Request.Cluster) // The offer is made in spite of an error.
	}

	return reply.Promotion{Command: expedite.Promoted(request, stage, withUntestable).Command(), Next: next}, err
}

// clustersThatNeedPatch takes a patch r of a staging cluster. It returns the clusters whose schedules name that cluster in --tested-on,
// and that may still need the same updates. It returns none if the request names a package that is held back because a host failed with it.
func (f Finder) clustersThatNeedPatch(tx store.Tx, r runs.Run, stages map[string]model.Stage) (waiting access.Clusters, err error) {
	isHeld, err := namesASuspect(tx, r.Request)
	if err != nil || isHeld {
		return nil, err
	}

	for _, c := range f.peers(r.Request.Cluster) {
		if test := stages[c.Name].Test; test == nil || test.On != r.Request.Cluster {
			continue
		}

		lacks, err := mayLack(tx, c.Name, r)
		if err != nil {
			return nil, err
		}
		if lacks {
			waiting = append(waiting, c)
		}
	}

	return waiting, nil
}

// hasUntestableFix reports whether a cluster waits for the fix of a package that isn't installed on staging, and so can't be tested there.
// With an error, the answer is based on the records that could be read.
func (f Finder) hasUntestableFix(ctx context.Context, cluster, staging string) (found bool, err error) {
	err = f.Store.View(ctx, func(tx store.Tx) error {
		tested := &model.Tested{On: staging}
		// This fills tested with the packages that staging has.
		trialsErr := f.AddTrials(tx, tested, versionage.Packages, time.Now(), versionage.AnyNode)
		states, statesErr := machinestore.States(tx, cluster)

		isUntestable := func(name string) bool { return !tested.Has(name) }
		for _, state := range states {
			found = found || slices.ContainsFunc(state.Updates.Packages, isUntestable)
		}
		return errors.Join(trialsErr, statesErr)
	})
	return found, err
}

// namesASuspect reports whether a request names a package that is held back on any cluster because a host failed with its update.
// A patch that names such a package may install the bad version, so alsbot must not suggest that command for another cluster.
func namesASuspect(tx store.Tx, req model.Request) (bool, error) {
	itemsByCluster, err := machinestore.Suspects(tx)
	if err != nil {
		return false, err
	}

	isNamed := func(name string) bool { return slices.Contains(req.Args, name) }
	for _, items := range itemsByCluster {
		for _, item := range items {
			if slices.ContainsFunc(machine.PackagesOf(item.Subjects), isNamed) {
				return true, nil
			}
		}
	}
	return false, nil
}

// isManualPatch reports whether a person asked for the newest packages of one cluster.
func isManualPatch(r runs.Run) bool {
	isPatch := osupdates.IsPatch(r.Request) && !r.Request.Dry
	isByPerson := r.By.Source != runs.FromSchedule && r.By != runs.System
	// It is neither part of a run on a group, nor a repetition of an earlier run through --like.
	standsAlone := r.Sequence == nil && r.Cluster.Like == nil
	return isPatch && isByPerson && standsAlone
}

// hasWorked reports whether a run succeeded, and either changed something or found that everything was already installed.
func hasWorked(r runs.Run) bool {
	if r.State != runs.Succeeded {
		return false
	}
	// Nothing says why a plan has no work.
	if hadWorkToDo := r.Plan.Nothing == ""; hadWorkToDo {
		return true
	}
	// There was nothing to do. That counts only if no update was skipped, and no fix is in doubt.
	return !skipped.Waits(*r.Plan) && !osupdates.LeavesFixUnknown(*r.Plan)
}

// mayLack reports whether a cluster may still need what a run on staging asked for.
func mayLack(tx store.Tx, cluster string, r runs.Run) (bool, error) {
	if installed := ops.SoftwareOf(*r.Plan); len(installed) > 0 {
		holding, err := report.HoldingOf(tx, cluster, installed)
		if err != nil {
			return false, err
		}
		return !holding.Whole, nil
	}

	// The run installed nothing, so there are no versions to compare. Any security fix that isn't held back counts.
	states, err := machinestore.States(tx, cluster)
	if err != nil {
		return false, err
	}
	for _, state := range states {
		if state.Updates.Security > state.Updates.SuspectSecurity {
			return true, nil
		}
	}

	namesPackages := len(r.Request.Args) > 0
	return namesPackages, nil
}

// shorterTest returns a warning if a request gives its updates less time on staging than the cluster's schedule does, and otherwise "".
func (f Finder) shorterTest(r runs.Run) string {
	if !osupdates.IsPatch(r.Request) || r.By.Source == runs.FromSchedule {
		return ""
	}

	usual := cmp.Or(configured.Stages(f.Config)[r.Request.Cluster].Test, &model.Tested{})
	requested := r.Cluster.Tested
	if requested.For >= usual.For {
		return ""
	}

	// The updates may have had the usual time anyway. For readers who may not see staging, only the requested time counts.
	start := slices.MaxFunc([]time.Time{r.Asked, r.At}, time.Time.Compare)
	hadUsualTime := requested.Since.IsZero() || start.Sub(requested.Since) >= usual.For
	if hadUsualTime && !requested.Hidden {
		return ""
	}
	return "The test is shorter than the usual " + usual.Time() + "."
}
