// Baseline is the least that a server can do for a slash command: it checks the signature, commits one row with all
// that are queued, and answers. With "rows" it writes as many rows as alsbot does.
//
//	baseline row|rows ADDRESS FILE SECRET
package main

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
)

func main() {
	kind, addr, path, secret := os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	db, err := bolt.Open(path, 0o600, &bolt.Options{FreelistType: bolt.FreelistMapType, InitialMmapSize: 1 << 30, NoStatistics: true})
	if err != nil {
		log.Fatal(err)
	}
	commit := newGroup(db, map[string]int{"row": 1, "rows": 5}[kind]).put
	http.HandleFunc("GET /readyz", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("POST /slack/commands", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		mac := hmac.New(sha256.New, []byte(secret))
		_, _ = fmt.Fprintf(mac, "v0:%s:%s", r.Header.Get("X-Slack-Request-Timestamp"), body)
		sum := mac.Sum(nil)
		got, err := hex.DecodeString(strings.TrimPrefix(r.Header.Get("X-Slack-Signature"), "v0="))
		if err != nil || !hmac.Equal(got, sum) {
			http.Error(w, "not signed", http.StatusUnauthorized)
			return
		}
		if err := commit(sum[:10], body); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_, _ = io.WriteString(w, `{"text":"taken"}`)
	})
	log.Fatal(http.ListenAndServe(addr, nil))
}

// putRows writes the first n of a command's rows: the run, two indexes, the mark that it is open, an audit entry.
func putRows(tx *bolt.Tx, n int, key, value []byte) error {
	now := []byte(time.Now().UTC().Format("20060102T150405.000000000Z"))
	for _, row := range []struct {
		bucket     string
		key, value []byte
	}{
		{"runs", key, value}, {"time", now, key}, {"cluster", append([]byte("prod/"), now...), key}, {"active", key, []byte("planned")},
		{"audit", now, value},
	}[:n] {
		b, err := tx.CreateBucketIfNotExists([]byte(row.bucket))
		if err == nil {
			err = b.Put(row.key, row.value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// group is the smallest server that commits everything queued together.
type group struct {
	db    *bolt.DB
	mu    sync.Mutex
	queue []*write
	wake  chan struct{}
}

type write struct {
	key, value []byte
	done       chan error
}

func newGroup(db *bolt.DB, rows int) *group {
	g := &group{db: db, wake: make(chan struct{}, 1)}
	go func() {
		for range g.wake {
			g.mu.Lock()
			all := g.queue
			g.queue = nil
			g.mu.Unlock()
			if len(all) == 0 {
				continue
			}
			err := g.db.Update(func(tx *bolt.Tx) error {
				for _, w := range all {
					if err := putRows(tx, rows, w.key, w.value); err != nil {
						return err
					}
				}
				return nil
			})
			for _, w := range all {
				w.done <- err
			}
		}
	}()
	return g
}

func (g *group) put(key, value []byte) error {
	w := &write{key, value, make(chan error, 1)}
	g.mu.Lock()
	g.queue = append(g.queue, w)
	g.mu.Unlock()
	select {
	case g.wake <- struct{}{}:
	default:
	}
	return <-w.done
}
