package change

import (
	"strings"
	"testing"

	"alsbot/internal/backup/capacity"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
)

func TestAMergeLosesNoDataAndKeepsWhatWasExcluded(t *testing.T) {
	file := func(path, stack string) coverage.Item {
		return coverage.Item{Kind: coverage.Files, Path: path, Stack: stack}
	}
	web := server("web1", file("/var/www/shop", ""), file("/var/www/blog", ""), file("/opt/wiki/media", "wiki"),
		coverage.Item{Kind: coverage.Database, Product: "mariadb", Container: "wiki-db-1", Stack: "wiki"})
	const stacks, root = "{compose: all, on: web1}", "{paths: [/var/www], skip_shares: true"
	for before, want := range map[string]string{
		"[{paths: [/var/www/shop], exclude: [/var/www/shop/cache]}, {paths: [/var/www/old.tgz]}, {paths: [/opt/wiki/media]}, " +
			"{mariadb: all, container: wiki-db-1}, {paths: [/etc]}]": "{paths: [/etc]} " + stacks + " " + root +
			", exclude: [/var/www/shop/cache], on: web1}",
		"[{paths: [/var/www/shop]}, {paths: [/var/www], exclude: [/var/www/shop]}]": "{paths: [/var/www]} " + stacks,
		"[{paths: [/var/www/shop]}, {paths: [/var/www], exclude: [shop]}]": "{paths: [/var/www/shop]} {paths: [/var/www], exclude: [shop]} " +
			stacks,
		`[{paths: [/var/www/shop], exclude: ["*.log"]}]`: `{paths: [/var/www/shop], exclude: ["*.log"]} ` + stacks + " " + root +
			", exclude: [/var/www/shop], on: web1}",
		"[{paths: [/var/www/shop]}], ignore: [/var/www/sh*]": "{paths: [/var/www/shop]} " + stacks + " " + root +
			", exclude: [/var/www/shop], on: web1}",
	} {
		text := "defaults: {kind: hosts, user: deploy, identity_file: /keys/id, known_hosts: /keys/hosts}\n" +
			"clusters:\n  - {name: web, hosts: [web1], backup: {sources: " + strings.Replace(before, "/var/www/sh*", `"/var/www/sh*"`, 1) + "}}\n"
		var lines []string
		for _, s := range configured.Sources(applied(t, present(t, text), Options{Servers: []Server{web}, Merges: true}).Config.Clusters[0]) {
			lines = append(lines, coverage.Line(s))
		}
		if got := strings.Join(lines, " "); got != want {
			t.Errorf("%s:\n got %s\nwant %s", before, got, want)
		}
	}
}

func TestTheBackupsGoWhereRetentionFits(t *testing.T) {
	for _, c := range []struct {
		root, data int64
		directory  string
		onHost     int
	}{
		{1300, 5000, "/var/backups/alsbot", 0},
		{250, 5000, "/var/backups/alsbot", 2},
		{150, 5000, "/data/alsbot-backups", 0},
		{36, 130, "/data/alsbot-backups", 1},
		{160, 130, "/var/backups/alsbot", 1},
	} {
		web := server("web1", coverage.Item{Kind: coverage.Files, Path: "/data/uploads"})
		web.Scale = capacity.Scale{Sizes: map[string]int64{"/data/uploads": 50}, Disks: []capacity.Filesystem{
			{Mount: "/", UsableSpace: c.root, IsOpen: true}, {Mount: "/data", UsableSpace: c.data, IsOpen: true}, {Mount: "/run",
				UsableSpace: 9000}}}
		got := applied(t, present(t, ""), Options{Servers: []Server{web}, Copies: "/mnt/nas"}).Config.Clusters[0].Backup
		if got.Directory != c.directory || got.FilesOnHost() != c.onHost {
			t.Errorf("%+v: got %s and %d", c, got.Directory, got.FilesOnHost())
		}
	}
}
