// Package direct is a simulated cluster that takes the executor's place. It needs no SSH and no socket, so it works in a bubble of
// testing/synctest, where six days cost nothing:
//
//	c, err := direct.Start(node.Options{Dir: filepath.Join(t.TempDir(), "prod")}) // in the bubble
//	defer c.Close()
//	cfg.Clusters = []config.Cluster{c.Config("prod")}
//	engine, err := jobs.New(jobs.Options{Config: cfg, Runner: c, …})
//
// kato is that of package node, called as a function. Scripts run in a real shell, so TestMain must call node.Main. The bubble's
// time stands still while a shell runs: a script must not wait for the test, and Takes stands in for its sleep.
// Host keys, bastions, the fault hang and the checks of runs_dir need SSH, and don't exist here.
package direct

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/sim/node"
)

// Cluster is a running cluster, and the executor.Runner that reaches it. Its methods are safe for concurrent use.
type Cluster struct {
	*node.Cluster
	machines map[string]*machine // by address
	life     context.Context     // of the durable commands; it ends with Close
	end      context.CancelFunc
	running  sync.WaitGroup

	mu      sync.Mutex // also guards the machines and their commands
	changed chan struct{}
	takes   []duration

	replays atomic.Bool // see ReplayApt
}

// machine is one node.
type machine struct {
	ip       string
	down     bool
	link     context.Context // ends when the node's connections break
	cut      context.CancelFunc
	commands map[string]*durable // by ID
}

// duration is how long the commands take that begin with some words.
type duration struct {
	words []string
	d     time.Duration
}

// Start starts a cluster. Clusters of one config need directories whose last parts differ, since addresses are made of them.
func Start(o node.Options) (*Cluster, error) {
	nodes, err := node.StartWithoutSSH(o)
	if err != nil {
		return nil, err
	}
	state, err := nodes.State()
	if err != nil {
		return nil, errors.Join(err, nodes.Close())
	}
	c := &Cluster{Cluster: nodes, machines: map[string]*machine{}, changed: make(chan struct{})}
	c.life, c.end = context.WithCancel(context.Background())
	for ip, addr := range nodes.Addresses() {
		m := &machine{ip: ip, down: state.Faults["down@"+ip] != "", commands: map[string]*durable{}}
		m.link, m.cut = context.WithCancel(c.life)
		c.machines[addr] = m
	}
	return c, nil
}

// Close ends every command on the nodes. The directory stays.
func (c *Cluster) Close() error {
	c.end()
	c.running.Wait()
	return c.Cluster.Close()
}

// Config returns the cluster's entry for a config, without a channel.
func (c *Cluster) Config(name string) config.Cluster {
	entry := config.Cluster{
		Name: name, User: c.User, IdentityFile: c.IdentityFile, KnownHosts: c.KnownHosts,
		Kato: "kato", Generation: "auto", RunsDir: ".alsbot/runs",
	}
	if c.Core != "" {
		entry.Core, entry.Addresses = c.Addr(c.Core), c.Addresses()
		return entry
	}
	entry.Kind = config.KindHosts
	for _, host := range slices.Sorted(maps.Keys(c.Addresses())) {
		entry.Hosts = append(entry.Hosts, config.Host{Name: host, Address: c.Addr(host), Roles: []string{"web"}})
	}
	return entry
}

// Takes makes the commands that begin with these words take so long, from their next start on. They have their effect at the end.
// The words of a kato command are those after "kato". The last call that matches a command counts.
func (c *Cluster) Takes(d time.Duration, words ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.takes = slices.DeleteFunc(c.takes, func(t duration) bool { return slices.Equal(t.words, words) })
	c.takes = slices.Insert(c.takes, 0, duration{words, d})
}

// Fault switches a fault of package node on, or off with the value "".
func (c *Cluster) Fault(name, value string) error {
	base, ip, one := strings.Cut(name, "@")
	if base == "hang" {
		return errors.New("the fault hang needs a cluster with SSH")
	}
	if err := c.Cluster.Fault(name, value); err != nil || base != "down" {
		return err
	}
	c.change(func() {
		for _, m := range c.machines {
			if one && m.ip != ip {
				continue
			}
			if m.down = value != ""; m.down {
				c.disconnect(m)
			}
		}
	})
	return nil
}

