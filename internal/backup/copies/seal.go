package copies

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"

	"filippo.io/age"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

// Writer stores an archive whose bytes arrive in order. It encrypts the archive if the copy has recipients.
type Writer struct {
	expected model.Save
	draft    Draft
	seal     io.WriteCloser // seal is nil if the copy isn't encrypted.
	sum      hash.Hash      // sum and size describe the encrypted bytes.
	size     int64
}

// Create begins a copy. Close must follow.
func Create(ctx context.Context, cfg *config.Config, s model.Save) (*Writer, error) {
	place, err := At(cfg, s.Dir)
	if err != nil {
		return nil, err
	}

	var to []age.Recipient
	if len(s.Recipients) > 0 {
		if to, err = age.ParseRecipients(strings.NewReader(strings.Join(s.Recipients, "\n"))); err != nil {
			return nil, fmt.Errorf("reading the recipients of an encrypted copy: %w", err)
		}
	}

	w := &Writer{expected: s, sum: sha256.New()}
	w.draft, err = place.Begin(ctx, s)
	if err != nil || to == nil {
		return w, err
	}
	if w.seal, err = age.Encrypt(sealed{w}, to...); err != nil {
		return nil, errors.Join(fmt.Errorf("encrypting a copy: %w", err), w.draft.Drop())
	}

	return w, nil
}

// sealed receives the encrypted bytes. It writes them to the draft, and counts and hashes them.
type sealed struct{ w *Writer }

func (s sealed) Write(p []byte) (int, error) {
	n, err := s.w.draft.Write(p)
	s.w.size += int64(n)
	_, _ = s.w.sum.Write(p[:n]) // Writing to a hash can't fail.
	return n, err
}

// Write takes the next bytes of the archive.
func (w *Writer) Write(p []byte) (int, error) {
	if w.seal != nil {
		return w.seal.Write(p)
	}
	return w.draft.Write(p)
}

// Resume copies to sum what an earlier attempt has left of an unencrypted file, and returns its length. The copy continues at that
// offset.
func (w *Writer) Resume(ctx context.Context, sum io.Writer) (int64, error) {
	if f, ok := w.draft.(*file); ok && w.seal == nil {
		return f.resume(ctx, sum)
	}
	return 0, nil
}

// Restart forgets what an earlier try has left.
func (w *Writer) Restart() error {
	f := w.draft.(*file)
	return f.guard.do(f.restart)
}

// Keep finishes the copy and returns the size and the SHA-256 of what is stored. For an unencrypted copy it returns the
// wanted values, so the caller must have checked that the written bytes match them.
func (w *Writer) Keep() (size int64, sum string, err error) {
	if w.seal == nil {
		return w.expected.Size, w.expected.SHA256, w.draft.Keep()
	}
	if err := w.seal.Close(); err != nil {
		return 0, "", errors.Join(err, w.draft.Drop())
	}
	return w.size, hex.EncodeToString(w.sum.Sum(nil)), w.draft.Keep()
}

// Drop leaves nothing of a copy that wasn't kept.
func (w *Writer) Drop() error { return w.draft.Drop() }

// Close keeps an unencrypted partial file, which a later attempt can resume. It drops any other unfinished copy.
func (w *Writer) Close() error {
	if f, ok := w.draft.(*file); ok && w.seal == nil {
		return f.guard.do(f.close)
	}
	return w.draft.Drop()
}

// Decrypt returns what a file holds that was encrypted with age. identity has
// the form of a file that age-keygen writes.
func Decrypt(r io.Reader, identity string) (io.Reader, error) {
	ids, err := age.ParseIdentities(strings.NewReader(identity))
	if err != nil {
		// err is left out, because it may quote the secret.
		return nil, errors.New("this isn't an age identity: it needs a line that begins with AGE-SECRET-KEY-")
	}

	raw := &source{ctx: context.Background(), r: r}
	plain, err := age.Decrypt(raw, ids...)
	if raw.bad != nil {
		return nil, raw.bad
	}
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		return nil, fmt.Errorf("it was encrypted for another key, and %w: set the identity that was in use when the copy was made", ErrNoKey)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	return plain, nil
}

// ErrNoKey is the error for an encrypted copy that none of the given keys opens.
var ErrNoKey = errors.New("alsbot has no key for it")

// ErrDamaged is the error for a copy that was read and can't be decrypted.
var ErrDamaged = errors.New("it is damaged")

// unsealed reads the decrypted content of raw. It reports an error as ErrDamaged, unless reading raw itself has failed.
type unsealed struct {
	io.Reader
	raw *source
}

func (u unsealed) Read(p []byte) (int, error) {
	n, err := u.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = cmp.Or(u.raw.bad, fmt.Errorf("%w: %w", ErrDamaged, err))
	}
	return n, err
}
