//go:build full

package bench_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/loopback"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/store"
)

// house is a server in a process of its own: alsbot in a scene, or a peer without one.
type house struct {
	b     *testing.B
	scene *scene.Scene
	argv  []string
	dir   string
	admin string // address of health and metrics
	slack string // address of the listener in HTTP mode
	cmd   *exec.Cmd
	log   bytes.Buffer
	gone  chan struct{} // closed when cmd has ended
}

const patience = 2 * time.Minute // a safety limit

// furnish starts a scene. change edits the text of the config.
func furnish(b *testing.B, bin, mode string, change func(yaml string, c *node.Cluster) string) *house {
	b.Helper()
	return furnishWith(b, bin, scene.Options{Mode: mode, Extra: "approval: {effects: [destroy]}\n"}, change)
}

// furnishWith is like furnish, for a scene with its own mode, nodes and extra config.
func furnishWith(b *testing.B, bin string, o scene.Options, change func(yaml string, c *node.Cluster) string) *house {
	b.Helper()
	h := &house{b: b, dir: b.TempDir(), admin: freeAddr(b), slack: freeAddr(b)}
	o.Dir, o.Profile, o.HTTP, o.Reads, o.Crowd, o.Patience = h.dir, node.ALS11, h.slack, "private", people, patience
	var err error
	h.scene, err = scene.Start(o)
	must(b, err)
	b.Cleanup(func() { h.stop(); _ = h.scene.Close() })
	h.argv = []string{bin, "serve", "--config", h.scene.Config}
	raw, err := os.ReadFile(h.scene.Config)
	must(b, err)
	yaml := strings.Replace(string(raw), `"127.0.0.1:0"`, h.admin, 1)
	if change != nil {
		yaml = change(yaml, h.scene.Cluster)
	}
	must(b, os.WriteFile(h.scene.Config, []byte(yaml), 0o600))
	return h
}

func freeAddr(b *testing.B) string {
	b.Helper()
	l, err := loopback.Listen("127.0.0.1:0")
	must(b, err)
	must(b, l.Close())
	return l.Addr().String()
}

// boltJS returns a bot that is written with Slack's own framework.
func boltJS(b *testing.B) *house {
	b.Helper()
	addr := freeAddr(b)
	argv := []string{"env", "NODE_PATH=../../bin/bolt/node_modules", "node", "testdata/bolt.js", addr, b.TempDir() + "/commands", secret}
	h := &house{b: b, admin: addr, slack: addr, argv: argv}
	b.Cleanup(h.stop)
	return h
}

// start returns the time until the server was ready: alsbot is then connected
// to Slack, and its socket answers.
func (h *house) start() float64 {
	h.b.Helper()
	cmd, url := exec.Command(h.argv[0], h.argv[1:]...), "http://"+h.admin+"/readyz"
	h.cmd, cmd.Stderr = cmd, &h.log
	gone := make(chan struct{})
	h.gone = gone
	began := time.Now()
	must(h.b, cmd.Start())
	go func() {
		defer close(gone)
		_ = cmd.Wait() // cmd.ProcessState says how it ended
	}()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for {
		resp, err := client.Get(url)
		if err == nil {
			_ = resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return time.Since(began).Seconds()
			}
		}
		select {
		case <-gone:
			h.b.Fatalf("%s ended at once: %v\n%s", cmd.Path, cmd.ProcessState, h.log.String())
		case <-time.After(200 * time.Microsecond):
		}
		if time.Since(began) > patience {
			h.b.Fatalf("%s is not ready after %v\n%s", cmd.Path, patience, h.log.String())
		}
	}
}

// stop ends the process that start started.
func (h *house) stop() {
	if h.cmd != nil {
		end(h.cmd, h.gone)
		h.cmd = nil
	}
}

func end(cmd *exec.Cmd, gone chan struct{}) {
	_ = cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-gone:
	case <-time.After(20 * time.Second):
		_ = cmd.Process.Kill()
		<-gone
	}
}

