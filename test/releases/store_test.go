package releases

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// kept are the buckets of which no release loses a record.
var kept = []string{"runs", "approvals", "schedules", "slots", "backups", "audit", "installation"}

// rewritten are the buckets that a migration may change or drop. A kept one comes here only together with a test of its migration.
var rewritten = []string{"\x00store", "freezes", "runs.interrupted", "runs.rolls", "runs.changed", "runs.unfinished", "looks",
	"looks.hosts", "machines", "machines.failed_checks"}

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

// The newest program opens the store of every release, and loses no value of it.
func TestStoreOpensWhole(t *testing.T) {
	all := []string{oldest}
	if sweep.Full(t) { // A lost record is too grave for a sample.
		all = allReleases(t)
	}
	for _, release := range all {
		t.Run(release, func(t *testing.T) {
			takePlace(t)
			age := unpack(t, filepath.Join(release, "store.tgz"))
			s := set(t, release)
			s.succeeds("audit", "verify")
			db := s.path("alsbot.db")
			rejuvenate(t, db, age)
			before := stored(t, db)
			for _, bucket := range kept {
				if len(before[bucket]) == 0 {
					t.Errorf("the fixture has nothing in %s", bucket)
				}
			}
			for _, lost := range before.losses(s.migrated(db)) {
				if !slices.Contains(rewritten, lost.bucket) {
					t.Errorf("after the migrations, %s", lost)
				}
			}
			s.editConfig("daily: 1", "daily: 0") // retention then removes no backup
			s.start()
			s.compareRuns(before["runs"])
			s.compareBackups(before["backups"])
			s.kill()
			after := stored(t, db)
			if before.schema() != after.schema() && !reflect.DeepEqual(stored(t, db+".schema-"+before.schema()), before) {
				t.Error("the copy from before the migration is another store")
			}
			for _, lost := range before.losses(after) {
				if slices.Contains(kept, lost.bucket) && !before.mayChange(lost) {
					t.Errorf("after the bot has run, %s", lost)
				}
			}
		})
	}
}

// migrated returns the records of a copy of the store after today's migrations, and nothing else, have worked on it.
func (s *stage) migrated(db string) records {
	file := filepath.Join(s.t.TempDir(), "copy.db")
	s.check(os.WriteFile(file, []byte(text(s.t, db)), 0o600))
	st, err := store.OpenBolt(file, store.Ballast(0), store.Migrations(runs.Migrations()...))
	s.check(err)
	s.check(st.Close())
	return stored(s.t, file)
}

// mayChange reports whether a value may be another one after the bot has run: open runs go on, and so do schedules.
func (r records) mayChange(l loss) bool {
	switch {
	case l.field == "": // the record is gone
	case slices.Contains(rewritten, l.bucket):
		return true
	// Before 1.0.0, a plan had notes for its verdict. An ended run has that verdict, and loses the notes when it is next written.
	case l.bucket == "runs" && strings.HasPrefix(l.field, ".plan.hints."):
		return true
	case l.bucket == "runs", l.bucket == "approvals":
		var run record
		return json.Unmarshal(r["runs"][l.key], &run) == nil && !run.ended()
	case l.bucket == "schedules":
		return slices.Contains([]string{".last", ".run", ".good"}, l.field)
	}
	return false
}

