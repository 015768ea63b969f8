// Package enginetest runs an engine and its housekeeping on a simulated cluster,
// without Slack, for the tests of several packages.
package enginetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/notify/alert"
	"alsbot/internal/runs"
	"alsbot/jobs"
	"alsbot/jobs/access"
	"alsbot/jobs/housekeeping"
	"alsbot/jobs/reply"
	"alsbot/sim/direct"
	"alsbot/sim/node"
	"alsbot/store"
)

// Safety is how long a test waits for what must come: a machine may have other
// things to do.
const Safety = 5 * time.Minute

// Records is the bucket of runs, for tests that change a record.
var Records = store.Bucket[runs.Run]{Name: "runs"}

// Rig is an engine on a simulated cluster. Operators are U0ANN and the group
// S0OPS, approvers U0BOB and U0CAT by the group S0LEADS; everybody views.
type Rig struct {
	T       *testing.T
	Cluster *node.Cluster
	Direct  *direct.Cluster // the same cluster, if the Rig is in a Bubble
	Config  *config.Config
	Groups  *Groups
	Parts
	halt  func() error
	life  *life // only in a Bubble
	mu    sync.Mutex
	ended map[string]int
}

// Parts are what one start of alsbot makes.
type Parts struct {
	Store       store.Store
	Exec        *executor.Executor
	Ledger      *runs.Ledger
	Engine      *jobs.Engine
	Housekeeper *housekeeping.Housekeeper
}

// Assemble puts the parts together on a store and runs them until halt. Close
// then closes the executor and the store.
func Assemble(t *testing.T, cfg *config.Config, st store.Store, dir access.Directory, log *slog.Logger,
	ended func(runs.Run)) (p Parts, halt func() error) {
	t.Helper()
	return assemble(t, jobs.Options{Config: cfg, Store: st, Directory: dir, Log: log}, ended)
}

func assemble(t *testing.T, o jobs.Options, ended func(runs.Run)) (p Parts, halt func() error) {
	t.Helper()
	cfg, st, log := o.Config, o.Store, o.Log
	p.Store, p.Exec, p.Ledger = st, executor.New(log), runs.NewLedger(st, housekeeping.Hooks(cfg)...)
	o.Ledger = p.Ledger
	if o.Runner == nil {
		o.Runner = p.Exec
	}
	o.Ended = func(ctx context.Context, r runs.Run) { ended(r); p.Housekeeper.Ended(ctx, r) }
	var err error
	if p.Engine, err = jobs.New(o); err != nil {
		t.Fatal(err)
	}
	p.Housekeeper = housekeeping.New(housekeeping.Options{Config: cfg, Store: st, Ledger: p.Ledger, Runner: o.Runner, Engine: p.Engine,
		Log: log})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 2)
	go func() { done <- p.Engine.Run(ctx) }()
	go func() { done <- p.Housekeeper.Run(ctx) }()
	return p, func() error {
		cancel()
		return errors.Join(<-done, <-done)
	}
}

// Close closes what halt has left open.
func (p Parts) Close() error { return errors.Join(p.Exec.Close(), p.Store.Close()) }

// New starts a cluster and an engine on it. change, if set, changes the config
// before.
func New(t *testing.T, change func(*config.Config)) *Rig {
	t.Helper()
	dir := t.TempDir()
	c, err := node.Start(node.Options{Dir: filepath.Join(dir, "nodes")})
	if err != nil {
		t.Fatal(err)
	}
	h := &Rig{T: t, Cluster: c}
	h.begin(dir, config.Cluster{
		Name: "prod", Core: c.Addr(c.Core), User: c.User, IdentityFile: c.IdentityFile, KnownHosts: c.KnownHosts,
		Kato: "kato", Generation: "auto", Addresses: c.Addresses(), RunsDir: ".alsbot/runs",
	}, c, change)
	return h
}

