package mask

import (
	"bytes"
	"io"
)

// writer cleans output that is too long to hold in memory. It cleans whole lines, and splits a line only if it is very long.
type writer struct {
	clean     func(*multilineSecrets, string) string
	to        io.Writer
	multiline multilineSecrets
	buf       []byte
}

// Writer returns a writer that cleans what it gets and passes it on to w. Close flushes the rest.
func (c Cleaner) Writer(w io.Writer) io.WriteCloser { return &writer{clean: c.cleanPart, to: w} }

// SecretsWriter is like Writer, but only masks secrets, as the method Secrets does.
func (c Cleaner) SecretsWriter(w io.Writer) io.WriteCloser {
	return &writer{clean: c.maskPart, to: w}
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

	cut := bytes.LastIndexByte(w.buf, '\n') + 1
	if cut == 0 { // The buffer contains no complete line.
		if len(w.buf) < maxLineBuffer {
			return len(p), nil
		}
		cut = w.safeCut()
	}

	// The cleaned part leaves the buffer even if it couldn't be written.
	err := w.flush(w.buf[:cut])
	w.buf = append(w.buf[:0], w.buf[cut:]...)
	return len(p), err
}

// safeCut returns where to split a very long line: after a separator before the last cutOverlap bytes, or else just before those
// bytes. So no control sequence and no word of normal length is split.
func (w *writer) safeCut() int {
	latestCut := len(w.buf) - cutOverlap
	searchFrom := latestCut - cutOverlap
	if at := bytes.LastIndexAny(w.buf[searchFrom:latestCut], " \t,;"); at >= 0 {
		return searchFrom + at + 1
	}
	return latestCut
}

// Close cleans and writes the rest.
func (w *writer) Close() error {
	err := w.flush(w.buf)
	w.buf = nil
	return err
}

// flush cleans p and writes it to the underlying writer.
func (w *writer) flush(p []byte) error {
	if len(p) == 0 {
		return nil
	}
	_, err := io.WriteString(w.to, w.clean(&w.multiline, string(p)))
	return err
}
