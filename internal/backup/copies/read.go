package copies

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
)

// States of a copy, in the words that a reading on a node uses.
const (
	Whole   = "read"    // The copy was read to its end.
	Missing = "missing" // The location was reached, and has no such copy.
	Other   = "other"   // The path exists, and is not a regular file.
	Damaged = "damaged" // The copy can't be decrypted.
)

// ReadResult is what reading a copy to its end has found.
type ReadResult struct {
	State string
	// SHA256 is the hex checksum of the archive, before any encryption. If it equals the recorded checksum, the copy is readable,
	// because the node has read that archive to its end.
	SHA256 string
}

// Read reads a copy to its end. The error says why the place is unreachable: nothing is known of
// the copy then.
func Read(ctx context.Context, cfg *config.Config, cluster config.Cluster, c backups.Copy) (ReadResult, error) {
	where, name := splitPlace(c.Place)
	place, err := At(cfg, where)
	if err != nil {
		return ReadResult{}, err
	}

	size, err := place.Size(ctx, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ReadResult{State: Missing}, whyOutOfReach(c)
	case err != nil:
		return ReadResult{}, err
	case size < 0:
		return ReadResult{State: Other}, nil
	}

	sum := sha256.New()
	n := int64(0)
	f, err := Open(ctx, cfg, cluster, c, 0)
	if err == nil {
		defer f.Close()
		n, err = io.CopyBuffer(sum, Unhurried(ctx, f), make([]byte, 1<<20))
	}

	switch {
	case errors.Is(err, ErrDamaged):
		return ReadResult{State: Damaged}, nil
	case errors.As(err, new(*ArchivedError)):
		return ReadResult{}, err
	case err != nil:
		return ReadResult{}, fmt.Errorf("reading %s, after %d bytes: %w", c.Place, n, err)
	}

	return ReadResult{Whole, hex.EncodeToString(sum.Sum(nil))}, nil
}

// Unhurried returns a reader that reads from r until ctx ends, and then returns the context's error.
func Unhurried(ctx context.Context, r io.Reader) io.Reader { return &source{ctx: ctx, r: r} }

// source reads until ctx ends, and remembers the error that ended the reading. Decryption would report that error as damage.
type source struct {
	ctx context.Context
	r   io.Reader
	bad error
}

func (s *source) Read(p []byte) (int, error) {
	if s.bad = s.ctx.Err(); s.bad != nil {
		return 0, s.bad
	}
	n, err := s.r.Read(p)
	if err != nil && err != io.EOF {
		s.bad = err
	}
	return n, err
}

// Compare reads a copy as it is stored, so an encrypted one needs no key. It returns ErrOther unless the copy has its recorded SHA-256.
func Compare(ctx context.Context, place Storage, name string, c backups.Copy) error {
	f, err := place.Open(ctx, name, 0)
	if err != nil {
		return err
	}
	defer f.Close()

	sum := sha256.New()
	n, err := io.CopyBuffer(sum, Unhurried(ctx, f), make([]byte, 1<<20))
	if err != nil {
		return fmt.Errorf("reading %s: %w", c.Place, err)
	}

	if n != c.Size || hex.EncodeToString(sum.Sum(nil)) != c.SHA256 {
		return fmt.Errorf("%s: %w", c.Place, ErrOther)
	}
	return nil
}
