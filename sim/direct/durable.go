package direct

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/executor"
)

// tombstonesLast is how long a node remembers a command that was cleaned.
const tombstonesLast = 31 * 24 * time.Hour

// durable is a node's record of a durable command.
type durable struct {
	line    string // its argv, quoted; "" if it was revoked or cleaned
	state   executor.State
	status  int
	output  []byte
	size    int64     // of the output, even after it was cleaned
	at      time.Time // of its end, or else of its beginning
	cleaned time.Time
	kill    context.CancelFunc
}

// begin starts a command. The caller holds the lock.
func (c *Cluster) begin(m *machine, t executor.Target, cmd executor.Command) *durable {
	life, kill := context.WithCancel(c.life)
	d := &durable{line: executor.Quote(cmd.Argv), state: executor.Running, at: time.Now(), kill: kill}
	m.commands[cmd.ID] = d
	var in io.Reader
	if cmd.Input != "" {
		in = strings.NewReader(cmd.Input + "\n")
	}
	work := c.command(m, t, cmd.Argv, in, &recorder{c, d})
	c.running.Go(func() {
		defer kill()
		status := c.do(life, work)
		c.change(func() {
			if d.state == executor.Running {
				d.state, d.status, d.at = executor.Finished, status, time.Now()
			}
		})
		c.obeyReboots()
	})
	return d
}

// recorder keeps what a durable command prints.
type recorder struct {
	c *Cluster
	d *durable
}

func (r *recorder) Write(p []byte) (int, error) {
	r.c.change(func() { r.d.output, r.d.size = append(r.d.output, p...), r.d.size+int64(len(p)) })
	return len(p), nil
}

// forbid returns the record of a command, which is revoked unless it has begun.
func (m *machine) forbid(id string) *durable {
	if m.commands[id] == nil {
		m.commands[id] = &durable{state: executor.Revoked}
	}
	return m.commands[id]
}

// Cancel implements executor.Runner. Every command ends at the first signal.
func (c *Cluster) Cancel(ctx context.Context, t executor.Target, id string, _ time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	m, err := c.reach(t)
	if err != nil {
		return err
	}
	for d := m.forbid(id); d.state == executor.Running && ctx.Err() == nil; {
		d.kill()
		changed := c.changed
		c.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		c.mu.Lock()
	}
	return ctx.Err()
}

// Clean implements executor.Runner.
func (c *Cluster) Clean(_ context.Context, t executor.Target, id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	m, err := c.reach(t)
	if err != nil {
		return err
	}
	d := m.commands[id]
	switch {
	case d == nil:
		return nil
	case d.state == executor.Running:
		return &executor.Error{Kind: executor.Node, Node: t.Name, Doing: "cleaning " + id, Cause: id + " is running",
			Next: "wait for it to end, or cancel it"}
	case d.state != executor.Finished: // The size is on record only with the exit status.
		d.size = 0
	}
	d.line, d.output, d.cleaned = "", nil, time.Now()
	maps.DeleteFunc(m.commands, func(_ string, d *durable) bool { return !d.cleaned.IsZero() && time.Since(d.cleaned) > tombstonesLast })
	return nil
}

// List implements executor.Runner.
func (c *Cluster) List(_ context.Context, t executor.Target) (all []executor.Held, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m, err := c.reach(t)
	if err != nil {
		return nil, err
	}
	for _, id := range slices.Sorted(maps.Keys(m.commands)) {
		d := m.commands[id]
		first, _, _ := strings.Cut(d.line, "\n")
		all = append(all, executor.Held{ID: id, State: d.state, Status: d.status, Size: d.size, At: d.at.UTC().Truncate(time.Second),
			Command: fmt.Sprintf("%.298s", first)})
	}
	return all, nil
}
