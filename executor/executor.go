// Package executor runs commands on nodes over SSH: durable ones, which survive
// lost connections and restarts of alsbot (Run), and plain reads (Exec). It
// knows nothing of kato: it takes an argv. A durable command runs at most once;
// calling Run again attaches to it.
//
// x/crypto/ssh speaks SSH. This package keeps the connections, and makes commands outlive them. Reads may share the answer of one
// command, if that command began after they were requested (shared.go). Changes never do.
package executor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"
)

// Target is a node and how to reach it. Targets are compared by value. Equal targets share one connection, which stays open between
// calls. Such a connection is called warm.
type Target struct {
	Name         string // Name contains the node's name and the cluster, for messages.
	Addr         string // Addr is the host:port to dial.
	User         string
	IdentityFile string // Without an IdentityFile, the keys of the SSH agent are used.
	KnownHosts   string
	Via          string // Via lists the bastions as user@host:port, separated by commas, the nearest first.
	RunAs        string // RunAs is the user for `su - RunAs -c`. If it is "", a login shell of User runs the command.
	Legacy       bool   // Legacy also offers the algorithms that x/crypto calls insecure.
	RunsDir      string // RunsDir is absolute, or relative to the login user's home.

	cluster    string // cluster is set by InCluster.
	viaKeys    string // viaKeys is set by Through. Without it, the bastions get IdentityFile.
	identities string // identities is set by Offering. It is JSON, so that targets stay comparable.
}

// Command is a durable command: what to run, and what the caller knows of it.
type Command struct {
	ID   string   // ID matches [a-z0-9-]{1,64}. The caller chooses and stores it before the first call.
	Argv []string // Argv must not contain NUL.
	// Input, if not "", is one line for the command's stdin, which is empty otherwise. It is meant for secrets, because everybody on
	// the node can read an argv. It contains at most 1 KiB, no line break and no NUL. It appears in no argv, no environment and no
	// file of the run, and is gone when the command ends.
	Input string
	// Offset is how many bytes of the output the caller already has.
	Offset int64
	// Started is true if the caller knows that the command has begun. If the
	// node then has no record of it, it is Lost and does not begin again.
	Started bool
	// StartBy, if not zero, is the time after which the command must not begin. Its state is then NotBegun.
	// Sent is true if an earlier call may have sent the command. Run then asks the node for its state, even after StartBy.
	StartBy time.Time
	Sent    bool
}

// State is how a durable command ended.
type State string

// These are the states of an Exit. Only Finished has an exit status.
const (
	Finished State = "finished"
	Revoked  State = "revoked"   // The command was cancelled before it began, and never will begin.
	NotBegun State = "not begun" // The runner died first, or it was too late. The command never will begin.
	Lost     State = "lost"      // It is unknown whether the command ran to its end.
)

// List also reports these states. No Exit has them.
const (
	Prepared State = "prepared" // The command was sent, and has not begun.
	Running  State = "running"
	Orphan   State = "orphan" // The command is alive without its wrapper.
)

// Exit is how a durable command ended, with what is known of it.
type Exit struct {
	State  State
	Status int    // Status is the exit status of a Finished command, or 128+n for signal n.
	Size   int64  // Size counts the bytes of stdout and stderr together.
	Why    string // Why explains Lost and NotBegun.
	Over   bool   // Over is true if a Lost command has no process left.
}

// Sink receives what a durable command does. One goroutine calls its methods,
// in order.
type Sink interface {
	// Started is called once, before any output of this call, when the command
	// has begun or if it had begun earlier. An error ends Run.
	Started() error
	// Output receives the bytes at offset, at most 2 MiB. If it returns nil,
	// the bytes count as kept and are not read again. It must not keep or
	// change p. An error ends Run.
	Output(offset int64, p []byte) error
	// Link reports that the node is unreachable (err) or reachable again (nil). Run retries by itself. An error whose kind isn't
	// Unreachable means that a start may have arrived at the node. Link reports such an error even after an Unreachable error.
	Link(err error)
	// Orphan reports that the command still runs although its wrapper has died, so its exit status will never be known.
	// Run keeps reading the output until the command ends.
	Orphan()
}

