//go:build full

package app

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
	"alsbot/store/etcdtest"
)

func TestReloadChecksEtcd(t *testing.T) {
	server, other := etcdtest.Start(t, 1), etcdtest.Start(t, 1)
	cfg, dir := runningConfig(t)
	cfg.Store.Engine, cfg.Store.Etcd = "etcd", config.Etcd{Endpoints: server.Endpoints(), Prefix: "/a/", Lease: time.Minute}
	prefix := func(c *config.Config) { c.Store.Etcd.Prefix = "/b/" }
	tryReloads(t, cfg, []reloadCase{{"another prefix before it has joined", prefix, ""}})

	session, err := lockIdleEtcd(cfg)
	if err != nil {
		t.Fatal(err)
	}
	st, err := (&replica{session: session}).open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	held, err := store.Lock(filepath.Join(dir, "held.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(st.Close(), held.Close()) })
	if err := st.Update(t.Context(), func(tx store.Tx) error { return runs.SetCore(tx, "prod", []string{"one:22"}) }); err != nil {
		t.Fatal(err)
	}
	tryReloads(t, cfg, []reloadCase{
		{"no change", func(*config.Config) {}, ""},
		{"more endpoints", func(c *config.Config) { c.Store.Etcd.Endpoints = append(server.Endpoints(), server.Endpoints()...) }, ""},
		{"another place for its copy", func(c *config.Config) { c.Store.Path = filepath.Join(dir, "b.db") }, ""},
		{"a directory for output", func(c *config.Config) { c.Store.Output.URL = filepath.Join(dir, "new") }, ""},
		{"another prefix", prefix, "store.etcd.prefix: names another store"},
		{"another etcd", func(c *config.Config) { c.Store.Etcd.Endpoints = other.Endpoints() }, "store.etcd.endpoints: names another store"},
		{"a missing CA", func(c *config.Config) { c.Store.Etcd.CAFile = filepath.Join(dir, "ca.pem") }, "reading the certificates for etcd"},
		{"the files of another replica", func(c *config.Config) { c.Store.Path = filepath.Join(dir, "held.db") }, "stop that one first"},
		{"no place for output", func(c *config.Config) { c.Store.Output.URL = filepath.Join(dir, "a", "b") }, "store.output.url: there is no"},
		{"only other clusters", func(c *config.Config) { c.Clusters = []config.Cluster{{Name: "x", Core: "two:22"}} }, "another alsbot keeps"},
		{"a name passes to another cluster", func(c *config.Config) {
			c.Clusters = []config.Cluster{{Name: "old", Core: "one:22"}, {Name: "prod", Core: "two:22"}}
		}, "set `formerly: prod` below `name: old`"},
	})
}
