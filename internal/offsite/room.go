package offsite

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"alsbot/backups"
	"alsbot/copies"
	"alsbot/internal/model"
)

// This file finds out whether a location can take a copy.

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

// TryWriting returns an error if the location doesn't take a small file. Unlike Try, it needs no right to remove that file.
func (l Location) TryWriting(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	const text = "alsbot"
	file := model.Save{Dir: l.Where, Name: ".alsbot-probe", Size: int64(len(text)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(text)))}
	draft, err := l.Begin(ctx, file)
	if err != nil {
		return err
	}
	if _, err = io.WriteString(draft, text); err == nil {
		err = draft.Keep()
	}
	if err != nil {
		return errors.Join(err, draft.Drop())
	}
	// The next call replaces a file that stays.
	_ = l.Remove(ctx, file.Name, backups.Copy{Place: l.PlaceOf(file.Name), Size: file.Size, SHA256: file.SHA256})
	return nil
}
