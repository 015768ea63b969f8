package mask

import (
	"bytes"
	"io"
)

// writer cleans output that is too long to hold in memory. It cleans whole lines, and splits a line only if it is very long.
type writer struct {
	clean func(*multilineSecrets, string) string
	to    io.Writer
	open  multilineSecrets
	buf   []byte
}

// Writer returns a writer that cleans what it gets and passes it on to w. Close flushes the rest.
func (c Cleaner) Writer(w io.Writer) io.WriteCloser { return &writer{clean: c.text, to: w} }

// SecretsWriter is Writer for the method Secrets.
func (c Cleaner) SecretsWriter(w io.Writer) io.WriteCloser {
	return &writer{clean: c.onlySecrets, to: w}
}

const (
	chunkSize     = 64 << 10  // The buffer is cleaned, up to its last newline, once it has this size.
	maxLineBuffer = 256 << 10 // A line that is longer than this is split.
	cutOverlap    = 8 << 10   // This much of a split line stays in the buffer. It is longer than any secret.
)

// Write cleans the complete lines and keeps the rest for later. It returns the errors of the underlying writer.
func (w *writer) Write(p []byte) (int, error) {
	w.buf = append(w.buf, p...)
	if len(w.buf) < chunkSize {
		return len(p), nil
	}

	at := bytes.LastIndexByte(w.buf, '\n') + 1
	if at == 0 && len(w.buf) >= maxLineBuffer {
		at = w.safeCut()
	}

	if at == 0 {
		return len(p), nil
	}

	err := w.flush(w.buf[:at])
	w.buf = append(w.buf[:0], w.buf[at:]...)
	return len(p), err
}

// safeCut returns where to split a very long line: after a separator before the last cutOverlap bytes, or else just before those
// bytes. That way no control sequence and no word of normal length is split.
func (w *writer) safeCut() int {
	old := w.buf[:len(w.buf)-cutOverlap]
	if at := bytes.LastIndexAny(old[len(old)-cutOverlap:], " \t,;"); at >= 0 {
		return len(old) - cutOverlap + at + 1
	}
	return len(old)
}

// Close cleans and writes the rest.
func (w *writer) Close() error {
	err := w.flush(w.buf)
	w.buf = nil
	return err
}

func (w *writer) flush(p []byte) error {
	if len(p) == 0 {
		return nil
	}
	_, err := io.WriteString(w.to, w.clean(&w.open, string(p)))
	return err
}
