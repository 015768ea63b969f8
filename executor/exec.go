package executor

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Exec runs a read-only command once, without a record on the node. It uses the
// same login environment as Run, an empty stdin, and copies stdout and stderr,
// in order, to out, without what a login profile prints. The status, 128+n for
// signal n, is valid only without an error. Exec never retries. The node must
// finish a login within a minute, and accept the command within 30 seconds; after
// that, ctx is the only limit. When ctx ends, Exec asks sshd to end the command.
func (x *Executor) Exec(ctx context.Context, t Target, argv []string, out io.Writer) (int, error) {
	ask := func(out io.Writer) (int, error) { return x.Feed(ctx, t, argv, nil, out) }
	if ctx.Value(lowPriorityKey{}) == nil {
		return ask(out)
	}
	return x.shared.do(ctx, question{t, Quote(argv)}, out, ask)
}

// Feed is Exec with a stdin. The command gets all of in, however long it is, and no login profile can consume any of it. Feed
// returns once the command has ended and in has ended too, or a read of in has returned after the command's end. Only the command
// knows how much has arrived.
func (x *Executor) Feed(ctx context.Context, t Target, argv []string, in io.Reader, out io.Writer) (int, error) {
	if err := checkArgv(argv); err != nil {
		return 0, &Error{Kind: Setup, Node: t.Name, Doing: "running a command", Cause: err.Error(), Err: err}
	}

	nonce := nonce()
	line := loginLine(t, nonce, argv, in != nil)
	if len(line) > maxLine {
		return 0, tooLong(t, len(line))
	}

	s, err := x.open(ctx, t, false, request{line: line, stdin: in, plain: true}, 0)
	if err != nil {
		return 0, contextError(ctx, t, err)
	}
	defer s.close()

	r := newReplyReader(s, nonce)
	if err := awaitBegin(r); err != nil {
		return 0, contextError(ctx, t, loginError(t, s, r, err))
	}
	if _, err := io.CopyBuffer(out, readerOnly{r.Reader}, make([]byte, 64<<10)); err != nil {
		return 0, contextError(ctx, t, withNode(t, err))
	}

	status, err := s.status()
	return status, withNode(t, err)
}

// readerOnly hides bufio.Reader's WriteTo, which would copy in small pieces.
type readerOnly struct{ r *bufio.Reader }

func (u readerOnly) Read(p []byte) (int, error) { return u.r.Read(p) }

// loginLine returns argv as a line for a login shell. The line prints a marker
// first, which separates the command's output from the login's. With fed, the
// command gets the line's stdin, which goes past the login as descriptor 3.
func loginLine(t Target, nonce string, argv []string, fed bool) string {
	mark := `printf '\nALSB1 ` + nonce
	aside := ""
	stdin := ""
	if fed {
		aside = "exec 3<&0\n"
		stdin = " <&3 3<&-"
	}

	command := Quote([]string{mark + ` begin\n' && exec ` + Quote(argv) + stdin}) + " </dev/null 2>&1"
	if user := t.suUser(); user != "" {
		return anyShell(aside + "u=" + Quote([]string{user}) + "\n" + suShell + mark + ` error=shell %s\n' "$s"; exit 126` + "\nesac\n" +
			`exec su - "$u" "$@" -c ` + command)
	}
	return anyShell(aside + "case ${SHELL##*/} in sh|ash|bash|dash|ksh|mksh|zsh) ;; *) SHELL=/bin/sh ;; esac; " +
		`exec "$SHELL" -l -c ` + command)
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

func awaitBegin(r *replyReader) error {
	text, err := r.line()
	if shell, refused := strings.CutPrefix(text, "error=shell "); err == nil && refused {
		return &refusal{code: "shell", text: quoted(shell)}
	}
	if err == nil && text != "begin" {
		err = badReply("%q", visible(text))
	}
	return err
}

// loginError explains why a login did not get to the command.
func loginError(t Target, s *stream, r *replyReader, err error) error {
	if unknown, ok := errors.AsType[*refusal](err); ok {
		e := &Error{Kind: Setup, Node: t.Name, Doing: "running a command", Err: err}
		e.Cause = fmt.Sprintf("the login shell of %s is %s, which alsbot doesn't know, so nothing ran", t.suUser(), unknown.text)
		return e.advised("give that user a Bourne shell: on the node, %s", "chsh -s /bin/bash "+t.suUser())
	}

	if !errors.Is(err, io.EOF) && !errors.Is(err, errBadReply) {
		return withNode(t, err)
	}

	if errors.Is(err, io.EOF) {
		status, lost := s.status()
		if lost != nil {
			return withNode(t, lost)
		}
		err = fmt.Errorf("the login shell ended with status %d", status)
	}

	e := &Error{Kind: Node, Node: t.Name, Doing: "running a command", Err: err}
	e.Cause = fmt.Sprintf("%v, and nothing shows that the command began: %s", err, quoted(string(r.noise)+" "+s.stderr.String()))
	e.Next = "check run_as, and that the user's login works and ends in a Bourne shell"
	return e
}

// contextError returns an error that says so if ctx has ended, else err.
func contextError(ctx context.Context, t Target, err error) error {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return fmt.Errorf("%s: running a command: %w", t.Name, ctx.Err())
	}
	return err
}

func tooLong(t Target, n int) error {
	return &Error{Kind: Setup, Node: t.Name, Doing: "running a command", Cause: fmt.Sprintf("the command line is too long: %d of %d bytes", n, maxLine)}
}
