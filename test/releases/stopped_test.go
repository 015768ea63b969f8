package releases

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/sweep"
)

// earlierSchema is a release whose store today's program migrates, and which has backups with copies.
const earlierSchema = "2026-12-24"

// Commands that only read leave the store of a stopped bot as it was, so the release that wrote it can still start.
func TestReadingLeavesAnEarlierStore(t *testing.T) {
	sweep.Slow(t)
	s := playAsRecorded(t, earlierSchema)
	db := s.path("alsbot.db")
	s.readsLeave("bolt:"+db, func() records { return stored(t, db) })
}

// readsLeave runs every command that reads the store without a bot, and fails the test if one changes a record or the kept head.
func (s *stage) readsLeave(store string, read func() records) {
	s.t.Helper()
	head := func() string {
		content, err := os.ReadFile(s.path("alsbot.db.head"))
		s.check(err)
		return string(content)
	}
	before, headBefore := read(), head()
	commands := [][]string{
		{"snapshot", "copy.db"}, {"backup", "cat", s.copiedBackup(before)}, {"audit", "verify"}, {"audit", "export"}, {"check"}, {"doctor"},
		{"store", "copy", "--from", "bolt:copy.db", "--to", "bolt:second.db"},
	}
	if store == "etcd:" { // a file at store.path would be renamed
		commands = append(commands, []string{"store", "copy", "--from", store, "--to", "bolt:third.db"}, []string{"replicas"})
	}
	for _, args := range commands {
		s.succeeds(args...)
		if !reflect.DeepEqual(read(), before) || head() != headBefore {
			s.t.Fatalf("alsbot %s has changed the store", strings.Join(args, " "))
		}
	}
	for _, file := range []string{"copy.db", "second.db"} {
		if !reflect.DeepEqual(stored(s.t, s.path(file)), before) {
			s.t.Errorf("%s has other records than the store", file)
		}
	}
}

// copiedBackup returns the ID of the newest backup that has a copy on the alsbot host.
func (s *stage) copiedBackup(all records) string {
	s.t.Helper()
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(all["backups"]))) {
		var b struct{ Run, Path string }
		s.check(json.Unmarshal(all["backups"][key], &b))
		if _, err := os.Stat(s.path("copies/" + filepath.Base(b.Path))); b.Path != "" && err == nil {
			return b.Run
		}
	}
	s.t.Fatal("the fixture has no backup with a copy")
	return ""
}
