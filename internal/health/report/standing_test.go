package report_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/records/backupstore"
	"alsbot/store"
)

var (
	locations = config.Locations{"/near", "s3://far"}
	als       = config.Cluster{Name: "c", Backup: config.Backup{Fetch: locations, MaxAge: time.Hour}}
	hosts     = config.Cluster{Name: "c", Kind: config.KindHosts, Hosts: []config.Host{{Name: "web1"}, {Name: "web2"}},
		Backup: config.Backup{Fetch: locations, MaxAge: time.Hour, Sources: []config.Source{{Paths: []string{"/etc"}}}}}
)

// history returns the records of some nights. Each property has long runs, as outages do.
func history(random *rand.Rand, in config.Cluster, nights int, now time.Time) (all []backups.Archive) {
	var is [7]bool
	for night := nights; night > 0; night-- {
		for i, host := range []string{"web1", "web2"} {
			flip := random.IntN(3 * len(is))
			if flip < len(is) {
				is[flip] = !is[flip]
			}
			at := now.AddDate(0, 0, -night).Add(time.Duration(i))
			a := backups.Archive{Run: fmt.Sprint(host, night), Cluster: "c", Node: host, Operation: "export cluster", At: at, Path: "/b",
				Size: int64(night), Verdict: map[bool]string{false: backups.Verified, true: backups.Suspect}[is[0]]}
			if in.IsHosts() {
				a.Operation, a.Source = "backups take", &source.Part{Kind: source.Paths, Paths: []string{"/etc"}}
				a.File, a.Of = "/etc", fmt.Sprint(night)
			}
			for k, place := range locations {
				if is[1+k] {
					a.Copies = append(a.Copies, backups.Copy{Place: place + "/b", Away: map[bool]time.Time{true: at}[is[3] && k == 0]})
				}
			}
			a.Seen, a.SeenAt = map[bool]string{true: backups.Missing}[is[4]], at.Add(time.Hour)
			a.Restored = map[bool]time.Time{true: at.AddDate(0, 0, random.IntN(night))}[is[5] && night%5 == 0]
			a.NotRestored = map[bool]time.Time{true: at.Add(time.Hour)}[is[6] && night%3 == 0]
			all = append(all, a)
		}
	}
	return all
}

// countingTx counts the records of backups that are read.
type countingTx struct {
	store.Tx
	read *int
}

func (c countingTx) Get(bucket, key string) ([]byte, error) {
	if bucket == backupstore.Records.Name {
		*c.read++
	}
	return c.Tx.Get(bucket, key)
}

func (c countingTx) Scan(bucket, prefix, from string, reverse bool, fn func(string, []byte) bool) error {
	return c.Tx.Scan(bucket, prefix, from, reverse, func(key string, value []byte) bool {
		if bucket == backupstore.Records.Name {
			*c.read++
		}
		return fn(key, value)
	})
}

func TestHealthReadsFewRecordsAndMissesNothing(t *testing.T) {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "db"), store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	now := time.Now().UTC().Round(0)
	for seed := range uint64(40) {
		in := []config.Cluster{als, hosts}[seed%2]
		cfg := &config.Config{Clusters: []config.Cluster{in, {Name: "scratch", Scratch: true}}}
		var whole, indexed []byte
		read := 0
		err := st.Update(t.Context(), func(tx store.Tx) error {
			must := func(err error) {
				if err != nil {
					t.Error(err)
				}
			}
			look := func(tx store.Tx) []byte {
				c, err := report.Read(tx, cfg, in, now)
				must(err)
				text, err := json.MarshalIndent(c, "", "")
				must(err)
				return text
			}
			for _, a := range history(rand.New(rand.NewPCG(seed, 1)), in, 300, now) {
				must(backupstore.Add(tx, a))
			}
			whole = look(tx)
			must(backupstore.Index(tx, "c"))
			indexed = look(countingTx{tx, &read})
			return store.ErrClosed // Any error leaves the store empty for the next seed.
		})
		if diff := cmp.Diff(string(whole), string(indexed)); diff != "" || err == nil {
			t.Fatalf("seed %d: the index changes the result:\n%s", seed, diff)
		}
		// ALS lists the exports of 30 days.
		if most := []int{80, 25}[seed%2]; read == 0 || read > most {
			t.Errorf("seed %d: health has read %d of 600 records", seed, read)
		}
	}
}
