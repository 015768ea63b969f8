package runs

import (
	"alsbot/internal/backup/archives"
	"alsbot/store"
)

// holdSearched marks the backups in which an open run looks for a file, or from which it restores several things.
// Only its plan names them all.
func holdSearched(tx store.Tx, open Run, held map[string]bool) error {
	if !open.Request.Has(archives.FlagFile) && !open.Request.Has(archives.FlagMissing) && !open.Request.Has(archives.FlagReplace) {
		return nil
	}

	whole, _, err := Get(tx, open.ID) // The plan of a large run is stored apart.
	if err != nil || whole.Plan == nil {
		return err
	}

	for _, work := range whole.Plan.Series {
		if work.Backup != "" {
			held[work.Backup] = true
		}
	}

	return nil
}
