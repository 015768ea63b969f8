// Package followup creates the runs that follow a new backup without a request: the backup is copied off its node, and
// retention removes what it replaces. Each is a run of its own, shown in the thread of the run that made the backup.
// A copy that is still missing later gets a catch-up run, which has no message.
package followup

import (
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/runs"
	"alsbot/store"
)

// The operations of follow-up runs.
const (
	fetch = "backups fetch"
	prune = "backups prune"
)

// Backups are backups of one run that became valid at the same moment, because the run verified them or an approver accepted one.
type Backups struct {
	maker    *runs.Run // maker is the run that made the backups.
	ids      []string
	occasion string // occasion keeps the IDs of these follow-up runs apart from those of other follow-ups of the same maker.
}

// Made returns the backups that a run made and verified, which may need a copy and a prune next. A follow-up run has none.
func Made(r *runs.Run) Backups {
	if r.After != "" {
		// After is set in a run that alsbot itself requested after another run, such as a copy.
		return Backups{}
	}

	ids := runs.NewBackups(r)
	takesSources := r.Request.Operation == archives.TakeSources || stacks.IsUpdate(r.Request)
	if takesSources && len(ids) > 0 { // One run copies all files.
		ids = []string{r.ID}
	}
	return Backups{maker: r, ids: ids}
}

// Accepted returns the backup with this ID, which run r made, and which an approver accepted although it was suspect.
func Accepted(r *runs.Run, id string) Backups {
	return Backups{maker: r, ids: []string{id}, occasion: "/accepted/" + id}
}

// mayNeedRuns reports whether a copy or a prune may have to follow the run: it made a backup, or it has a step that writes a file, which
// may have been left unfinished.
func (b Backups) mayNeedRuns() bool {
	if len(b.ids) > 0 {
		return true
	}
	if b.maker == nil {
		return false
	}
	return slices.ContainsFunc(b.maker.Steps, func(s runs.StepRecord) bool { return s.Step.Produces != "" })
}

// Create records the runs that the config requires after some new backups. Each backup gets a run that copies it off its node, if the
// cluster has locations for copies. One further run prunes old backups, if retention has something to remove.
func (b Backups) Create(tx store.Tx, cfg *config.Config) error {
	if !b.mayNeedRuns() {
		return nil
	}

	cluster, _ := cfg.Cluster(b.maker.Request.Cluster)
	records, err := runs.Backups(tx, cluster.Name)
	if err != nil {
		return err
	}

	if len(cluster.Backup.Fetch) > 0 {
		for _, id := range b.ids {
			if err := runs.Create(tx, b.newRun(fetch, id)); err != nil {
				return err
			}
		}
	}

	if !b.needsPrune(backups.Keep(cluster.Backup.Keep), records) {
		return nil
	}
	return runs.Create(tx, b.newRun(prune))
}

// needsPrune reports whether retention has something to remove after these backups: an older backup that they replace, or the
// unfinished file of a failed backup. records are those of the cluster's backups. Hosts that left the config don't count.
func (b Backups) needsPrune(keep backups.Keep, records []runs.Backup) bool {
	var reachable []runs.Backup
	for _, record := range records {
		if !archives.HasLeft(b.maker.Cluster, record) {
			reachable = append(reachable, record)
		}
	}

	if len(b.ids) > 0 && backups.Prunable(keep, reachable, time.Now()) {
		return true
	}
	return !keep.Off() && len(archives.Leftovers(reachable)) > 0
}

// Kick calls kick with the ID of each run that Create may have recorded to copy or prune the backups, so that the caller can start it.
// Some of those runs may not exist.
func (b Backups) Kick(kick func(id string)) {
	if b.mayNeedRuns() {
		kick(b.runID(prune))
	}
	for _, id := range b.ids {
		kick(b.runID(fetch, id))
	}
}

// newRun returns a new follow-up run, which alsbot itself requests. Its messages go to the thread of the run that made the backups.
func (b Backups) newRun(operation string, args ...string) *runs.Run {
	req := model.Request{Operation: operation, Args: args, Cluster: b.maker.Request.Cluster}
	op, _ := ops.Operations.Find(operation)
	return &runs.Run{
		ID:      b.runID(operation, args...),
		Text:    req.Command(),
		Request: req,
		Effect:  op.Effect(req),
		By:      runs.System,
		State:   runs.Planned,
		Asked:   time.Now().UTC().Round(0),
		After:   b.maker.ID,
		Origin:  runs.Origin{Channel: b.maker.Origin.Channel, Thread: b.maker.Origin.Thread},
	}
}

// runID returns the ID of the run that copies or prunes after a backup. It is derived from the ID of the run that made the backups,
// so it can be computed again without a lookup.
func (b Backups) runID(operation string, args ...string) string {
	key := b.maker.ID + b.occasion + "/" + operation
	// A run can make several backups. Those whose ID isn't the run's own add their ID, so that each gets its own follow-up.
	if len(args) > 0 && args[0] != b.maker.ID {
		key += "/" + args[0]
	}
	return runs.NewID(key)
}
