package offsite

import (
	"context"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

// Room returns the free space, the mount point and the unfinished copies of a directory. Of a bucket, nothing is known.
func Room(ctx context.Context, cfg *config.Config, where string) model.Host {
	l, err := Open(cfg, where)
	if err != nil { // The copy will report what is wrong with the location.
		return model.Host{Dir: where, Free: -1}
	}
	room, err := l.Room(ctx)
	room.Dir = where
	room.Silent = err != nil
	return room
}
