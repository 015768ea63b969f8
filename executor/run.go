package executor

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"strconv"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"
	"golang.org/x/time/rate"

	"alsbot/store/crashpoint"
)

const (
	// pollWait is how long a poll waits on the node for more output or the command's end. maxPollOutput is how much output one poll
	// may return. It is streamed, so it needs little memory.
	pollWait      = 20 * time.Second
	maxPollOutput = 1 << 30
	// maxInput is the longest input of a command. A pipe buffers that much, so the writer never waits for the command to read it.
	maxInput = 1 << 10
	// hashRate is the lowest rate, in bytes per second, at which a node is
	// expected to read and sum output.
	hashRate = 20 << 20
	// maxSummed is the most output whose sum is waited for. A node can claim more.
	maxSummed = 1 << 40
	// callsPerSecond limits the rate of polls, because a node may answer each poll at once with little or nothing. The first
	// callsAtOnce polls aren't delayed, so the end of a short command is seen immediately.
	callsPerSecond = 4
	callsAtOnce    = 12
	// maxBadReplies is how many replies in a row may make no sense.
	maxBadReplies = 5
)

// Run starts the command on the node, or attaches to it at Offset if the node has it already. It returns when the command has ended
// and the sink has all its output. Starting and attaching are one call: after a lost connection, after a crash of the bot, or in
// another process, the same call continues where the last call stopped. Run retries an unreachable node until ctx ends. The command
// then keeps running on the node, and Run returns the error of ctx.
//
// Nothing begins after Command.StartBy. A command that can't have arrived at the node is then NotBegun at once. Otherwise Run asks the
// node as soon as it answers, and the node either has begun the command or never will.
//
// Run returns an *Error early if retrying would not help, as with a problem of the host key, the login key or the runs_dir. Unless
// Sink.Started was called, such an error leaves open whether the command begins: call Run again, or Cancel.
func (x *Executor) Run(ctx context.Context, t Target, c Command, sink Sink) (Exit, error) {
	if err := c.check(t); err != nil {
		return Exit{}, err
	}

	r := &run{x: x, t: t, c: c, sink: sink, from: c.Offset, off: c.Offset, sum: sha256.New()}
	pauses := backoff.NewExponentialBackOff()
	// The pause stays short even after a day, so that people soon see that a node
	// is back. The limit on the rate of connections decides which of these calls really connect.
	pauses.InitialInterval = 1500 * time.Millisecond
	pauses.MaxInterval = 3 * time.Second
	pauses.RandomizationFactor = 0.33
	pause := pauses.NextBackOff()
	pace := rate.NewLimiter(callsPerSecond, callsAtOnce)

	for {
		// The node may have the command, from an earlier call of Run or from this one.
		mayBeOnNode := r.c.Sent || r.mayHaveArrived
		if r.tooLate() && !mayBeOnNode {
			return Exit{State: NotBegun, Why: r.tooLateText()}, nil
		}
		if err := pace.Wait(ctx); err != nil {
			return Exit{}, ctx.Err()
		}

		exit, done, err := r.step(ctx)
		switch {
		case done:
			crashpoint.Point(crashpoint.ExitSeen)
			return exit, err
		case err == nil:
			pauses.Reset()
			pause = 0 // The first attempt after a lost connection comes at once.
			continue
		case ctx.Err() != nil:
			return Exit{}, ctx.Err()
		case !r.retryable(err):
			return Exit{}, err
		}

		r.reportLink(err)

		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return Exit{}, ctx.Err()
		}

		pause = pauses.NextBackOff()
	}
}

// check returns a Setup error if the command can't be sent as it is.
func (c Command) check(t Target) error {
	if err := c.checkFields(); err != nil {
		return &Error{Kind: Setup, Node: t.Name, Doing: "running a command", Cause: err.Error(), Err: err}
	}
	return nil
}

// checkFields returns an error about the first invalid field of the command, or nil.
func (c Command) checkFields() error {
	switch {
	case !validID(c.ID):
		return fmt.Errorf("%q isn't an ID", visible(c.ID))
	case len(c.Input) > maxInput || strings.ContainsAny(c.Input, "\n\x00"):
		return errors.New("its input isn't one line of at most 1 KiB")
	case c.Offset < 0:
		return errors.New("the offset is negative")
	}
	return checkArgv(c.Argv)
}

// run is the state of one call of Run.
type run struct {
	x    *Executor
	t    Target
	c    Command
	sink Sink

	from, off int64     // This call started to read at from, and has reached off.
	sum       hash.Hash // sum covers the bytes between from and off.

	linkDown, started, orphan bool // These record what the sink was notified of.
	mayHaveArrived            bool // A start may have arrived, although no reply came.
	revoking                  bool // It is too late to begin, so calls send revoke.
	badReplies                int  // badReplies counts consecutive replies that made no sense.
	sinkErr                   error
}

// tooLateText says why a command is NotBegun after its StartBy.
func (r *run) tooLateText() string {
	return fmt.Sprintf("its node was unreachable until %s, the latest time to start", r.c.StartBy.UTC().Format("2006-01-02 15:04 MST"))
}

// begun reports whether the node is known to have begun the command.
func (r *run) begun() bool { return r.c.Started || r.started }

// tooLate reports whether the command must not begin any more, because StartBy has passed. Once a call has tried to revoke the
// command, it stays too late, even if the clock is set back.
func (r *run) tooLate() bool {
	if r.begun() || r.c.StartBy.IsZero() {
		return false
	}
	return r.revoking || time.Now().After(r.c.StartBy)
}

