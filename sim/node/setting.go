package node

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
)

// setting is what the operating system gives a command. A simulated command uses nothing else of its process, so that it can
// also be called as a function.
type setting struct {
	ctx            context.Context // its end kills the command
	stdin          io.Reader
	stdout, stderr io.Writer
	dir            string // "" is the working directory of the process
	env            []string
	pid            int
	takes          time.Duration                    // how long kato works before it does anything
	look           func(disk) (*State, error)       // reads the state, which other commands may share
	katos          func(root string) map[int]string // the arguments of each kato that runs on a node, by process ID
}

// ownSetting is the setting of a command that has this process to itself.
func ownSetting() setting {
	return setting{ctx: context.Background(), stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr, env: os.Environ(), pid: os.Getpid(),
		look: disk.read, katos: katoProcesses}
}

// exited is the panic with which a command ends at once, with this status.
type exited int

// statusOf runs a command to its end, however it ends.
func statusOf(command func() int) (status int) {
	defer func() {
		switch end := recover().(type) {
		case nil:
		case exited:
			status = int(end)
		default:
			panic(end)
		}
	}()
	return command()
}

// sleep waits, unless the command is killed first.
func (s setting) sleep(d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-time.After(d):
	case <-s.ctx.Done():
		panic(exited(128 + syscall.SIGTERM))
	}
}

// forever waits until the command is killed.
func (s setting) forever() {
	for {
		s.sleep(24 * time.Hour)
	}
}

// say prints to stdout. A reader that is gone is none of the command's business.
func (s setting) say(format string, args ...any) { _, _ = fmt.Fprintf(s.stdout, format, args...) }

// complain prints to stderr.
func (s setting) complain(format string, args ...any) { _, _ = fmt.Fprintf(s.stderr, format, args...) }

func (s setting) abs(path string) (string, error) {
	if s.dir != "" && !filepath.IsAbs(path) {
		path = filepath.Join(s.dir, path)
	}
	return filepath.Abs(path)
}

// clockFile holds the time, in seconds since 1970, for the processes of a cluster whose own time may be simulated.
const clockFile = "clock"

// skew is how far the cluster's clock is ahead of this process's. Only Main sets it, in a process that is one command.
var skew time.Duration

// clock returns the time on the nodes.
func clock() time.Time { return time.Now().Add(skew) }

// adoptClock sets this process's clock to the cluster's, if that has its own.
func adoptClock(d disk) {
	text, _ := os.ReadFile(d.path(clockFile))
	if seconds, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		skew = time.Until(time.Unix(seconds, 0))
	}
}
