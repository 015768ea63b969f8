package node

import (
	"bytes"
	"encoding/hex"
	"io"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
)

// ownDirs are /etc and kato's data directories.
var ownDirs = []string{"/etc/", "/var/helion/", "/var/stackato/"}

// sh is the shell of a script that names those directories, which are the
// node's own. It maps them to directories below the node's on the way in, and
// back to the script's names on the way out. It never touches the real /etc.
func (t *tool) sh() int {
	args := make([]string, len(t.args))
	for i, arg := range t.args {
		args[i] = rewritePaths(arg, func(_, path string) (string, int) {
			if beginsWith(path, ownDirs) {
				return t.root, 0
			}
			return "", 0
		})
		if strings.Contains(arg, procMounts) {
			if err := t.writeMounts(); err != nil {
				return t.fail(126, "sh: %s", err)
			}
			args[i] = strings.ReplaceAll(args[i], procMounts, t.root+procMounts)
		}
	}
	in := t.setting
	var flush func()
	in.stdout, flush = t.withOwnNames(t.stdout)
	defer flush()

	in.stderr = in.stdout // one pipe keeps the order
	if !sameFile(t.stdout, t.stderr) {
		in.stderr, flush = t.withOwnNames(t.stderr)
		defer flush()
	}
	return in.shell(args)
}

// withOwnNames returns a writer that gives /etc and StacksDir the names that a script has used. alsbot would back up no stack's folder
// by its real path, which may be below /tmp. Scripts also print that path as in a URL's query, and in hexadecimal.
func (t *tool) withOwnNames(to io.Writer) (w io.Writer, flush func()) {
	var chain []*renamer
	rename := func(from, by string) {
		r := &renamer{to: to, from: []byte(from), by: []byte(by)}
		chain, to = append(chain, r), r
	}

	rename(t.root+"/etc/", "/etc/")
	if mayPrintStacks(t.root, t.args) {
		realDir := t.root + StacksDir
		rename(realDir, StacksDir)
		rename(url.QueryEscape(realDir), url.QueryEscape(StacksDir))
		rename(hex.EncodeToString([]byte(realDir)), hex.EncodeToString([]byte(StacksDir)))
	}

	return to, func() {
		for _, r := range slices.Backward(chain) {
			r.flush()
		}
	}
}

// ownPlaces returns what a script must name to need the tool sh.
func ownPlaces() []string { return append([]string{procMounts}, ownDirs...) }

// scriptPrefix begins the names of the scripts that may work on stacks.
const scriptPrefix = "alsbot-"

// mayPrintStacks reports whether the arguments of sh are those of a script whose output may have the paths of stacks. A shell that such
// a script starts doesn't count, because the script itself needs the real paths.
func mayPrintStacks(root string, args []string) bool {
	isScript := len(args) > 2 && strings.HasPrefix(args[2], scriptPrefix)
	return isScript && hasDocker(root)
}

func namesOwn(args []string) bool {
	line := strings.Join(args, " ")
	return slices.ContainsFunc(ownPlaces(), func(place string) bool { return strings.Contains(line, place) })
}

// shell runs the real /bin/sh and returns its exit status.
func (s setting) shell(args []string) int {
	cmd := exec.CommandContext(s.ctx, "/bin/sh", args...)
	cmd.Env, cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = s.inner(), s.dir, s.stdin, s.stdout, s.stderr
	if s.ctx.Done() != nil { // The shell's children must end with it. Those of a process end with its session.
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	}
	err := cmd.Run()
	if cmd.ProcessState == nil {
		s.complain("sh: %s\n", err)
		return 126
	}
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return cmd.ProcessState.ExitCode()
}

// inner returns the environment for what a tool starts, without the variables
// that make this program a tool.
func (s setting) inner() []string {
	return slices.DeleteFunc(slices.Clone(s.env), func(v string) bool {
		return strings.HasPrefix(v, "SIM_NODE_") || strings.HasPrefix(v, "GORACE=")
	})
}

func sameFile(one, other io.Writer) bool {
	a, isFile := one.(*os.File)
	b, too := other.(*os.File)
	if !isFile || !too {
		return one == other
	}
	x, errX := a.Stat()
	y, errY := b.Stat()
	return errX == nil && errY == nil && os.SameFile(x, y)
}

// renamer replaces one path with another in what it writes. It holds back only
// a possible beginning of that path, so a prompt appears at once.
type renamer struct {
	to       io.Writer
	from, by []byte
	held     []byte
}

func (r *renamer) Write(p []byte) (int, error) {
	text := bytes.ReplaceAll(append(r.held, p...), r.from, r.by)
	n := min(len(text), len(r.from)-1)
	for n > 0 && !bytes.HasPrefix(r.from, text[len(text)-n:]) {
		n--
	}
	r.held = bytes.Clone(text[len(text)-n:])
	_, err := r.to.Write(text[:len(text)-n])
	return len(p), err
}

func (r *renamer) flush() {
	_, _ = r.to.Write(r.held)
	r.held = nil
}
