package runs

import (
	"errors"

	"alsbot/store"
)

// machinesHaveRecords is the migration to schema 4. It moves what was kept by run and cluster into the records of machines. An
// earlier version would overlook a drained host, so it must refuse the store.
func machinesHaveRecords(tx store.Tx) error {
	return errors.Join(
		adoptOpenRuns(tx),
		moveOldCode(tx),
	)
}

// adoptOpenRuns enters the open runs into their nights, and records what running rolls have done to their machines so far.
func adoptOpenRuns(tx store.Tx) error {
	ids, err := Active(tx)
	for _, id := range ids {
		r, kept, unread := records.Get(tx, id)
		if !kept || unread != nil { // The engine reports a run that can't be read. It must not keep the store from opening.
			continue
		}
		err = errors.Join(err, addToNight(tx, r), recordTurns(tx, &r, nil))
	}
	return err
}
