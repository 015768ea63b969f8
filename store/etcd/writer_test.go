//go:build full

package etcd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
	"alsbot/store/etcdtest"
)

// faulty is an etcd whose transactions fail as set says.
type faulty struct {
	clientv3.KV
	now atomic.Pointer[fail] // nil for none; the session writes by itself too
}

func (f *faulty) set(how fail) {
	if how == nil {
		f.now.Store(nil)
		return
	}
	f.now.Store(&how)
}

func (f *faulty) Txn(ctx context.Context) clientv3.Txn { return &faultyTxn{f.KV.Txn(ctx), f} }

type faultyTxn struct {
	clientv3.Txn
	f *faulty
}

func (x *faultyTxn) If(c ...clientv3.Cmp) clientv3.Txn  { x.Txn = x.Txn.If(c...); return x }
func (x *faultyTxn) Then(o ...clientv3.Op) clientv3.Txn { x.Txn = x.Txn.Then(o...); return x }
func (x *faultyTxn) Else(o ...clientv3.Op) clientv3.Txn { x.Txn = x.Txn.Else(o...); return x }
func (x *faultyTxn) Commit() (*clientv3.TxnResponse, error) {
	if how := x.f.now.Load(); how != nil {
		return (*how)(x.Txn.Commit)
	}
	return x.Txn.Commit()
}

type (
	commit = func() (*clientv3.TxnResponse, error)
	fail   = func(commit) (*clientv3.TxnResponse, error)
)

var (
	errCut = errors.New("the connection was cut")
	// The request never arrives.
	before fail = func(commit) (*clientv3.TxnResponse, error) { return nil, errCut }
	// The request counts, and its answer is lost.
	after fail = func(c commit) (*clientv3.TxnResponse, error) { _, _ = c(); return nil, errCut }
)

type bed struct {
	*testing.T
	cfg Config
}

func newBed(t *testing.T) bed {
	c := etcdtest.Start(t, 1)
	return bed{t, Config{Endpoints: c.Endpoints(), Prefix: "/alsbot/", Lease: 5 * time.Second}}
}

// open has a new replica take over.
func (b bed) open() (store.Store, *Session, *faulty) {
	b.Helper()
	s, err := Join(b.Context(), b.cfg, Replica{Clusters: []string{"c"}})
	if err != nil {
		b.Fatal(err)
	}
	if err := s.Serve(b.Context(), func(Replica, error) {}); err != nil {
		b.Fatal(err)
	}
	f := &faulty{KV: s.client.KV}
	s.client.KV = f
	st, err := s.Open(filepath.Join(b.TempDir(), "mirror"), nil)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = st.Close() })
	return st, s, f
}

func write(st store.Store, value string, keys int) error {
	return st.Update(context.Background(), func(tx store.Tx) error {
		for i := range keys {
			if err := tx.Put("b", fmt.Sprintf("k%04d", i), []byte(value)); err != nil {
				return err
			}
		}
		return nil
	})
}

// holds returns the only value that the keys have, and how many there are.
func (b bed) holds(st store.Store) string {
	b.Helper()
	seen, n := map[string]bool{}, 0
	err := st.View(context.Background(), func(tx store.Tx) error {
		return tx.Scan("b", "", "", false, func(_ string, v []byte) bool { seen[string(v[:min(len(v), 10)])] = true; n++; return true })
	})
	if err != nil || len(seen) > 1 {
		b.Fatalf("values %v, %v", seen, err)
	}
	for v := range seen {
		return fmt.Sprintf("%d %s", n, v)
	}
	return "nothing"
}

func (b bed) want(st store.Store, want string) {
	b.Helper()
	if got := b.holds(st); got != want {
		b.Errorf("got %s, want %s", got, want)
	}
}

// sizes are transactions that need one request, and many.
var sizes = []int{3, 450}

// TestLostAnswer cuts one answer off: the caller learns what is true.
func TestLostAnswer(t *testing.T) {
	b := newBed(t)
	st, _, etcd := b.open()
	for _, keys := range sizes {
		for name, f := range map[string]fail{"before": before, "after": after} {
			etcd.set(func(c commit) (*clientv3.TxnResponse, error) { etcd.set(nil); return f(c) })
			if err := write(st, name, keys); err != nil {
				t.Error(err)
			}
			b.want(st, fmt.Sprint(keys, " ", name))
		}
	}
}

