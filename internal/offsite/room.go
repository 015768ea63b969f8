package offsite

import (
	"context"
	"os"

	"alsbot/config"
	"alsbot/copies"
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

// ReadDirectory returns the free space, the mount point and the unfinished copies of a directory. It blocks while the disk hangs.
func ReadDirectory(dir string) model.Host {
	h := model.Host{Dir: dir, Free: copies.Free(dir), Point: copies.Point(dir)}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return h // The fetch will report what is wrong with the directory.
	}
	for _, entry := range entries {
		whole, ok := copies.PartOf(entry.Name())
		info, err := entry.Info()
		if ok && err == nil && info.Mode().IsRegular() {
			if h.Parts == nil {
				h.Parts = map[string]int64{}
			}
			h.Parts[whole] = info.Size()
		}
	}
	return h
}
