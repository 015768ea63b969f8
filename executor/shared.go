package executor

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
)

// maxSharedOutput is the longest output that is kept for other callers.
const maxSharedOutput = 1 << 20

// equalAtOnce is how many equal calls run on a node at once. Further calls wait, and share an answer.
const equalAtOnce = 4

// shared lets equal calls that wait for a node's sessions share one answer. Each call gets its own answer, or that of a command
// which was sent after the call was made. No caller depends on another caller's timeout.
type shared struct {
	mu   sync.Mutex
	open map[question]*askers
}

// question identifies equal calls: the same command line on the same target.
type question struct {
	target  Target
	command string
}

// askers are the calls in progress that have the same question.
type askers struct {
	slots    chan struct{}
	arrived  atomic.Int64 // arrived numbers the calls in the order of their arrival.
	returned int64        // returned counts the calls that have returned. shared.mu protects it.
	last     atomic.Pointer[answer]
}

// answer is the result of one command, kept for the calls that waited while the command was sent.
type answer struct {
	upTo   int64 // upTo is the last call that arrived before the command was sent.
	output []byte
	status int
	err    error
}

// Write collects the command's output. It stops collecting once the output is too long to be shared, and never fails.
func (a *answer) Write(p []byte) (int, error) {
	if len(a.output) <= maxSharedOutput {
		a.output = append(a.output, p...)
	}
	return len(p), nil
}

// do runs the read-only command q by calling ask, writes its output to out, and returns its exit status. Only a few equal commands run
// on a node at once. A call that had to wait reuses the result of an equal command that was sent after the call began, so no caller
// gets stale data.
func (s *shared) do(ctx context.Context, q question, out io.Writer, ask func(io.Writer) (int, error)) (int, error) {
	s.mu.Lock()
	if s.open[q] == nil {
		s.open[q] = &askers{slots: make(chan struct{}, equalAtOnce)}
	}
	group := s.open[q]
	number := group.arrived.Add(1)
	s.mu.Unlock()

	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		group.returned++
		if group.returned == group.arrived.Load() { // This was the last call with the question.
			delete(s.open, q)
		}
	}()

	release, err := acquire(ctx, group.slots)
	if err != nil {
		return 0, contextError(ctx, q.target, err)
	}
	defer release()

	// upTo is the number of the last call that had arrived when the command of that answer was sent.
	if a := group.last.Load(); a != nil && number <= a.upTo {
		if a.err != nil {
			return 0, a.err
		}
		_, err := out.Write(a.output)
		return a.status, withNode(q.target, err)
	}

	a := &answer{upTo: group.arrived.Load()}
	a.status, a.err = ask(io.MultiWriter(out, a))
	if a.canBeShared(ctx) {
		group.last.Store(a)
	}

	return a.status, a.err
}

// canBeShared reports whether other callers may use the answer, which a call with ctx got. Of all errors, only an unreachable node is
// shared, and only if ctx hasn't ended, because no caller may depend on another caller's timeout.
func (a *answer) canBeShared(ctx context.Context) bool {
	if len(a.output) > maxSharedOutput {
		return false
	}
	if a.err == nil {
		return true
	}
	return ctx.Err() == nil && kindOf(a.err) == Unreachable
}