// TestRefusedNeverCounts cuts all answers off until the caller has given up. A
// replica that takes over later must not find what was refused, whether or not
// etcd had taken it.
func TestRefusedNeverCounts(t *testing.T) {
	all := newBed(t)
	for _, keys := range sizes {
		for name, f := range map[string]fail{"before": before, "after": after} {
			t.Run(fmt.Sprint(keys, " ", name), func(t *testing.T) {
				t.Parallel()
				b := bed{t, all.cfg}
				b.cfg.Prefix = fmt.Sprintf("/%d%s/", keys, name)
				st, s, etcd := b.open()
				if err := write(st, "old", keys); err != nil {
					t.Fatal(err)
				}
				etcd.set(f)
				err := write(st, "refused", keys)
				if !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "unknown") {
					t.Errorf("the error is %v", err)
				}
				b.want(st, fmt.Sprint(keys, " old"))
				if err := write(st, "at once", keys); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "nothing was written") {
					t.Errorf("the next one: %v", err)
				}
				etcd.set(nil)
				for s.outage.Load() != nil { // it ends by itself
					time.Sleep(10 * time.Millisecond)
				}
				if err := errors.Join(st.Ready(), st.Close()); err != nil {
					t.Error(err)
				}
				st, _, _ = b.open()
				b.want(st, fmt.Sprint(keys, " old"))
				if err := st.Close(); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

// TestLateRequest has a request arrive after its caller has given up and others
// have written.
func TestLateRequest(t *testing.T) {
	b := newBed(t)
	st, _, etcd := b.open()
	var late []commit
	etcd.set(func(c commit) (*clientv3.TxnResponse, error) { late = append(late, c); return nil, errCut })
	if err := write(st, "late", 3); err == nil {
		t.Error("no error")
	}
	etcd.set(nil)
	for write(st, "new", 3) != nil {
		time.Sleep(10 * time.Millisecond)
	}
	for _, c := range late {
		if resp, err := c(); err == nil && resp.Succeeded {
			t.Error("a late request counts")
		}
	}
	if err := st.Close(); err != nil {
		t.Error(err)
	}
	st, _, _ = b.open()
	b.want(st, "3 new")
}

// TestDeathInLargeTransaction ends the process after each request of a large
// transaction. Whoever takes over finds all of it or nothing.
func TestDeathInLargeTransaction(t *testing.T) {
	b := newBed(t)
	big := strings.Repeat("x", 8<<10) // the journal has four pieces
	for step, done := 0, false; !done; step++ {
		st, s, etcd := b.open()
		before := fmt.Sprint("before", step)
		if err := write(st, before, 450); err != nil {
			t.Fatal(err)
		}
		requests := 0
		etcd.set(func(c commit) (*clientv3.TxnResponse, error) {
			if requests++; requests > step {
				s.Lose(errCut) // nothing is written from here on, as after a death
				return nil, errCut
			}
			return c()
		})
		err := write(st, "after"+big, 450)
		done = requests <= step
		etcd.set(nil)
		_ = st.Close()
		st, s, _ = b.open()
		want := "450 " + before
		if err == nil {
			want = "450 afterxxxxx"
		}
		b.want(st, want)
		if resp, err := s.client.Get(t.Context(), "/alsbot/"+keyJournal, clientv3.WithPrefix(), clientv3.WithCountOnly()); err != nil || resp.Count > 0 {
			t.Errorf("left of the journal after step %d: %v, %v", step, resp, err)
		}
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestFullEtcd(t *testing.T) {
	b := newBed(t)
	st, _, etcd := b.open()
	etcd.set(func(commit) (*clientv3.TxnResponse, error) { return nil, rpctypes.ErrNoSpace })
	err := write(st, "v", 1)
	if !errors.Is(err, store.ErrFull) || !strings.Contains(err.Error(), "nothing was written") || !strings.Contains(err.Error(), "alarm disarm") {
		t.Errorf("the error is %v", err)
	}
}
