package copies

import (
	"context"
	"os"
	"slices"
)

// guard limits the time of the calls on one open file. Once a call is abandoned, all further calls fail. The abandoned call owns the
// file from then on, and release closes the file when that call returns.
type guard struct {
	ctx       context.Context
	disk      directory
	release   func() error
	abandoned error  // abandoned says why a call was abandoned, and is nil until then.
	buffer    []byte // An abandoned call must not use the memory of its caller.
}

// transfer runs a read or a write on a disk that may hang, and abandons the call if it exceeds the time limits. After that, every
// further call fails, and the file is closed once the abandoned call returns.
func (g *guard) transfer(call func() (int, error)) (int, error) {
	if g.abandoned != nil {
		return 0, g.abandoned
	}

	var n int
	var err error
	run := func() { n, err = call() }
	cleanUp := func() { _ = g.release() }

	g.abandoned = g.disk.await(g.ctx, dataLimits, run, cleanUp)
	if g.abandoned != nil {
		return 0, g.abandoned
	}
	return n, err
}

// do makes a call within the time limits.
func (g *guard) do(call func() error) error {
	_, err := g.transfer(func() (int, error) { return 0, call() })
	return err
}

// write passes a copy of p to a writing function, within the time limits. The copy is needed because the call may be abandoned.
func (g *guard) write(writeFunc func([]byte) (int, error), p []byte) (int, error) {
	if g.abandoned != nil {
		return 0, g.abandoned
	}
	g.buffer = append(g.buffer[:0], p...)
	return g.transfer(func() (int, error) { return writeFunc(g.buffer) })
}

// reader reads an open file within the time limits.
type reader struct {
	*guard
	from *os.File
}

// Read reads into the guard's own buffer first, because an abandoned call must not write to p later.
func (r reader) Read(p []byte) (int, error) {
	buffer := slices.Grow(r.buffer[:0], len(p))[:len(p)]
	n, err := r.transfer(func() (int, error) { return r.from.Read(buffer) })
	r.buffer = buffer
	return copy(p, buffer[:n]), err
}

func (r reader) Close() error { return r.do(r.release) }
