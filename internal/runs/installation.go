package runs

import (
	"context"
	"time"

	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/ids"
	"alsbot/store"
	"alsbot/store/installation"
)

// Migrations returns the changes to stored records, oldest first. Their number is the version of the store's schema. A migration
// that was released stays as it is. A record that only gains a field needs no migration.
func Migrations() []store.Migration {
	return []store.Migration{adviceIsData, startsWait, freezesAreAList, machinesHaveRecords, readingsAreRecords, scriptsAreShared,
		backupsHaveGaps}
}

// adviceIsData only raises the schema's version. Advice used to be stored as a sentence, which this version still reads.
// Earlier versions can't read the new form, so they must refuse the store.
func adviceIsData(store.Tx) error { return nil }

// startsWait only raises the schema's version, so that earlier versions of alsbot refuse the store. They would start delayed runs
// at once and ignore freezes.
func startsWait(store.Tx) error { return nil }

// scriptsAreShared only raises the schema's version, because earlier versions of alsbot can't read a reference to a script. A run
// that they stored keeps the scripts in its own record until the record is written again. Rewriting all runs would delay the
// start, and bbolt's file wouldn't shrink.
func scriptsAreShared(store.Tx) error { return nil }

// backupsHaveGaps only raises the schema's version, so that earlier versions of alsbot refuse the store. They would call a backup
// with a new kind of gap good, drop the accepted gaps from the records that they rewrite, and fail to load a dump of MariaDB that
// has several parts.
func backupsHaveGaps(store.Tx) error { return nil }

// Ordered names the buckets in which each new key sorts after all earlier keys.
var Ordered = []string{byTime.Name, auditlog.Bucket.Name, outbox.Name}

// Installation returns the name of this installation, which is created once and stays with the store. Nodes record it with each
// command, so that two installations never manage each other's commands.
func Installation(ctx context.Context, st store.Store) (string, error) {
	var name string
	err := st.Update(ctx, func(tx store.Tx) error {
		identity, err := installation.Ensure(tx)
		if err != nil {
			return err
		}
		name = identity.Name
		return nil
	})
	return name, err
}

// SlotID derives the ID of the run that a schedule starts at a time. All replicas derive the same ID. Another installation of alsbot
// derives a different ID even for the same schedule and time. Both may write files that are named after the run to one server.
func SlotID(tx store.Tx, schedule string, at time.Time) (string, error) {
	identity, err := installation.Get(tx)
	if err != nil {
		return "", err
	}
	return NewID("schedule/" + schedule + "/" + TimeKey(at) + "/" + identity.Name), nil
}

// NewID derives a run's ID from a key that identifies the Slack delivery or the slot that requests the run. The same delivery or
// slot therefore always makes the same run.
func NewID(key string) string { return ids.New(key) }
