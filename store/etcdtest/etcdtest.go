// Package etcdtest runs real etcd servers for tests.
package etcdtest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/sim/loopback"
)

// safety is how long a slow machine may take to start the servers.
const safety = 2 * time.Minute

// Cluster is an etcd of one or more members.
type Cluster struct{ Members []*Member }

// Member is one server.
type Member struct {
	URL  string // of its clients
	args []string
	cmd  *exec.Cmd
}

// Need fails a test if etcd isn't installed.
func Need(t interface{ Fatal(...any) }) {
	if _, err := exec.LookPath("etcd"); err != nil {
		t.Fatal("etcd is not installed: run scripts/setup, which installs what the tests need")
	}
}

// Start starts an etcd and waits until it answers. Its members get more arguments of
// etcd's if there are any. It ends with the test.
func Start(t testing.TB, members int, more ...string) *Cluster {
	t.Helper()
	Need(t)
	dir, err := os.MkdirTemp(memory(), "alsbot-etcd-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	c := &Cluster{}
	peers := make([]string, members)
	hosts := make([]string, members)
	for i := range members {
		// An address of its own needs no search for free ports.
		hosts[i] = loopback.Host()
		peers[i] = fmt.Sprintf("m%d=http://%s:2380", i, hosts[i])
	}
	for i, host := range hosts {
		client, peer := "http://"+host+":2379", "http://"+host+":2380"
		m := &Member{URL: client, args: []string{
			"--name", fmt.Sprintf("m%d", i), "--data-dir", filepath.Join(dir, fmt.Sprint(i)), "--logger", "zap", "--log-level", "error",
			"--listen-client-urls", client, "--advertise-client-urls", client,
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", strings.Join(peers, ","),
		}}
		m.args = append(m.args, more...)
		c.Members = append(c.Members, m)
		m.Start(t)
		t.Cleanup(m.Kill)
	}
	c.Ready(t)
	return c
}

// memory returns a directory whose files need no disk, or "".
func memory() string {
	if info, err := os.Stat("/dev/shm"); err == nil && info.IsDir() {
		return "/dev/shm"
	}
	return ""
}

// Endpoints returns the URLs of all members.
func (c *Cluster) Endpoints() []string {
	urls := make([]string, len(c.Members))
	for i, m := range c.Members {
		urls[i] = m.URL
	}
	return urls
}

// Ready waits until every member answers and knows a leader.
func (c *Cluster) Ready(t testing.TB) {
	t.Helper()
	for _, m := range c.Members {
		for end := time.Now().Add(safety); !m.healthy(); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("etcd at %s doesn't answer", m.URL)
			}
		}
	}
}

func (m *Member) healthy() bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.URL+"/health", nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// Start starts a member, or starts it again with what it had.
func (m *Member) Start(t testing.TB) {
	t.Helper()
	m.cmd = exec.CommandContext(context.Background(), "etcd", m.args...)
	m.cmd.Stdout, m.cmd.Stderr = t.Output(), t.Output()
	m.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // also if the tests are killed
	if err := m.cmd.Start(); err != nil {
		t.Fatal(err)
	}
}

// Kill ends a member at once.
func (m *Member) Kill() {
	_ = m.cmd.Process.Kill()
	_ = m.cmd.Wait() // it was killed
}

// Signal sends a member a signal. After SIGSTOP it waits until the member has stopped, which takes a while on a busy machine.
func (m *Member) Signal(s os.Signal) {
	if m.cmd.Process.Signal(s) != nil || s != syscall.SIGSTOP {
		return
	}
	for limit := time.Now().Add(time.Minute); m.hasRunningThread() && time.Now().Before(limit); {
		time.Sleep(time.Millisecond)
	}
}

func (m *Member) hasRunningThread() bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", m.cmd.Process.Pid))
	return slices.ContainsFunc(threads, func(file string) bool {
		status, err := os.ReadFile(file)
		return err == nil && !strings.Contains(string(status), "State:\tT")
	})
}
