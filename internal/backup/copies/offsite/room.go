package offsite

import (
	"context"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

// FreeSpace returns the free space, the mount point and the unfinished copies of a directory. Of a bucket, nothing is known.
func FreeSpace(ctx context.Context, cfg *config.Config, where string) model.CopyLocation {
	l, err := Open(cfg, where)
	if err != nil { // The copy will report what is wrong with the location.
		return model.CopyLocation{Dir: where, Free: -1}
	}
	space, err := l.FreeSpace(ctx)
	space.Dir = where
	space.Silent = err != nil
	return space
}
