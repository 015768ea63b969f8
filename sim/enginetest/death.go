package enginetest

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"alsbot/executor"
	"alsbot/internal/runs"
	"alsbot/store"
)

// DiesWhen makes the present alsbot of a Bubble die at the first commit after which a run is as described. It then stores nothing
// more and sends no command, so the next start finds what a crash at that moment leaves. Away brings the next start.
func (h *Rig) DiesWhen(id string, is func(runs.Run, runs.Approval) bool) {
	h.life.mu.Lock()
	defer h.life.mu.Unlock()
	h.life.fatal = fatalWhen(id, is)
}

// OpenMortal is Open for an alsbot that dies as DiesWhen describes, even at its first commit.
func (h *Rig) OpenMortal(id string, is func(runs.Run, runs.Approval) bool) {
	h.T.Helper()
	h.open(&life{fatal: fatalWhen(id, is)})
}

func fatalWhen(id string, is func(runs.Run, runs.Approval) bool) func(store.Tx) (bool, error) {
	return func(tx store.Tx) (bool, error) {
		r, _, err := Records.Get(tx, id)
		a, _, bad := runs.GetApproval(tx, id)
		return is(r, a), errors.Join(err, bad)
	}
}

// Dead reports whether the moment that DiesWhen describes has come.
func (h *Rig) Dead() bool { return h.life.over.Load() }

var errDead = errors.New("alsbot has died")

// life is one start of alsbot, which DiesWhen can end.
type life struct {
	mu    sync.Mutex
	fatal func(store.Tx) (bool, error)
	over  atomic.Bool
}

// mortalStore is a store that takes no more changes after the end of a life.
type mortalStore struct {
	store.Store
	*life
}

func (s mortalStore) Update(ctx context.Context, fn func(store.Tx) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over.Load() {
		return errDead
	}
	if err := s.Store.Update(ctx, fn); err != nil || s.fatal == nil {
		return err
	}
	return s.View(ctx, func(tx store.Tx) error {
		over, err := s.fatal(tx)
		s.over.Store(over)
		return err
	})
}

// mortalRunner sends no more durable commands after the end of a life.
type mortalRunner struct {
	executor.Runner
	*life
}

func (r mortalRunner) Run(ctx context.Context, t executor.Target, c executor.Command, sink executor.Sink) (executor.Exit, error) {
	if r.over.Load() {
		<-ctx.Done()
		return executor.Exit{}, ctx.Err()
	}
	return r.Runner.Run(ctx, t, c, sink)
}
