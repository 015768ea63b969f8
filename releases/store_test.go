package releases

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
)

// kept are the buckets of which no release loses a record.
var kept = []string{"runs", "approvals", "schedules", "slots", "backups", "audit", "installation"}

// records are the values of a store, by bucket and key.
type records map[string]map[string][]byte

func (r records) put(bucket, key string, value []byte) {
	if r[bucket] == nil {
		r[bucket] = map[string][]byte{}
	}
	r[bucket][key] = append([]byte{}, value...)
}

func (r records) schema() string { return string(r["\x00store"]["schema"]) }

// stored returns the records of a store that no bot has open.
func stored(t *testing.T, file string) records {
	t.Helper()
	db, err := bolt.Open(file, 0o600, &bolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	all := records{}
	err = db.View(func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			return b.ForEach(func(k, v []byte) error { all.put(string(name), string(k), v); return nil })
		})
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return all
}

// The newest program opens the store of every release, and loses nothing of it.
func TestStoreOpensWhole(t *testing.T) {
	for _, release := range releases(t) {
		t.Run(release, func(t *testing.T) {
			takePlace(t)
			age := unpack(t, filepath.Join(release, "store.tgz"))
			s := set(t, release)
			if out, err := s.command("audit", "verify", "--config", s.Config).CombinedOutput(); err != nil {
				t.Errorf("alsbot audit verify: %v\n%s", err, out)
			}
			db := s.path("alsbot.db")
			rejuvenate(t, db, age)
			before := stored(t, db)
			s.start()
			s.compareRuns(before["runs"])
			s.kill()
			after := stored(t, db)
			const meta, schema = "\x00store", "schema"
			if was := string(before[meta][schema]); was != string(after[meta][schema]) {
				if copies := stored(t, db+".schema-"+was); !reflect.DeepEqual(copies, before) {
					t.Error("the copy from before the migration is another store")
				}
			}
			for _, bucket := range kept {
				if len(before[bucket]) == 0 {
					t.Errorf("the fixture has nothing in %s", bucket)
				}
				for key := range before[bucket] {
					if after[bucket][key] == nil {
						t.Errorf("%s has lost %s", bucket, key)
					}
				}
			}
		})
	}
}

// compareRuns holds what the bot says of ended runs against their old records.
func (s *stage) compareRuns(records map[string][]byte) {
	type step struct {
		ID   string
		Step struct {
			Node string
			Argv []string
		}
		Exit *int
	}
	type run struct {
		ID, Text, State string
		By              struct{ Source, ID string }
		Asked, Ended    time.Time
		Steps           []step
	}
	for id, raw := range records {
		var was, is run
		s.check(json.Unmarshal(raw, &was))
		if !(record{State: was.State}).ended() {
			continue
		}
		status, answer, err := s.request("GET", "/runs/"+id, "")
		s.check(err)
		if err := json.Unmarshal(answer, &is); status != 200 || err != nil || !reflect.DeepEqual(was, is) {
			s.t.Errorf("run %s was\n%+v, and is now (%d, %v)\n%+v", id, was, status, err, is)
		}
		_, output, err := s.request("GET", "/runs/"+id+"/output", "")
		s.check(err)
		for _, step := range was.Steps {
			printed, err := os.ReadFile(s.path("alsbot.db.output/" + step.ID))
			if err == nil && !strings.Contains(string(output), string(printed)) {
				s.t.Errorf("run %s has lost output of %s", id, step.ID)
			}
		}
	}
}
