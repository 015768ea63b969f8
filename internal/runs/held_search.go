package runs

import (
	"alsbot/internal/backup/archives"
	"alsbot/store"
)

// addSearched holds the backups that an open run searches for a file, or from which it restores several things.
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
		if series.Backup != "" {
			held[series.Backup] = true
		}
	}

	return nil
}
