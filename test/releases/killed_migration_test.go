//go:build full

package releases

import (
	"errors"
	"os/exec"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/store/crashpoint"
)

// A bot that is killed in its migration leaves the earlier store or the migrated one, and both give the same health.
func TestAKilledMigrationLosesNothing(t *testing.T) {
	sweep.Nightly(t)
	crashing := filepath.Join(t.TempDir(), "alsbot")
	build := exec.CommandContext(t.Context(), "go", "build", "-tags", "faults", "-ldflags=-s -w", "-o", crashing, "alsbot/cmd/alsbot")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building alsbot with its crash points: %v\n%s", err, out)
	}
	serveUntil := func(s *stage, point string) {
		s.program = crashing
		serve := s.command("serve", "--config", s.Config)
		serve.Env = append(serve.Env, "ALSBOT_CRASH="+point)
		if out, err := serve.CombinedOutput(); err == nil || !strings.Contains(err.Error(), "killed") {
			s.t.Fatalf("the bot wasn't killed: %v\n%s", err, out)
		}
		s.program = program
	}
	t.Run("a started run/file", func(t *testing.T) {
		s := play(t, lastWithOwnTexts)
		started := s.startedRun()
		serveUntil(s, crashpoint.BeforeCommit)
		serveUntil(s, crashpoint.AfterCommit)
		s.start()
		s.endsWithItsScripts(started)
	})
	t.Run("a started run/etcd", func(t *testing.T) {
		s := play(t, lastWithOwnTexts)
		started := s.startedRun()
		inEtcd := s.useEtcd()
		s.succeeds("store", "copy", "--from", "bolt:"+s.path("alsbot.db"), "--to", "etcd:")
		serveUntil(s, crashpoint.BeforeCommit)
		serveUntil(s, crashpoint.AfterCommit)
		s.start()
		s.endsWithItsScripts(started)
		s.sharesScripts(inEtcd(), started)
	})
	for _, release := range sweep.Sample(t, oneRelease, beforeReadings) {
		t.Run(release+"/file", func(t *testing.T) {
			s := play(t, release)
			before := stored(t, s.path("alsbot.db"))
			serveUntil(s, crashpoint.BeforeCommit)
			if !reflect.DeepEqual(stored(t, s.path("alsbot.db")), before) {
				t.Error("the killed migration has changed the store")
			}
			s.hasRecordedHealth(release, s.path("alsbot.db"))
		})
		for _, point := range []string{crashpoint.BeforeCommit, crashpoint.AfterCommit} {
			t.Run(release+"/etcd/"+point, func(t *testing.T) {
				s := play(t, release)
				want := stored(t, s.path("alsbot.db")).schema()
				if point == crashpoint.AfterCommit {
					want = strconv.Itoa(len(runs.Migrations()))
				}
				inEtcd := s.useEtcd()
				s.succeeds("store", "copy", "--from", "bolt:"+s.path("alsbot.db"), "--to", "etcd:")
				serveUntil(s, point)
				left := inEtcd()
				if left.schema() != want {
					t.Errorf("etcd has schema %s, want %s", left.schema(), want)
				}
				s.hasRecordedHealth(release, s.fileOf(left))
			})
		}
	}
}

// fileOf returns a new store with some records.
func (s *stage) fileOf(all records) string {
	file := filepath.Join(s.t.TempDir(), "alsbot.db")
	db, err := bolt.Open(file, 0o600, nil)
	s.check(err)
	s.check(errors.Join(db.Update(func(tx *bolt.Tx) error {
		for name, values := range all {
			bucket, err := tx.CreateBucket([]byte(name))
			s.check(err)
			for key, value := range values {
				s.check(bucket.Put([]byte(key), value))
			}
		}
		return nil
	}), db.Close()))
	return file
}
