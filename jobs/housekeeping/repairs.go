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

// slowRepair is how long people aren't notified of a failed patch while alsbot undoes it. A step may wait for a silent host for days.
const slowRepair = 10 * time.Minute

// reportSlowRepairs raises one alarm for each patch whose automatic undo didn't end in time.
func (hk *Housekeeper) reportSlowRepairs(ctx context.Context) error {
	var repairs []runs.Run
	readErr := hk.st.View(ctx, func(tx store.Tx) (err error) {
		repairs, err = activeRepairs(tx)
		return err
	})

	errs := []error{readErr} // No error may keep people from getting the other alarms.
	for _, repair := range repairs {
		errs = append(errs, hk.alarmIfSlow(ctx, repair))
	}
	return errors.Join(errs...)
}

// activeRepairs returns the open runs that are steps of an automatic undo. A damaged record doesn't hide the others: the list is returned
// along with the error.
func activeRepairs(tx store.Tx) (repairs []runs.Run, err error) {
	ids, err := runs.Active(tx)
	errs := []error{err}
	for _, id := range ids {
		r, _, err := runs.Head(tx, id)
		errs = append(errs, err)
		if r.By == runs.System { // Only alsbot's own runs need the whole record, which names the run that they follow.
			r, _, err = runs.Get(tx, id)
			errs = append(errs, err)
		}

		if escalation.IsRepairStep(r) {
			repairs = append(repairs, r)
		}
	}

	return repairs, errors.Join(errs...)
}

// alarmIfSlow raises an alarm, once, for the failed patch that the run repair is undoing, if the undo takes longer than slowRepair.
func (hk *Housekeeper) alarmIfSlow(ctx context.Context, repair runs.Run) error {
	_, err := hk.ledger.Transition(ctx, repair.After, runs.System, func(tx store.Tx, patch *runs.Run) error {
		isSlow := patch.Repair.InProgress() && time.Since(patch.Ended) >= slowRepair
		// Late is true once the alarm has been raised.
		if !isSlow || patch.Repair.Late {
			return runs.ErrUnchanged
		}

		patch.Repair.Late = true
		text := fmt.Sprintf("❌ `%s` has failed on %s, and its undo hasn't ended after %s. To follow it, type `run %s`.",
			patch.BriefWithoutTime(), patch.Repair.Host, prose.Duration(time.Since(patch.Ended)), repair.ID)
		return runs.Alarm(tx, patch, text, hk.cfg.Notified(string(runs.Failed), patch.Request.Cluster))
	})
	return err
}