// begin runs the first engine, with its store in dir. The end of the test closes the nodes.
func (h *Rig) begin(dir string, prod config.Cluster, nodes io.Closer, change func(*config.Config)) {
	h.T.Helper()
	prod.Channel = "C0PROD"
	h.Config = &config.Config{
		Store:    config.Store{Engine: "bolt", Path: filepath.Join(dir, "alsbot.db"), KeepRuns: 2160 * time.Hour},
		Access:   config.Access{Viewer: []string{"*"}, Operator: []string{"U0ANN", "S0OPS"}, Approver: []string{"S0LEADS"}},
		Approval: config.Approval{Effects: []string{"restart", "destroy"}, ExpiresAfter: time.Hour, Quorum: 1},
		Clusters: []config.Cluster{prod},
	}
	if change != nil {
		change(h.Config)
	}
	h.ended, h.Groups = map[string]int{}, &Groups{members: map[string][]string{"S0LEADS": {"U0BOB", "U0CAT"}}}
	h.Open()
	h.T.Cleanup(func() {
		h.Stop()
		if err := nodes.Close(); err != nil {
			h.T.Error(err)
		}
	})
}

// Open opens the store and runs an engine on it.
func (h *Rig) Open() {
	h.T.Helper()
	h.open(new(life))
}

func (h *Rig) open(next *life) {
	h.T.Helper()
	st, err := store.OpenBolt(h.Config.Store.Path, store.Ballast(0))
	if err != nil {
		h.T.Fatal(err)
	}
	o := jobs.Options{Config: h.Config, Store: st, Directory: h.Groups, Log: slog.New(slog.DiscardHandler)}
	if h.Direct != nil {
		h.life = next
		o.Store, o.Runner = mortalStore{st, h.life}, mortalRunner{h.Direct, h.life}
	}
	h.Parts, h.halt = assemble(h.T, o, func(r runs.Run) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.ended[r.ID]++
	})
}

// Stop ends the engine and closes the store, unless that has been done.
func (h *Rig) Stop() {
	h.T.Helper()
	if h.halt == nil {
		return
	}
	defer func() { h.halt = nil }()
	ended := h.halt()
	if errors.Is(ended, errDead) { // A planned death can come while the engine is still starting.
		ended = nil
	}
	if err := errors.Join(ended, h.Close()); err != nil {
		h.T.Error(err)
	}
}

// Restart is a deploy: everything but the nodes starts again.
func (h *Rig) Restart() {
	h.Stop()
	h.Open()
}

// Offline changes the store while no engine runs on it.
func (h *Rig) Offline(fn func(tx store.Tx) error) {
	h.T.Helper()
	h.Stop()
	st, err := store.OpenBolt(h.Config.Store.Path, store.Ballast(0))
	if err != nil {
		h.T.Fatal(err)
	}
	if err := errors.Join(st.Update(h.T.Context(), fn), st.Close()); err != nil {
		h.T.Fatal(err)
	}
	h.Open()
}

// Slack returns a person in Slack.
func Slack(user string) runs.Principal {
	return runs.Principal{Source: runs.FromSlack, ID: user}
}

var deliveries atomic.Int64

// Ask gives a command.
func (h *Rig) Ask(user, text string) reply.Answer {
	h.T.Helper()
	ans, err := h.Engine.Ask(h.T.Context(), reply.Ask{
		Key: fmt.Sprintf("%s-%d", h.T.Name(), deliveries.Add(1)), By: Slack(user), Text: text, Origin: runs.Origin{Channel: "C0PROD"},
	})
	if err != nil {
		h.T.Fatal(err)
	}
	return ans
}

// Run gives a command that becomes a run, and returns its ID.
func (h *Rig) Run(user, text string) string {
	h.T.Helper()
	ans := h.Ask(user, text)
	if ans.Run == "" {
		h.T.Fatalf("%s made no run: %s %s", text, ans.Text, ans.Pre)
	}
	return ans.Run
}

// Press presses a button of a run's approval request.
func (h *Rig) Press(user, run string, approve bool) reply.Answer {
	h.T.Helper()
	ans, err := h.Engine.Decide(h.T.Context(), run, approve, "", Slack(user))
	if err != nil {
		h.T.Fatal(err)
	}
	return ans
}

