package executor

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
)

// sharedMost is the longest output that is kept for other callers.
const sharedMost = 1 << 20

// equalAtOnce is how many equal calls run on a node at once. Further ones wait, and share an answer.
const equalAtOnce = 4

// shared lets equal calls that wait for a node's sessions share one answer. Each call gets its own answer, or that of a command
// which was sent after the call was made. No caller depends on another caller's timeout.
type shared struct {
	mu   sync.Mutex
	open map[question]*askers
}

type question struct {
	of      Target
	command string
}

// askers are the calls with one question.
type askers struct {
	turns chan struct{}
	came  atomic.Int64 // came numbers the calls in the order of their arrival.
	left  int64
	last  atomic.Pointer[answer]
}

type answer struct {
	upTo   int64 // upTo is the last call that arrived before the command was sent.
	output []byte
	status int
	err    error
}

func (a *answer) Write(p []byte) (int, error) {
	if len(a.output) <= sharedMost {
		a.output = append(a.output, p...)
	}
	return len(p), nil
}

// do writes the answer to q to out. It reuses an answer whose command was sent after this call began, and otherwise calls ask.
func (s *shared) do(ctx context.Context, q question, out io.Writer, ask func(io.Writer) (int, error)) (int, error) {
	s.mu.Lock()
	if s.open[q] == nil {
		s.open[q] = &askers{turns: make(chan struct{}, equalAtOnce)}
	}

	all := s.open[q]
	number := all.came.Add(1)
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		all.left++
		if all.left == all.came.Load() {
			delete(s.open, q)
		}
	}()

	release, err := acquire(ctx, all.turns)
	if err != nil {
		return 0, contextError(ctx, q.of, err)
	}
	defer release()

	if a := all.last.Load(); a != nil && number <= a.upTo {
		if a.err != nil {
			return 0, a.err
		}
		_, err := out.Write(a.output)
		return a.status, withNode(q.of, err)
	}

	a := &answer{upTo: all.came.Load()}
	a.status, a.err = ask(io.MultiWriter(out, a))
	if len(a.output) <= sharedMost && (a.err == nil || ctx.Err() == nil && kindOf(a.err) == Unreachable) {
		all.last.Store(a)
	}

	return a.status, a.err
}
