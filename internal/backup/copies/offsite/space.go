package offsite

import (
	"context"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model"
)

// Space describes the free bytes and the files of a directory of copies.
type Space struct {
	Free  int64
	Files map[string]int64 // Files contains the sizes by name.
}

// SpaceOf reads the free space and the files of a location. The space of a bucket is unknown, and so is that of a directory that
// doesn't answer.
func SpaceOf(ctx context.Context, where string) (space Space, isKnown bool) {
	if _, _, isBucket := config.Bucket(where); isBucket {
		return Space{}, false
	}

	location, err := Open(new(config.Config), where) // Only a bucket needs the config.
	if err != nil {
		return Space{}, false
	}
	files, err := location.Files(ctx)
	if err != nil {
		return Space{}, false
	}

	free := copies.Free(where)
	return Space{Free: free, Files: files}, free >= 0
}

// FreeSpace returns the free space, the mount point and the unfinished copies of a directory. Silent is set in the result if the
// directory's disk doesn't answer. Nothing is known of a bucket.
func FreeSpace(ctx context.Context, cfg *config.Config, where string) model.CopyLocation {
	location, err := Open(cfg, where)
	if err != nil { // The copy will report what is wrong with the location.
		return model.CopyLocation{Dir: where, Free: -1}
	}

	space, err := location.FreeSpace(ctx)
	space.Dir = where
	space.Silent = err != nil
	return space
}
