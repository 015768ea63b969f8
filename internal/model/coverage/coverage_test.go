package coverage_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
)

// termsOf loads a config with some keys of backup. Its host web1 is also the host old of another cluster, which saves /srv/shared.
func termsOf(t *testing.T, keys string) coverage.Terms {
	t.Helper()
	file := filepath.Join(t.TempDir(), "config.yaml")
	text := `defaults: {kind: hosts, user: deploy, identity_file: /keys/id, known_hosts: /keys/hosts}
clusters:
  - {name: web, hosts: [web1, web2], backup: {` + keys + `}}
  - {name: other, hosts: [{name: old, address: web1}], backup: {sources: [{paths: [/srv/shared]}]}}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(file, nil)
	if err != nil {
		t.Fatalf("%s: %v", keys, err)
	}
	return configured.Terms(cfg, cfg.Clusters[0])["web1"]
}

func files(paths ...string) (items []coverage.Item) {
	for _, path := range paths {
		items = append(items, coverage.Item{Kind: coverage.Files, Path: path})
	}
	return items
}

func databases(names ...string) (items []coverage.Item) {
	for _, name := range names {
		items = append(items, coverage.Item{Kind: coverage.Database, Product: "mariadb", Database: name})
	}
	return items
}

func TestWhatIsOffered(t *testing.T) {
	contained := []coverage.Item{{Kind: coverage.Database, Product: "mariadb", Container: "db"}}
	stack := []coverage.Item{{Kind: coverage.Database, Product: "mariadb", Container: "db", Stack: "shop"},
		{Kind: coverage.Files, Path: "/srv/shop", Stack: "shop"}}
	for _, c := range []struct {
		items      []coverage.Item
		keys, want string
	}{
		{files("/opt/shop2"), "sources: [{paths: [/opt/shop]}]", "{paths: [/opt/shop2], on: web1}"},
		{files("/opt/shop"), "sources: [{paths: [/opt], on: web2}]", "{paths: [/opt/shop], on: web1}"},
		{files("/opt/shop"), "sources: [{paths: [/opt/shop/up]}]", "{paths: [/opt/shop], exclude: [/opt/shop/up], on: web1}"},
		{files("/opt/shop", "/opt/shop/up"), "", "{paths: [/opt/shop], on: web1}"},
		{files("/srv/shared", "/srv/copies"), "fetch: /srv/copies", ""},
		{files("/srv/shop"), "fetch: /srv", "{paths: [/srv/shop], on: web1}"},
		{files("/srv/link"), "sources: [{paths: [/srv]}]", "{paths: [/srv/link], on: web1}"},
		{files("/srv/link"), "sources: [{paths: [/data]}]", ""},
		{files("/srv/cache"), "sources: [{paths: [/srv], exclude: [cache]}]", ""},
		{files("/srv/a", "/srv/b"), `ignore: ["web2:/srv/a", "web1:/srv/b/"]`,
			"{paths: [/srv], skip_shares: true, exclude: [/srv/b, /srv/shared], on: web1}"},
		{files("/srv/a", "/srv/b", "/srv/c", "/srv/d", "/srv/e", "/srv/f", "/srv/old1"), `ignore: ["/srv/old*"]`,
			"{paths: [/srv], skip_shares: true, exclude: [/srv/shared, /srv/old1], on: web1}"},
		{append(files("/var/www"), coverage.Item{Kind: coverage.Files, Path: "/var/www/nas", IsShare: true}), "",
			"{paths: [/var/www], skip_shares: true, on: web1}, {paths: [/var/www/nas], on: web1}"},
		{[]coverage.Item{{Kind: coverage.Files, Path: "/var/www/nas", IsShare: true}}, "sources: [{paths: [/var/www], skip_shares: true}]",
			"{paths: [/var/www/nas], on: web1}"},
		{stack, "", "{compose: all, on: web1}"},
		{stack, "sources: [{compose: all}]", ""},
		{stack, "sources: [{compose: [wiki]}]", "{compose: all, on: web1}"},
		{stack, `sources: [{compose: all, exclude: "stack s*"}]`, ""},
		{stack, `ignore: [/srv/shop/cache, "stack test"]`, `{compose: all, exclude: [/srv/shop/cache, "stack test"], on: web1}`},
		{stack, `ignore: "stack shop"`, ""},
		{databases("wiki", "shop"), "sources: [{mysql: [wiki]}]", "{mariadb: all, on: web1}"},
		{databases("wiki", "test"), "sources: [{mysql: all, exclude: [test]}]", ""},
		{databases("wiki"), "sources: [{postgresql: all}, {paths: [/var/lib/mysql]}]", "{mariadb: all, on: web1}"},
		{contained, "sources: [{mariadb: all}, {mariadb: all, container: other}]", "{mariadb: all, container: db, on: web1}"},
		{contained, "sources: [{mysql: all, container: db}]", ""},
		{contained, "ignore: db", ""},
		{databases("wiki"), "sources: [{mariadb: all, container: db}]", "{mariadb: all, on: web1}"},
		{databases("wiki"), "ignore: MySQL", ""},
		{databases(""), "sources: [{mariadb: [wiki]}]", "{mariadb: all, on: web1}"},
	} {
		s := coverage.Survey{Items: c.items, Links: map[string]string{"/srv/link": "/data/site"}}
		finds, _ := coverage.Compare("web1", s, termsOf(t, c.keys))
		var lines []string
		for _, f := range finds {
			lines = append(lines, coverage.Line(f.Source))
		}
		if got := strings.Join(lines, ", "); got != c.want {
			t.Errorf("%v with %s:\n got %s\nwant %s", c.items, c.keys, got, c.want)
		}
	}
}

func TestEveryOfferedLineCoversItsFind(t *testing.T) {
	pieces := slices.Concat(strings.Split("a 1 é😀,:#'\"`\\*?[]{}$&!%-~\u00a0\u202e", ""), []string{"no", "null", "all", "${HOME}", "  "})
	random := rand.New(rand.NewPCG(1, 4))
	for range 150 {
		name := ""
		for range 1 + random.IntN(3) {
			name += pieces[random.IntN(len(pieces))]
		}
		s := coverage.Survey{Items: slices.Concat(files("/srv/"+name), databases(name))}
		finds, _ := coverage.Compare("web1", s, coverage.Terms{})
		for keys, wantLeftOut := range map[string]int{
			fmt.Sprintf("sources: [%s, %s]", coverage.Line(finds[0].Source), coverage.Line(finds[1].Source)): 0,
			fmt.Sprintf("ignore: [%s, %s]", finds[0].Entry(), finds[1].Entry()):                              2,
		} {
			if left, leftOut := coverage.Compare("web1", s, termsOf(t, keys)); len(left) > 0 || len(leftOut) != wantLeftOut {
				t.Errorf("%s leaves %v, and leaves out %v", keys, left, leftOut)
			}
		}
	}
}

