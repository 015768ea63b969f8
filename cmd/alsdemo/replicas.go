package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"alsbot/sim/workspace"
)

// replica is one of several bots on one etcd. It reaches etcd by a line that the
// page can cut.
type replica struct {
	process
	name string
	line *line
}

// startReplicas starts an etcd of three members and gives the director three bots
// on it.
func (d *director) startReplicas(ctx context.Context) error {
	members, err := startEtcd(ctx, d.dir)
	if err != nil {
		return err
	}
	for i := range 3 {
		l, err := newLine(members[i])
		if err != nil {
			return err
		}
		name := fmt.Sprintf("replica-%d", i+1)
		dir := filepath.Join(d.dir, name)
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		d.replicas = append(d.replicas, &replica{name: name, line: l, again: true, log: filepath.Join(d.dir, name+".log"), env: []string{
			"ALSBOT_STORE__ENGINE=etcd", "ALSBOT_STORE__ETCD__ENDPOINTS=http://" + l.Addr().String(),
			"ALSBOT_STORE__PATH=" + filepath.Join(dir, "alsbot.db"), "ALSBOT_ADMIN__SOCKET=" + filepath.Join(dir, "alsbot.sock"),
		}})
	}
	return nil
}

// controls returns the buttons of a replica.
func (r *replica) controls() []workspace.Control {
	title := strings.ReplaceAll(r.name, "-", " ")
	return []workspace.Control{
		{Name: r.name + "-kill", Label: "Kill " + title,
			Help: "Ends this replica with kill -9. Press again to start it.", State: r.running, Do: func(context.Context) error {
				if r.running() == "not running" {
					return r.start()
				}
				r.kill()
				return nil
			}},
		{Name: r.name + "-pause", Label: "Pause " + title,
			Help: "Freezes this replica. Press again to let it continue.", Do: func(context.Context) error { return r.pause() }},
		{Name: r.name + "-cut", Label: "Cut off " + title,
			Help: "This replica can't reach etcd. Press again to reconnect it.", State: r.line.state, Do: func(context.Context) error { r.line.toggle(); return nil }},
	}
}

// startEtcd starts three members, which end with ctx, and returns their addresses.
func startEtcd(ctx context.Context, dir string) ([]string, error) {
	if _, err := exec.LookPath("etcd"); err != nil {
		return nil, errors.New("etcd isn't installed: on Debian, run `apt install etcd-server`")
	}
	var addresses, all []string
	for i := range 3 {
		all = append(all, fmt.Sprintf("m%d=http://127.70.0.%d:2380", i, i+1))
	}
	for i := range 3 {
		host := fmt.Sprintf("127.70.0.%d", i+1)
		client, peer := "http://"+host+":2379", "http://"+host+":2380"
		cmd := exec.CommandContext(ctx, "etcd", "--name", fmt.Sprintf("m%d", i), "--data-dir", filepath.Join(dir, fmt.Sprintf("etcd-%d", i)),
			"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
			"--initial-cluster", strings.Join(all, ","))
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if err := cmd.Start(); err != nil {
			return nil, fmt.Errorf("starting etcd: %w", err)
		}
		go func() { _ = cmd.Wait() }() // it ends with the demo
		addresses = append(addresses, host+":2379")
	}
	return addresses, nil
}

// line passes connections on to an address until it is cut.
type line struct {
	net.Listener
	to string

	mu    sync.Mutex
	cut   bool
	conns map[net.Conn]bool
}

func newLine(to string) (*line, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // it listens as long as the demo runs
	if err != nil {
		return nil, err
	}
	n := &line{Listener: l, to: to, conns: map[net.Conn]bool{}}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go n.pass(c)
		}
	}()
	return n, nil
}

func (l *line) pass(in net.Conn) {
	defer in.Close()                                        //nolint:errcheck // a cut line has closed it
	out, err := net.DialTimeout("tcp", l.to, 2*time.Second) //nolint:noctx // it has its own limit
	if err != nil {
		return
	}
	defer out.Close() //nolint:errcheck // as above
	l.mu.Lock()
	if l.cut {
		l.mu.Unlock()
		return
	}
	l.conns[in] = true
	l.mu.Unlock()
	done := make(chan struct{})
	go func() {
		_, _ = io.Copy(out, in) // ends with either side
		_ = out.Close()
		close(done)
	}()
	_, _ = io.Copy(in, out) // ends with either side
	_ = in.Close()
	<-done
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.conns, in)
}

func (l *line) toggle() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = !l.cut
	for c := range l.conns {
		_ = c.Close() // it may have ended
	}
}

func (l *line) state() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cut {
		return "cut off"
	}
	return "reaches etcd"
}