// step asks the node once to start the command or to report on it, and passes new output to the sink. If done is true, Run returns exit
// and err. Otherwise Run asks again, unless err is an error that a retry can't fix.
func (r *run) step(ctx context.Context) (exit Exit, done bool, err error) {
	h, err := r.call(ctx)
	if r.sinkErr != nil {
		return Exit{}, true, r.sinkErr
	}
	if err != nil {
		return Exit{}, false, err
	}

	state := states[h.state]
	switch {
	// An Orphan still runs too, but its exit status won't be recorded.
	case state == Running, state == Orphan:
		return Exit{}, false, nil
	// The command had begun, but the node no longer has a record of that.
	case state == Prepared, state == "none":
		return r.withSize(Exit{State: Lost, Why: stateReason(h.state)}), true, nil
	case r.contradictsEarlierStart(state):
		return r.withSize(Exit{State: Lost, Why: stateReason("denied")}), true, nil
	case r.off < h.size && h.len > 0:
		return Exit{}, false, nil // More output is waiting.
	}

	return r.exitFrom(h), true, r.verify(h)
}

// exitFrom turns the node's last reply about an ended command into the result of Run, with its exit status or the reason for having none.
func (r *run) exitFrom(h header) Exit {
	state := states[h.state]
	noProcessLeft := h.state == "lost" || h.state == "rebooted"
	exit := Exit{State: state, Size: h.size, Why: stateReason(h.state), Over: noProcessLeft}

	switch {
	case state == Finished:
		exit.Status = h.rc
	case state == Revoked && r.revoking: // Run itself revoked the command, because StartBy had passed.
		exit.State = NotBegun
		exit.Why = r.tooLateText()
	}

	return r.withSize(exit)
}

// contradictsEarlierStart reports whether the node now says that the command never began, although it showed the command as running
// earlier. That means that somebody changed the node's records.
func (r *run) contradictsEarlierStart(state State) bool {
	if !r.begun() {
		return false
	}
	if state == NotBegun {
		// A command that died just before its first process also showed as running, but printed nothing.
		return r.off > 0
	}
	return state == Revoked
}

// withSize returns e with a Size that is at least the number of bytes that were read.
func (r *run) withSize(e Exit) Exit {
	e.Size = max(e.Size, r.off)
	return e
}

// call sends one request about the command to the node, and reads the reply. It sends "start" until the command is known to have begun,
// and then "poll", which waits for more output or for the end. After StartBy, the latest time to begin, it sends "revoke" instead of
// "start". That makes the node refuse the command for good, unless it has begun already.
func (r *run) call(ctx context.Context) (header, error) {
	nonce := nonce()
	owner, err := r.x.owner(r.t)
	if err != nil {
		return header{}, err
	}

	poll := r.begun()
	// The node sends output from the offset r.off. Its final checksum covers the output from r.from, where this Run began to read.
	args := []string{itoa(r.off), itoa(maxPollOutput), itoa(r.from)}
	verb := "start"
	req := request{}

	switch {
	case poll:
		verb = "poll"
		args = append(args, itoa(int64(pollWait.Seconds())))
	case r.tooLate():
		verb = "revoke"
		r.revoking = true
	default:
		// The node gets the user for su, the command, and the two scripts that run it detached from the SSH session.
		args = append(args, r.t.suUser(), Quote(r.c.Argv), r.x.scripts.runner, r.x.scripts.child)
		if r.c.Input != "" {
			args = append(args, "input")
			req.stdin = strings.NewReader(r.c.Input + "\n")
		}
	}

	req.line = r.x.scripts.line(verb, r.t, owner, nonce, r.c.ID, args...)
	if len(req.line) > maxLine {
		return header{}, tooLong(r.t, len(req.line))
	}

	if verb == "start" && !r.c.StartBy.IsZero() { // StartBy may pass while the call waits for a connection.
		if _, _, err := r.x.connection(ctx, r.t, notAPoll); err != nil {
			return header{}, withNode(r.t, err)
		}
		if r.tooLate() {
			return r.call(ctx) // This sends "revoke".
		}
	}

	crashpoint.Point(crashpoint.BeforeSend)
	s, err := r.x.open(ctx, r.t, poll, req, callTimeout)
	if err != nil {
		return header{}, err
	}
	defer s.close()

	crashpoint.Point(crashpoint.AfterSend)
	reply := newReplyReader(s, nonce)
	h, err := r.read(s, reply)
	return h, replyError(r.t, s, reply, "running "+r.c.ID, err)
}

// retryable reports whether another attempt makes sense after err. It also counts invalid replies, and allows only maxBadReplies
// of them in a row.
func (r *run) retryable(err error) bool {
	kind := kindOf(err)
	switch {
	case kind == Unreachable, kind == Interrupted:
		return true
	case kind == Node && errors.Is(err, errBadReply):
		r.badReplies++
		return r.badReplies < maxBadReplies
	}
	return false
}

// reportLink notifies the sink once that the node is unreachable. It notifies the sink a second time if a later error shows that the
// request to start the command may have arrived. The caller can then no longer assume that the command didn't begin.
func (r *run) reportLink(err error) {
	// Only the kind Unreachable guarantees that nothing was sent.
	startMayHaveArrived := kindOf(err) != Unreachable && !r.begun()
	isFirstPossibleArrival := startMayHaveArrived && !r.mayHaveArrived
	if !r.linkDown || isFirstPossibleArrival {
		r.sink.Link(err)
	}

	r.linkDown = true
	r.mayHaveArrived = r.mayHaveArrived || startMayHaveArrived
}

func itoa(n int64) string { return strconv.FormatInt(n, 10) }