// Until waits until a run is in one of the states.
func (h *Rig) Until(id string, states ...runs.State) runs.Run {
	h.T.Helper()
	ctx, cancel := context.WithTimeout(h.T.Context(), Safety)
	defer cancel()
	changed := h.Store.Watch(ctx, "runs")
	for {
		r, _, err := h.Ledger.Load(ctx, id)
		if err != nil {
			h.T.Fatal(err)
		}
		for _, s := range states {
			if r.State == s {
				return r
			}
		}
		if r.State.Final() {
			h.T.Fatalf("run %s (%s) is %s, not %v: %s %+v", id, r.Text, r.State, states, r.Trouble, r.Verdict)
		}
		select {
		case <-ctx.Done():
			h.T.Fatalf("run %s stays %s", id, r.State)
		case <-changed:
		}
	}
}

// Begun waits until the node has claimed the first step of a run that does more
// than prepare.
func (h *Rig) Begun(id string) {
	h.T.Helper()
	changed := h.Store.Watch(h.T.Context(), "runs")
	begun := func(s runs.StepRecord) bool { return s.Begun && s.Step.Key != "prepare" }
	for r := h.Until(id, runs.Running); !slices.ContainsFunc(r.Steps, begun); r = h.Until(id, runs.Running) {
		<-changed
	}
}

// Remarked waits until a run's message says something.
func (h *Rig) Remarked(id, what string) {
	h.T.Helper()
	h.Eventually("runs", what, func(tx store.Tx) (bool, error) {
		r, _, err := Records.Get(tx, id)
		return strings.Contains(r.Remark, what), err
	})
}

// Eventually waits until done returns true of what the store holds.
func (h *Rig) Eventually(bucket, what string, done func(tx store.Tx) (bool, error)) {
	h.T.Helper()
	changed := h.Store.Watch(h.T.Context(), bucket)
	limit := time.After(Safety)
	tick := time.NewTicker(100 * time.Millisecond) // for what is seen elsewhere than in the store
	defer tick.Stop()
	for {
		var ok bool
		if err := h.Store.View(h.T.Context(), func(tx store.Tx) (err error) { ok, err = done(tx); return err }); err != nil {
			h.T.Fatal(err)
		}
		if ok {
			return
		}
		select {
		case <-changed:
		case <-tick.C:
		case <-limit:
			h.T.Fatalf("%s never comes", what)
		}
	}
}

// Ended returns how often the end of a run was observed.
func (h *Rig) Ended(id string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.ended[id]
}

// UntilEnded waits until the end of a run was observed.
func (h *Rig) UntilEnded(id string) {
	h.T.Helper()
	for limit := time.Now().Add(Safety); h.Ended(id) == 0; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(limit) {
			h.T.Fatalf("run %s is still being carried forward", id)
		}
	}
}

// Posted lists what the outbox says in channels.
func (h *Rig) Posted() (texts []string) {
	h.T.Helper()
	rows, err := h.Ledger.Outbox(h.T.Context(), 1<<20)
	if err != nil {
		h.T.Fatal(err)
	}
	for _, row := range rows {
		if row.Kind == runs.PostChannel {
			texts = append(texts, row.Text)
		} else if m, err := alert.MessageIn(row); row.Kind == alert.PostAlert && err == nil && !m.IsEdit {
			texts = append(texts, m.Icon+" "+m.String())
		}
	}
	return texts
}

// Fault sets a fault of the simulated cluster; "" removes it.
func (h *Rig) Fault(name, value string) {
	h.T.Helper()
	fault := h.Cluster.Fault
	if h.Direct != nil {
		fault = h.Direct.Fault
	}
	if err := fault(name, value); err != nil {
		h.T.Fatal(err)
	}
}

// Called fails the test unless kato was called n times with these words.
func (h *Rig) Called(n int, words ...string) {
	h.T.Helper()
	calls, err := h.Cluster.Called(words...)
	if err != nil {
		h.T.Fatal(err)
	}
	if len(calls) != n {
		h.T.Errorf("kato %s was called %d times, not %d", strings.Join(words, " "), len(calls), n)
	}
}

// Kato waits until kato has been called with these words, and returns its
// process.
func (h *Rig) Kato(words ...string) int {
	h.T.Helper()
	for limit := time.Now().Add(Safety); ; time.Sleep(10 * time.Millisecond) {
		calls, err := h.Cluster.Called(words...)
		if err != nil || time.Now().After(limit) {
			h.T.Fatalf("kato %v is not called: %v", words, err)
		}
		if len(calls) > 0 {
			return calls[0].PID
		}
	}
}
