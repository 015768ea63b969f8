package executor

import (
	"context"
	"io"
	"syscall"
	"time"
)

// Runner is what the engine needs of an Executor, whose methods say what each call promises.
// Tests put a simulated cluster in its place, which needs no connection and no real time.
type Runner interface {
	Exec(ctx context.Context, t Target, argv []string, out io.Writer) (int, error)
	Feed(ctx context.Context, t Target, argv []string, in io.Reader, out io.Writer) (int, error)
	Run(ctx context.Context, t Target, c Command, sink Sink) (Exit, error)
	Cancel(ctx context.Context, t Target, id string, grace time.Duration) error
	List(ctx context.Context, t Target) ([]Held, error)
	Clean(ctx context.Context, t Target, id string) error
}

// Refused returns the error of a call to a node that refuses connections. It is for a simulated Runner, which makes no connections.
func Refused(t Target) error { return withNode(t, dialError(t.Addr, "", syscall.ECONNREFUSED)) }

// Broken returns the error of a call whose connection broke after the command was sent.
func Broken(t Target) error { return withNode(t, interrupted(io.ErrUnexpectedEOF)) }
