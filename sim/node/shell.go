package node

import (
	"bytes"
	"io"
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
	out := &renamer{to: t.stdout, from: []byte(t.root + "/etc/"), by: []byte("/etc/")}
	errs := out // one pipe keeps the order
	if !sameFile(t.stdout, t.stderr) {
		errs = &renamer{to: t.stderr, from: out.from, by: out.by}
	}
	in.stdout, in.stderr = out, errs
	defer errs.flush()
	defer out.flush()
	return in.shell(args)
}

// ownPlaces returns what a script must name to need the tool sh.
func ownPlaces() []string { return append([]string{procMounts}, ownDirs...) }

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
