package executor

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unicode"

	"golang.org/x/crypto/ssh"
)

// Kind says what went wrong, for callers that act on it.
type Kind string

// These are the kinds of Error.
const (
	Unreachable Kind = "unreachable" // The node didn't answer, and nothing was sent.
	Interrupted Kind = "interrupted" // The connection died after sending, so the outcome is unknown.
	HostKey     Kind = "host key"    // The node's key is unknown or has changed. Nothing was sent.
	Denied      Kind = "denied"      // The node does not accept our key.
	Setup       Kind = "setup"       // Our setup is wrong, or there is no common algorithm. Nothing was sent.
	Unsafe      Kind = "unsafe"      // Other users could tamper with runs_dir, so nothing was done there.
	Space       Kind = "space"       // The node's disk is full, and the command was not started.
	Foreign     Kind = "foreign"     // The node's runs_dir belongs to another installation.
	Conflict    Kind = "conflict"    // The ID belongs to another command.
	Node        Kind = "node"        // The node refused for another reason, or its reply made no sense.
)

// Error is a call that failed on a node, or while alsbot tried to reach the node. Its text names the node, what was tried, what
// happened and what to do next.
type Error struct {
	Kind  Kind
	Node  string // Node is the Target's Name.
	Doing string // Doing is a verb such as "connecting" or "running".
	Cause string
	Next  string // Next is the advice, with commands in back-ticks. It is "" if only waiting helps.
	Err   error  // Err is the cause, or nil.
	// Commands are those that Next names, without back-ticks.
	Commands []string

	symptom string // symptom describes an Unreachable machine, as in "refuses connections".
	bastion string // bastion is the address of the bastion at which the call failed, or "".

	dropped   bool // The server closed the connection before it showed its host key.
	penalized bool // The server counts failed logins against the client's address.
	repeated  bool // The error is that of an earlier attempt.
}

const (
	openingSession = "opening a session"
	noAnswer       = "doesn't answer"
	refuses        = "refuses connections"
	closesEarly    = "closes connections before the login"
)

func (e *Error) Error() string {
	var b strings.Builder
	if e.Node != "" {
		b.WriteString(e.Node + ": ")
	}
	b.WriteString(e.Doing + ": " + e.Cause)
	if e.Next != "" {
		b.WriteString("; " + e.Next)
	}
	return b.String()
}

func (e *Error) Unwrap() error { return e.Err }

// advised sets the error's advice, and returns the error. Each %s of format is replaced by one of the commands, in back-ticks.
func (e *Error) advised(format string, commands ...string) *Error {
	quoted := make([]any, len(commands))
	for i, c := range commands {
		quoted[i] = "`" + c + "`"
	}
	e.Next = fmt.Sprintf(format, quoted...)
	e.Commands = commands
	return e
}

// InCluster returns the target with the name of its cluster, which the advice of its errors then uses.
func (t Target) InCluster(name string) Target {
	t.cluster = name
	return t
}

// withNode returns a copy of err with the node's name, and with the cluster's name in the advice to run `alsbot trust`. Errors of
// shared connections lack both names at first. An error that already names a node, or that is no *Error, is returned unchanged.
func withNode(t Target, err error) error {
	var e *Error
	if !errors.As(err, &e) || e.Node != "" {
		return err
	}

	named := *e
	named.Node = t.Name
	if i := slices.Index(e.Commands, trustCommand); i >= 0 && t.cluster != "" {
		named.Commands = slices.Clone(e.Commands)
		named.Commands[i] = "alsbot trust " + t.cluster
		named.Next = strings.ReplaceAll(e.Next, trustCommand, named.Commands[i])
	}

	return &named
}

// kindOf returns the kind of err, "" if err is not an Error.
func kindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return ""
}