// SetDown switches the fault down of a node: it refuses connections and breaks open ones, and kato on other nodes misses it.
// Its durable commands go on. SetDown panics if the cluster's directory is gone.
func (c *Cluster) SetDown(ip string, down bool) {
	value := ""
	if down {
		value = "yes"
	}
	if err := c.Fault("down@"+ip, value); err != nil {
		panic(err)
	}
}

// Cut breaks a node's open connections. Its durable commands go on.
func (c *Cluster) Cut(ip string) { c.change(func() { c.disconnect(c.machines[c.Addr(ip)]) }) }

// Die cuts the power of a node: its commands are lost, and it is down until SetDown says otherwise.
func (c *Cluster) Die(ip string) error {
	err := c.Fault("down@"+ip, "yes")
	c.change(func() {
		for _, d := range c.machines[c.Addr(ip)].commands {
			if d.state == executor.Running {
				d.state = executor.Lost
				d.kill()
			}
		}
	})
	return err
}

// BootTime is how long a node refuses connections when it reboots.
const BootTime = 40 * time.Second

// obeyReboots reboots the nodes on which a command has ordered that. They go down a second later, so that the command's
// caller gets its exit status. It panics if the cluster's directory is gone.
func (c *Cluster) obeyReboots() {
	for _, ip := range c.TakeRebootOrders() {
		c.running.Go(func() {
			if err := c.Restart(c.life, c, ip, time.Second, BootTime); err != nil {
				panic(err)
			}
		})
	}
}

// Forget empties a node's runs_dir, as on a node that was set up anew. Its commands end.
func (c *Cluster) Forget(ip string) {
	c.change(func() {
		m := c.machines[c.Addr(ip)]
		for _, d := range m.commands {
			if d.state == executor.Running {
				d.kill()
			}
		}
		clear(m.commands)
	})
}

func (c *Cluster) disconnect(m *machine) {
	m.cut()
	m.link, m.cut = context.WithCancel(c.life)
}

// change changes a machine or a command, and wakes those who wait for that.
func (c *Cluster) change(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
	close(c.changed)
	c.changed = make(chan struct{})
}

// reach returns the node of a target, if it accepts connections. The caller holds the lock.
func (c *Cluster) reach(t executor.Target) (*machine, error) {
	if m := c.machines[t.Addr]; m != nil && !m.down {
		return m, nil
	}
	return nil, executor.Refused(t)
}

// command returns what a node has to do for an argv. The caller holds the lock.
func (c *Cluster) command(m *machine, t executor.Target, argv []string, in io.Reader, out io.Writer) node.Command {
	cmd := node.Command{Node: m.ip, User: t.User, Argv: argv, Stdin: in, Out: out}
	if t.RunAs != "" {
		cmd.User = t.RunAs
	}
	if filepath.Base(argv[0]) == "kato" {
		argv = argv[1:]
	}
	for _, takes := range c.takes {
		if len(takes.words) <= len(argv) && slices.Equal(takes.words, argv[:len(takes.words)]) {
			cmd.Takes = takes.d
			break
		}
	}
	return cmd
}

// Exec implements executor.Runner.
func (c *Cluster) Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (int, error) {
	return c.Feed(ctx, t, argv, nil, out)
}

// Feed implements executor.Runner.
func (c *Cluster) Feed(ctx context.Context, t executor.Target, argv []string, in io.Reader, out io.Writer) (int, error) {
	reading, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	c.mu.Lock()
	m, err := c.reach(t)
	if err != nil {
		c.mu.Unlock()
		return 0, err
	}
	defer context.AfterFunc(m.link, func() { stop(executor.Broken(t)) })()
	cmd := c.command(m, t, argv, in, &reader{out, stop})
	c.mu.Unlock()
	var status int
	if ctx.Err() == nil {
		status = c.read(reading, cmd)
		c.obeyReboots()
	}
	switch {
	case ctx.Err() != nil:
		return 0, fmt.Errorf("%s: running a command: %w", t.Name, ctx.Err())
	case reading.Err() != nil:
		return 0, context.Cause(reading)
	}
	return status, nil
}

// reader passes on a command's output, and stops the command if the output isn't taken.
type reader struct {
	to   io.Writer
	stop context.CancelCauseFunc
}

func (r *reader) Write(p []byte) (int, error) {
	n, err := r.to.Write(p)
	if err != nil {
		r.stop(err)
	}
	return n, err
}
