package executor

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Exec runs a read-only command once, and leaves no record on the node. The command gets the same login environment as with Run, and
// an empty stdin. Exec copies its stdout and stderr, in order, to out, without what a login profile prints. The returned status,
// 128+n for signal n, is valid only if the error is nil. Exec never retries.
//
// The node must finish a login within a minute, and accept the command within 30 seconds. After that, ctx is the only limit.
// When ctx ends, Exec asks sshd to end the command. Equal calls with low priority may share an answer: see WithLowPriority.
func (x *Executor) Exec(ctx context.Context, t Target, argv []string, out io.Writer) (int, error) {
	ask := func(out io.Writer) (int, error) { return x.Feed(ctx, t, argv, nil, out) }
	// The call has normal priority, so it shares no answer.
	if ctx.Value(lowPriorityKey{}) == nil {
		return ask(out)
	}
	return x.shared.do(ctx, question{t, Quote(argv)}, out, ask)
}

// Feed is Exec with a stdin. The command gets all of in, however long it is, and no login profile can consume any of it. Feed
// returns once the command and in have both ended, or once a read of in returns after the command's end. Only the command knows how
// much of in has arrived.
func (x *Executor) Feed(ctx context.Context, t Target, argv []string, in io.Reader, out io.Writer) (int, error) {
	if err := checkArgv(argv); err != nil {
		return 0, &Error{Kind: Setup, Node: t.Name, Doing: "running a command", Cause: err.Error(), Err: err}
	}

	nonce := nonce()
	line := loginLine(t, nonce, argv, in != nil)
	if len(line) > maxLine {
		return 0, tooLong(t, len(line))
	}

	s, err := x.open(ctx, t, notAPoll, request{line: line, stdin: in, plain: true}, noSilenceLimit)
	if err != nil {
		return 0, contextError(ctx, t, err)
	}
	defer s.close()

	r := newReplyReader(s, nonce)
	if err := awaitBegin(r); err != nil {
		return 0, contextError(ctx, t, loginError(t, s, r, err))
	}

	const copyBufferSize = 64 << 10
	if _, err := io.CopyBuffer(out, readerOnly{r.Reader}, make([]byte, copyBufferSize)); err != nil {
		return 0, contextError(ctx, t, withNode(t, err))
	}

	status, err := s.status()
	return status, withNode(t, err)
}

// noSilenceLimit lets a command print nothing for any length of time.
const noSilenceLimit = 0

// readerOnly hides bufio.Reader's WriteTo, which would copy in small pieces.
type readerOnly struct{ r *bufio.Reader }

func (o readerOnly) Read(p []byte) (int, error) { return o.r.Read(p) }

// loginLine returns a command line that runs argv in a login shell. The line prints a marker with the nonce first, which separates
// the command's output from that of the login. If hasStdin is true, the command gets the line's stdin. That stdin passes the login
// as descriptor 3, so that no login profile can read from it.
func loginLine(t Target, nonce string, argv []string, hasStdin bool) string {
	printMarker := `printf '\nALSB1 ` + nonce
	saveStdin := ""
	restoreStdin := ""
	if hasStdin {
		saveStdin = "exec 3<&0\n"
		restoreStdin = " <&3 3<&-"
	}

	markAndRun := printMarker + ` begin\n' && exec ` + Quote(argv) + restoreStdin
	command := Quote([]string{markAndRun}) + " </dev/null 2>&1"

	// The command must run as another user than the one who logs in.
	if user := t.suUser(); user != "" {
		setUser := "u=" + Quote([]string{user}) + "\n"
		refuseUnknownShell := printMarker + ` error=shell %s\n' "$s"; exit 126` + "\nesac\n"
		return anyShell(saveStdin + setUser + suShell + refuseUnknownShell + `exec su - "$u" "$@" -c ` + command)
	}

	const chooseBourneShell = "case ${SHELL##*/} in sh|ash|bash|dash|ksh|mksh|zsh) ;; *) SHELL=/bin/sh ;; esac; "
	return anyShell(saveStdin + chooseBourneShell + `exec "$SHELL" -l -c ` + command)
}

// suShell chooses su's arguments for the user $u according to that user's shell $s. The command is written for a Bourne shell, and
// csh or fish would misread it. A shell that refuses logins is not overridden. The caller appends the case for an unknown shell.
// node/child.sh does the same.
const suShell = `s=$(getent passwd "$u" 2>/dev/null); s=${s##*:}; set --
case ${s##*/} in
"" | sh | ash | bash | dash | ksh | mksh | zsh | nologin | false) ;;
csh | tcsh | bsd-csh | fish) set -- -s /bin/sh ;;
*) `

// suUser returns the user to become with su, "" if the login user runs the
// command.
func (t Target) suUser() string {
	if t.RunAs == t.User {
		return ""
	}
	return t.RunAs
}

// awaitBegin reads up to the marker that the script of loginLine prints before the command's output. It returns a *refusal if the
// script reports an unknown login shell instead.
func awaitBegin(r *replyReader) error {
	text, err := r.line()
	if err != nil {
		return err
	}
	if shell, refused := strings.CutPrefix(text, "error=shell "); refused {
		return &refusal{code: "shell", text: quoted(shell)}
	}
	if text != "begin" {
		return badReply("%q", visible(text))
	}
	return nil
}

// loginError explains why the login shell on the node did not start the command, for example because a login profile exited.
// err is the failure to read the marker line that precedes the command's output.
func loginError(t Target, s *stream, r *replyReader, err error) error {
	if unknownShell, ok := errors.AsType[*refusal](err); ok {
		e := &Error{Kind: Setup, Node: t.Name, Doing: "running a command", Err: err}
		e.Cause = fmt.Sprintf("the login shell of %s is %s, which alsbot doesn't know, so nothing ran", t.suUser(), unknownShell.text)
		return e.advised("give that user a Bourne shell: on the node, %s", "chsh -s /bin/bash "+t.suUser())
	}

	// The connection or the call failed, so the login shell isn't to blame.
	if !errors.Is(err, io.EOF) && !errors.Is(err, errBadReply) {
		return withNode(t, err)
	}

	if errors.Is(err, io.EOF) {
		status, statusErr := s.status()
		if statusErr != nil {
			return withNode(t, statusErr)
		}
		err = fmt.Errorf("the login shell ended with status %d", status)
	}

	e := &Error{Kind: Node, Node: t.Name, Doing: "running a command", Err: err}
	// r.noise is what the login printed in place of the marker.
	e.Cause = fmt.Sprintf("%v, and nothing shows that the command began: %s", err, quoted(string(r.noise)+" "+s.stderr.String()))
	e.Next = "check run_as, and that the user's login works and ends in a Bourne shell"
	return e
}

// contextError returns a plain error about the end of ctx if that is what caused err. Any other err is returned unchanged.
func contextError(ctx context.Context, t Target, err error) error {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return fmt.Errorf("%s: running a command: %w", t.Name, ctx.Err())
	}
	return err
}

// tooLong returns the error for a command line whose length in bytes exceeds maxLine.
func tooLong(t Target, length int) error {
	cause := fmt.Sprintf("the command line is too long: %d of %d bytes", length, maxLine)
	return &Error{Kind: Setup, Node: t.Name, Doing: "running a command", Cause: cause}
}