// dialError explains why no TCP connection to addr could be opened. bastion is the login of the bastion that tried to connect, or ""
// if alsbot's own host tried.
func dialError(addr, bastion string, err error) *Error {
	e := &Error{Kind: Unreachable, Doing: "connecting to " + addr, Cause: err.Error(), Err: err,
		Next: "check the network between the alsbot host and that address"}
	var dns *net.DNSError
	var timeout net.Error
	var refused *ssh.OpenChannelError

	switch {
	case errors.As(err, &dns) && dns.IsNotFound:
		e.Cause = "there is no address for " + dns.Name
		e.symptom = "has no address in DNS"
		e.Next = "correct the name in the config, or write the IP address there"
	case errors.As(err, &refused):
		e.Cause = fmt.Sprintf("the bastion %s can't connect to it: %s", bastion, quoted(refused.Message))
		e.Next = "check clusters.via, and that the bastion may forward there"
	case errors.Is(err, syscall.ECONNREFUSED):
		e.Cause = "connection refused"
		e.symptom = refuses
		e.Next = "check that sshd is running there"
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.ECONNABORTED):
		e.Cause = "the other side reset the connection"
		e.symptom = closesEarly
		e.Next = "check that sshd is running there, and that no firewall rejects this host"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		e.Cause = "no route to that network"
		e.symptom = "has no route from the alsbot host"
		e.Next = "check the route, or set clusters.via to a bastion"
	case errors.As(err, &timeout) && timeout.Timeout():
		e.Cause = fmt.Sprintf("no answer within %v", dialTimeout)
		e.symptom = noAnswer
		e.Next = "check that the node is up and its port is open"
	}

	return e
}

// handshakeError explains why the SSH handshake failed on an open connection.
func handshakeError(ep endpoint, hosts knownHosts, timedOut bool, err error) *Error {
	if known, ok := errors.AsType[*Error](err); ok {
		return known
	}

	e := &Error{Kind: Unreachable, Doing: "connecting to " + ep.Addr, Cause: quoted(err.Error()), Err: err}
	algo, noCommonAlgorithm := errors.AsType[*ssh.AlgorithmNegotiationError](err)
	noCommonHostKey := noCommonAlgorithm && algo.What == "host key"

	switch {
	case timedOut:
		e.Cause = fmt.Sprintf("the SSH handshake didn't finish within %v", handshakeTimeout)
		e.symptom = "accepts connections, but its sshd doesn't answer"
		e.Next = "check that the port is sshd's and the node isn't overloaded"
	case isClosedByPeer(err):
		e.Cause = "the other side closed the connection during the SSH handshake"
		e.symptom = closesEarly
		e.Next = "check that the port is sshd's, and that the node lets this host in " +
			"(hosts.deny, a firewall, MaxStartups or PerSourcePenalties in its sshd_config)"
	case noCommonHostKey && slices.Equal(algo.RequestedAlgorithms, []string{dsaType}):
		return refuseDSA(ep.Addr, "it has only a DSA host key")
	case strings.Contains(err.Error(), "unknown key algorithm: "+strconv.Quote(dsaType)):
		e = refuseDSA(ep.Addr, "its host certificate is signed with DSA")
		e.Err = errCertificate
	// HostKeyDB is nil if no known_hosts file was read.
	case noCommonHostKey && hosts.HostKeyDB != nil:
		return hostKeyTypeError(ep, hosts, err)
	case noCommonAlgorithm:
		e.Kind = Setup
		e.Cause = fmt.Sprintf("no common algorithm for %s: the node offers %s", algo.What, quoted(strings.Join(algo.RequestedAlgorithms, ", ")))
		e.Next = "update its sshd"
		if !ep.Legacy {
			e.Next = "if it can't be updated, set legacy_ssh: true for the cluster"
		}
	}

	return e
}

// isClosedByPeer reports whether a read or write failed because the other side closed the connection.
func isClosedByPeer(err error) bool {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) || errors.Is(err, syscall.EPIPE) {
		return true
	}
	// The library may pass on only the text of a failed read or write.
	return strings.Contains(err.Error(), syscall.ECONNRESET.Error())
}

