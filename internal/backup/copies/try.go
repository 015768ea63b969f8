package copies

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// This file tests a place with a small file.

const (
	sample    = "alsbot"
	checkName = ".alsbot-check"
	probeName = ".alsbot-probe"
)

var sampleSum = fmt.Sprintf("%x", sha256.Sum256([]byte(sample)))

func writeSample(ctx context.Context, p Storage, dir, name string) error {
	draft, err := p.Begin(ctx, model.Save{Dir: dir, Name: name, Size: int64(len(sample)), SHA256: sampleSum})
	if err != nil {
		return err
	}
	defer draft.Drop() //nolint:errcheck // The next test replaces what is left.
	if _, err := io.WriteString(draft, sample); err != nil {
		return err
	}
	return draft.Keep()
}

func (d directory) Try(ctx context.Context) error {
	_, err := ask(ctx, d, func() (any, error) {
		f, err := os.CreateTemp(string(d), checkName+"-")
		if err != nil {
			return nil, err
		}
		return nil, errors.Join(f.Close(), os.Remove(f.Name()))
	}, nil)
	return err
}

// TryWriting returns an error if the place doesn't take a small file. Unlike Try, it needs no right to remove that file.
func (d directory) TryWriting(ctx context.Context) error {
	err := writeSample(ctx, d, string(d), probeName)
	if err == nil {
		_ = d.RemoveNote(ctx, probeName) // The next call replaces a file that stays.
	}
	return err
}

func (b *bucket) TryWriting(ctx context.Context) error {
	name, err := b.placeSample(ctx, probeName)
	if err == nil {
		_ = b.removeSample(ctx, name) // placeSample copes with a file that stays.
	}
	return err
}

// Try makes, reads and removes a small copy, as is done with archives. A bucket that locks its objects keeps it for a while.
func (b *bucket) Try(ctx context.Context) error {
	name, err := b.placeSample(ctx, checkName)
	if err != nil {
		return err
	}

	// A locked sample may be old enough for archive storage.
	if _, err := b.ReadNote(ctx, name, int64(len(sample))); err != nil && !errors.As(err, new(*ArchivedError)) {
		return err
	}
	if err := b.removeSample(ctx, name); !errors.As(err, new(*LockedError)) {
		return err
	}
	return nil
}

// placeSample writes the small file, and returns its name. A bucket that deletes nothing may also refuse to replace the file of an
// earlier test, and still take new copies.
func (b *bucket) placeSample(ctx context.Context, name string) (string, error) {
	err := writeSample(ctx, b, "", name)
	if !errors.Is(err, ErrUndeletable) && !errors.Is(err, errDenied) {
		return name, err
	}
	if _, absent := b.Size(ctx, name); absent != nil {
		return name, errors.New(err.Error()) // Hide ErrUndeletable, because nothing was written.
	}
	if errors.Is(err, ErrUndeletable) { // Only the lock is in the way. Another file would stay too.
		return name, nil
	}

	name += "-" + rand.Text()
	return name, writeSample(ctx, b, "", name)
}

func (b *bucket) removeSample(ctx context.Context, name string) error {
	return b.Remove(ctx, name, backups.Copy{Place: b.place(name), Size: int64(len(sample)), SHA256: sampleSum})
}
