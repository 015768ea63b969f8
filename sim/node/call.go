package node

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Command is one command for Cluster.Do.
type Command struct {
	Node  string // its IP
	User  string
	Argv  []string
	Stdin io.Reader     // nil is an empty one
	Out   io.Writer     // gets stdout and stderr
	Takes time.Duration // how long it works before it has any effect
}

// Do runs a command as a login on a node would, and returns its exit status. The end of ctx kills it.
// It calls kato, ps and `systemctl is-active` as functions, with the caller's clock. Anything else is a real process, which is
// told the time.
func (c *Cluster) Do(ctx context.Context, cmd Command) int {
	root := c.disk.path(cmd.Node)
	s := setting{ctx: ctx, stdin: cmd.Stdin, stdout: cmd.Out, stderr: cmd.Out, dir: userHome(root, cmd.User), env: loginEnv(root, cmd.User),
		takes: cmd.Takes, pid: c.called.newPID(), look: c.called.look, katos: c.called.on}
	cmd.Argv = slices.Clone(cmd.Argv)
	for i, arg := range cmd.Argv {
		cmd.Argv[i] = c.servers[cmd.Node].confine(arg)
	}
	name, args := cmd.Argv[0], cmd.Argv[1:]
	return statusOf(func() int {
		if isKato(root, cmd.User, name) {
			if s.stdin == nil {
				s.stdin = strings.NewReader("")
			}
			defer c.called.enter(root, s.pid, args)()
			return runKato(s, root, args)
		}
		s.sleep(s.takes)
		if name == "ps" || name == "systemctl" && slices.Contains(args, "is-active") {
			return runTool(s, name, root, args)
		}
		if err := c.called.tellTime(c.disk); err != nil {
			s.complain("%s\n", err)
			return 255
		}
		switch {
		case name != "sh":
			return s.shell(append([]string{"-c", `exec "$@"`, "sh"}, cmd.Argv...))
		case namesOwn(args), mayPrintStacks(root, args):
			return runTool(s, name, root, args)
		}
		return s.shell(args)
	})
}

// isKato reports whether a user's shell would find kato by this name.
func isKato(root, user, name string) bool {
	path := filepath.Join(root, "home/bin/kato")
	if name != path && (name != "kato" || user == "root") {
		return false
	}
	_, err := os.Stat(path)
	return err == nil
}

// loginEnv returns a user's environment after the profile that furnish writes.
func loginEnv(root, user string) []string {
	env := userEnv(root, user)
	for i, v := range env {
		if path, is := strings.CutPrefix(v, "PATH="); is && user != "root" {
			env[i] = "PATH=" + filepath.Join(root, "home/bin") + ":" + path
		}
	}
	return env
}

// called is what a cluster knows of the commands that Do has started.
type called struct {
	mu    sync.Mutex
	count int
	katos map[string]map[int]string // see setting.katos
	told  int64                     // the time in clockFile
	text  []byte                    // of the state file, when it was last read
	state *State                    // what text says
}

// look returns the state, and decodes it only if it has changed: that is most of what a reading kato costs.
func (c *called) look(d disk) (*State, error) {
	text, err := os.ReadFile(d.path("state.json")) // The file is replaced whole, so this needs no lock.
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil && !bytes.Equal(text, c.text) {
		s := new(State)
		if err = json.Unmarshal(text, s); err == nil {
			c.text, c.state = text, s
		}
	}
	return c.state, err
}

// newPID returns a number above those of Linux, so that a signal to it reaches nobody.
func (c *called) newPID() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count++
	return 1<<22 + c.count
}

// enter lists a kato until leave is called.
func (c *called) enter(root string, pid int, args []string) (leave func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.katos == nil {
		c.katos = map[string]map[int]string{}
	}
	if c.katos[root] == nil {
		c.katos[root] = map[int]string{}
	}
	c.katos[root][pid] = strings.Join(args, " ")
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.katos[root], pid)
	}
}

func (c *called) on(root string) map[int]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.katos[root])
}

// tellTime writes the present time for the cluster's processes. It overwrites the file in place, so a reader never finds it empty.
func (c *called) tellTime(d disk) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now().Unix()
	if now == c.told {
		return nil
	}
	c.told = now
	return overwrite(d.path(clockFile), []byte(strconv.FormatInt(now, 10)))
}
