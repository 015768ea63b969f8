package direct_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/jobs/reach"
	"alsbot/sim/direct"
	"alsbot/sim/node"
)

// The engine must not notice whether it talks to the executor or to this package: both get the same calls, and their answers are
// written down in the same way.
func TestItAnswersAsTheExecutorDoes(t *testing.T) {
	t.Parallel()
	for name, calls := range map[string]func(*caller){
		"reads": reads, "once for each ID": onceForEachID, "cancel": cancelling, "too late": tooLate, "outage": outage,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got string
			synctest.Test(t, func(t *testing.T) {
				c, err := direct.Start(node.Options{Dir: filepath.Join(t.TempDir(), "nodes")})
				must(t, err)
				defer func() { must(t, c.Close()) }()
				got = record(t, c, c.Config("prod"), c.Fault, calls)
			})
			c, err := node.Start(node.Options{Dir: t.TempDir()})
			must(t, err)
			x := executor.New(slog.New(slog.DiscardHandler))
			defer func() { must(t, errors.Join(x.Close(), c.Close())) }()
			cfg := config.Cluster{Name: "prod", Core: c.Addr(c.Core), User: c.User, IdentityFile: c.IdentityFile, KnownHosts: c.KnownHosts,
				RunsDir: ".alsbot/runs"}
			if want := record(t, x, cfg, c.Fault, calls); got != want {
				t.Errorf("it answers:\n%s\nThe executor answers:\n%s", got, want)
			}
		})
	}
}

func reads(c *caller) {
	c.exec("kato", "status")
	c.exec("kato", "no-such-command")
	c.exec("sh", "-c", `echo "$USER $1"; echo wrong >&2; kato version; cat /etc/fstab; exit 3`, "name", "a word")
	c.fault("crash", "yes")
	c.exec("kato", "node", "list")
	var out strings.Builder
	status, err := c.Feed(c.t.Context(), c.core, []string{"wc", "-c"}, strings.NewReader("12345"), &out)
	c.note("feed", status, out.String(), c.words(err))
	c.fault("missing", "yes")
	status, err = c.Exec(c.t.Context(), c.core, []string{"kato", "version"}, &out)
	c.note("without kato", status, c.words(err))
	c.fault("down@10.0.0.11", "yes")
	c.exec("ssh", "-o", "BatchMode=yes", "10.0.0.11", "true")
}

func onceForEachID(c *caller) {
	const script = `read -r line; echo "$line" >>lines; cat lines; exit 4`
	count := executor.Command{ID: "count", Argv: []string{"sh", "-c", script}, Input: "secret"}
	c.run(count, nil)
	c.run(count, nil)
	c.run(executor.Command{ID: "count", Argv: count.Argv, Offset: 3, Started: true}, nil)
	c.run(executor.Command{ID: "count", Argv: []string{"true"}}, nil)
	c.run(executor.Command{ID: "unknown", Argv: []string{"true"}, Started: true}, nil)
	c.list()
	c.note("clean", c.words(c.Clean(c.t.Context(), c.core, "count")), c.words(c.Clean(c.t.Context(), c.core, "unknown")))
	c.list()
	c.run(count, nil)
	c.exec("cat", "lines")
}

func cancelling(c *caller) {
	c.cancel("early")
	c.run(executor.Command{ID: "early", Argv: []string{"true"}}, nil)
	c.fault("silent", "yes:restart")
	hangs := executor.Command{ID: "hangs", Argv: []string{"kato", "restart"}}
	c.run(hangs, func(detach func()) { detach() })
	c.note("clean", c.words(c.Clean(c.t.Context(), c.core, "hangs")))
	c.list()
	c.cancel("hangs")
	c.run(hangs, nil)
	c.list()
}

func tooLate(c *caller) {
	past := time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC)
	late := executor.Command{ID: "late", Argv: []string{"echo", "begun"}, StartBy: past}
	c.run(late, nil)
	c.list()
	late.Sent = true
	c.run(late, nil)
	c.run(executor.Command{ID: "late", Argv: late.Argv}, nil)
	c.run(executor.Command{ID: "in-time", Argv: late.Argv}, nil)
	c.run(executor.Command{ID: "in-time", Argv: late.Argv, StartBy: past, Sent: true}, nil)
}

func outage(c *caller) {
	const down = "down@10.0.0.10"
	c.fault(down, "yes")
	c.exec("kato", "status")
	c.cancel("any")
	c.list()
	c.linked = func() { c.fault(down, "") }
	c.run(executor.Command{ID: "waits", Argv: []string{"kato", "version"}}, nil)
}

// caller makes calls to a cluster's core, and writes down the answers. It is the sink of its durable commands.
type caller struct {
	executor.Runner
	t       *testing.T
	core    executor.Target
	fault   func(name, value string)
	log     strings.Builder
	output  string
	started func() // is called when a command has begun
	linked  func() // is called when the node is reported unreachable
}

func record(t *testing.T, r executor.Runner, cluster config.Cluster, fault func(name, value string) error, calls func(*caller)) string {
	core, err := reach.Target(cluster, nil, model.Core)
	must(t, err)
	c := &caller{Runner: r, t: t, core: core, fault: func(name, value string) { must(t, fault(name, value)) }}
	calls(c)
	return strings.ReplaceAll(c.log.String(), core.Addr, "ADDRESS")
}

func (c *caller) note(values ...any) { fmt.Fprintln(&c.log, values...) }

// words returns what the engine reads of an error. A node's refusals name its paths, which are left out.
func (c *caller) words(err error) string {
	e, ok := errors.AsType[*executor.Error](err)
	switch {
	case !ok:
		return fmt.Sprint(err)
	case e.Kind == executor.Unreachable:
		return fmt.Sprint(e.Kind, e, e.NoContact("the core"))
	}
	return fmt.Sprint(e.Kind, e.Node, e.Doing, e.Next)
}

func (c *caller) exec(argv ...string) {
	var out strings.Builder
	status, err := c.Exec(c.t.Context(), c.core, argv, &out)
	c.note(argv, status, out.String(), c.words(err))
}

func (c *caller) run(cmd executor.Command, started func(detach func())) {
	ctx, detach := context.WithCancel(c.t.Context())
	defer detach()
	c.output, c.started = "", func() {
		if started != nil {
			started(detach)
		}
	}
	exit, err := c.Run(ctx, c.core, cmd, c)
	c.note("run", cmd.ID, exit, c.output, c.words(err))
}

func (c *caller) cancel(id string) {
	c.note("cancel", id, c.words(c.Cancel(c.t.Context(), c.core, id, time.Minute)))
}

func (c *caller) list() {
	all, err := c.List(c.t.Context(), c.core)
	c.note("list", c.words(err))
	for _, h := range all {
		c.note(h.ID, h.State, h.Status, h.Size, h.At.IsZero(), h.Command)
	}
}

func (c *caller) Started() error {
	c.note("started")
	c.started()
	return nil
}

func (c *caller) Output(offset int64, p []byte) error {
	if c.output == "" {
		c.note("output from", offset)
	}
	c.output += string(p)
	return nil
}

func (c *caller) Link(err error) {
	if c.note("link", c.words(err)); err != nil {
		c.linked()
	}
}

func (c *caller) Orphan() { c.note("orphan") }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
