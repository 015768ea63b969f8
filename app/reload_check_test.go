package app

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/store"
)

func listenOn(t *testing.T, network, addr string) net.Listener {
	t.Helper()
	l, err := (&net.ListenConfig{}).Listen(t.Context(), network, addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// heldByAnother returns the address of a listener that only another process has.
func heldByAnother(t *testing.T, addr string) string {
	t.Helper()
	l := listenOn(t, "tcp", addr)
	file, err := l.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	other := exec.CommandContext(t.Context(), "sleep", "3600")
	other.ExtraFiles = []*os.File{file}
	if err := errors.Join(other.Start(), file.Close(), l.Close()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = other.Wait() })
	return l.Addr().String()
}

func runningConfig(t *testing.T) (cfg *config.Config, dir string) {
	t.Helper()
	dir = t.TempDir()
	return &config.Config{
		Slack: config.Slack{Mode: "socket", APIURL: "http://127.0.0.1:1/"}, Admin: config.Admin{Socket: filepath.Join(dir, "s")},
		Store: config.Store{Engine: "bolt", Path: filepath.Join(dir, "a.db")}, Clusters: []config.Cluster{{Name: "prod", Core: "one:22"}},
	}, dir
}

type reloadCase struct {
	name   string
	change func(*config.Config)
	want   string // in the refusal; "" if the reload is accepted
}

func tryReloads(t *testing.T, running *config.Config, cases []reloadCase) {
	t.Helper()
	for _, tt := range cases {
		next := *running
		tt.change(&next)
		err := restart{running: running, next: &next}.check(t.Context())
		if (err == nil) != (tt.want == "") || !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s: %v, want %q", tt.name, err, tt.want)
		}
	}
}

func TestReloadChecksThePorts(t *testing.T) {
	cfg, _ := runningConfig(t)
	own := listenOn(t, "tcp", "127.0.0.1:0").Addr().String()
	_, port, _ := net.SplitHostPort(own)
	taken := heldByAnother(t, "127.0.0.1:0")
	cfg.Admin.Listen = own
	listen := func(admin, slack string) func(*config.Config) {
		return func(c *config.Config) {
			if c.Admin.Listen, c.HTTP.Listen = admin, slack; slack != "" {
				c.Slack.Mode = "http"
			}
		}
	}
	tryReloads(t, cfg, []reloadCase{
		{"its own address", listen(own, ""), ""},
		{"its own port on all addresses", listen(":"+port, ""), ""},
		{"its own address for the other listener", listen("127.0.0.1:0", own), ""},
		{"any port for both", listen("127.0.0.1:0", "127.0.0.1:0"), ""},
		{"a taken port that socket mode doesn't use", func(c *config.Config) { c.HTTP.Listen = taken }, ""},
		{"a taken port", listen(taken, ""), "admin.listen: alsbot can't listen on " + taken + ": another program"},
		{"a taken port for Slack", listen(own, taken), "http.listen: alsbot can't listen on " + taken + ": another program"},
		{"one port for both", listen(own, ":"+port), "give each its own"},
		{"an address of another host", listen("198.51.100.77:"+port, ""), "this host has no such address"},
	})
	heldByAnother(t, "127.0.0.2:"+port)
	tryReloads(t, cfg, []reloadCase{{"all addresses, of which one is taken", listen(":"+port, ""), "another program"}})
}

func TestReloadChecksSocketAndStore(t *testing.T) {
	cfg, dir := runningConfig(t)
	in := func(name string) string { return filepath.Join(dir, name) }
	listenOn(t, "unix", cfg.Admin.Socket)
	listenOn(t, "unix", in("taken"))
	left := listenOn(t, "unix", in("left")).(*net.UnixListener)
	left.SetUnlinkOnClose(false)
	if err := errors.Join(left.Close(), os.WriteFile(cfg.Store.Path, nil, 0o600), os.Symlink(dir, in("link"))); err != nil {
		t.Fatal(err)
	}
	socket := func(name string) func(*config.Config) { return func(c *config.Config) { c.Admin.Socket = in(name) } }
	path := func(name string) func(*config.Config) { return func(c *config.Config) { c.Store.Path = in(name) } }
	tryReloads(t, cfg, []reloadCase{
		{"a new socket", socket("new"), ""},
		{"its own socket by another path", socket("link/s"), ""},
		{"a socket that was left behind", socket("left"), ""},
		{"a socket in use", socket("taken"), "belongs to another program"},
		{"a file as the socket", socket("a.db"), "isn't a socket"},
		{"a socket without a directory", socket("none/s"), "admin.socket: there is no directory"},
		{"its own store by another path", path("link/a.db"), ""},
		{"another store", path("b.db"), "store.path: names another store"},
		{"another engine", func(c *config.Config) { c.Store.Engine = "etcd" }, "store.engine: names another store"},
	})
	if err := os.Mkdir(store.HeadPath(cfg.Store.Path), 0o700); err != nil {
		t.Fatal(err)
	}
	tryReloads(t, cfg, []reloadCase{{"a head that can't be read", path("a.db"), "a.db.head"}})
}
