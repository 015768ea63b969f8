package snapshots

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"regexp"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/model/backups"
)

// This file names the file of a snapshot, and reads it.

var nameForm = regexp.MustCompile(`^alsbot-snapshot-([a-zA-Z0-9-]{1,64})-(\d{8}T\d{6}Z)\.db(\.age)?$`)

// fileName returns the name of the snapshot that an installation takes at a time. ParseName reads it.
func fileName(at time.Time, installation string, isEncrypted bool) string {
	name := fmt.Sprintf("alsbot-snapshot-%s-%s.db", installation, at.UTC().Format(archives.ExportTime))
	if isEncrypted {
		name += backups.SealedSuffix
	}
	return name
}

// ParseName returns the time and the installation in the name of a snapshot.
func ParseName(file string) (at time.Time, installation string, ok bool) {
	match := nameForm.FindStringSubmatch(file)
	if match == nil {
		return at, "", false
	}
	at, err := time.Parse(archives.ExportTime, match[2])
	return at, match[1], err == nil
}

// ErrLocked is the error for an encrypted snapshot that is intact, but can't be decrypted because the config has no key.
var ErrLocked = errors.New("it is encrypted, and store.snapshots.age_identity isn't set")

// ErrUnreadable is the error for a snapshot that its location doesn't deliver. Nothing is known of its contents then.
var ErrUnreadable = errors.New("it can't be read")

// errorRecorder remembers the error of a reader, which decryption would report as damage.
type errorRecorder struct {
	io.Reader
	failure error
}

func (r *errorRecorder) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		r.failure = err
	}
	return n, err
}

// Read writes the content of a snapshot to w, and compares the file with the checksum in its record. identity is the key for an encrypted
// snapshot. Without it, Read writes nothing, still compares the checksum, and returns ErrLocked.
func Read(ctx context.Context, from offsite.Location, record offsite.Record, identity string, w io.Writer) (err error) {
	f, err := from.Open(ctx, record.File, 0)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	defer f.Close()

	raw := &errorRecorder{Reader: copies.WithContext(ctx, f)}
	defer func() {
		if raw.failure != nil {
			err = fmt.Errorf("%w: %w", ErrUnreadable, raw.failure)
		}
	}()

	checksum := sha256.New()
	content := io.TeeReader(raw, checksum)
	isEncrypted := offsite.IsEncrypted(record.File)
	isLocked := isEncrypted && identity == ""
	if isLocked {
		w = io.Discard
	} else if isEncrypted {
		if content, err = copies.Decrypt(content, identity); err != nil {
			return err
		}
	}

	if _, err := io.Copy(w, content); err != nil {
		return err
	}
	if record.SHA256 != "" && hex.EncodeToString(checksum.Sum(nil)) != record.SHA256 {
		return errors.New("it differs from what was written")
	}
	if isLocked {
		return ErrLocked
	}
	return nil
}

// countingHash is a hash that counts its bytes.
type countingHash struct {
	hash.Hash
	size int64
}

func (c *countingHash) Write(p []byte) (int, error) {
	c.size += int64(len(p))
	return c.Hash.Write(p)
}
