package housekeeping

import (
	"errors"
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

// This file relates the runs that have failed to the list of problems.

// relateFailure is the EndHook that decides whether the failure of a scheduled run is news. It comes before the hooks that tell people.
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
		case r.State != runs.Failed || r.Repair.Host != "":
			return problemstore.FurtherTries.Delete(tx, cfg.ScheduleKey(r.By.ID, c.Name))
		}

		h, err := healthOf(tx, cfg, c)
		if err != nil {
			return nil //nolint:nilerr // If the list can't be read, people hear of the failure as usual.
		}
		return noteFailure(tx, cfg, failure{Run: *r, List: h.List, Nodes: escalation.FailedNodes(*r), Unreached: unreachedBy(*r),
			LacksLists: osupdates.LacksLists(r.Plan, r.Verdict)})
	}
}

// unreachedBy returns the nodes that have given a run no answer.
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

// maxFailedRehearsals keeps the record of a large cluster small.
const maxFailedRehearsals = 300

// noteRehearsal is the EndHook that records the series whose rehearsal has failed. A request that a person got refused doesn't count.
func noteRehearsal(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		isMeant := !r.Started.IsZero() || r.By.Source == runs.FromSchedule
		if r.Request.Operation != alsrestore.Rehearse.Name || r.Request.Definition != "" || r.Request.Dry || r.State != runs.Failed || !isMeant {
			return nil
		}

		cluster := rehearsedCluster(cfg, *r)
		if cluster == "" {
			return nil
		}

		// A series that has passed in this run is dated by the run's plan.
		failure := problemstore.Failure{Run: r.ID, At: r.Asked, Why: printed.Printable(r.Why(), 300)}
		return problemstore.UpdateBackups(tx, cluster, func(b *problemstore.Backups) {
			failed := map[string]problemstore.Failure{}
			if r.Plan != nil {
				for _, work := range r.Plan.Series {
					failed[series.State{Host: work.Node, Name: work.Part.Name()}.String()] = failure
				}
			}

			if len(failed) == 0 || len(failed)+len(b.Rehearsals) > maxFailedRehearsals {
				clear(b.Rehearsals)
				failed = map[string]problemstore.Failure{"": failure}
			}

			maps.Copy(b.Rehearsals, failed)
		})
	}
}

// rehearsedCluster returns the cluster whose backups a rehearsal has tried, or "" if that is unknown. On ALS, it runs on a scratch cluster.
func rehearsedCluster(cfg *config.Config, r runs.Run) string {
	if c, _ := cfg.Cluster(r.Request.Cluster); c.IsHosts() {
		return c.Name
	}
	if from, isNamed := cfg.Cluster(r.Request.Flag(model.FlagFrom)); isNamed {
		return from.Name
	}

	var others []string
	for _, c := range cfg.Clusters {
		if !c.Scratch && !c.IsHosts() {
			others = append(others, c.Name)
		}
	}

	if len(others) != 1 {
		return ""
	}
	return others[0]
}

// noteFailedCopy puts an automatic copy that has failed into the thread of the open alert about copies. Without one, the run's own call
// opens that alert.
func noteFailedCopy(tx store.Tx, cfg *config.Config, c config.Cluster, r *runs.Run) error {
	call, err := escalation.After(tx, r)
	open, unread := alert.OpenAbout(tx, c.Name, subjectOfCopies)
	switch err = errors.Join(err, unread); {
	case err != nil || !call.Due:
		return err
	case open != nil:
		return problemstore.Suppressions.Put(tx, r.ID, problemstore.Suppression{Thread: open.Thread, Informed: open.Informed})
	}
	const isReported = true
	return raiseCopyAlert(tx, cfg, c, r.Why(), isReported)
}
