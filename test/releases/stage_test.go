package releases

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/store"
)

// place is where every fixture was recorded, and is played again. Steps name paths below it,
// and an approval is bound to its steps.
const place = "/var/tmp/als"

// patience is a safety limit, not a measurement.
const patience = 2 * time.Minute

// program is today's alsbot.
var program string

func TestMain(m *testing.M) {
	node.Main()
	store.CheckMain()
	os.Exit(run(m))
}

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "alsbot-releases-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	program = filepath.Join(dir, "alsbot")
	if out, err := exec.CommandContext(context.Background(), "go", "build", "-ldflags=-s -w", "-o", program, "alsbot/cmd/alsbot").CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "building alsbot: %v\n%s", err, out)
		return 1
	}
	return m.Run()
}

// takePlace empties the place and keeps other tests away from it until the test ends.
func takePlace(t *testing.T) {
	t.Helper()
	for until := time.Now().Add(patience); ; time.Sleep(50 * time.Millisecond) {
		l, err := new(net.ListenConfig).Listen(t.Context(), "unix", "@"+place) // the kernel removes it with the process
		if err == nil {
			t.Cleanup(func() { _ = l.Close() })
			break
		}
		if time.Now().After(until) {
			t.Fatalf("another test still uses %s: %v", place, err)
		}
	}
	clear := func() {
		if err := os.RemoveAll(place); err != nil {
			t.Errorf("%s has to be empty: %v", place, err)
		}
	}
	clear()
	t.Cleanup(clear)
}

// stage is a cluster and a workspace with a bot, which is a program of any release.
type stage struct {
	*scene.Scene
	t       *testing.T
	program string
	http    string // where the bot listens for Slack; "" in Socket Mode
	bot     *exec.Cmd
	ended   chan error

	approvals int // so far
}

func (s *stage) path(name string) string { return filepath.Join(place, name) }

// command prepares the stage's program, without the settings of whoever runs the test.
func (s *stage) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), s.program, args...)
	cmd.Dir = place
	for _, kv := range os.Environ() {
		if name, _, _ := strings.Cut(kv, "="); !strings.HasPrefix(kv, "ALSBOT_") && !strings.HasSuffix(strings.ToUpper(name), "_PROXY") {
			cmd.Env = append(cmd.Env, kv)
		}
	}
	return cmd
}

// succeeds runs a command that has to end with 0.
func (s *stage) succeeds(args ...string) {
	s.t.Helper()
	if out, err := s.command(append(args, "--config", s.Config)...).CombinedOutput(); err != nil {
		s.t.Fatalf("alsbot %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// editConfig replaces the first occurrence of a text in the config.
func (s *stage) editConfig(from, to string) {
	s.t.Helper()
	config, err := os.ReadFile(s.Config)
	s.check(err)
	if !strings.Contains(string(config), from) {
		s.t.Fatalf("the config has no %q", from)
	}
	s.check(os.WriteFile(s.Config, []byte(strings.Replace(string(config), from, to, 1)), 0o600))
}

// start starts the bot and waits until it is ready.
func (s *stage) start(args ...string) {
	s.t.Helper()
	log, err := os.OpenFile(s.path("bot.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	s.check(err)
	defer log.Close()
	s.bot = s.command(append([]string{"serve", "--config", s.Config}, args...)...)
	s.bot.Stderr = log
	s.check(s.bot.Start())
	s.ended = make(chan error, 1)
	go func(bot *exec.Cmd, ended chan error) { ended <- bot.Wait() }(s.bot, s.ended)
	s.await("the bot to serve", func() bool {
		select {
		case err := <-s.ended:
			s.bot = nil
			s.t.Fatalf("the bot has ended: %v\n%s", err, s.log())
		default:
		}
		if status, _, err := s.request(http.MethodGet, "/runs?n=1", ""); err != nil || status != http.StatusOK {
			return false
		}
		if s.http != "" {
			return s.send("tcp", s.http, http.MethodGet, "/", "").err == nil
		}
		return s.Workspace.Sockets() > 0
	})
}

// kill ends the bot as a power failure does.
func (s *stage) kill() {
	s.end()
	s.await("the bot's sockets to end", func() bool { return s.Workspace.Sockets() == 0 })
}

func (s *stage) end() {
	if s.bot != nil {
		_ = s.bot.Process.Kill()
		<-s.ended
		s.bot = nil
	}
}

func (s *stage) close() {
	s.end()
	if err := s.Close(); err != nil {
		s.t.Error(err)
	}
	if s.t.Failed() {
		s.t.Logf("the bot's log:\n%s", s.log())
	}
}

func (s *stage) log() string {
	b, err := os.ReadFile(s.path("bot.log"))
	if err != nil {
		return err.Error()
	}
	return string(b)
}

func (s *stage) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// await waits until cond is true.
func (s *stage) await(what string, cond func() bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	if err := s.Workspace.Wait(ctx, cond); err != nil {
		s.t.Fatalf("gave up waiting for %s\n%s\n%s", what, s.Workspace.Transcript(scene.Prod), s.Workspace.Transcript(scene.Approve))
	}
}

// request sends a request to the bot's socket.
func (s *stage) request(method, path, body string) (status int, answer []byte, err error) {
	got := s.send("unix", s.path("alsbot.sock"), method, path, body)
	return got.status, got.body, got.err
}

// response is what one of the bot's listeners has answered.
type response struct {
	status int
	body   []byte
	err    error
}

// send sends a request to one of the bot's listeners.
func (s *stage) send(network, address, method, path, body string) response {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: dial}}
	req, err := http.NewRequestWithContext(s.t.Context(), method, "http://alsbot"+path, strings.NewReader(body))
	if err != nil {
		return response{err: err}
	}
	resp, err := client.Do(req)
	if err != nil {
		return response{err: err}
	}
	answer, err := io.ReadAll(resp.Body)
	return response{resp.StatusCode, answer, errors.Join(err, resp.Body.Close())}
}
