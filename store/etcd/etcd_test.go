//go:build full

package etcd_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/store"
	"alsbot/store/etcd"
	"alsbot/store/etcdtest"
	"alsbot/store/storetest"
)

func TestMain(m *testing.M) {
	store.CheckMain()
	os.Exit(m.Run())
}

var prefixes atomic.Int64

// fresh returns a config for an empty prefix.
func fresh(c *etcdtest.Cluster) etcd.Config {
	return etcd.Config{Endpoints: c.Endpoints(), Prefix: fmt.Sprintf("/test%d/", prefixes.Add(1)), Lease: 10 * time.Second}
}

// join returns a replica that stands by.
func join(t testing.TB, cfg etcd.Config) *etcd.Session {
	t.Helper()
	s, err := etcd.Join(t.Context(), cfg, etcd.Replica{Version: "test", Clusters: []string{"10.0.0.10:22"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// open opens the store once the lock is free.
func open(t testing.TB, cfg etcd.Config, opts ...store.Option) (store.Store, *etcd.Session) {
	t.Helper()
	s := join(t, cfg)
	if err := s.Serve(t.Context(), func(r etcd.Replica, err error) { t.Log("waiting for", r, err) }); err != nil {
		t.Fatal(err)
	}
	st, err := s.Open(filepath.Join(t.TempDir(), "mirror"), nil, opts...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	return st, s
}

func put(t testing.TB, s store.Store, bucket, key, value string) {
	t.Helper()
	if err := s.Update(t.Context(), func(tx store.Tx) error { return tx.Put(bucket, key, []byte(value)) }); err != nil {
		t.Fatal(err)
	}
}

func get(t testing.TB, s store.Store, bucket, key string) (value string) {
	t.Helper()
	err := s.View(context.WithoutCancel(t.Context()), func(tx store.Tx) error {
		v, err := tx.Get(bucket, key)
		value = string(v)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func TestConformance(t *testing.T) {
	c := etcdtest.Start(t, 1)
	storetest.Run(t, storetest.Engine{
		Open: func(t *testing.T) store.Store {
			st, _ := open(t, fresh(c))
			return st
		},
		Restore: func(t *testing.T, snapshot []byte) store.Store { // a snapshot is a file of the other engine
			path := filepath.Join(t.TempDir(), "restored.db")
			if err := os.WriteFile(path, snapshot, 0o600); err != nil {
				t.Fatal(err)
			}
			st, err := store.OpenBolt(path, store.Ballast(0))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = st.Close() })
			return st
		},
	})
}