// compareRuns holds what the bot says of ended runs against their old records.
func (s *stage) compareRuns(old map[string][]byte) {
	type step struct {
		ID   string
		Step struct {
			Name, Node string
			Argv       []string
		}
		Exit *int
		Size int64
	}
	type run struct {
		ID, Text, Effect, State, Trouble string
		Request                          struct{ Group string }
		By                               struct{ Source, ID, Handle string }
		Asked, Queued, Started, Ended    time.Time
		Steps                            []step
		Verdict                          struct {
			Summary, Report string
			Table           [][]string
			Concern         bool
		}
	}
	for id, raw := range old {
		var was, is run
		s.check(json.Unmarshal(raw, &was))
		if !(record{State: was.State}).ended() {
			continue
		}
		for i := range was.Steps {
			was.Steps[i].Step.Argv = s.unpacked(raw, was.Steps[i].Step.Argv)
		}
		status, answer, err := s.request("GET", "/runs/"+id, "")
		s.check(err)
		err = json.Unmarshal(answer, &is)
		for i := range min(len(was.Steps), len(is.Steps)) {
			resolveScripts(was.Steps[i].Step.Argv, is.Steps[i].Step.Argv)
		}
		if status != 200 || err != nil || !reflect.DeepEqual(was, is) {
			s.t.Errorf("run %s was\n%+v, and is now (%d, %v)\n%+v", id, was, status, err, is)
		}
		_, output, err := s.request("GET", "/runs/"+id+"/output", "")
		s.check(err)
		var steps []printedStep
		for _, step := range was.Steps {
			steps = append(steps, printedStep{step.Step.Name, step.Step.Node, step.Exit, step.Size})
			printed, err := os.ReadFile(s.path("alsbot.db.output/" + step.ID))
			parts := []string{string(printed)}
			if was.Request.Group != "" { // In the output of a read on a group, each line begins with its cluster.
				parts = slices.Collect(strings.Lines(string(printed)))
			}
			if err == nil && slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(string(output), part) }) {
				s.t.Errorf("run %s has lost output of %s", id, step.ID)
			}
		}
		if strings.HasPrefix(was.Text, "export ") { // one kind is enough, as each takes a process
			s.compareSteps(id, steps)
		}
	}
}

// unpacked returns the words of a stored command. In a run with long commands, each is a list of indexes into the run's argv_words.
func (s *stage) unpacked(run []byte, argv []string) (words []string) {
	var shared struct {
		Words []string `json:"argv_words"`
	}
	s.check(json.Unmarshal(run, &shared))
	if shared.Words == nil {
		return argv
	}
	for index := range strings.FieldsSeq(strings.Join(argv, " ")) {
		i, err := strconv.Atoi(index)
		s.check(err)
		words = append(words, shared.Words[i])
	}
	return words
}

// resolveScripts replaces each reference in a stored command by the served text that has its hash. Schema 6 stores long scripts that way.
func resolveScripts(stored, served []string) {
	for i := range min(len(stored), len(served)) {
		if hash, isReference := strings.CutPrefix(stored[i], "\x00sha256:"); isReference {
			stored[i] = "the script " + hash // This also differs from a reference that the bot has left unresolved.
			if hash == fmt.Sprintf("%x", sha256.Sum256([]byte(served[i]))) {
				stored[i] = served[i]
			}
		}
	}
}

// printedStep is a step as `output --json` prints it.
type printedStep struct {
	Step, Node string
	Exit       *int
	Bytes      int64
}

func (s *stage) compareSteps(id string, want []printedStep) {
	var got []printedStep
	out, _ := s.cli("output", id, "--json")
	if err := json.Unmarshal([]byte(out), &got); err != nil || !reflect.DeepEqual(got, want) {
		s.t.Errorf("output %s --json has other steps than the record (%v): %s", id, err, out)
	}
}

// compareBackups holds what the bot reads of each backup against its old record.
func (s *stage) compareBackups(old map[string][]byte) {
	for key, raw := range old {
		var b struct{ Run, Fetched string }
		s.check(json.Unmarshal(raw, &b))
		_, answer, err := s.request("GET", "/backups/"+b.Run, "")
		s.check(err)
		for _, lost := range (records{"backups": {key: raw}}).losses(records{"backups": {key: answer}}) {
			switch {
			case lost.field == ".members": // lists of backups leave it out
			case lost.field == ".fetched" && strings.Contains(string(answer), b.Fetched): // the first release's one copy is read as a list
			default:
				s.t.Errorf("as the bot reads it, %s", lost)
			}
		}
	}
}
