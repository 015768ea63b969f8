package housekeeping

import (
	"context"
	"errors"
	"fmt"
	"time"

	"alsbot/internal/notify/escalation"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// slowRepair is how long people hear nothing of a failed patch while alsbot undoes it. A step may wait for a silent host for days.
const slowRepair = 10 * time.Minute

// reportSlowRepairs raises one alarm for each patch whose automatic undo hasn't ended in time.
func (hk *Housekeeper) reportSlowRepairs(ctx context.Context) error {
	var steps []runs.Run
	err := hk.st.View(ctx, func(tx store.Tx) error {
		ids, err := runs.Active(tx)
		for _, id := range ids {
			r, _, unread := runs.Head(tx, id)
			err = errors.Join(err, unread)
			if r.By == runs.System { // The head doesn't name the run that this one follows.
				r, _, unread = runs.Get(tx, id)
				err = errors.Join(err, unread)
			}
			if escalation.IsRepairStep(r) {
				steps = append(steps, r)
			}
		}

		return err
	})

	for _, step := range steps {
		_, unsaid := hk.ledger.Transition(ctx, step.After, runs.System, func(tx store.Tx, patch *runs.Run) error {
			if !patch.Repair.InProgress() || patch.Repair.Late || time.Since(patch.Ended) < slowRepair {
				return runs.ErrUnchanged
			}
			patch.Repair.Late = true
			text := fmt.Sprintf("❌ `%s` has failed on %s, and its undo hasn't ended after %s. To follow it, type `run %s`.",
				patch.BriefWithoutTime(), patch.Repair.Host, prose.Duration(time.Since(patch.Ended)), step.ID)
			return runs.Alarm(tx, patch, text, hk.cfg.Notified(string(runs.Failed), patch.Request.Cluster))
		})
		err = errors.Join(err, unsaid)
	}

	return err
}
