package executor

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// tombstoneDays is how long the node remembers a cleaned command, so that a late duplicate of its start runs nothing.
// No start may be sent later than that.
const tombstoneDays = 30

// ErrRunsOn is wrapped by the Error that Cancel returns if the command keeps running.
var ErrRunsOn = errors.New("some of its processes can't be killed")

// Cancel ends a durable command, which is one that Run started and that outlives its SSH connection. If the command has not begun,
// Cancel revokes it permanently. Otherwise it sends TERM to the command's whole process tree and, after grace, KILL. grace is rounded
// to whole seconds. Cancel returns when the node has answered, and Run then returns too. Processes that moved to a session of their
// own, as daemons do, keep running. Canceling a command that has ended changes nothing.
func (x *Executor) Cancel(ctx context.Context, t Target, id string, grace time.Duration) error {
	seconds := int64(max(0, grace).Round(time.Second) / time.Second)
	answer, err := x.callForHeader(ctx, t, grace+callTimeout, "cancelling "+id, "cancel", id, itoa(seconds))
	if err != nil {
		return err
	}

	// An Orphan also still runs, but the wrapper that would record its exit status has died.
	if state := states[answer.state]; state == Running || state == Orphan {
		return &Error{
			Kind: Node, Node: t.Name, Doing: "cancelling " + id, Cause: ErrRunsOn.Error(), Err: ErrRunsOn,
			Next: "check them on the node; the login user may lack permission",
		}
	}

	return nil
}

// Clean deletes a finished command's output on the node. A tombstone stays for
// 30 days, so that a late duplicate start runs nothing. Clean refuses a command
// that still runs or may yet begin; a command that the node doesn't know is
// clean.
func (x *Executor) Clean(ctx context.Context, t Target, id string) error {
	_, err := x.callForHeader(ctx, t, callTimeout, "cleaning "+id, "clean", id, itoa(tombstoneDays))
	return err
}

// Held is a durable command that a node has a record of.
type Held struct {
	ID     string
	State  State
	Status int   // Status is the exit status, if the command is Finished.
	Size   int64 // Size is the length of the output in bytes, even after Clean.
	// At is when the command ended by the node's clock, when it began if it has
	// not ended, or zero if the node doesn't know.
	At time.Time
	// Command is the start of the command line, quoted for the shell; "" if it
	// was cleaned. It is safe to print.
	Command string
}

// maxListLines is how many lines the node's list may contain. Each command takes two lines, and a node remembers its commands for
// tombstoneDays.
const maxListLines = 100_000

// List returns every command of Run that the node has a record of, so that the caller can compare them with alsbot's own records.
// It includes commands whose output Clean has deleted.
func (x *Executor) List(ctx context.Context, t Target) ([]Held, error) {
	var commands []Held
	err := x.call(ctx, t, callTimeout, "listing runs", "list", "-", nil, func(_ *stream, r *replyReader) (err error) {
		commands, err = readList(r)
		return err
	})

	return commands, err
}

// readList reads the node's reply to "list", which has the ID, state and time of each command that the node remembers. After an error,
// it also returns the commands that it has read so far.
func readList(r *replyReader) ([]Held, error) {
	var commands []Held
	unixTimes := map[string]int64{} // The key is the command's ID.
	for lines := 0; ; lines++ {
		h, err := r.header()
		if err != nil || h.end {
			return commands, err
		}
		if lines == maxListLines {
			return commands, badReply("a list of more than %d lines", maxListLines)
		}
		// Each line of a list must name the ID of a command.
		if h.run == "" {
			return commands, badReply("not a list")
		}

		if h.at > 0 { // A command's time comes in an earlier line than its state.
			unixTimes[h.run] = h.at
			continue
		}

		_, line, _ := strings.Cut(h.cmd, " ") // The line begins with the user's name.
		held := Held{ID: h.run, State: states[h.state], Status: h.rc, Size: h.size, Command: visible(line)}
		if sec := unixTimes[h.run]; sec > 0 {
			held.At = time.Unix(sec, 0).UTC()
		}

		commands = append(commands, held)
	}
}

