package hostbackup

import (
	"encoding/hex"
	"slices"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// test/system/databases runs these plans on real servers.

// plannedRestore plans the restore of a sound backup on its own host. Both servers there have the database shop, and its old data
// from the run "earlier".
func plannedRestore(t *testing.T, part source.Part, flags map[string][]string) model.Plan {
	t.Helper()
	c := model.Cluster{Name: "web", Kind: model.HostsCluster, Run: "now", Nodes: []kato.Node{{IP: "db1"}}, BackupDir: "/backups"}
	c.History.Archives = []backups.Archive{{Run: "b1", Cluster: "web", Node: "db1", Path: "/backups/b1", Size: 100, SHA256: "ab",
		Verdict: backups.Verified, Source: &part}}
	r := model.Request{Operation: Restore.Name, Cluster: c.Name, Args: []string{"b1"}, Flags: flags}

	databases := ""
	for _, name := range []string{"shop", keptName("shop", "earlier")} {
		databases += "database=" + hex.EncodeToString([]byte(name)) + " true\n"
	}
	const host = "real=/backups\nlocal=/backups\nroom=9000\nhomeroom=9000\ncomplete=yes\n"
	const file = "state=read\ntar=0\nsha256=ab\n"
	printed := host + file + "server=postgresql 15/main online 9000\n" + databases + "server=mariadb - online 9000\n" + databases

	checks, err := Restore.Checks(r, c)
	if err != nil {
		t.Fatal(err)
	}
	var results model.Results
	for _, check := range checks {
		result := check.Result()
		result.Output = []byte(printed)
		results = append(results, result)
	}
	p, err := Restore.Plan(r, c, results)
	if err != nil || isStopped(p) {
		t.Fatalf("there is no plan: %v, %+v", err, p.Findings)
	}
	return p
}

// alsbot takes a harmless step with an unknown outcome for failed, and asks nobody. After the switch of a database, that would hide
// which data is live.
func TestOnlyTheSwitchOfADatabaseTouchesLiveData(t *testing.T) {
	postgres := source.Part{Kind: source.PostgreSQL, Server: "15/main", Database: "shop"}
	maria := source.Part{Kind: source.MariaDB, Database: "shop"}
	undo := map[string][]string{flagUndo: {"earlier"}}
	for name, row := range map[string]struct {
		part  source.Part
		flags map[string][]string
		live  bool
	}{
		"PostgreSQL":         {part: postgres, live: true},
		"PostgreSQL, undone": {part: postgres, flags: undo, live: true},
		"MariaDB":            {part: maria, live: true},
		"MariaDB, undone":    {part: maria, flags: undo, live: true},
		"paths":              {part: source.Part{Kind: source.Paths, Paths: []string{"/srv/shop"}}},
	} {
		t.Run(name, func(t *testing.T) {
			steps := plannedRestore(t, row.part, row.flags).Steps
			if !slices.ContainsFunc(steps, func(s model.Step) bool { return s.Key == stepSwitch.Key }) {
				t.Fatal("the plan has no switch")
			}
			for _, s := range steps {
				live := row.live && s.Key == stepSwitch.Key
				if harmless := s.Harmless || s.Repeatable; harmless == live {
					t.Errorf("%s: harmless is %t", s.Key, harmless)
				}
				if s.Finishes != live {
					t.Errorf("%s: it is %t that a cancel waits for its end", s.Key, s.Finishes)
				}
			}
		})
	}
}

func TestARestoreOnAReplicaOffersItsPrimary(t *testing.T) {
	part := source.Part{Kind: source.MySQL, Database: "shop"}
	c := model.Cluster{Name: "web", Kind: model.HostsCluster, Nodes: []kato.Node{{IP: "db1"}, {IP: "db2"}}}
	c.Roll.Addresses = map[string]string{"db1": "10.0.0.1", "db2": "10.0.0.2"}
	replica := target{hostRun: newHostRun(c, "db2"), part: part,
		server: server{Part: part, replication: readReplication([]byte("source=10.0.0.1\nreadonly=yes\n"))}}
	var p model.Plan
	replica.checkServer(&p, model.Request{Operation: Restore.Name, Args: []string{"b1"}}, c, nil, "other")
	if f, _ := p.Stopped(); !slices.Contains(f.Fix.Commands, "backups restore b1 --node db1 @web") {
		t.Errorf("the plan has %+v", p.Findings)
	}
}

// 1.3.0 has recorded the size of a sparse file with its holes.
func TestAnOldRecordOfASparseFileNeedsLittleRoom(t *testing.T) {
	a := backups.Archive{Source: &source.Part{Kind: source.Paths}, Size: 8 << 10, Files: "3", Unpacked: 400 << 30}
	if got := unpackedSize(a); got > 10<<20 {
		t.Errorf("it needs %d bytes", got)
	}
}
