package hostbed

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

var (
	//go:embed disk.sh
	diskScript string
	//go:embed boot.sh
	bootScript string
	//go:embed furnish.sh
	furnishScript string
)

// environment is all that a process of a node inherits.
var environment = []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"}

// namespaces is a process that keeps namespaces alive for as long as its input is open. The input is a pipe from the test,
// so it closes even when the test is killed.
type namespaces struct {
	input io.Closer
	// handles name the namespaces by kind. A process ID wouldn't do, since it may pass to a process of the machine.
	handles map[string]*os.File
	// kinds has the keys of handles, in order.
	kinds []string
	ended chan struct{}
}

// hold starts a command that makes namespaces, prints the ID of a process inside them, and then waits for the end of its input.
// It holds the mount, PID and UTS namespaces, and those of the further kinds.
func hold(cmd *exec.Cmd, further ...string) (*namespaces, error) {
	var complaint bytes.Buffer
	cmd.Env, cmd.Stderr = environment, &complaint
	input, inErr := cmd.StdinPipe()
	output, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	pid, err := bufio.NewReader(output).ReadString('\n')
	ns := &namespaces{input: input, handles: map[string]*os.File{}, ended: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // Every end is the same to the node.
		close(ns.ended)
	}()
	ns.kinds = append([]string{"mnt", "pid", "uts"}, further...)
	for _, kind := range ns.kinds {
		if err == nil {
			ns.handles[kind], err = os.Open(filepath.Join("/proc", strings.TrimSpace(pid), "ns", kind))
		}
	}
	if err != nil {
		ns.end()
		return nil, fmt.Errorf("the namespaces didn't start: %w: %s", err, &complaint)
	}
	return ns, nil
}

func (ns *namespaces) end() {
	_ = ns.input.Close()
	<-ns.ended
	for _, handle := range ns.handles {
		_ = handle.Close()
	}
}

// command returns a command that runs as root in the namespaces. After their end it fails.
func (ns *namespaces) command(ctx context.Context, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "nsenter")
	for i, kind := range ns.kinds {
		cmd.Args = append(cmd.Args, fmt.Sprintf("--%s=/proc/self/fd/%d", strings.Replace(kind, "mnt", "mount", 1), 3+i))
		cmd.ExtraFiles = append(cmd.ExtraFiles, ns.handles[kind])
	}
	cmd.Args = append(append(cmd.Args, "--"), argv...)
	cmd.Env, cmd.WaitDelay = environment, time.Second
	return cmd
}

// closeHandles is shell code that closes what command has passed to nsenter.
const closeHandles = "exec 3<&- 4<&- 5<&- 6<&- 7<&- 8<&-\n"

// run runs a script as root, and returns what it has printed.
func (ns *namespaces) run(input []byte, script string, args ...string) (string, error) {
	cmd := ns.command(context.Background(), append([]string{"sh", "-ec", closeHandles + "umask 022\n" + script, "sh"}, args...)...)
	var output bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), &output, &output
	err := runAwake(cmd)
	if err != nil {
		err = fmt.Errorf("%w: %s", err, &output)
	}
	return strings.TrimSpace(output.String()), err
}

// runAwake runs nsenter, and continues it whenever it has stopped. At a shutdown, systemd stops every process before it kills them.
// nsenter stops together with its child, and then doesn't collect it. The node can't go down while that child is left.
func runAwake(cmd *exec.Cmd) error {
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case err := <-ended:
			return err
		case <-time.After(time.Second):
			_ = cmd.Process.Signal(syscall.SIGCONT) // That fails only if nsenter has ended.
		}
	}
}

// checkApart fails unless these are other namespaces than the test's, and what is written in them stays there.
func (ns *namespaces) checkApart() error {
	for kind, handle := range ns.handles {
		theirs, theirErr := handle.Stat()
		ours, ourErr := os.Stat("/proc/self/ns/" + kind)
		if err := errors.Join(theirErr, ourErr); err != nil {
			return err
		}
		if os.SameFile(theirs, ours) {
			return fmt.Errorf("the node shares the machine's %s namespace", kind)
		}
	}
	var marks []string
	name := ".hostbed-" + rand.Text()
	for _, dir := range []string{"/", "/etc", "/usr/bin", "/sbin", "/var", "/run", "/boot"} {
		marks = append(marks, filepath.Join(dir, name))
	}
	if _, err := ns.run(nil, `touch "$@"`, marks...); err != nil {
		return err
	}
	var leaked error
	for _, mark := range marks {
		if _, err := os.Lstat(mark); !errors.Is(err, os.ErrNotExist) {
			leaked = fmt.Errorf("the machine can see the node's file %s", mark)
		}
	}
	_, err := ns.run(nil, `rm "$@"`, marks...)
	return errors.Join(leaked, err)
}

// checkOwn fails unless the node has a dpkg database, a shutdown and a boot ID of its own.
func (ns *namespaces) checkOwn(bootID string) error {
	_, err := ns.run(nil, `
		refuse() { echo "$1"; exit 1; }
		! grep -qx 'Package: dpkg' /var/lib/dpkg/status || refuse "the node has the machine's dpkg database"
		for name in shutdown reboot; do
			grep -qs 'shutdown of a test node' "$(command -v $name)" || refuse "the node has the machine's $name"
		done
		[ "$(cat /proc/sys/kernel/random/boot_id)" = "$1" ] || refuse "the node has the machine's boot ID"`, bootID)
	return err
}
