package offsite

import (
	"context"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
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