// kernel returns a number that the kernel keeps of the process.
func (h *house) kernel(file, name string) (n float64) {
	h.b.Helper()
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", h.cmd.Process.Pid, file))
	must(h.b, err)
	_, rest, _ := strings.Cut(string(raw), name+":")
	_, err = fmt.Sscan(rest, &n)
	must(h.b, err)
	return n
}

func (h *house) memory(kind string) float64 { return 1024 * h.kernel("status", kind) }

// say types a command and returns its acknowledgement.
func (h *house) say(who, text string) string {
	ack, err := h.scene.Workspace.Say(h.b.Context(), who, scene.Prod, "/als "+text)
	if err != nil {
		h.b.Error(err)
	}
	return string(ack.Payload)
}

// answered waits until alsbot has sent so many private answers.
func (h *house) answered(n int) {
	ctx, cancel := context.WithTimeout(h.b.Context(), patience)
	defer cancel()
	must(h.b, h.scene.Workspace.Wait(ctx, func() bool { return h.scene.Workspace.Calls("response_url") >= n }))
}

// ask types a command and waits until a channel shows a text once more.
func (h *house) ask(text, channel, answer string) {
	h.b.Helper()
	before := strings.Count(h.scene.Workspace.Transcript(channel), answer)
	h.say(scene.Ann, text)
	h.shows(channel, answer, before+1)
}

// shows waits until a channel shows a text so many times.
func (h *house) shows(channel, text string, times int) {
	h.b.Helper()
	ctx, cancel := context.WithTimeout(h.b.Context(), patience)
	defer cancel()
	slack := h.scene.Workspace
	if slack.Wait(ctx, func() bool { return strings.Count(slack.Transcript(channel), text) >= times }) != nil {
		h.b.Fatalf("waiting for %q in\n%s", text, slack.Transcript(channel))
	}
}

func (h *house) until(what string, every time.Duration, done func() bool) {
	for began := time.Now(); !done(); time.Sleep(every) {
		if time.Since(began) > patience {
			h.b.Fatalf("waiting for %s\n%s", what, h.log.String())
		}
	}
}

// run types a command that has to succeed. It returns the run, and by how much alsbot's memory grew at most.
func (h *house) run(text string) (r runs.Run, grew float64) {
	h.b.Helper()
	before := h.memory("VmRSS")
	must(h.b, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", h.cmd.Process.Pid), []byte("5"), 0o600))
	began := time.Now()
	ack := h.say(scene.Ann, text)
	var latest []runs.Run
	h.get("/runs", &latest)
	if len(latest) == 0 || latest[0].Asked.Before(began) {
		h.b.Fatalf("%s made no run: %s", text, ack)
	}
	h.until(text, 50*time.Millisecond, func() bool { h.get("/runs/"+latest[0].ID, &r); return r.State.Final() })
	if r.State != runs.Succeeded {
		h.b.Fatalf("%s has %s: %s", text, r.State, r.Why())
	}
	return r, h.memory("VmHWM") - before
}

// get sends a request to alsbot's socket, as the command line does.
func (h *house) get(path string, into any) {
	h.b.Helper()
	resp, err := h.local().Get("http://alsbot" + path)
	must(h.b, err)
	defer func() { _ = resp.Body.Close() }()
	must(h.b, json.NewDecoder(resp.Body).Decode(into))
}

// store opens the store while alsbot is stopped.
func (h *house) store() store.Store {
	st, err := store.OpenBolt(filepath.Join(h.dir, "alsbot.db"), store.Ordered(runs.Ordered...), store.Migrations(runs.Migrations()...))
	must(h.b, err)
	return st
}

// local returns a client for alsbot's socket, which the command line uses too.
func (h *house) local() *http.Client {
	socket := filepath.Join(h.dir, "alsbot.sock")
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		}}}
}
