package jobs_test

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// calledBy reports whether the call stack has a function whose name ends in suffix.
func calledBy(suffix string) bool {
	pc := make([]uintptr, 30)
	frames := runtime.CallersFrames(pc[:runtime.Callers(1, pc)])
	for f, more := frames.Next(); more; f, more = frames.Next() {
		if strings.HasSuffix(f.Function, suffix) {
			return true
		}
	}
	return false
}

// engineOver starts an engine whose store is wrapper. It puts the real store into inner, which is a field of wrapper.
func engineOver(t *testing.T, wrapper store.Store, inner *store.Store) *enginetest.Rig {
	t.Helper()
	h := enginetest.New(t, nil)
	h.Stop()
	st, err := store.OpenBolt(h.Config.Store.Path, store.Ballast(0))
	must(t, err)
	*inner = st
	p, halt := enginetest.Assemble(t, h.Config, wrapper, h.Groups, slog.New(slog.DiscardHandler), func(runs.Run) {})
	h.Parts = p
	t.Cleanup(func() { _ = halt(); _ = p.Close(); h.Open() })
	return h
}

// away is a store that can't be reached for one read of the planner, as etcd while it
// chooses a leader.
type away struct {
	store.Store
	armed atomic.Bool
}

func (a *away) View(ctx context.Context, fn func(store.Tx) error) error {
	if calledBy("Planner).Build") && a.armed.CompareAndSwap(true, false) {
		return fmt.Errorf("%w: no answer from etcd", store.ErrUnavailable)
	}
	return a.Store.View(ctx, fn)
}

// awayAtLast is a store that can't be reached when what was approved is to be queued.
type awayAtLast struct {
	store.Store
	armed atomic.Bool
}

func (a *awayAtLast) Update(ctx context.Context, fn func(store.Tx) error) error {
	if calledBy("Starter).Apply") && a.armed.CompareAndSwap(true, false) {
		return fmt.Errorf("%w: no answer from etcd", store.ErrUnavailable)
	}
	return a.Store.Update(ctx, fn)
}

// Nor does it make another plan of the one that was approved, if the cluster is better since.
func TestAStoreThatIsAwayMakesNoOtherPlan(t *testing.T) {
	sweep.Slow(t)
	w := &awayAtLast{}
	h := engineOver(t, w, &w.Store)
	must(t, h.Cluster.SetRole("10.0.0.13", "dea", "FATAL"))
	id := h.Run("U0ANN", "patch install --node 10.0.0.12")
	h.Until(id, runs.Awaiting)
	must(t, h.Cluster.SetRole("10.0.0.13", "dea", "RUNNING"))
	w.armed.Store(true)
	h.Press("U0BOB", id, true)
	h.Until(id, runs.Succeeded)
	if w.armed.Load() {
		t.Error("the store was there")
	}
}

// A store that is away for a moment says nothing about a run.
func TestAStoreThatIsAwayEndsNoRun(t *testing.T) {
	sweep.Slow(t)
	w := &away{}
	h := engineOver(t, w, &w.Store)
	id := h.Run("U0ANN", "restart router")
	h.Until(id, runs.Awaiting)
	w.armed.Store(true)
	h.Press("U0BOB", id, true)
	h.Until(id, runs.Succeeded)
	if w.armed.Swap(true) {
		t.Error("the check after the approval never found the store away")
	}
	h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	if w.armed.Load() {
		t.Error("the plan of status never found the store away")
	}
}

// nearlyFull is a store whose disk has no room for one write of the planner, but has room for the next write.
type nearlyFull struct {
	store.Store
	armed atomic.Bool
}

func (s *nearlyFull) Update(ctx context.Context, fn func(store.Tx) error) error {
	if calledBy("Planner).Build") && s.armed.CompareAndSwap(true, false) {
		return fmt.Errorf("%w: make room on the disk of alsbot.db", store.ErrFull)
	}
	return s.Store.Update(ctx, fn)
}

// A full disk says nothing about a request, at its first plan or when it is checked again after the approval.
func TestAFullDiskEndsNoRunThatIsPlanned(t *testing.T) {
	sweep.Slow(t)
	w := &nearlyFull{}
	h := engineOver(t, w, &w.Store)
	w.armed.Store(true)
	id := h.Run("U0ANN", "restart router")
	h.Until(id, runs.Awaiting)
	if w.armed.Swap(true) {
		t.Error("the first plan wrote nothing")
	}
	h.Press("U0BOB", id, true)
	h.Until(id, runs.Succeeded)
	if w.armed.Load() {
		t.Error("the second plan wrote nothing")
	}
}
