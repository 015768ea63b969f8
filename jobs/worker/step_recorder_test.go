package worker

import (
	"context"
	"math"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/store"
)

// printing is a store that only counts what is kept of output.
type printing struct {
	store.Store
	kept string
}

func (p *printing) WriteBlob(_ context.Context, _ string, _ int64, b []byte) error {
	p.kept += string(b)
	return nil
}

func (p *printing) MaxBlob() int64 { return math.MaxInt64 }

// A node may print without end. What changes something is let go on, and is
// judged as cut off; no more is kept than a share of the disk.
func TestOutputWithoutEndIsNotKept(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		offset int64
		kept   string
	}{{0, "abcdef"}, {maxOutputSize - 6, "abcdef"}, {maxOutputSize - 2, "ab"}, {maxOutputSize, ""}, {maxOutputSize + 9, ""}} {
		st := &printing{}
		k := &stepRecorder{w: &Worker{Store: st, Signal: func(string) {}}, ctx: t.Context(), rec: &runs.StepRecord{Blob: "x"},
			committed: time.Now(), signalled: time.Now()}
		err := k.Output(tt.offset, []byte("abcdef"))
		cut := k.cutReason()
		if err != nil || st.kept != tt.kept || (cut == nil) != (tt.kept == "abcdef") {
			t.Errorf("at %d: kept %q, %v, %v", tt.offset, st.kept, cut, err)
		}
	}
}
