package hostbackup_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

var (
	requestTime = time.Date(2027, time.January, 10, 12, 0, 0, 0, time.UTC)

	shop  = source.Part{Kind: source.PostgreSQL, Server: "15/main", Database: "shop"}
	wiki  = source.Part{Kind: source.PostgreSQL, Server: "15/main", Database: "wiki"}
	roles = source.Part{Kind: source.PostgreSQL, Server: "15/main", Accounts: true}
)

// backupOf returns a verified backup that db1 made some days before the request. It has a copy.
func backupOf(id string, part source.Part, daysAgo int, changes ...func(*backups.Archive)) backups.Archive {
	at := requestTime.AddDate(0, 0, -daysAgo)
	a := backups.Archive{Run: id, Of: at.Format(time.DateOnly), Cluster: "web", Node: "db1", At: at, Verdict: backups.Verified,
		Source: &part, File: part.Name(), Path: "/backups/" + id, Size: 1000, SHA256: "ab", Files: "3", Rows: new(int64(100)),
		Copies: []backups.Copy{{Place: "/copies/" + id}}}
	for _, change := range changes {
		change(&a)
	}
	return a
}

func onDB2(a *backups.Archive)       { a.Node = "db2" }
func suspect(a *backups.Archive)     { a.Verdict = backups.Suspect }
func withoutCopy(a *backups.Archive) { a.Copies = nil }

func damaged(a *backups.Archive) {
	a.Seen = backups.Damaged
	a.Copies = nil
}

// clusterWith returns two hosts that back up all databases, /srv/shop and /etc.
func clusterWith(history ...backups.Archive) model.Cluster {
	c := model.Cluster{Name: "web", Kind: model.HostsCluster, Run: "now", Asked: requestTime, BackupDir: "/backups",
		Nodes: []kato.Node{{IP: "db1"}, {IP: "db2"}},
		Sources: []source.Source{
			{Kind: source.PostgreSQL},
			{Kind: source.Paths, Names: []string{"/srv/shop"}},
			{Kind: source.Paths, Names: []string{"/etc"}},
		}}
	c.History.Archives = history
	return c
}

func restoreRequest(t *testing.T, arguments string) model.Request {
	t.Helper()
	r, err := grammar.Parse("backups restore "+arguments+" @web", ops.Operations.For(model.HostsCluster))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func isRefusal(err error) bool {
	_, ok := errors.AsType[*model.Refusal](err)
	return ok
}

func TestWhichBackupLatestMeans(t *testing.T) {
	const refused = ""
	older, newer := backupOf("older", shop, 2), backupOf("newer", shop, 1)
	for _, tt := range []struct {
		name, flags string
		history     []backups.Archive
		want        string
	}{
		{"the newest", "", []backups.Archive{older, newer}, "newer"},
		{"not a suspect one", "", []backups.Archive{older, backupOf("newer", shop, 1, suspect)}, "older"},
		{"not a damaged one", "", []backups.Archive{older, backupOf("newer", shop, 1, damaged)}, "older"},
		{"not one from after the request", "", []backups.Archive{older, backupOf("later", shop, -1)}, "older"},
		{"not the roles beside it", "", []backups.Archive{newer, backupOf("roles", roles, 1)}, "newer"},
		{"none of two databases", "", []backups.Archive{newer, backupOf("wiki", wiki, 1)}, refused},
		{"the database that --of names", "--of wiki", []backups.Archive{newer, backupOf("wiki", wiki, 1)}, "wiki"},
		{"no other if that has no backup", "--of wiki", []backups.Archive{newer}, refused},
		{"none of two hosts", "", []backups.Archive{newer, backupOf("second", shop, 2, onDB2)}, refused},
		{"the host's own before a newer one", "--node db2", []backups.Archive{newer, backupOf("second", shop, 2, onDB2)}, "second"},
		{"another host's if it has none", "--node db2", []backups.Archive{newer}, "newer"},
		{"none for an unknown host", "--node db9", []backups.Archive{newer}, refused},
		{"for --replace, files and no dump", "--replace", []backups.Archive{newer, backupOf("files", folder("/srv/shop"), 1)}, "files"},
		{"none without backups", "", nil, refused},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r, err := hostbackup.Restore.ChooseLatest(restoreRequest(t, "latest "+tt.flags), clusterWith(tt.history...))

			if tt.want == refused {
				if !isRefusal(err) {
					t.Errorf("got %q and the error %v, want a refusal", r.Arg(0), err)
				}
				return
			}
			if err != nil || r.Arg(0) != tt.want {
				t.Errorf("got %q and the error %v, want %q", r.Arg(0), err, tt.want)
			}
		})
	}
}

