package runs

import (
	"alsbot/internal/backup/archives"
	"alsbot/store"
)

// addSearched protects from retention the backups that an unended run searches for a file, or from which it restores several things.
// The run's arguments don't name all those backups, but its plan does.
func (held heldSet) addSearched(tx store.Tx, openRun Run) error {
	req := openRun.Request
	usesSeveralBackups := req.Has(archives.FlagFile) || req.Has(archives.FlagMissing) || req.Has(archives.FlagReplace)
	if !usesSeveralBackups {
		return nil
	}

	whole, _, err := Get(tx, openRun.ID) // The plan of a large run is stored apart.
	if err != nil || whole.Plan == nil {
		return err
	}

	for _, series := range whole.Plan.Series {
		// Backup is the ID of the backup that the run reads for this database or set of files, if any.
		if series.Backup != "" {
			held[series.Backup] = true
		}
	}

	return nil
}
