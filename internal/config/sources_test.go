package config_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
)

func TestMistakesInSources(t *testing.T) {
	const cluster = "clusters: [{name: web, kind: hosts, user: u, known_hosts: k, hosts: [{name: db1, roles: [db]}], backup: {sources: [%s]}}]"
	for source, want := range map[string]string{
		`{postgresql: all, on: "role:db"}, {mariadb: ["-a 'b"], on: [db1]}, {paths: /etc/, on: all}`: "",

		"{on: db1}":                          "needs exactly one of",
		"{postgresql: all, paths: /etc}":     "needs exactly one of",
		"{mysql: all, container: Db_1.a}":    "",
		"{paths: /etc, container: db}":       "is only for databases",
		"{mysql: all, container: -a b}":      "isn't the name of a container",
		"{postgres: all}":                    "postgresql",
		"{postgresql: [all, shop]}":          "beside names",
		"{mariadb: wiki, exclude: logs}":     "exclude has no use",
		`{mariadb: "a\nb"}`:                  "on one line",
		"{paths: etc}":                       "absolute path",
		"{paths: /}":                         "list the directories",
		"{paths: /var/backups/alsbot/older}": "holds the backups",
		`{paths: /etc, exclude: "["}`:        "isn't a pattern",
		"{paths: /etc, on: db}":              "write role:db",
		"{paths: /etc, on: db2}":             "isn't a host of @web",
	} {
		file := filepath.Join(t.TempDir(), "config.yaml")
		if err := os.WriteFile(file, fmt.Appendf(nil, cluster, source), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := config.Load(file, nil); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", source, err, want)
		}
	}
}

func TestSourcesThatMeanSomethingElseGetAWarning(t *testing.T) {
	var many []string
	for i := range 1000 {
		many = append(many, fmt.Sprint("db", i))
	}
	for source, want := range map[string]string{
		`{mysql: all, exclude: "test*"}, {paths: [/etc, "/srv/a [1]"], exclude: ["*.log", cache/]}`: "",

		`{paths: /etc, exclude: "*.log, *.tmp"}`:     `write ["*.log", "*.tmp"]`,
		"{paths: /etc, exclude: [./k.log]}":          `write "k.log"`,
		`{paths: "/etc, /var/www"}`:                  `write ["/etc", "/var/www"]`,
		`{paths: ["/srv/*/data"]}`:                   "write each path, or /srv with exclude",
		"{mysql: all, container: ab34567890cd}":      "looks like an ID",
		"{postgresql: ALL}":                          "for all databases, write all",
		`{postgresql: "*"}`:                          "for all databases, write all",
		"{postgresql: true}":                         "for all databases, write all",
		`{mysql: "shop,wiki"}`:                       `write ["shop", "wiki"]`,
		`{mariadb: "shop_*"}`:                        "is no pattern",
		"{mysql: [" + strings.Join(many, ",") + "]}": "at least 1001 series",
	} {
		c := load(t, "clusters: [{name: web, kind: hosts, user: u, known_hosts: k, hosts: [db1], backup: {sources: ["+source+"]}}]")
		about := slices.DeleteFunc(c.Warnings, func(text string) bool { return !strings.Contains(text, "backup.sources") })
		if (len(about) == 0) != (want == "") || !strings.Contains(fmt.Sprint(about), want) {
			t.Errorf("%.80s: got %q, want %q", source, about, want)
		}
	}
}

func TestOnlyPlainHostsInheritSources(t *testing.T) {
	c := load(t, `defaults: {user: u, known_hosts: k, backup: {sources: [{paths: /etc}]}}
clusters: [{name: prod, core: 10.0.0.10}, {name: web, kind: hosts, hosts: [web1]}]`)
	if als, web := c.Clusters[0].Backup, c.Clusters[1].Backup; als.Sources != nil || als.Directory != "" || len(web.Sources) != 1 {
		t.Errorf("ALS has %+v, and the hosts have %+v", als, web)
	}
}
