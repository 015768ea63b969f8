//go:build full

package bench_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"alsbot/store"
)

// durableWrites measures 64 writers, beside bare transactions of 64 writes.
func durableWrites(b *testing.B, f *figures) {
	const writers, total = 64, 64 * 200
	st, err := store.OpenBolt(filepath.Join(b.TempDir(), "a.db"), store.Ordered("runs"))
	must(b, err)
	defer func() { must(b, st.Close()) }()
	db, err := bolt.Open(filepath.Join(b.TempDir(), "bare.db"), 0o600, &bolt.Options{InitialMmapSize: 1 << 30})
	must(b, err)
	defer func() { must(b, db.Close()) }()
	value := make([]byte, 600)
	var seq atomic.Int64
	key := func() string { return fmt.Sprintf("%012d", seq.Add(1)) }
	sql := sqlite(b)
	for range rounds() {
		began := time.Now()
		var left atomic.Int64
		left.Store(total)
		var wg sync.WaitGroup
		for range writers {
			wg.Go(func() {
				for left.Add(-1) >= 0 {
					if err := st.Update(b.Context(), func(tx store.Tx) error { return tx.Put("runs", key(), value) }); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
		wg.Wait()
		beside := f.add("durable writes, 64 writers", perSecond, total/time.Since(began).Seconds())
		began = time.Now()
		for range total / writers {
			must(b, db.Update(func(tx *bolt.Tx) error {
				bucket, err := tx.CreateBucketIfNotExists([]byte("runs"))
				for i := 0; i < writers && err == nil; i++ {
					err = bucket.Put([]byte(key()), value)
				}
				return err
			}))
		}
		beside("baseline", total/time.Since(began).Seconds(), goal{least: 0.6})
		beside("SQLite WAL, one writer", 1/sql(2000, "INSERT INTO runs(run) VALUES (zeroblob(600));"), goal{})
	}
}

// sqlite makes a database, and returns a function that times a statement as the mean of n.
func sqlite(b *testing.B) func(n int, statement string) float64 {
	path := filepath.Join(b.TempDir(), "sqlite.db")
	sql := func(n int, statement string) float64 {
		cmd := exec.Command("sqlite3", "-bail", path)
		cmd.Stdin = strings.NewReader("PRAGMA synchronous=FULL;\n" + strings.Repeat(statement+"\n", n))
		return timeOf(b, cmd) / float64(n)
	}
	sql(1, "PRAGMA journal_mode=WAL; CREATE TABLE runs(id INTEGER PRIMARY KEY, run);")
	return sql
}
