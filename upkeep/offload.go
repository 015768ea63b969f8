package upkeep

import (
	"context"
	"time"

	"alsbot/config"
	"alsbot/internal/gate/followup"
	"alsbot/runs"
	"alsbot/store"
)

// offload starts the prune that backup.keep_on_host needs, if one is due.
func (u *Upkeep) offload(ctx context.Context, c config.Cluster) error {
	if c.Backup.FilesOnHost() == 0 {
		return nil
	}
	id := ""
	err := u.st.Update(ctx, func(tx store.Tx) error {
		r, isDue, err := followup.Offload(tx, c, time.Now())
		if !isDue || err != nil {
			return err
		}
		id = r.ID
		return runs.Create(tx, r)
	})
	if id != "" && err == nil {
		u.engine.Kick(id)
	}
	return err
}
