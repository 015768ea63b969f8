package crowd

import (
	"context"
	"io"
	"time"

	"alsbot/executor"
)

// This file implements executor.Runner.

// durable is a host's record of a durable command.
type durable struct {
	state  executor.State
	status int
	output string
	at     time.Time
}

// reach returns the host of a target, if it accepts connections. The caller holds the lock.
func (c *Crowd) reach(t executor.Target) (*Host, error) {
	if h := c.byAddress[t.Addr]; h != nil && h.reachable() {
		return h, nil
	}
	return nil, executor.Refused(t)
}

// Exec implements executor.Runner. A read takes no time.
func (c *Crowd) Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (int, error) {
	output, status, err := c.read(t, argv)
	if err != nil {
		return 0, err
	}
	if _, err := io.WriteString(out, output); err != nil {
		return 0, err
	}
	return status, ctx.Err()
}

func (c *Crowd) read(t executor.Target, argv []string) (output string, status int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h, err := c.reach(t)
	if err != nil {
		return "", 0, err
	}
	output, status = c.workOf(h, argv).end()
	return output, status, nil
}

// Feed implements executor.Runner. No command reads its input.
func (c *Crowd) Feed(ctx context.Context, t executor.Target, argv []string, _ io.Reader, out io.Writer) (int, error) {
	return c.Exec(ctx, t, argv, out)
}

// Run implements executor.Runner.
func (c *Crowd) Run(ctx context.Context, t executor.Target, cmd executor.Command, sink executor.Sink) (executor.Exit, error) {
	linkDown := false
	notified := false
	for ctx.Err() == nil {
		seen, changed, err := c.ask(t, cmd)
		if linkDown != (err != nil) {
			linkDown = err != nil
			sink.Link(err)
		}
		if err == nil && seen.state != executor.NotBegun && seen.state != executor.Revoked && !notified {
			notified = true
			cmd.Started = true
			if err := sink.Started(); err != nil {
				return executor.Exit{}, err
			}
		}
		if err == nil && seen.state != executor.Running {
			return seen.deliver(cmd, sink)
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return executor.Exit{}, ctx.Err()
}

// deliver passes on the output of a command that has ended.
func (d durable) deliver(cmd executor.Command, sink executor.Sink) (executor.Exit, error) {
	exit := executor.Exit{State: d.state, Status: d.status, Size: int64(len(d.output))}
	if d.state == executor.Lost {
		exit.Why = "the command no longer runs, and its result wasn't recorded"
	}
	if cmd.Offset >= exit.Size {
		return exit, nil
	}
	return exit, sink.Output(cmd.Offset, []byte(d.output[cmd.Offset:]))
}

// ask begins a command if it may, and returns a copy of its record. changed is closed when another answer is possible.
func (c *Crowd) ask(t executor.Target, cmd executor.Command) (seen durable, changed <-chan struct{}, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.byAddress[t.Addr]
	if h.changed == nil {
		h.changed = make(chan struct{})
	}
	switch tooLate := !cmd.StartBy.IsZero() && time.Now().After(cmd.StartBy); {
	case !h.reachable():
		return seen, h.changed, executor.Refused(t)
	case h.commands[cmd.ID] != nil:
	case tooLate:
		h.commands[cmd.ID] = &durable{state: executor.NotBegun}
	default:
		h.commands[cmd.ID] = c.begin(h, cmd.Argv)
	}
	return *h.commands[cmd.ID], h.changed, nil
}

// begin starts a durable command. The caller holds the lock.
func (c *Crowd) begin(h *Host, argv []string) *durable {
	d := &durable{state: executor.Running, at: time.Now()}
	w := c.workOf(h, argv)
	if w.begin != nil {
		w.begin()
	}
	time.AfterFunc(w.takes, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if d.state != executor.Running {
			return
		}
		d.output, d.status = w.end()
		c.change(h, func(*Host) {
			d.state = executor.Finished
			d.at = time.Now()
		})
	})
	return d
}

// CutPower ends a host's commands without a result, and leaves the host down.
func (c *Crowd) CutPower(name string) {
	c.Change(name, func(h *Host) {
		h.Down = true
		for _, d := range h.commands {
			if d.state == executor.Running {
				d.state = executor.Lost
			}
		}
	})
}

// Cancel implements executor.Runner. Every command ends at the first signal, and has no effect then.
func (c *Crowd) Cancel(_ context.Context, t executor.Target, id string, _ time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	h, err := c.reach(t)
	if err != nil {
		return err
	}
	const terminated = 143
	c.change(h, func(h *Host) {
		switch d := h.commands[id]; {
		case d == nil:
			h.commands[id] = &durable{state: executor.Revoked}
		case d.state == executor.Running:
			*d = durable{state: executor.Finished, status: terminated, at: time.Now()}
		}
	})
	return nil
}

// List implements executor.Runner.
func (c *Crowd) List(_ context.Context, t executor.Target) (all []executor.Held, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h, err := c.reach(t)
	if err != nil {
		return nil, err
	}
	for id, d := range h.commands {
		all = append(all, executor.Held{ID: id, State: d.state, Status: d.status, Size: int64(len(d.output)), At: d.at})
	}
	return all, nil
}

// Clean implements executor.Runner. The record stays, so that the command can't begin again.
func (c *Crowd) Clean(_ context.Context, t executor.Target, _ string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, err := c.reach(t)
	return err
}
