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

// offerFromStaging offers what a person patched on staging for the clusters whose schedules test there. It also does so if staging had
// all of that already. The command names no cluster if there are several, or if some readers of the run may not see the only one.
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
		waiting, err = f.clustersWaitingFor(tx, r, stages)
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

	// The fix of a CVE is whole only with all packages of its source.
	namesCVE := len(changelog.CVEsAmong(request.Args)) > 0
	followsSchedule := stage.Test.WithUntestable && len(request.Args) == 0
	withUntestable := namesCVE || followsSchedule
	if withUntestable && !request.Has("all") { // The flag would puzzle an approver if it had no effect.
		withUntestable, err = f.hasUntestableFix(ctx, next, r.Request.Cluster) // The offer is made in spite of an error.
	}

	return reply.Promotion{Command: expedite.Promoted(request, stage, withUntestable).Command(), Next: next}, err
}

// clustersWaitingFor returns the clusters that test on the cluster of a run, and may still need what the run asked for. It returns none if
// the request names a package that is held back.
func (f Finder) clustersWaitingFor(tx store.Tx, r runs.Run, stages map[string]model.Stage) (waiting access.Clusters, err error) {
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

// hasUntestableFix reports whether a cluster waits for the fix of a package that staging lacks. With an error, the answer is based on the
// records that could be read.
func (f Finder) hasUntestableFix(ctx context.Context, cluster, staging string) (found bool, err error) {
	err = f.Store.View(ctx, func(tx store.Tx) error {
		tested := &model.Tested{On: staging}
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

// namesASuspect reports whether a request names a package that is held back anywhere. The same name in an offered command would release
// the package on that cluster.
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
	standsAlone := r.Sequence == nil && r.Cluster.Like == nil
	return isPatch && isByPerson && standsAlone
}

// hasWorked reports whether a run succeeded, and either changed something or found that everything was already installed.
func hasWorked(r runs.Run) bool {
	if r.State != runs.Succeeded {
		return false
	}
	if hadWorkToDo := r.Plan.Nothing == ""; hadWorkToDo {
		return true
	}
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