// Executor runs commands over warm connections. It is safe for concurrent use.
type Executor struct {
	// Owner is the ID of this installation, [a-zA-Z0-9-]{1,64}; set it before
	// the first call. The first installation to use a node's runs_dir marks it,
	// and the node refuses any other. "" stands for "unnamed".
	Owner string

	log     *slog.Logger
	pool    *pool
	scripts scripts
	shared  *shared
}

// New returns an executor without connections.
func New(log *slog.Logger) *Executor {
	// The connections outlive every call. Close ends them.
	life, end := context.WithCancel(context.Background())
	return &Executor{
		log: log,
		pool: &pool{
			log: log, tcp: dialTCP, life: life, end: end,
			abandonTimeout: abandonTimeout,
			keepaliveLimit: func() time.Duration { return keepaliveLimit },
			slots:          map[endpoint]*slot{},
			doors:          map[route]*door{},
			unread:         map[string]string{},
		},
		scripts: newScripts(),
		shared:  &shared{open: map[question]*askers{}},
	}
}

// Close closes all connections. Commands on nodes keep running.
func (x *Executor) Close() error {
	x.pool.close()
	return nil
}

// Connections returns how many connections to nodes and bastions are open.
func (x *Executor) Connections() int { return x.pool.connections() }

// pollPatience is how long a poll waits for a connection before people are notified. The attempt to connect continues after that.
const pollPatience = 5 * time.Second

// connection returns the open connection to t, or makes a new one. warm says whether the connection existed before the call.
// poll is true for a call that follows the output of a running command. Such a call gets an Unreachable error after pollPatience, so
// that people soon learn that the node doesn't answer.
func (x *Executor) connection(ctx context.Context, t Target, poll bool) (c *conn, warm bool, err error) {
	if !poll {
		return x.pool.get(ctx, t.endpoint())
	}

	limited, cancel := context.WithTimeout(ctx, pollPatience)
	defer cancel()

	c, warm, err = x.pool.get(limited, t.endpoint())
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		err = &Error{Kind: Unreachable, Doing: "connecting to " + t.Addr, Err: err, symptom: noAnswer,
			Cause: fmt.Sprintf("there is no connection after %v", pollPatience), Next: "alsbot keeps trying"}
	}

	return c, warm, err
}

// open starts a command line on t, and reuses the open ("warm") connection if there is one. The stream fails if the node is silent for
// silenceLimit. poll is true for a long call that follows the output of a running command. Only a few polls may run at once on a
// connection, so a poll may have to wait.
//
// open retries only if nothing was sent: once if a warm connection turns out to be dead, and for sessionPatience if the node has no
// session free. A poll retries only once, and only for a refused session, because its caller must first notify people that the node is
// unreachable.
func (x *Executor) open(ctx context.Context, t Target, poll bool, r request, silenceLimit time.Duration) (*stream, error) {
	sessionDeadline := time.Now().Add(sessionPatience)
	for attempt := 1; ; attempt++ {
		c, warm, err := x.connection(ctx, t, poll)
		if err != nil {
			return nil, withNode(t, err)
		}

		s, err := c.open(ctx, poll, r, silenceLimit)
		if err == nil {
			return s, nil
		}

		isFirstAttempt := attempt == 1
		if isFirstAttempt && isSessionRefused(err) {
			continue // sshd still counts a session that has just ended, until it has processed all that arrived with the end.
		}
		if poll || kindOf(err) != Unreachable {
			return nil, withNode(t, err)
		}

		diedUnnoticed := warm && !c.alive()
		if isFirstAttempt && diedUnnoticed {
			continue
		}

		mayWaitForSession := isSessionRefused(err) && time.Now().Before(sessionDeadline)
		if !mayWaitForSession {
			return nil, withNode(t, err)
		}

		select {
		case <-time.After(sessionPause):
		case <-ctx.Done():
			return nil, withNode(t, ctx.Err())
		}
	}
}
