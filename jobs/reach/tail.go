package reach

import (
	"bytes"
	"fmt"

	"github.com/dustin/go-humanize"

	"alsbot/internal/model"
)

// MaxReadSize limits the output of a read. A node may print without end, and no real answer comes near this size.
const MaxReadSize = 64 << 20

// TooMuchOutput returns the error for a command that printed more than alsbot keeps.
func TooMuchOutput(limit int64) error {
	return model.Unanswered(model.Refusal{
		Text: fmt.Sprintf("it printed more than the %s that alsbot keeps", humanize.IBytes(uint64(limit))),
		Next: model.Advise("Find out on the node what prints so much"),
	})
}

// Tail is a writer that keeps only the end of what is written to it.
type Tail struct {
	Keep  int
	Limit int64 // the total size at which Write fails; 0 for no limit
	buf   []byte
	total int64 // bytes written so far
}

// Truncated reports whether more was written than Bytes returns.
func (t *Tail) Truncated() bool { return t.total > int64(t.Keep) }

// Write appends p, and fails once more than Limit bytes have been written.
func (t *Tail) Write(p []byte) (int, error) {
	t.total += int64(len(p))
	if t.Limit > 0 && t.total > t.Limit {
		return 0, TooMuchOutput(t.Limit)
	}

	t.buf = append(t.buf, p[max(0, len(p)-t.Keep):]...)
	if len(t.buf) > 2*t.Keep { // The buffer is trimmed only now and then, so that a small write doesn't move all kept bytes.
		t.buf = append(t.buf[:0], t.buf[len(t.buf)-t.Keep:]...)
	}
	return len(p), nil
}

// Bytes returns the last Keep bytes.
func (t *Tail) Bytes() []byte {
	if len(t.buf) > t.Keep {
		return bytes.Clone(t.buf[len(t.buf)-t.Keep:])
	}
	return t.buf
}
