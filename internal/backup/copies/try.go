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

// This file tests a location with a small file, the sample.

const (
	sample    = "alsbot"
	checkName = ".alsbot-check"
	probeName = ".alsbot-probe"
)

var sampleSum = fmt.Sprintf("%x", sha256.Sum256([]byte(sample)))

// writeSample tests a storage: it writes a tiny file under a name, in the same way as a backup's copy. dir is the path of a directory,
// or "" for a bucket.
func writeSample(ctx context.Context, storage Storage, dir, name string) error {
	draft, err := storage.Begin(ctx, model.Save{Dir: dir, Name: name, Size: int64(len(sample)), SHA256: sampleSum})
	if err != nil {
		return err
	}
	defer draft.Drop() //nolint:errcheck // The next test replaces what is left.

	if _, err := io.WriteString(draft, sample); err != nil {
		return err
	}
	return draft.Keep()
}

// Try returns an error if no file can be created and removed in the directory.
func (d directory) Try(ctx context.Context) error {
	_, err := timedCall(ctx, d, func() (any, error) {
		f, err := os.CreateTemp(string(d), checkName+"-")
		if err != nil {
			return nil, err
		}
		return nil, errors.Join(f.Close(), os.Remove(f.Name()))
	}, nil)
	return err
}

// TryWriting returns an error if the directory doesn't accept a small file. Unlike Try, it needs no right to remove that file.
func (d directory) TryWriting(ctx context.Context) error {
	if err := writeSample(ctx, d, string(d), probeName); err != nil {
		return err
	}
	_ = d.RemoveNote(ctx, probeName) // The next call replaces a file that stays.
	return nil
}

// TryWriting returns an error if the bucket doesn't accept a small file. Unlike Try, it needs no right to read or remove that file.
func (b *bucket) TryWriting(ctx context.Context) error {
	name, err := b.placeSample(ctx, probeName)
	if err != nil {
		return err
	}
	_ = b.removeSample(ctx, name) // placeSample copes with a file that stays.
	return nil
}

// Try tests whether the bucket can hold copies of backups: it writes, reads and removes a tiny file, the sample. If the bucket locks its
// objects, the sample stays for a while, which is no error.
func (b *bucket) Try(ctx context.Context) error {
	name, err := b.placeSample(ctx, checkName)
	if err != nil {
		return err
	}

	// A locked sample may be old enough for archive storage.
	_, err = b.ReadNote(ctx, name, int64(len(sample)))
	isArchived := errors.As(err, new(*ArchivedError))
	if err != nil && !isArchived {
		return err
	}

	if err := b.removeSample(ctx, name); !errors.As(err, new(*LockedError)) {
		return err
	}
	return nil
}

// placeSample tests whether the bucket accepts new files: it writes a tiny file, the sample, and returns the name that it used.
// A bucket that deletes nothing may refuse to replace the sample of an earlier test, and still take new copies.
func (b *bucket) placeSample(ctx context.Context, name string) (string, error) {
	err := writeSample(ctx, b, "", name)
	wasRefused := errors.Is(err, ErrUndeletable) || errors.Is(err, errDenied)
	if !wasRefused {
		return name, err
	}

	if _, sizeErr := b.Size(ctx, name); sizeErr != nil {
		// No earlier sample explains the refusal. Hide ErrUndeletable, because nothing was written.
		return name, errors.New(err.Error())
	}
	if errors.Is(err, ErrUndeletable) {
		// Only the lock on the earlier sample prevents the write. A sample under another name would stay in the bucket too.
		return name, nil
	}

	// The key may only lack the right to replace a file, so try a new name.
	name += "-" + rand.Text()
	return name, writeSample(ctx, b, "", name)
}

// removeSample removes the sample with this name from the bucket, in the same way as a copy.
func (b *bucket) removeSample(ctx context.Context, name string) error {
	return b.Remove(ctx, name, backups.Copy{Place: b.place(name), Size: int64(len(sample)), SHA256: sampleSum})
}