// hostKeyTypeError explains a handshake that failed because the node offers no type of host key that known_hosts can verify.
func hostKeyTypeError(ep endpoint, hosts knownHosts, err error) *Error {
	e := &Error{Kind: HostKey, Doing: "connecting to " + ep.Addr, Err: err}

	hasOnlyAuthority := len(hosts.authorities(ep.Addr)) > 0 && len(hosts.keyAlgorithms(ep.Addr)) == 0
	if hasOnlyAuthority {
		e.Cause = fmt.Sprintf("it shows no host certificate, and %s has only an authority for it: alsbot sent nothing", ep.KnownHosts)
		return e.advised("set HostCertificate in its sshd_config, or check its key and run %s", trustCommand)
	}

	e.Cause = fmt.Sprintf("alsbot sent nothing: the node offers no host key of a type that is in %s", ep.KnownHosts)
	// The matching key may be on a line of known_hosts that can't be parsed.
	if len(hosts.unread) > 0 {
		e.Cause += "; unreadable there: " + hosts.unreadText()
	}
	return e.advised(trustHint, trustCommand)
}

// visible makes text from a node fit for one line of a message: the result is valid UTF-8 without control characters, and is cut
// after 300 bytes.
func visible(s string) string {
	const maxBytes = 300
	s = strings.Join(strings.Fields(strings.ToValidUTF8(s, "�")), " ")
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || isFormat(r) {
			return '·'
		}
		return r
	}, s)

	if len(s) > maxBytes {
		s = strings.ToValidUTF8(s[:maxBytes], "") + "…"
	}
	return s
}

// quoted returns visible(s) in quotation marks, escaped so that a node's text can't close them.
func quoted(s string) string { return strconv.Quote(visible(s)) }

// isFormat reports whether r is an invisible character that changes how the text around it is displayed.
func isFormat(r rune) bool {
	switch {
	case r == 0x061c, r == 0xfeff: // These are the Arabic letter mark and the byte order mark.
		return true
	case r >= 0x200b && r <= 0x200f: // These are characters of zero width, and marks of direction.
		return true
	case r >= 0x2028 && r <= 0x202e: // These separate lines and paragraphs, or override the direction.
		return true
	case r >= 0x2060 && r <= 0x206f: // These are invisible operators, and isolates of direction.
		return true
	}
	return false
}

// sessionError explains why no session could be opened. Unless the node only refused the session, the connection is dead, and is
// marked as dead for all callers before sessionError returns.
func sessionError(c *conn, err error) *Error {
	e := &Error{Kind: Unreachable, Doing: openingSession, Err: err, symptom: noAnswer}
	if refused, ok := errors.AsType[*ssh.OpenChannelError](err); ok {
		e.Cause = "the node allows no more sessions: " + quoted(refused.Message)
		e.Next = "see MaxSessions in its sshd_config"
		return e
	}

	_ = c.client.Close()
	<-c.done

	waited := time.Duration(c.gaveUpAfter.Load())
	switch {
	case waited == 0: // The connection didn't end because of alsbot's time limit.
		e.Cause = "the connection was lost; nothing was sent"
	case c.isLoggedIn():
		e.Cause = fmt.Sprintf("the node didn't answer for %v; nothing was sent", waited)
	default:
		return slowLoginError(c, err)
	}

	return e
}

// slowLoginError explains why alsbot closed a connection on which the server accepted the key, and then answered nothing.
func slowLoginError(c *conn, err error) *Error {
	return &Error{
		Kind: Unreachable, Doing: "logging in to " + c.Addr, Err: err,
		Cause:   fmt.Sprintf("the key was accepted, but the login didn't finish within %.0fs; nothing was sent", loginTimeout.Seconds()),
		Next:    "check what delays logins there, such as a PAM module, a directory service or a network home directory",
		symptom: "accepts the key, but doesn't finish the login",
	}
}

// isSessionRefused reports whether the node refused to open a session, which leaves the connection usable.
func isSessionRefused(err error) bool {
	var refused *ssh.OpenChannelError
	return errors.As(err, &refused)
}

// interrupted returns the error for a connection that was lost after a command was sent, so that the command's outcome is unknown.
func interrupted(err error) *Error {
	return &Error{
		Kind: Interrupted, Doing: "running a command", Err: err,
		Cause: "the connection was lost, and alsbot can't tell how the command ended",
		Next:  "check the node, or try again",
	}
}
