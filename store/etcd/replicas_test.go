//go:build full

package etcd_test

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
	"alsbot/store/etcd"
	"alsbot/store/etcdtest"
)

func TestTakeover(t *testing.T) {
	c := etcdtest.Start(t, 1)
	cfg := fresh(c)
	first, one := open(t, cfg)
	put(t, first, "b", "k", "v")
	if err := first.WriteBlob(t.Context(), "out", 0, []byte("output")); err != nil {
		t.Fatal(err)
	}

	two := join(t, cfg)
	standing, took := make(chan string, 10), make(chan error, 1)
	go func() {
		took <- two.Serve(t.Context(), func(r etcd.Replica, err error) { standing <- r.ID })
	}()
	holder := <-standing
	all, err := etcd.Replicas(t.Context(), cfg)
	if err != nil || len(all) != 2 || all[0].Serves == all[1].Serves || all[0].Serves != (all[0].ID == holder) {
		t.Errorf("replicas %v, and %s serves, %v", all, holder, err)
	}
	if err := first.Close(); err != nil { // gives the lock back
		t.Fatal(err)
	}
	if err := <-took; err != nil {
		t.Fatal(err)
	}
	second, err := two.Open(filepath.Join(t.TempDir(), "mirror"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := get(t, second, "b", "k"); got != "v" {
		t.Errorf("the record is %q", got)
	}
	if n, err := second.BlobSize(t.Context(), "out"); n != 6 || err != nil {
		t.Errorf("the output has %d bytes, %v", n, err)
	}
	if one.Why() != nil || second.Close() != nil {
		t.Error(one.Why())
	}
	if all, err := etcd.Replicas(t.Context(), cfg); err != nil || len(all) != 0 {
		t.Errorf("replicas %v after all have left, %v", all, err)
	}
}

// In a rolling upgrade, a program that would change the store's schema doesn't serve while one
// is there that couldn't use the store afterwards, unless that one doesn't serve either.
func TestSchemaWaitsForOldReplicas(t *testing.T) {
	cfg := fresh(etcdtest.Start(t, 1))
	cfg.Lease = 3 * time.Second
	step := func(store.Tx) error { return nil }
	first, _ := open(t, cfg, store.Migrations(step))
	program := func(schema int) *etcd.Session {
		s, err := etcd.Join(t.Context(), cfg, etcd.Replica{Schema: schema, Clusters: []string{"10.0.0.10:22"}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return s
	}
	served := func(s *etcd.Session) <-chan error {
		took := make(chan error, 1)
		go func() { took <- s.Serve(t.Context(), func(etcd.Replica, error) {}) }()
		return took
	}
	older, newer := program(1), program(2)
	next := served(newer)
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-next:
		t.Fatalf("the newer one serves while the older one is there: %v", err)
	case err := <-served(older):
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := older.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-next; err != nil {
		t.Fatal(err)
	}

	program(1) // and never serves
	last := program(2)
	if err := newer.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-served(last); err != nil {
		t.Fatal(err)
	}
}

// TestPaused lets a lease end while its holder can't notice, as a process that
// stands still can't. Another replica takes over; then the first goes on.
func TestPaused(t *testing.T) {
	c := etcdtest.Start(t, 1)
	cfg := fresh(c)
	cfg.Lease = 2 * time.Second
	st, one := open(t, cfg)
	put(t, st, "b", "k", "old")
	one.Pause()
	next, _ := open(t, cfg)
	put(t, next, "b", "k", "new")
	one.Resume()

	fn := func(store.Tx) error { t.Error("called"); return nil }
	if err := st.View(t.Context(), fn); !errors.Is(err, store.ErrLost) {
		t.Errorf("reading after the pause: %v", err)
	}
	if err := st.Update(t.Context(), fn); !errors.Is(err, store.ErrLost) {
		t.Errorf("writing after the pause: %v", err)
	}
	if err := st.WriteBlob(t.Context(), "out", 0, []byte("x")); !errors.Is(err, store.ErrLost) {
		t.Errorf("writing output after the pause: %v", err)
	}
	<-one.Lost()
	if got := get(t, next, "b", "k"); got != "new" {
		t.Errorf("the record is %q", got)
	}
}

// TestQuorumLost stops two of three members for longer than a lease. Nothing is
// lost, nothing is written, and the same replica goes on.
func TestQuorumLost(t *testing.T) {
	c := etcdtest.Start(t, 3)
	cfg := fresh(c)
	cfg.Lease = 2 * time.Second
	st, one := open(t, cfg)
	put(t, st, "b", "k", "old")
	for _, m := range c.Members[1:] {
		m.Signal(syscall.SIGSTOP)
	}
	update := func() error {
		return st.Update(context.Background(), func(tx store.Tx) error { return tx.Put("b", "k", []byte("refused")) })
	}
	want := []string{"old"}
	for st.Ready() == nil {
		err := update()
		if !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("writing without a quorum: %v", err)
		}
		if errors.Is(err, etcd.ErrUnsure) {
			want = []string{"old", "refused"} // if the lease ends before it can be taken back
		}
	}
	for one.Current() == nil { // until the lease may have ended
		time.Sleep(50 * time.Millisecond)
	}
	if err := st.View(t.Context(), func(store.Tx) error { return nil }); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("reading when another replica may serve: %v", err)
	}
	for _, m := range c.Members[1:] {
		m.Signal(syscall.SIGCONT)
	}
	for st.Ready() != nil && one.Why() == nil {
		time.Sleep(50 * time.Millisecond)
	}
	if one.Why() != nil { // etcd may have ended the lease; then the next start reads what is true
		t.Log(one.Why())
		_ = st.Close()
		st, _ = open(t, cfg)
	} else {
		want = want[:1]
	}
	if got := get(t, st, "b", "k"); !slices.Contains(want, got) {
		t.Errorf("the record is %q", got)
	}
	put(t, st, "b", "k", "new")
}

func TestForeignRecords(t *testing.T) {
	c := etcdtest.Start(t, 1)
	cfg := fresh(c)
	open(t, cfg)
	_, err := etcd.Join(t.Context(), cfg, etcd.Replica{Clusters: []string{"10.9.9.9:22"}})
	if !errors.Is(err, etcd.ErrForeign) {
		t.Errorf("joining the replicas of another alsbot: %v", err)
	}
}

func TestOutputIsReadWhileAMemberIsFrozen(t *testing.T) {
	c := etcdtest.Start(t, 3)
	cfg := fresh(c)
	cfg.Lease = time.Minute
	st, _ := open(t, cfg)
	if err := st.WriteBlob(t.Context(), "run-1", 0, []byte("output")); err != nil {
		t.Fatal(err)
	}
	follower := slices.IndexFunc(c.Members, func(m *etcdtest.Member) bool { return !leads(t, m.URL) })
	c.Members[follower].Signal(syscall.SIGSTOP)
	defer c.Members[follower].Signal(syscall.SIGCONT)
	for range c.Members { // One of these reads goes to the frozen member first.
		if _, err := st.ReadBlob(t.Context(), "run-1", 0, make([]byte, len("output"))); err != nil {
			t.Fatal(err)
		}
	}
}

// leads reports whether the member at a URL is etcd's leader.
func leads(t *testing.T, url string) bool {
	t.Helper()
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{url}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	status, err := client.Status(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	return status.Leader == status.Header.MemberId
}
