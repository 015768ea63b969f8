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

// relateFailure returns the hook for a run's end that handles the failure of a scheduled run or of an automatic copy of a backup.
// It decides whether people are notified, or already know the cause, such as a host that is down.
// It also decides whether a scheduled run is tried again. It comes before the hooks that notify people.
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
		case r.State != runs.Failed || r.Repair.Host != "": // The run didn't fail, or an update broke a host, which needs a repair.
			return problemstore.FurtherTries.Delete(tx, cfg.ScheduleKey(r.By.ID, c.Name))
		}

		health, err := healthOf(tx, cfg, c)
		if err != nil {
			return nil //nolint:nilerr //nolint:nilerr // If the cluster's problems can't be read, people are notified of the failure as usual.
		}

		return noteFailure(tx, cfg, failure{
			Run:        *r,
			List:       health.List,
			Nodes:      escalation.FailedNodes(*r),
			Unreached:  unreachedNodes(*r),
			LacksLists: osupdates.LacksLists(r.Plan, r.Verdict),
		})
	}
}

// unreachedNodes returns the nodes that gave a run no answer, while it was planned or while it ran.
func unreachedNodes(r runs.Run) (nodes []string) {
	if r.Plan != nil {
		nodes = slices.Clone(r.Plan.Unreached)
	}
	for _, s := range r.Steps {
		// The step had an error and no exit status, so its node never answered.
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

// noteRehearsal returns the hook for a run's end that records a failed rehearsal, which is a test restore of backups. The failure is
// stored for each series that the run tested, such as one database on one host. A person's request that was refused doesn't count.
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

// rehearsedCluster returns the cluster whose backups a test restore tried, or "" if that is unknown. On ALS, the test runs on a scratch
// cluster, which has no valuable data. So the backups are those of the cluster in --from, or else of the only non-scratch one.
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

// noteFailedCopy handles a failed automatic copy of a backup. If an alert about missing copies is open, the run's message goes into the
// thread of that alert. Otherwise it opens such an alert silently, because the run itself notifies people of its failure.
func noteFailedCopy(tx store.Tx, cfg *config.Config, c config.Cluster, r *runs.Run) error {
	escalated, err := escalation.After(tx, r)
	if err != nil {
		return err
	}
	openAlert, err := alert.OpenAbout(tx, c.Name, subjectOfCopies)
	if err != nil {
		return err
	}

	// This failure isn't one that people are called for.
	if !escalated.Due {
		return nil
	}
	if openAlert != nil {
		return problemstore.Suppressions.Put(tx, r.ID, problemstore.Suppression{Thread: openAlert.Thread, Informed: openAlert.Informed})
	}

	const isReported = true
	return raiseCopyAlert(tx, cfg, c, r.Why(), isReported)
}
