package smallteam

import (
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/sim/postgres"
	"alsbot/sim/scene"
)

const backupDir = "/var/backups/alsbot"

type databases = map[string]*postgres.Database

// hasDatabases checks all databases of a host, and that no run has left a temporary directory there.
func (m team) hasDatabases(host string, want databases) {
	m.t.Helper()
	got, err := m.Web.Databases(host)
	m.must(err)
	if !reflect.DeepEqual(got, want) {
		gotText, _ := json.Marshal(got)
		wantText, _ := json.Marshal(want)
		m.t.Fatalf("%s has\n%s\nand should have\n%s", host, gotText, wantText)
	}
	for _, dir := range []string{backupDir, "/var/lib/postgresql", "/var/tmp"} {
		if left := m.files(m.Web.Path(host, dir), ".alsbot-*"); len(left) > 0 {
			m.t.Errorf("%s still has %q", host, left)
		}
	}
}

// contents returns the contents of some files, sorted.
func (m team) contents(files ...string) (all []string) {
	m.t.Helper()
	for _, file := range files {
		content, err := os.ReadFile(file)
		m.must(err)
		if strings.HasSuffix(file, backups.SealedSuffix) {
			content, err = scene.Decrypt(content)
			m.must(err)
		}
		all = append(all, string(content))
	}
	slices.Sort(all)
	return all
}

func TestLostRowsComeBackFromTheNightlyBackup(t *testing.T) {
	play(t, func(m team) {
		whole := &postgres.Database{Owner: "shop", Tables: shop}
		damaged := &postgres.Database{Owner: "shop", Tables: postgres.Tables{"customers": {"Ada", "O'Brien", "Zoe"}, "orders": nil}}
		other := &postgres.Database{Owner: "legacy", Tables: legacy}

		// Each host has a backup of /etc. db1 also has those of its roles, and of shop, legacy and postgres.
		m.SleepUntil(at(sunday, 8))
		m.lastOf("backup", runs.Succeeded)
		var originals []string
		for _, host := range hosts {
			originals = append(originals, m.files(m.Web.Path(host, backupDir), host+"-*")...)
		}
		copies := m.contents(m.files(m.nas, "alsbot-backup-*")...)
		hasNoCopy := func(content string) bool { return !slices.Contains(copies, content) }
		if len(originals) != 7 || slices.ContainsFunc(m.contents(originals...), hasNoCopy) {
			m.t.Fatalf("the hosts have %q, and the file server has %q", originals, m.files(m.nas, "*"))
		}

		// The rehearsal has started a server for each backup of PostgreSQL, and has left the live server alone.
		m.lastOf("rehearsal", runs.Succeeded)
		if started, err := m.Web.Did("pg_ctl"); len(started) != 4 {
			m.t.Errorf("the rehearsal has started %d servers: %v", len(started), err)
		}
		m.hasDatabases("db1", databases{"shop": whole, "legacy": other})

		m.must(m.Web.SetDatabase("db1", "shop", damaged.Tables))
		beside := "shop_beside_alsbot_" + m.do("restore latest --of shop --beside", runs.Succeeded).ID
		m.hasDatabases("db1", databases{"shop": damaged, "legacy": other, beside: {Owner: "postgres", Tables: shop, OnlySuperusers: true}})
		m.must(m.Web.DropDatabase("db1", beside))

		restore := m.do("restore latest --of shop", runs.Succeeded)
		m.hasDatabases("db1", databases{"shop": whole, "legacy": other, "shop_before_alsbot_" + restore.ID: damaged})

		undo := m.do("restore latest --of shop --undo "+restore.ID, runs.Succeeded)
		m.hasDatabases("db1", databases{"shop": damaged, "legacy": other, "shop_before_alsbot_" + undo.ID: whole})
	})
}

func TestTheCopiesOutlastTheirHost(t *testing.T) {
	play(t, func(m team) {
		m.must(os.WriteFile(m.Web.Path("db1", "/etc/hostname"), []byte("db1"), 0o644))
		m.do("backup --node db1", runs.Succeeded)
		m.SleepUntil(at(saturday, 10))
		m.Web.SetDown("db1", true)

		// The database can get its owner only if the restore has created that role on the new server.
		m.must(m.Web.InstallPostgreSQL("web2"))
		m.do("restore latest --of shop --node web2", runs.Succeeded)
		m.hasDatabases("web2", databases{"shop": {Owner: "shop", Tables: shop}})

		// An archive has the paths that the host's files have on the real machine.
		unpacked := m.Web.Path("web2", backupDir+"/restored-"+m.do("restore latest --of /etc --node web2", runs.Succeeded).ID)
		if name := m.contents(unpacked + m.Web.Path("db1", "/etc/hostname"))[0]; name != "db1" {
			m.t.Errorf("the restored /etc/hostname has %q", name)
		}
	})
}

func TestAStoppedServerGetsNoBackup(t *testing.T) {
	play(t, func(m team) {
		m.must(m.Web.PostgreSQL("db1").Stop())
		m.do("backup --node db1", runs.Failed)
		m.See("15/main isn't running")
		if made := m.files(m.Web.Path("db1", backupDir), "*"); len(made) != 1 {
			m.t.Errorf("db1 should have only a backup of /etc, and has %q", made)
		}
	})
}
