// Package hostbot runs the alsbot program and a simulated Slack in front of the nodes of package hostbed, as the cluster @web.
// The tests of plain hosts, the fault list and the benchmark share it.
package hostbot

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"alsbot"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
	"alsbot/test/system/hostbed"
)

// patience is how long a test waits for anything. It is a safety limit, not a measurement.
const patience = 12 * time.Minute

// Options describe a Bot.
type Options struct {
	Program string // Program is the path of alsbot.
	Hosts   int    // The hosts are named web1, web2 and so on.
	// Cluster has more keys of the cluster, one a line, and Config has more keys for the top of the config.
	Cluster, Config string
	// Store has more keys of the store, on one line.
	Store string
	// Systemd is a suite of Debian, such as "bookworm". With one, the hosts are those of hostbed.NewSystemd.
	Systemd string
	// Servers makes them those of hostbed.NewServers, and Containers those of hostbed.NewContainers.
	Servers, Containers bool
	// Databases makes them those of hostbed.NewDatabases. Those, and hosts with Containers, get the further Packages.
	Databases bool
	Packages  string
	// InUse makes them those of hostbed.NewInUse, whatever Systemd says.
	InUse bool
	// Balancer adds the cluster @edge. Its one host, lb1, is the last node of the bed.
	Balancer bool
	// Edge has more keys of that cluster, one a line.
	Edge string
	// Etcd has the endpoints of the store. Without any, the store is a file.
	Etcd []string
}

// Bot is alsbot with its workspace and its hosts.
type Bot struct {
	*hostbed.Bed
	Slack *workspace.Workspace

	t       testing.TB
	program string
	dir     string
	process *exec.Cmd
	etcd    []string
	losses  int // losses counts the lost machines. Each new one has an empty part of etcd.
	replica int // replica counts the takeovers. Each replica has its own socket and directory.
}

// Start starts the hosts, the workspace and alsbot.
func Start(t testing.TB, o Options) *Bot {
	t.Helper()
	var names []string
	for i := range o.Hosts {
		names = append(names, fmt.Sprint("web", i+1))
	}
	if o.Balancer {
		names = append(names, "lb1")
	}
	b := &Bot{Bed: newBed(t, o, names), Slack: workspace.New(scene.Cast(scene.Options{Patience: patience})), t: t, program: o.Program,
		etcd: o.Etcd}
	var err error
	b.dir, err = os.MkdirTemp("", "hostbot-") // The path of a socket has to be short.
	b.must(err)
	t.Cleanup(b.close)
	b.must(b.Slack.Start("127.0.0.1:0"))
	b.must(os.WriteFile(b.path("config.yaml"), []byte(b.config(o)), 0o600))
	for _, n := range b.Nodes {
		keepJournal(n)
	}
	b.Restart()
	return b
}

func newBed(t testing.TB, o Options, names []string) *hostbed.Bed {
	t.Helper()
	if o.InUse {
		return hostbed.NewInUse(t, names...)
	}
	if o.Databases {
		return hostbed.NewDatabases(t, o.Systemd, o.Packages, names...)
	}
	if o.Containers {
		return hostbed.NewContainersWith(t, o.Systemd, o.Packages, names...)
	}
	if o.Servers {
		return hostbed.NewServers(t, o.Systemd, names...)
	}
	if o.Systemd != "" {
		return hostbed.NewSystemd(t, o.Systemd, names...)
	}
	return hostbed.New(t, names...)
}

func (b *Bot) config(o Options) string {
	text := fmt.Sprintf(`slack: {mode: socket, bot_token: xoxb-scene, app_token: xapp-scene, api_url: %q}
admin: {listen: "127.0.0.1:0", socket: %s}
store: {path: %s, %s}
access: {viewer: ["*"], operator: [S0OPS], approver: [S0LEADS]}
clusters:
  - name: web
    kind: hosts
    user: %s
    identity_file: %s
    known_hosts: %s
    channel: %s
    reads: channel
    hosts:
`, b.Slack.APIURL(), b.path("socket"), b.path("alsbot.db"), o.Store, hostbed.User, b.IdentityFile, b.KnownHosts, scene.Prod)
	for _, n := range b.Nodes[:o.Hosts] {
		text += fmt.Sprintf("      - {name: %s, address: %q, roles: [web]}\n", n.Name, n.Address)
	}
	for line := range strings.Lines(o.Cluster) {
		text += "    " + line
	}
	if o.Balancer {
		text += fmt.Sprintf(`
  - name: edge
    kind: hosts
    user: %s
    identity_file: %s
    known_hosts: %s
    channel: %s
    hosts: [{name: lb1, address: %q}]
`, hostbed.User, b.IdentityFile, b.KnownHosts, scene.Prod, b.Nodes[o.Hosts].Address)
		for line := range strings.Lines(o.Edge) {
			text += "    " + line
		}
	}
	return text + "\n" + o.Config
}

func (b *Bot) path(name string) string { return filepath.Join(b.dir, name) }

// socket returns the path of the socket of the replica that serves.
func (b *Bot) socket() string { return b.path("socket" + strings.Repeat("+", b.replica)) }

// lease is how long a replica keeps the store without a sign of life.
const lease = "20s"