// The effect decides whether a restore needs approval by default.
func TestWhichRestoresCountAsDestructive(t *testing.T) {
	for arguments, want := range map[string]model.Effect{
		"k3v9t2m7xq":                              model.Destroy,
		"k3v9t2m7xq --beside":                     model.Change,
		"k3v9t2m7xq --beside --node db2":          model.Destroy,
		"k3v9t2m7xq --beside --server 16/main":    model.Change,
		"k3v9t2m7xq --beside --server docker/db":  model.Destroy,
		"k3v9t2m7xq --beside --undo p4w8n6c2zd":   model.Destroy,
		"k3v9t2m7xq --file /etc/hosts":            model.Change,
		"k3v9t2m7xq --file /etc/hosts --node db2": model.Destroy,
		"latest --file /etc/hosts --node db2":     model.Change,
		"latest --file /etc/hosts --replace":      model.Destroy,
		"latest --file /etc/hosts --missing":      model.Destroy,
	} {
		if got := hostbackup.Restore.Effect(restoreRequest(t, arguments)); got != want {
			t.Errorf("%s: got %s, want %s", arguments, got, want)
		}
	}
}

func TestWhichAccountsGoWithADatabase(t *testing.T) {
	database := backupOf("shop", shop, 5)
	ofOtherServer := source.Part{Kind: source.PostgreSQL, Server: "16/main", Accounts: true}
	same, before, longBefore := backupOf("same", roles, 5), backupOf("before", roles, 8), backupOf("long-before", roles, 9)
	after, longAfter := backupOf("after", roles, 4), backupOf("long-after", roles, 1)

	for _, tt := range []struct {
		name    string
		history []backups.Archive
		want    string
	}{
		{"those of the same run", []backups.Archive{before, same, after}, "same"},
		{"else the newest older ones", []backups.Archive{longBefore, before, after}, "before"},
		{"else the oldest newer ones", []backups.Archive{longAfter, after}, "after"},
		{"a second choice if the first has no copy", []backups.Archive{before, backupOf("same", roles, 5, withoutCopy)}, "same before"},
		{"not damaged ones", []backups.Archive{before, backupOf("same", roles, 5, damaged)}, "before"},
		{"not those of another host", []backups.Archive{backupOf("same", roles, 5, onDB2)}, ""},
		{"not those of another server", []backups.Archive{backupOf("same", ofOtherServer, 5)}, ""},
		{"not another database", []backups.Archive{backupOf("wiki", wiki, 5)}, ""},
	} {
		var got []string
		for _, a := range hostbackup.AccountsOf(tt.history, database) {
			got = append(got, a.Run)
		}
		if !slices.Equal(got, strings.Fields(tt.want)) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestWhichFlagsOfARestoreAreRefused(t *testing.T) {
	c := clusterWith(backupOf("dump000000", shop, 1), backupOf("roles00000", roles, 1), backupOf("files00000", folder("/srv/shop"), 1),
		backupOf("broken0000", wiki, 1, damaged))
	for arguments, wantRefusal := range map[string]bool{
		"dump000000":                            false,
		"dump000000 --beside --partial":         false,
		"dump000000 --beside --undo p4w8n6c2zd": true,
		"dump000000 --of wiki":                  true,
		"dump000000 --node db9":                 true,
		"dump000000 --missing":                  true,
		"roles00000 --beside":                   true,
		"files00000":                            false,
		"files00000 --partial":                  true,
		"broken0000":                            true,
		"broken0000 --undo p4w8n6c2zd":          false, // An undo doesn't read the backup.
		"latest --missing":                      false,
		"latest --missing --of shop":            true,
		"latest --missing --node db2":           true, // That host has no backups.
	} {
		_, err := hostbackup.Restore.Checks(restoreRequest(t, arguments), c)
		if isRefusal(err) != wantRefusal {
			t.Errorf("%s: got the error %v", arguments, err)
		}
	}
}

// The config no longer lists /srv/shop alone, so the series of that path has ended on db1.
func TestWhichBackupLatestMeansAfterASeriesEnded(t *testing.T) {
	ended := backupOf("ended", folder("/srv/shop"), 2)
	wider := source.Part{Kind: source.Paths, Paths: []string{"/srv/shop", "/srv/mail"}}
	for _, tt := range []struct {
		name    string
		history []backups.Archive
		want    string // Without an ID, the request is refused.
	}{
		{"the series that replaced it", []backups.Archive{ended, backupOf("present", wider, 1)}, "present"},
		{"the ended series, if it is the only one", []backups.Archive{ended}, "ended"},
		{"never another host's data in its place", []backups.Archive{ended, backupOf("present", wider, 1, onDB2)}, ""},
	} {
		c := clusterWith(tt.history...)
		c.Sources = []source.Source{{Kind: source.Paths, Names: wider.Paths}}

		r, err := hostbackup.Restore.ChooseLatest(restoreRequest(t, "latest --of /srv/shop"), c)

		if isRefusal(err) != (tt.want == "") || (err == nil && r.Arg(0) != tt.want) {
			t.Errorf("%s: got %q and the error %v, want %q", tt.name, r.Arg(0), err, tt.want)
		}
	}
}
