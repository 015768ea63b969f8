package hostbackup

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
)

func TestWhatABackupWithOfTakes(t *testing.T) {
	onHost := source.Part{Kind: source.PostgreSQL, Server: "15/main"}
	inShop := source.Part{Kind: source.PostgreSQL, Server: "docker/shop-db-1", Stack: "shop"}
	inBlog := source.Part{Kind: source.MariaDB, Server: "docker/blog-db-1"} // It has its own source, and so no Stack.
	database := func(server source.Part, name string) source.Part {
		server.Database, server.Accounts = name, name == ""
		return server
	}
	stack := func(name string) source.Part {
		return source.Part{Kind: source.Compose, Stack: name, Paths: []string{"/srv/" + name}}
	}
	folders := func(paths ...string) source.Part { return source.Part{Kind: source.Paths, Paths: paths} }
	partsByHost := [][]source.Part{
		{stack("shop"), database(inShop, "shop"), database(inShop, "mail"), database(inShop, ""), stack("blog"), database(inBlog, "wp"),
			stack("crm"), folders("/srv", "/home"), folders("/etc")},
		{database(onHost, "crm"), database(onHost, "wiki"), database(onHost, ""), folders("/etc")},
	}

	const wholeShop = "stack shop, shop (PostgreSQL in shop-db-1), mail (PostgreSQL in shop-db-1), roles of PostgreSQL in shop-db-1"
	for name, want := range map[string]string{
		"wiki":              "wiki (PostgreSQL 15/main), roles of PostgreSQL 15/main",
		"shop":              wholeShop,
		"/srv/shop/uploads": wholeShop,
		"blog":              "stack blog, wp (MariaDB in blog-db-1)",
		"stack crm":         "stack crm",
		"shop-db-1/shop":    "shop (PostgreSQL in shop-db-1), roles of PostgreSQL in shop-db-1",
		"shop-db-1":         strings.TrimPrefix(wholeShop, "stack shop, "),
		"/srv/site/":        "/srv + /home",
		"/srv + /home":      "/srv + /home",
		"/etc":              "/etc, /etc",
		"crm":               "2 offers", // It is a stack on one host, and a database on the other.
		"/srv/cache":        "0 offers", // The source excludes it.
		"/var":              "0 offers",
		"":                  "0 offers",
	} {
		var listings []*listing
		for _, parts := range partsByHost {
			l := &listing{excluded: map[string][]string{"/srv + /home": {"/srv/cache"}}}
			l.facts = &facts{containers: []container{{name: "blog-db-1", stack: "blog"}}}
			for _, part := range parts {
				l.add(part, blocker{})
			}
			listings = append(listings, l)
		}
		r := model.Request{Operation: archives.TakeSources, Flags: map[string][]string{archives.FlagOf: {name}}}

		_, err := chooseSubject(r, model.Cluster{Name: "web"}, listings)

		var got []string
		for _, l := range listings {
			for _, work := range l.series {
				if !l.unwanted[work.Part.Name()] {
					got = append(got, work.Part.Name())
				}
			}
		}
		if refusal, isRefusal := errors.AsType[*model.Refusal](err); isRefusal && refusal.Next.Reword {
			got = []string{fmt.Sprint(len(refusal.Next.Offers), " offers")}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("--of %q takes %q, want %s", name, got, want)
		}
	}
}