// TakeOver stops alsbot with SIGSTOP, and starts another replica. When that one serves, the first is continued, as if it had
// only hung. TakeOver returns when the first has noticed and ended. It needs Options.Etcd.
func (b *Bot) TakeOver() {
	b.t.Helper()
	first := b.process
	defer func() { _ = first.Process.Kill() }() // It has ended, unless the test has failed.
	b.must(first.Process.Signal(syscall.SIGSTOP))
	b.process = nil
	b.replica++
	b.Restart()
	b.must(first.Process.Signal(syscall.SIGCONT))
	var ended atomic.Bool
	go func() {
		_ = first.Wait() // A replica that has lost the store ends with an error.
		ended.Store(true)
	}()
	b.Await("the end of the replica that has lost the store", ended.Load)
}

// Command returns a command line of alsbot for this config.
func (b *Bot) Command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(context.Background(), b.program, append(args, "--config", b.path("config.yaml"))...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + b.dir}
	if b.etcd != nil {
		cmd.Env = append(cmd.Env, "ALSBOT_STORE__ENGINE=etcd", "ALSBOT_STORE__ETCD__ENDPOINTS="+strings.Join(b.etcd, ","),
			"ALSBOT_STORE__ETCD__LEASE="+lease, "ALSBOT_STORE__PATH="+b.socket()+".db", "ALSBOT_ADMIN__SOCKET="+b.socket(),
			fmt.Sprintf("ALSBOT_STORE__ETCD__PREFIX=/alsbot-%d/", b.losses))
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// Restart ends alsbot with SIGKILL, if it runs, and starts it. It returns when alsbot takes commands.
func (b *Bot) Restart() {
	b.t.Helper()
	b.Kill()
	log, err := os.OpenFile(b.path("log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	b.must(err)
	defer func() { _ = log.Close() }()
	b.process = b.Command("serve")
	b.process.Stderr = log
	b.must(b.process.Start())
	b.Await("the start of alsbot", func() bool { return b.Slack.Sockets() > 0 && b.get("/runs", new(any)) == nil })
}

// Become kills alsbot, and starts another program with the same store.
func (b *Bot) Become(program string) {
	b.t.Helper()
	b.program = program
	b.Restart()
}

// BeginAs starts over with an earlier release. It gets an empty store, because it can't open that of a later one.
func (b *Bot) BeginAs(program string) {
	b.t.Helper()
	b.LoseMachine(program)
	b.Restart()
}

// Reconfigure restarts alsbot with the config of other options. They may have fewer hosts, but no others.
func (b *Bot) Reconfigure(o Options) {
	b.t.Helper()
	b.must(os.WriteFile(b.path("config.yaml"), []byte(b.config(o)), 0o600))
	b.Restart()
}

// LoseMachine kills alsbot, and removes its store. The config and the keys stay. From now on, alsbot is another program.
func (b *Bot) LoseMachine(program string) {
	b.t.Helper()
	b.Kill()
	files, _ := filepath.Glob(b.path("*.db*")) // The pattern is right.
	for _, file := range files {
		b.must(os.RemoveAll(file))
	}
	b.program = program
	b.losses++
}

// Having returns the places that have a text: the channel, and alsbot's files, such as its store and its log.
func (b *Bot) Having(text string) (places []string) {
	b.t.Helper()
	if strings.Contains(b.Slack.Transcript(scene.Prod), text) {
		places = append(places, "Slack")
	}
	files := os.DirFS(b.dir)
	b.must(fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, _ error) error {
		if content, _ := fs.ReadFile(files, name); bytes.Contains(content, []byte(text)) { // Folders and sockets have no content.
			places = append(places, name)
		}
		return nil
	}))
	return places
}

// PID returns the ID of alsbot's process.
func (b *Bot) PID() int { return b.process.Process.Pid }

// Kill ends alsbot with SIGKILL, if it runs.
func (b *Bot) Kill() {
	b.t.Helper()
	if b.process == nil {
		return
	}
	_ = b.process.Process.Kill() // It may have ended.
	_ = b.process.Wait()
	b.process = nil
	b.Await("the end of alsbot's sockets", func() bool { return b.Slack.Sockets() == 0 })
}

func (b *Bot) close() {
	b.Kill()
	if violations := b.Slack.Violations(); len(violations) > 0 {
		b.t.Errorf("alsbot has broken Slack's rules: %q", violations)
	}
	if b.t.Failed() {
		log, _ := os.ReadFile(b.path("log")) // Without a start there is no log.
		b.t.Logf("Slack shows:\n%s\nalsbot's log ends with:\n%s", b.Slack.Transcript(scene.Prod), log[max(0, len(log)-2000):])
	}
	_ = b.Slack.Close()
	_ = os.RemoveAll(b.dir)
}

// get asks alsbot's socket, as the command line does.
func (b *Bot) get(path string, into any) error {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", b.socket())
	}
	request, err := http.NewRequestWithContext(b.t.Context(), http.MethodGet, "http://alsbot"+path, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Alsbot-Version", alsbot.Release()) // Without a version, releases up to 1.6.0 answer in an older form.
	client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true, DialContext: dial}}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s: %s", path, response.Status, body)
	}
	return json.Unmarshal(body, into)
}

// Await returns once a condition holds.
func (b *Bot) Await(what string, holds func() bool) {
	b.t.Helper()
	began := time.Now()
	for !holds() {
		waited := time.Since(began)
		if waited > patience {
			b.t.Fatalf("waited in vain for %s", what)
		}
		time.Sleep(min(5*time.Millisecond+waited/50, 200*time.Millisecond))
	}
}

func (b *Bot) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}
