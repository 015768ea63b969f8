package archives_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

func TestTheExactNameOfASeriesWins(t *testing.T) {
	var all []backups.Archive
	for id, part := range []source.Part{
		{Kind: source.PostgreSQL, Server: "15/main", Database: "shop"},
		{Kind: source.MySQL, Database: "shop"},
		{Kind: source.Paths, Paths: []string{"/etc", "/srv/shop"}},
		{Kind: source.MariaDB, Database: `bücher "alt"`},
		{Kind: source.MariaDB, Accounts: true},
	} {
		all = append(all, backups.Archive{Run: "abcde"[id : id+1], File: part.Name(), Source: &part})
	}
	for name, want := range map[string]string{
		"":                          "a, b, c, d, e",
		"shop":                      "a, b",
		"shop (PostgreSQL 15/main)": "a",
		"/srv/shop/":                "c",
		"/etc + /srv/shop":          "c",
		"/etc/nginx":                "c",
		"etc":                       "c",
		`bücher "alt"`:              "d",
		`bücher \alt\`:              "d", // The parser makes this of the name as it is listed.
		"users of MariaDB":          "e",
		"/etcetera":                 "",
	} {
		var got []string
		for _, a := range archives.Of(all, name) {
			got = append(got, a.Run)
		}
		if prose.JoinAll(got) != want {
			t.Errorf("%s chooses %v, want %s", name, got, want)
		}
	}
}

func TestABackupWithOfReplacesOnlyItsSeriesInTheLastRound(t *testing.T) {
	// Each record is written as its run and its database. The runs in lower case have --of.
	for records, want := range map[string]string{
		"A:shop A:wiki b:shop":        "A:wiki, b:shop",
		"A:shop A:wiki b:shop c:shop": "A:wiki, c:shop",
		"A:shop b:new":                "A:shop, b:new",
		"A:shop b:dropped C:shop":     "C:shop",
		"a:shop b:wiki":               "a:shop, b:wiki",
	} {
		var all []backups.Archive
		for i, word := range strings.Fields(records) {
			run, database, _ := strings.Cut(word, ":")
			all = append(all, backups.Archive{Run: word, Of: run, File: database, Source: &source.Part{Database: database}, Node: "db1",
				Selective: run == strings.ToLower(run), At: time.Unix(int64(i), 0)})
		}

		var got []string
		for _, a := range archives.LastRound(all) {
			got = append(got, a.Run)
		}
		if prose.JoinAll(got) != want {
			t.Errorf("the last round of %s is %v, want %s", records, got, want)
		}
	}
}
