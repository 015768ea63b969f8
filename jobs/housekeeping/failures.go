package housekeeping

import (
	"maps"
	"slices"

	"alsbot/internal/backup/alsrestore"
	"alsbot/internal/config"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/notify/escalation"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file relates failed runs to the list of problems.

// relateFailure is the EndHook that decides whether people should be notified of the failure of a scheduled run or of an automatic copy,
// and whether a scheduled run is tried again. It comes before the hooks that notify people.
func relateFailure(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		c, isConfigured := cfg.Cluster(r.Request.Cluster)
		switch {
		case !isConfigured || r.Request.Dry:
			return nil
		case followup.IsCopy(*r) && r.State == runs.Failed:
			return noteFailedCopy(tx, cfg, c, r)
		case r.By.Source != runs.FromSchedule:
			return nil
		case r.State != runs.Failed || r.Repair.Host != "": // No further try is needed, or a repair takes over.
			return problemstore.FurtherTries.Delete(tx, cfg.ScheduleKey(r.By.ID, c.Name))
		}

		health, err := healthOf(tx, cfg, c)
		if err != nil {
			return nil //nolint:nilerr // If the list can't be read, people are notified of the failure as usual.
		}

		return noteFailure(tx, cfg, failure{
			Run:        *r,
			List:       health.List,
			Nodes:      escalation.FailedNodes(*r),
			Unreached:  unreachedBy(*r),
			LacksLists: osupdates.LacksLists(r.Plan, r.Verdict),
		})
	}
}

// unreachedBy returns the nodes that gave a run no answer, while it was planned or while it ran.
func unreachedBy(r runs.Run) (nodes []string) {
	if r.Plan != nil {
		nodes = slices.Clone(r.Plan.Unreached)
	}
	for _, s := range r.Steps {
		if s.Trouble != "" && s.Exit == nil {
			nodes = append(nodes, s.Step.Node)
		}
	}
	return prose.Unique(nodes)
}

const (
	// maxFailedRehearsals keeps the record of a large cluster small.
	maxFailedRehearsals = 300
	// maxReasonLength limits the stored reason of a failed rehearsal.
	maxReasonLength = 300
)

// noteRehearsal is the EndHook that records the series whose rehearsal failed. A person's request that was refused doesn't count.
func noteRehearsal(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		isRehearsal := r.Request.Operation == alsrestore.Rehearse.Name && r.Request.Definition == "" && !r.Request.Dry
		isRefusedRequest := r.Started.IsZero() && r.By.Source != runs.FromSchedule
		if !isRehearsal || r.State != runs.Failed || isRefusedRequest {
			return nil
		}

		cluster := rehearsedCluster(cfg, *r)
		if cluster == "" {
			return nil
		}

		// The failure gets the time of the request, so that it doesn't count for a series that passed later in this run.
		failure := problemstore.Failure{Run: r.ID, At: r.Asked, Why: printed.Printable(r.Why(), maxReasonLength)}
		return problemstore.UpdateBackups(tx, cluster, func(b *problemstore.Backups) {
			failed := map[string]problemstore.Failure{}
			if r.Plan != nil {
				for _, work := range r.Plan.Series {
					key := series.State{Host: work.Node, Name: work.Part.Name()}.String()
					failed[key] = failure
				}
			}

			// If the series are unknown or too many, one entry with an empty key stands for all.
			if len(failed) == 0 || len(failed)+len(b.Rehearsals) > maxFailedRehearsals {
				clear(b.Rehearsals)
				failed = map[string]problemstore.Failure{"": failure}
			}

			maps.Copy(b.Rehearsals, failed)
		})
	}
}

// rehearsedCluster returns the cluster whose backups a rehearsal tried, or "" if that is unknown. On ALS, a rehearsal runs on a scratch
// cluster, so the backups are those of the cluster in --from, or of the only ALS cluster that isn't a scratch cluster.
func rehearsedCluster(cfg *config.Config, r runs.Run) string {
	if c, _ := cfg.Cluster(r.Request.Cluster); c.IsHosts() {
		return c.Name
	}
	if from, isNamed := cfg.Cluster(r.Request.Flag(model.FlagFrom)); isNamed {
		return from.Name
	}

	var candidates []string
	for _, c := range cfg.Clusters {
		if !c.Scratch && !c.IsHosts() {
			candidates = append(candidates, c.Name)
		}
	}

	if len(candidates) != 1 {
		return ""
	}
	return candidates[0]
}

// noteFailedCopy puts a failed automatic copy into the thread of the open alert about copies. If no alert is open, it opens one, for which
// the run's own escalation is the announcement.
func noteFailedCopy(tx store.Tx, cfg *config.Config, c config.Cluster, r *runs.Run) error {
	escalated, err := escalation.After(tx, r)
	if err != nil {
		return err
	}
	openAlert, err := alert.OpenAbout(tx, c.Name, subjectOfCopies)
	if err != nil {
		return err
	}

	if !escalated.Due {
		return nil
	}
	if openAlert != nil {
		return problemstore.Suppressions.Put(tx, r.ID, problemstore.Suppression{Thread: openAlert.Thread, Informed: openAlert.Informed})
	}

	const isReported = true
	return raiseCopyAlert(tx, cfg, c, r.Why(), isReported)
}
