package output

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"alsbot/internal/model"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/runs"
)

// withoutMarkers returns the output of a run's step i without its markers: the lines that a script prints for alsbot to parse, and that
// people aren't shown.
func withoutMarkers(r runs.Run, i int, from io.Reader) io.Reader {
	isMarker := r.Steps[i].Step.MarkerTest()
	isProcedure := r.Request.Definition != ""
	isOSStatus := r.Request.Operation == "os status" && !isProcedure
	if r.OnGroup() && isOSStatus {
		// A step of a read on a group contains the output of all steps on one cluster, indented.
		isMarker = func(line []byte) bool { return bytes.HasPrefix(line, []byte("  apt:")) }
	}
	if r.OnGroup() && stacks.IsStatus(r.Request) {
		isMarker = func(line []byte) bool {
			output, isIndented := bytes.CutPrefix(line, []byte("  "))
			return isIndented && model.IsValueMarker(output)
		}
	}
	// The step prints no markers.
	if isMarker == nil {
		return from
	}
	return &markerFilter{from: bufio.NewReader(from), isMarker: isMarker}
}

// markerFilter drops whole lines from a stream. It decides by the start of a line, so a line of any length takes little memory.
type markerFilter struct {
	from     *bufio.Reader
	isMarker func(line []byte) bool

	pending  []byte // pending passed the filter, and wasn't read yet.
	inLine   bool   // inLine is true if the next bytes continue a line.
	dropping bool   // dropping is true if the present line is a marker.
	err      error  // err ended the input, and is returned once pending is empty.
}

// Read reads the stream without the lines for which isMarker is true. A line that is longer than the buffer arrives in several pieces.
func (f *markerFilter) Read(p []byte) (int, error) {
	for len(f.pending) == 0 && f.err == nil {
		piece, err := f.from.ReadSlice('\n')
		if !f.inLine {
			f.dropping = f.isMarker(piece)
		}
		if !f.dropping {
			f.pending = piece
		}

		f.inLine = errors.Is(err, bufio.ErrBufferFull)
		if !f.inLine {
			f.err = err
		}
	}

	if len(f.pending) == 0 {
		return 0, f.err
	}

	n := copy(p, f.pending)
	f.pending = f.pending[n:]
	return n, nil
}
