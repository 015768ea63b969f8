package copies

import (
	"context"
	"os"
	"slices"
)

// guard limits the time of the calls on one open file. An abandoned call owns the file from then on, and closes it in the end.
type guard struct {
	ctx       context.Context
	disk      directory
	release   func() error
	abandoned error
	buffer    []byte // An abandoned call must not use the memory of its caller.
}

func (g *guard) count(call func() (int, error)) (int, error) {
	var n int
	var err error
	if g.abandoned == nil {
		g.abandoned = g.disk.await(g.ctx, forData, func() { n, err = call() }, func() { _ = g.release() })
	}
	if g.abandoned != nil {
		return 0, g.abandoned
	}
	return n, err
}

func (g *guard) do(call func() error) error {
	_, err := g.count(func() (int, error) { return 0, call() })
	return err
}

func (g *guard) write(to func([]byte) (int, error), p []byte) (int, error) {
	if g.abandoned != nil {
		return 0, g.abandoned
	}
	g.buffer = append(g.buffer[:0], p...)
	return g.count(func() (int, error) { return to(g.buffer) })
}

// reader reads an open file within the time limits.
type reader struct {
	*guard
	from *os.File
}

func (r reader) Read(p []byte) (int, error) {
	own := slices.Grow(r.buffer[:0], len(p))[:len(p)]
	n, err := r.count(func() (int, error) { return r.from.Read(own) })
	r.buffer = own
	return copy(p, own[:n]), err
}

func (r reader) Close() error { return r.do(r.release) }