func TestWhenDataIsNews(t *testing.T) {
	var known coverage.Survey
	now := time.Date(2030, 1, 1, 7, 0, 0, 0, time.UTC)
	for day, c := range []struct {
		found coverage.Survey
		keys  string
		isNew bool
	}{
		{coverage.Survey{Items: files("/srv/a")}, "", true},
		{coverage.Survey{Items: files("/srv/a")}, "", false},
		{coverage.Unreachable, "", false},
		{coverage.Survey{}, "", false},
		{coverage.Survey{Items: files("/srv/a")}, "", false}, // A directory that is sometimes empty is no news.
		{coverage.Survey{Items: files("/srv/a", "/srv/b")}, "", true},
		{coverage.Survey{Items: files("/srv/a")}, "sources: [{paths: [/srv]}]", false},
		{coverage.Survey{Items: files("/srv/a")}, "", true}, // Its source was removed.
		{coverage.Survey{Items: databases("wiki")}, "sources: [{mariadb: [wiki]}]", false},
		{coverage.Survey{Items: databases("")}, "sources: [{mariadb: [wiki]}]", false}, // The server doesn't answer today.
	} {
		terms := termsOf(t, c.keys)
		now = now.Add(24 * time.Hour)
		known = c.found.After(known, terms, now)
		all := coverage.OfCluster([]string{"web1"}, map[string]coverage.Survey{"web1": known}, map[string]coverage.Terms{"web1": terms})
		if isNew := slices.ContainsFunc(all.Finds, func(f coverage.Find) bool { return f.Since.Equal(now) }); isNew != c.isNew {
			t.Errorf("on day %d, it is %t that one of %v is new", day, isNew, all.Finds)
		}
	}
}
