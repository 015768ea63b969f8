package promotion

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// attemptsWithin is how long before a successful run an unsuccessful run counts as an attempt at the same work.
const attemptsWithin = 14 * 24 * time.Hour

// unproved is software that a cluster got around the time of a successful run, but that is no part of that run's proof.
type unproved struct {
	software []model.Software
	origin   string // origin says where the software came from, as the end of a sentence.
}

// WarnOfUnproved adds warnings to the plan of a request with --like, which installs exactly what an earlier run installed and verified.
// That run's cluster may have got more: from a failed attempt before the run, or unplanned during it. People may expect that software too,
// so the warnings say that it is left out. proof describes the earlier run, and is nil for a request without the flag.
func (f Finder) WarnOfUnproved(ctx context.Context, cluster string, proof *model.Proof, plan *model.Plan) error {
	if proof == nil {
		return nil
	}

	return f.Store.View(ctx, func(tx store.Tx) error {
		earlier, kept, err := runs.Get(tx, proof.Run)
		if err != nil {
			return err
		}
		if !kept || earlier.Verdict == nil {
			return nil
		}

		candidates, err := attemptsBefore(tx, earlier, proof.Software())
		if err != nil {
			return err
		}
		candidates = append(candidates,
			unproved{software: ops.UnplannedPatches(*earlier.Verdict), origin: "installed without a plan during run " + earlier.ID})

		for _, candidate := range candidates {
			names, err := softwareOnlyOnFirstCluster(tx, earlier.Request.Cluster, cluster, candidate.software)
			if err != nil {
				return err
			}
			if len(names) == 0 {
				continue
			}

			plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Key: "like-unproved", Volatile: true,
				Text: "Left out: " + prose.UpToThree(names) + ", " + candidate.origin,
				Fix:  model.Advise("To get that too, request it by name.")})
		}

		return nil
	})
}

// attemptsBefore returns the software that unsuccessful runs of the same command planned to install shortly before the successful run r,
// the newest run first. It leaves out what r itself installed, which is given in proved, and what a later run planned too.
func attemptsBefore(tx store.Tx, r runs.Run, proved []model.Software) (attempts []unproved, err error) {
	var ids []string
	err = runs.LatestSince(tx, r.Request.Cluster, r.Started.Add(-attemptsWithin), runs.Head, func(head runs.Run) bool {
		isSameCommand := head.Request.Operation == r.Request.Operation && !head.Request.Dry
		startedBefore := !head.Started.IsZero() && head.Started.Before(r.Started)
		if isSameCommand && startedBefore {
			ids = append(ids, head.ID)
		}
		return true
	})
	if err != nil {
		return nil, err
	}

	plannedLater := slices.Clone(proved)
	isPlannedLater := func(software model.Software) bool {
		return slices.ContainsFunc(plannedLater, func(later model.Software) bool { return later.Name == software.Name })
	}

	for _, id := range ids {
		attempt, _, err := runs.Get(tx, id)
		if err != nil {
			return nil, err
		}
		if attempt.Plan == nil {
			continue
		}

		software := slices.DeleteFunc(ops.SoftwareOf(*attempt.Plan), isPlannedLater)
		plannedLater = append(plannedLater, software...)
		if attempt.State != runs.Succeeded {
			attempts = append(attempts, unproved{software: software,
				origin: "from an earlier attempt that didn't succeed (run " + id + ")"})
		}
	}

	return attempts, nil
}

// softwareOnlyOnFirstCluster returns the names of the software in a list that cluster has, and that other isn't known to have.
func softwareOnlyOnFirstCluster(tx store.Tx, cluster, other string, list []model.Software) (names []string, err error) {
	for _, software := range list {
		onCluster, err := report.HoldingOf(tx, cluster, []model.Software{software})
		if err != nil {
			return nil, err
		}
		onOther, err := report.HoldingOf(tx, other, []model.Software{software})
		if err != nil {
			return nil, err
		}

		// Count says how much of the software a cluster has. Whole is true if it is on every node that needs it.
		if onCluster.Count > 0 && !onOther.Whole {
			names = append(names, software.String())
		}
	}

	return names, nil
}