// callForHeader asks the node to do something with the command id, such as "cancel" or "clean" (verb). It returns the node's reply,
// which must be one header line with the command's state, and no output. doing describes the call in errors, as in "cleaning ID".
// The node may stay silent for silenceLimit.
func (x *Executor) callForHeader(
	ctx context.Context, t Target, silenceLimit time.Duration, doing, verb, id string, args ...string,
) (header, error) {
	var h header
	if !validID(id) {
		return h, &Error{Kind: Setup, Node: t.Name, Doing: doing, Cause: fmt.Sprintf("%q isn't an ID", visible(id))}
	}

	err := x.call(ctx, t, silenceLimit, doing, verb, id, args, func(_ *stream, r *replyReader) error {
		var err error
		if h, err = r.header(); err != nil {
			return err
		}

		// h.run is set only in the lines of a list, and h.len counts the bytes of output that follow.
		isStateOnly := h.state != "" && h.run == "" && h.len == 0
		if !isStateOnly {
			return badReply("not an answer to this")
		}

		_, err = r.body(0, nil)
		return err
	})

	return h, err
}

// notAPoll is the usual value of the parameter poll of Executor.open. A poll is a call that waits a long time for a durable command.
const notAPoll = false

// answerLimit is how long a node may take to answer one call. Keepalives don't detect a node that is only slow, and other work
// waits for a clean-up.
const answerLimit = 10 * time.Minute

// call sends the node the shell script that manages alsbot's commands there, and runs it once with verb, id and args. verb is an action
// such as "list" or "cancel". read parses the reply. doing describes the call in errors, as in "listing runs". The node may stay silent
// for silenceLimit, and its whole answer may take answerLimit longer than that.
func (x *Executor) call(
	ctx context.Context, t Target, silenceLimit time.Duration, doing, verb, id string, args []string,
	read func(*stream, *replyReader) error,
) error {
	owner, err := x.owner(t)
	if err != nil {
		return err
	}

	limited, cancel := context.WithTimeout(ctx, answerLimit+silenceLimit)
	defer cancel()

	nonce := nonce()
	line := x.scripts.line(verb, t, owner, nonce, id, args...)
	s, err := x.open(limited, t, notAPoll, request{line: line}, silenceLimit)
	if err != nil {
		return contextError(ctx, t, err)
	}
	defer s.close()

	r := newReplyReader(s, nonce)
	err = read(s, r)
	err = replyError(t, s, r, doing, err)

	answerIsLate := limited.Err() != nil && ctx.Err() == nil
	if err != nil && answerIsLate {
		late := interrupted(err)
		late.Node = t.Name
		late.Doing = doing
		late.Cause = fmt.Sprintf("the node gave no complete answer within %v", answerLimit+silenceLimit)
		return late
	}

	return contextError(ctx, t, err)
}

var ownerPattern = regexp.MustCompile(`^[a-zA-Z0-9-]{1,64}$`)

// owner returns the ID of this alsbot installation. The node writes it into runs_dir, its directory for alsbot's commands, and then
// refuses other installations. owner fails if that ID or t.RunsDir is invalid.
func (x *Executor) owner(t Target) (string, error) {
	owner := x.Owner
	if owner == "" {
		owner = "unnamed"
	}

	fail := func(cause string) (string, error) {
		return "", &Error{Kind: Setup, Node: t.Name, Doing: "preparing a call", Cause: cause, Next: "correct the config"}
	}
	if !ownerPattern.MatchString(owner) {
		return fail(fmt.Sprintf("%q isn't a valid installation ID", visible(owner)))
	}
	if !validRunsDir(t.RunsDir) {
		return fail(fmt.Sprintf("runs_dir %q isn't a plain path", visible(t.RunsDir)))
	}

	return owner, nil
}
