package direct

import (
	"context"
	"errors"
	"fmt"
	"time"

	"alsbot/executor"
)

// maxChunk is the most output that a sink gets at once.
const maxChunk = 2 << 20

// Run implements executor.Runner. It doesn't poll, so it learns at once that a node is back.
func (c *Cluster) Run(ctx context.Context, t executor.Target, cmd executor.Command, sink executor.Sink) (executor.Exit, error) {
	a := &attachment{c: c, t: t, cmd: cmd, sink: sink}
	for ctx.Err() == nil {
		if a.tooLate() && !cmd.Sent {
			return a.notBegun(), nil
		}
		seen, changed, err := a.ask()
		switch {
		case err != nil && !retried(err):
			return executor.Exit{}, err
		case err != nil && !a.linkDown:
			a.linkDown = true
			sink.Link(err)
		case err == nil:
			if err := a.tell(seen); err != nil {
				return executor.Exit{}, err
			}
			if seen == nil || seen.state != executor.Running {
				return a.exit(seen)
			}
		}
		a.wait(ctx, changed)
	}
	return executor.Exit{}, ctx.Err()
}

// attachment is the state of one call of Run.
type attachment struct {
	c    *Cluster
	t    executor.Target
	cmd  executor.Command // Offset and Started advance
	sink executor.Sink

	link           context.Context // over which the node has last answered
	linkDown, told bool            // the sink knows that the node is away, and that the command has begun
}

func retried(err error) bool {
	e, ok := errors.AsType[*executor.Error](err)
	return ok && (e.Kind == executor.Unreachable || e.Kind == executor.Interrupted)
}

func (a *attachment) tooLate() bool {
	return !a.cmd.Started && !a.cmd.StartBy.IsZero() && time.Now().After(a.cmd.StartBy)
}

func (a *attachment) notBegun() executor.Exit {
	return executor.Exit{State: executor.NotBegun,
		Why: fmt.Sprintf("its node was unreachable until %s, the latest time to start", a.cmd.StartBy.UTC().Format("2006-01-02 15:04 MST"))}
}

// ask begins the command if it may, and returns a copy of the node's record: nil if there is none.
// changed is closed when another answer is possible.
func (a *attachment) ask() (seen *durable, changed <-chan struct{}, err error) {
	a.c.mu.Lock()
	defer a.c.mu.Unlock()
	if link := a.link; link != nil && link.Err() != nil {
		atOnce := make(chan struct{})
		close(atOnce)
		a.link = nil
		return nil, atOnce, executor.Broken(a.t)
	}
	m, err := a.c.reach(a.t)
	if err != nil {
		return nil, a.c.changed, err
	}
	a.link = m.link
	d := m.commands[a.cmd.ID]
	switch {
	case a.cmd.Started && d == nil:
		return nil, nil, nil
	case a.cmd.Started:
	case a.tooLate():
		d = m.forbid(a.cmd.ID)
	case d == nil:
		d = a.c.begin(m, a.t, a.cmd)
	case d.line != "" && d.line != executor.Quote(a.cmd.Argv):
		return nil, nil, &executor.Error{Kind: executor.Conflict, Node: a.t.Name, Doing: "running " + a.cmd.ID,
			Cause: a.cmd.ID + " holds another command", Next: "nothing started; try again with a new ID"}
	}
	return new(*d), a.c.changed, nil
}

// tell tells the sink what is new.
func (a *attachment) tell(seen *durable) error {
	if a.linkDown {
		a.linkDown = false
		a.sink.Link(nil)
	}
	if seen == nil || seen.state == executor.Revoked {
		return nil
	}
	if !a.told {
		a.told, a.cmd.Started = true, true
		if err := a.sink.Started(); err != nil {
			return err
		}
	}
	for size := int64(len(seen.output)); a.cmd.Offset < size; {
		end := min(size, a.cmd.Offset+maxChunk)
		if err := a.sink.Output(a.cmd.Offset, seen.output[a.cmd.Offset:end]); err != nil {
			return err
		}
		a.cmd.Offset = end
	}
	return nil
}

// exit says how a command has ended.
func (a *attachment) exit(seen *durable) (executor.Exit, error) {
	exit := executor.Exit{State: executor.Lost, Size: a.cmd.Offset}
	switch {
	case seen == nil:
		exit.Why = "the node has no record of it: its runs_dir was emptied, or another host answers at this address"
		return exit, nil
	case seen.state == executor.Revoked && a.cmd.Started:
		exit.Why = "the node has shown that it ran, and now says that it never began: its runs_dir was changed"
		return exit, nil
	case seen.state == executor.Revoked && a.tooLate():
		return a.notBegun(), nil
	case seen.state == executor.Lost:
		exit.Why, exit.Over = "the command no longer runs, and its result wasn't recorded: it was killed, or the node went down", true
	}
	exit.State, exit.Status, exit.Size = seen.state, seen.status, max(seen.size, a.cmd.Offset)
	if a.cmd.Offset == seen.size {
		return exit, nil
	}
	return exit, &executor.Error{Kind: executor.Node, Node: a.t.Name, Doing: "reading the output of " + a.cmd.ID,
		Cause: fmt.Sprintf("%d of its %d bytes were read: it was deleted or truncated", a.cmd.Offset, seen.size),
		Next:  "the status comes from the node; the output may be wrong"}
}

// wait returns when something has changed, or when it has become too late to begin.
func (a *attachment) wait(ctx context.Context, changed <-chan struct{}) {
	var late <-chan time.Time
	if !a.cmd.Started && !a.cmd.Sent && !a.cmd.StartBy.IsZero() {
		late = time.After(time.Until(a.cmd.StartBy) + time.Millisecond)
	}
	select {
	case <-changed:
	case <-late:
	case <-ctx.Done():
	}
}
