package offsite

import (
	"context"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model"
)

// Space is what a directory of copies has.
type Space struct {
	Free  int64
	Files map[string]int64 // Files has the sizes by name.
}

// SpaceOf reads a location. The space of a bucket is unknown, and so is that of a directory that doesn't answer.
func SpaceOf(ctx context.Context, where string) (s Space, isKnown bool) {
	if _, _, isBucket := config.Bucket(where); isBucket {
		return s, false
	}

	place, err := Open(new(config.Config), where) // Only a bucket needs the config.
	if err == nil {
		s.Files, err = place.Files(ctx)
	}
	if err != nil {
		return s, false
	}

	s.Free = copies.Free(where)
	return s, s.Free >= 0
}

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
