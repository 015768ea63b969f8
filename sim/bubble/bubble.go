// Package bubble runs a whole alsbot, a simulated Slack and a simulated cluster in one process, on the clock of
// testing/synctest. Nothing opens a socket, and waiting costs no real time. The people and channels are those of package scene.
//
//	func TestMain(m *testing.M) {
//		bubble.Main()
//		os.Exit(m.Run())
//	}
//
//	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
//		id := b.Say(scene.Ann, `restart router --at "in 6 days"`).Run
//		b.Press(scene.Bob, "Approve", id)
//		b.Sleep(7 * 24 * time.Hour)
//		b.Ended(id, runs.Succeeded)
//	})
//
// Every method that acts returns when alsbot has done all that it can do without waiting.
package bubble

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/app"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs"
	"alsbot/sim/direct"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
	"alsbot/store"
)

// Main must be the first call in TestMain. The test's program is also the nodes' tools and the child process that checks the store.
func Main() {
	node.Main()
	store.CheckMain()
}

// Monday is when a test begins, unless its options say otherwise.
var Monday = time.Date(2027, time.January, 11, 9, 0, 0, 0, time.UTC)

// Options describe how a test begins. The zero value is one cluster, @prod, with the default config.
type Options struct {
	Now    time.Time // after the year 1999; the default is Monday
	Config Config
	Nodes  node.Options // without Dir
	// Fresh adds the cluster @fresh of package scene, which shares the channels of the first.
	Fresh bool
	// Web adds the cluster @web of package scene, which has three plain hosts and shares the channel #prod. With Nodes.Hosts,
	// @web is the only cluster, and both Bubble.Nodes and Bubble.Web.
	Web bool
	// WebHosts takes the place of those three hosts, beside an ALS cluster.
	WebHosts []node.Spec
	// SlackDelay is how long Slack takes for each answer to alsbot.
	SlackDelay time.Duration
	// Between, if set, returns what alsbot calls instead of the nodes. A test can watch the commands with it.
	Between func(nodes executor.Runner) executor.Runner
}

// Bubble is an alsbot with its Slack and its cluster. Only the test's own goroutine may use it.
type Bubble struct {
	Slack *workspace.Workspace
	Nodes *direct.Cluster
	Fresh *direct.Cluster // nil without Options.Fresh
	Web   *direct.Cluster // nil without plain hosts

	t       *testing.T
	dir     string
	config  Config
	fleet   direct.Fleet
	toNodes executor.Runner
	toSlack http.RoundTripper
	log     logBuffer
	typed   int // counts the commands of the command line

	running atomic.Pointer[process] // nil while alsbot is stopped
}

// process is alsbot from one start to the next stop.
type process struct {
	app.Parts
	stop  context.CancelFunc
	ended chan error
}

// Test starts everything in a new bubble, calls test, and stops everything. The test fails if alsbot has broken a rule of Slack.
func Test(t *testing.T, o Options, test func(*testing.T, *Bubble)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(cmp.Or(o.Now, Monday)))
		b := &Bubble{t: t, dir: fastDir(t), config: o.Config}
		b.startNodes(o)
		if o.Between != nil {
			b.toNodes = o.Between(b.toNodes)
		}
		b.Slack = workspace.New(scene.Cast(scene.Options{Mode: "http"}))
		b.toSlack = b.Slack.StartInProcess(http.HandlerFunc(b.deliver))
		if o.SlackDelay > 0 {
			b.toSlack = farAway{b.toSlack, o.SlackDelay}
		}
		defer b.close()
		b.Start()
		test(t, b)
	})
}

// startNodes starts the clusters.
func (b *Bubble) startNodes(o Options) {
	start := func(nodes node.Options, name string) *direct.Cluster {
		nodes.Dir = filepath.Join(b.t.TempDir(), name) // alsbot refuses to put archives below /dev.
		c, err := direct.Start(nodes)
		b.must(err)
		b.fleet = append(b.fleet, c)
		return c
	}
	b.Nodes = start(o.Nodes, "nodes")
	if o.Fresh {
		b.Fresh = start(scene.FreshNodes(o.Nodes, ""), "fresh")
	}
	if o.Nodes.Hosts {
		b.Web = b.Nodes
	} else if o.Web {
		b.Web = start(node.Options{Hosts: true, Nodes: o.WebHosts}, "web")
	}
	b.toNodes = b.fleet
}

// farAway delays every request.
type farAway struct {
	next  http.RoundTripper
	delay time.Duration
}

func (f farAway) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(f.delay)
	return f.next.RoundTrip(r)
}

// fastDir returns a directory for the store. It is in memory where the system offers that, because the store syncs every commit.
func fastDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "alsbot-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

func (b *Bubble) close() {
	b.Stop()
	for _, broken := range b.Slack.Violations() {
		b.t.Errorf("alsbot has broken a rule of Slack: %s", broken)
	}
	b.must(b.Slack.Close())
	for _, c := range b.fleet {
		b.must(c.Close())
	}
	time.Sleep(time.Hour) // Look-ups in Slack outlive alsbot until their time limit, and a bubble must not end before them.
	if log := b.Log(); b.t.Failed() && log != "" {
		b.t.Logf("alsbot's log:\n%s", log)
	}
}

