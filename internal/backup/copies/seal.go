package copies

import (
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
	save      model.Save
	draft     Draft
	encryptor io.WriteCloser // encryptor is nil if the copy isn't encrypted.
	sum       hash.Hash      // sum and size describe the encrypted bytes.
	size      int64
}

// Create begins to write a backup's copy to a directory or bucket, encrypted with age if save has recipients. The caller must call Close.
func Create(ctx context.Context, cfg *config.Config, save model.Save) (*Writer, error) {
	storage, err := At(cfg, save.Dir)
	if err != nil {
		return nil, err
	}

	var recipients []age.Recipient
	if len(save.Recipients) > 0 {
		recipients, err = age.ParseRecipients(strings.NewReader(strings.Join(save.Recipients, "\n")))
		if err != nil {
			return nil, fmt.Errorf("reading the recipients of an encrypted copy: %w", err)
		}
	}

	draft, err := storage.Begin(ctx, save)
	if err != nil {
		return nil, err
	}
	w := &Writer{save: save, draft: draft, sum: sha256.New()}
	if len(recipients) == 0 {
		return w, nil
	}

	w.encryptor, err = age.Encrypt(encryptedSink{w}, recipients...)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("encrypting a copy: %w", err), draft.Drop())
	}
	return w, nil
}

// encryptedSink receives the encrypted bytes. It writes them to the draft, and counts and hashes them.
type encryptedSink struct{ w *Writer }

func (s encryptedSink) Write(p []byte) (int, error) {
	n, err := s.w.draft.Write(p)
	s.w.size += int64(n)
	_, _ = s.w.sum.Write(p[:n]) // Writing to a hash can't fail.
	return n, err
}

// Write takes the next bytes of the archive.
func (w *Writer) Write(p []byte) (int, error) {
	if w.encryptor != nil {
		return w.encryptor.Write(p)
	}
	return w.draft.Write(p)
}

// Resume copies to sum what an earlier attempt left of an unencrypted file in a directory, and returns its length. The copy continues
// at that offset. Any other copy starts at 0.
func (w *Writer) Resume(ctx context.Context, sum io.Writer) (int64, error) {
	if f, ok := w.draft.(*file); ok && w.encryptor == nil {
		return f.resume(ctx, sum)
	}
	return 0, nil
}

// Restart discards what an earlier attempt left. Call it only if Resume found something, because it works only in a directory.
func (w *Writer) Restart() error {
	f := w.draft.(*file)
	return f.guard.do(f.restart)
}

// Keep finishes the copy and returns the size and the SHA-256 of what is stored. For an unencrypted copy it returns the
// expected values, so the caller must have checked that the written bytes match them.
func (w *Writer) Keep() (size int64, sum string, err error) {
	if w.encryptor == nil {
		return w.save.Size, w.save.SHA256, w.draft.Keep()
	}
	if err := w.encryptor.Close(); err != nil {
		return 0, "", errors.Join(err, w.draft.Drop())
	}
	return w.size, hex.EncodeToString(w.sum.Sum(nil)), w.draft.Keep()
}

// Drop leaves nothing of a copy that wasn't kept.
func (w *Writer) Drop() error { return w.draft.Drop() }

// Close keeps an unencrypted partial file, which a later attempt can resume. It drops any other unfinished copy.
func (w *Writer) Close() error {
	if f, ok := w.draft.(*file); ok && w.encryptor == nil {
		return f.guard.do(f.close)
	}
	return w.draft.Drop()
}

// Decrypt returns the content of a file that was encrypted with age. identity has the form of a file that age-keygen writes.
func Decrypt(r io.Reader, identity string) (io.Reader, error) {
	identities, err := age.ParseIdentities(strings.NewReader(identity))
	if err != nil {
		// err is left out, because it may quote the secret.
		return nil, errors.New("this isn't an age identity: it needs a line that begins with AGE-SECRET-KEY-")
	}

	raw := &contextReader{ctx: context.Background(), r: r}
	plain, err := age.Decrypt(raw, identities...)
	if raw.err != nil {
		return nil, raw.err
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

// decryptedReader reads the decrypted content of raw. It reports an error as ErrDamaged, unless reading raw itself failed.
type decryptedReader struct {
	io.Reader
	raw *contextReader
}

func (d decryptedReader) Read(p []byte) (int, error) {
	n, err := d.Reader.Read(p)
	if err == nil || errors.Is(err, io.EOF) {
		return n, err
	}
	if d.raw.err != nil {
		return n, d.raw.err
	}
	return n, fmt.Errorf("%w: %w", ErrDamaged, err)
}
