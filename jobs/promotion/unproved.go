package promotion

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// attemptsWithin is how long before a successful run an unsuccessful one counts as an attempt at the same work.
const attemptsWithin = 14 * 24 * time.Hour

// unproved is what a cluster got around the time of a successful run, and what is no part of that run's proof.
type unproved struct {
	software []model.Software
	origin   string // origin says where the software came from, as the end of a sentence.
}

// WarnOfUnproved adds to the plan of a request with --like what it leaves out although people may expect it: what an attempt before
// the proof's run has installed, and what was installed beside that run's plan. proof is nil for a request without the flag.
func (f Finder) WarnOfUnproved(ctx context.Context, cluster string, proof *model.Proof, plan *model.Plan) error {
	if proof == nil {
		return nil
	}

	return f.Store.View(ctx, func(tx store.Tx) error {
		earlier, kept, err := runs.Get(tx, proof.Run)
		if err != nil || !kept || earlier.Verdict == nil {
			return err
		}

		all, err := attemptsBefore(tx, earlier, proof.Software())
		all = append(all, unproved{ops.UnplannedPatches(*earlier.Verdict), "installed without a plan during run " + earlier.ID})
		for _, u := range all {
			names, unread := onlyOn(tx, earlier.Request.Cluster, cluster, u.software)
			err = errors.Join(err, unread)
			if len(names) > 0 {
				plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Key: "like-unproved", Volatile: true,
					Text: "Left out: " + prose.UpToThree(names) + ", " + u.origin, Fix: model.Advise("To get that too, request it by name.")})
			}
		}

		return err
	})
}

// attemptsBefore returns what the unsuccessful runs of the same command before a run had planned, the newest first. It leaves out what
// is proved, and what a later run had planned too.
func attemptsBefore(tx store.Tx, r runs.Run, proved []model.Software) (attempts []unproved, err error) {
	var ids []string
	err = runs.LatestSince(tx, r.Request.Cluster, r.Started.Add(-attemptsWithin), runs.Head, func(h runs.Run) bool {
		if h.Request.Operation == r.Request.Operation && !h.Request.Dry && !h.Started.IsZero() && h.Started.Before(r.Started) {
			ids = append(ids, h.ID)
		}
		return true
	})

	for _, id := range ids {
		before, _, unread := runs.Get(tx, id)
		err = errors.Join(err, unread)
		if before.Plan == nil {
			continue
		}

		own := slices.DeleteFunc(ops.SoftwareOf(*before.Plan), func(one model.Software) bool {
			return slices.ContainsFunc(proved, func(later model.Software) bool { return later.Name == one.Name })
		})
		proved = append(proved, own...)
		if before.State != runs.Succeeded {
			attempts = append(attempts, unproved{own, "from an earlier attempt that didn't succeed (run " + id + ")"})
		}
	}

	return attempts, err
}

// onlyOn names the software that one cluster has, and that another isn't known to have.
func onlyOn(tx store.Tx, cluster, other string, list []model.Software) (names []string, err error) {
	for _, one := range list {
		here, err := report.HoldingOf(tx, cluster, []model.Software{one})
		there, unread := report.HoldingOf(tx, other, []model.Software{one})
		if err = errors.Join(err, unread); err != nil {
			return nil, err
		}
		if here.Count > 0 && !there.Whole {
			names = append(names, one.String())
		}
	}

	return names, nil
}
