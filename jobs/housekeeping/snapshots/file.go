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

func name(at time.Time, installation string, isEncrypted bool) string {
	name := fmt.Sprintf("alsbot-snapshot-%s-%s.db", installation, at.UTC().Format(archives.ExportTime))
	if isEncrypted {
		name += backups.SealedSuffix
	}
	return name
}

// ParseName returns the time and the installation in the name of a snapshot.
func ParseName(file string) (at time.Time, installation string, ok bool) {
	m := nameForm.FindStringSubmatch(file)
	if m == nil {
		return at, "", false
	}
	at, err := time.Parse(archives.ExportTime, m[2])
	return at, m[1], err == nil
}

// ErrLocked is the error for an encrypted snapshot that is as it was stored, when the config has no key.
var ErrLocked = errors.New("it is encrypted, and store.snapshots.age_identity isn't set")

// ErrUnreadable is the error for a snapshot that its location doesn't deliver. Nothing is known of its contents then.
var ErrUnreadable = errors.New("it can't be read")

// watched remembers the error of a reader, which decryption would report as damage.
type watched struct {
	io.Reader
	failure error
}

func (w *watched) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil && err != io.EOF {
		w.failure = err
	}
	return n, err
}

// Read writes the content of a snapshot to w. It compares the file with the checksums that its record has.
func Read(ctx context.Context, from offsite.Location, r offsite.Record, identity string, w io.Writer) (err error) {
	f, err := from.Open(ctx, r.File, 0)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	defer f.Close()

	raw := &watched{Reader: copies.Unhurried(ctx, f)}
	defer func() {
		if raw.failure != nil {
			err = fmt.Errorf("%w: %w", ErrUnreadable, raw.failure)
		}
	}()

	stored := sha256.New()
	content := io.TeeReader(raw, stored)
	var locked error
	switch {
	case !offsite.IsEncrypted(r.File):
	case identity == "":
		locked = ErrLocked
		w = io.Discard
	default:
		if content, err = copies.Decrypt(content, identity); err != nil {
			return err
		}
	}

	if _, err := io.Copy(w, content); err != nil {
		return err
	}
	if r.SHA256 != "" && hex.EncodeToString(stored.Sum(nil)) != r.SHA256 {
		return errors.New("it differs from what was written")
	}
	return locked
}

// counter is a hash that counts its bytes.
type counter struct {
	hash.Hash
	size int64
}

func (c *counter) Write(p []byte) (int, error) {
	c.size += int64(len(p))
	return c.Hash.Write(p)
}
