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

// ReadResult is what the reading of a whole copy found.
type ReadResult struct {
	State string
	// SHA256 is the hex checksum of the archive, before any encryption. If it equals the recorded checksum, the copy is readable,
	// because the node has read that archive to its end.
	SHA256 string
}

// readBufferSize is the size of the buffer through which a whole copy is read.
const readBufferSize = 1 << 20

// Read reads a backup's copy to its end, and returns the SHA-256 of its decrypted content, or finds that it is missing or damaged.
// An error says why the copy is unreachable, and nothing is known of the copy then.
func Read(ctx context.Context, cfg *config.Config, cluster config.Cluster, c backups.Copy) (ReadResult, error) {
	location, name := splitPlace(c.Place)
	storage, err := At(cfg, location)
	if err != nil {
		return ReadResult{}, err
	}

	size, err := storage.Size(ctx, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ReadResult{State: Missing}, whyOutOfReach(c)
	case err != nil:
		return ReadResult{}, err
	case size < 0:
		return ReadResult{State: Other}, nil
	}

	sum := sha256.New()
	n, err := copyContent(ctx, cfg, cluster, c, sum)
	switch {
	case errors.Is(err, ErrDamaged):
		return ReadResult{State: Damaged}, nil
	case errors.As(err, new(*ArchivedError)):
		return ReadResult{}, err
	case err != nil:
		return ReadResult{}, fmt.Errorf("reading %s, after %d bytes: %w", c.Place, n, err)
	}

	return ReadResult{State: Whole, SHA256: hex.EncodeToString(sum.Sum(nil))}, nil
}

// copyContent writes the decrypted content of a copy to w. It returns the number of bytes written, also after an error.
func copyContent(ctx context.Context, cfg *config.Config, cluster config.Cluster, c backups.Copy, w io.Writer) (int64, error) {
	content, err := Open(ctx, cfg, cluster, c, 0)
	if err != nil {
		return 0, err
	}
	defer content.Close()
	return io.CopyBuffer(w, WithContext(ctx, content), make([]byte, readBufferSize))
}

// WithContext returns a reader that reads from r until ctx ends, and then returns the context's error.
func WithContext(ctx context.Context, r io.Reader) io.Reader { return &contextReader{ctx: ctx, r: r} }

// contextReader reads until ctx ends, and remembers the error that ended the reading. Callers need that error, because the decryption
// would report it as damage.
type contextReader struct {
	ctx context.Context
	r   io.Reader
	err error
}

func (cr *contextReader) Read(p []byte) (int, error) {
	cr.err = cr.ctx.Err()
	if cr.err != nil {
		return 0, cr.err
	}

	n, err := cr.r.Read(p)
	if err != nil && err != io.EOF {
		cr.err = err
	}
	return n, err
}

// Compare reads a copy as it is stored, so an encrypted one needs no key. It returns ErrOther unless the copy has its recorded SHA-256.
func Compare(ctx context.Context, storage Storage, name string, c backups.Copy) error {
	f, err := storage.Open(ctx, name, 0)
	if err != nil {
		return err
	}
	defer f.Close()

	sum := sha256.New()
	n, err := io.CopyBuffer(sum, WithContext(ctx, f), make([]byte, readBufferSize))
	if err != nil {
		return fmt.Errorf("reading %s: %w", c.Place, err)
	}

	if n != c.Size || hex.EncodeToString(sum.Sum(nil)) != c.SHA256 {
		return fmt.Errorf("%s: %w", c.Place, ErrOther)
	}
	return nil
}
