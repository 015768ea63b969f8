// Package followup creates the runs that follow a new backup without a request: the backup is copied off its node, and
// retention removes what it replaces. Each is a run of its own, shown in the thread of the run that made the backup.
// A copy that is still missing later gets a make-up run, which has no message.
package followup

import (
	"errors"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/store"
)

const (
	fetch = "backups fetch"
	prune = "backups prune"
)

// Backups are backups of one run that have begun to count at the same moment.
type Backups struct {
	of       *runs.Run
	ids      []string
	occasion string // keeps the IDs of these runs apart from those of other runs that follow the same one
}

// Made returns the backups that a run has verified. A run that itself follows another one has none.
func Made(r *runs.Run) Backups {
	if r.After != "" {
		return Backups{}
	}
	ids := runs.NewBackups(r)
	if r.Request.Operation == archives.TakeSources && len(ids) > 0 { // One run copies all files.
		ids = []string{r.ID}
	}
	return Backups{of: r, ids: ids}
}

// Accepted returns a suspect backup of a run that an approver has accepted.
func Accepted(r *runs.Run, id string) Backups {
	return Backups{of: r, ids: []string{id}, occasion: "/accepted/" + id}
}

// mayNeedRuns reports whether the run has made a backup, or may have left an unfinished file.
func (b Backups) mayNeedRuns() bool {
	return len(b.ids) > 0 || (b.of != nil && slices.ContainsFunc(b.of.Steps, func(s runs.StepRecord) bool { return s.Step.Produces != "" }))
}

// Create records the runs that the config wants after the backups.
func (b Backups) Create(tx store.Tx, cfg *config.Config) error {
	if !b.mayNeedRuns() {
		return nil
	}

	c, _ := cfg.Cluster(b.of.Request.Cluster)
	all, err := runs.Backups(tx, c.Name)
	if err != nil {
		return err
	}

	for _, id := range b.ids {
		if len(c.Backup.Fetch) > 0 {
			err = errors.Join(err, runs.Create(tx, b.run(fetch, id)))
		}
	}

	all = slices.DeleteFunc(all, func(a runs.Backup) bool { return archives.HasLeft(b.of.Cluster, a) })
	keep := backups.Keep(c.Backup.Keep)
	if (len(b.ids) > 0 && backups.Prunable(keep, all, time.Now())) || (!keep.Off() && len(archives.Leftovers(all)) > 0) {
		err = errors.Join(err, runs.Create(tx, b.run(prune)))
	}

	return err
}

// Kick calls kick with the ID of each run that Create may have recorded.
func (b Backups) Kick(kick func(id string)) {
	if b.mayNeedRuns() {
		kick(b.runID(prune))
	}
	for _, id := range b.ids {
		kick(b.runID(fetch, id))
	}
}

// run returns a new follow-up run, which alsbot itself requests.
func (b Backups) run(operation string, args ...string) *runs.Run {
	req := model.Request{Operation: operation, Args: args, Cluster: b.of.Request.Cluster}
	op, _ := ops.Operations.Find(operation)
	return &runs.Run{
		ID: b.runID(operation, args...), Text: req.Command(), Request: req, Effect: op.Effect(req), By: runs.System, State: runs.Planned,
		Asked: time.Now().UTC().Round(0), After: b.of.ID, Origin: runs.Origin{Channel: b.of.Origin.Channel, Thread: b.of.Origin.Thread},
	}
}

// runID returns the ID of a follow-up run. The ID is derived from the first run's ID, so Create and Kick get the same one.
func (b Backups) runID(operation string, args ...string) string {
	key := b.of.ID + b.occasion + "/" + operation
	// A run can make several backups. Those whose ID isn't the run's own add their ID, so that each gets its own follow-up.
	if len(args) > 0 && args[0] != b.of.ID {
		key += "/" + args[0]
	}
	return runs.NewID(key)
}