// deliver passes a request of Slack to alsbot, or answers as a proxy does while alsbot is stopped.
func (b *Bubble) deliver(w http.ResponseWriter, r *http.Request) {
	if p := b.running.Load(); p != nil {
		p.Deliveries.ServeHTTP(w, r)
		return
	}
	w.WriteHeader(http.StatusBadGateway)
}

// Start starts alsbot again after Stop.
func (b *Bubble) Start() {
	b.t.Helper()
	b.must(b.start())
}

func (b *Bubble) start() error {
	cfg, err := b.load(b.config)
	if err != nil {
		return err
	}
	level := slog.LevelWarn
	if !cfg.HasSlack() {
		level = slog.LevelInfo
	}
	log := slog.New(slog.NewTextHandler(&b.log, &slog.HandlerOptions{Level: level}))
	a, err := app.New(cfg, log, app.Start{InProcess: &app.InProcess{Nodes: b.toNodes, Slack: b.toSlack}})
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(context.Background())
	p := &process{Parts: a.Parts(), stop: stop, ended: make(chan error, 1)}
	go func() { p.ended <- a.Run(ctx) }()
	b.running.Store(p)
	synctest.Wait()
	return nil
}

// Stop stops alsbot as SIGTERM does, if it runs. Commands on the nodes go on.
func (b *Bubble) Stop() {
	b.t.Helper()
	if p := b.running.Swap(nil); p != nil {
		p.stop()
		if err := <-p.ended; err != nil {
			b.t.Errorf("alsbot has ended with an error: %v", err)
		}
	}
}

// Reload has alsbot start again with another config.
func (b *Bubble) Reload(c Config) {
	b.t.Helper()
	b.config = c
	b.Stop()
	b.Start()
}

// AsAnotherInstallation calls do while an alsbot with the same config and an empty store takes the place of the running one.
func (b *Bubble) AsAnotherInstallation(do func()) {
	b.t.Helper()
	own := b.dir
	b.Stop()
	b.dir = fastDir(b.t)
	b.Start()
	do()
	b.Stop()
	b.dir = own
	b.Start()
}

// TryReload is Reload for a config that alsbot may refuse. alsbot then starts again with the config that it had.
func (b *Bubble) TryReload(c Config) error {
	b.t.Helper()
	before := b.config
	b.config = c
	b.Stop()
	err := b.start()
	if err != nil {
		b.Reload(before)
	}
	return err
}

// VerifyAudit stops alsbot, and fails the test unless `alsbot audit verify` would find the audit log intact.
func (b *Bubble) VerifyAudit() {
	b.t.Helper()
	cfg, st := b.stopAndOpenStore()
	_, err := app.VerifyAudit(b.t.Context(), cfg, st, auditlog.AuditHead{})
	b.must(errors.Join(err, st.Close()))
}

// Running reports whether alsbot runs.
func (b *Bubble) Running() bool { return b.running.Load() != nil }

// ViewStore stops alsbot, and lets a test read its store.
func (b *Bubble) ViewStore(read func(store.Tx) error) {
	b.t.Helper()
	_, st := b.stopAndOpenStore()
	b.must(errors.Join(st.View(b.t.Context(), read), st.Close()))
}

// UpdateStore stops alsbot and changes its store, for example to give it a record of an earlier release.
func (b *Bubble) UpdateStore(write func(store.Tx) error) {
	b.t.Helper()
	b.Stop()
	cfg, err := b.load(b.config)
	b.must(err)
	st, err := app.OpenStore(cfg)
	b.must(err)
	b.must(errors.Join(st.Update(b.t.Context(), write), st.Close()))
}

// stopAndOpenStore stops alsbot, and returns its config and its store. The caller closes the store.
func (b *Bubble) stopAndOpenStore() (*config.Config, store.Store) {
	b.t.Helper()
	b.Stop()
	cfg, err := b.load(b.config)
	b.must(err)
	st, err := app.OpenCopy(cfg)
	b.must(err)
	return cfg, st
}

// Engine returns the engine of the alsbot that runs now.
func (b *Bubble) Engine() *jobs.Engine { return b.process().Engine }

func (b *Bubble) process() *process {
	b.t.Helper()
	p := b.running.Load()
	if p == nil {
		b.t.Fatal("alsbot is stopped")
	}
	return p
}

// Sleep lets time pass.
func (b *Bubble) Sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// SleepUntil lets time pass until a moment, if that is still to come.
func (b *Bubble) SleepUntil(at time.Time) { b.Sleep(time.Until(at)) }

// SlackDown makes every request to Slack fail, or ends that. People can still type and press.
func (b *Bubble) SlackDown(down bool) {
	if down {
		b.Slack.SetOutage(workspace.Outage503)
	} else {
		b.Slack.SetOutage(workspace.OutageOff)
	}
}

// Log returns the warnings and errors that alsbot has logged since the test began.
func (b *Bubble) Log() string {
	b.log.mu.Lock()
	defer b.log.mu.Unlock()
	return b.log.text.String()
}

type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (b *Bubble) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}
