package hostbackup

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

func databaseIn(container string) source.Part {
	return source.Part{Kind: source.PostgreSQL, Server: source.ServerIn(container), Database: "app"}
}

func hostWith(lines ...string) (h host) {
	for _, line := range lines {
		h.read(line)
	}
	return h
}

func TestNoContainerIsChosenWithoutItsName(t *testing.T) {
	const own, other = "server=postgresql 15/main online 9", "server=postgresql docker/wiki online 9"
	const absent = "server=postgresql docker/shop absent 0"
	ofHost := source.Part{Kind: source.PostgreSQL, Server: "14/main", Database: "app"}
	for _, c := range []struct {
		on          host
		part        source.Part
		named, want string
	}{
		{hostWith(other), ofHost, "", ""},
		{hostWith(other, own), ofHost, "", "15/main"},
		{hostWith(other, own), ofHost, "15-main", "15/main"},
		{hostWith(other, own), ofHost, "wiki", "docker/wiki"},
		{hostWith(absent, own), ofHost, "shop", ""},
		{hostWith(absent, own), databaseIn("shop"), "", ""},
		{hostWith(absent, other), databaseIn("shop"), "", ""},
		{hostWith(absent, other), databaseIn("shop"), "docker/wiki", "docker/wiki"},
		{hostWith(other, own), databaseIn("wiki"), "host", "15/main"},
		{hostWith(other), databaseIn("wiki"), "host", ""},
		{hostWith(other, own), databaseIn("wiki"), "wiki; id", ""},
		{hostWith("server=mysql docker/wiki online 9"), source.Part{Kind: source.MariaDB, Server: "docker/wiki"}, "", ""},
	} {
		s, why := c.on.serverFor(c.part, c.named)
		if why.isSet() != (c.want == "") || !why.isSet() && s.Server != c.want {
			t.Errorf("%s with --server %q goes to %q (%s), want %q", c.part.Name(), c.named, s.Server, why.why, c.want)
		}
	}
}

// twoStacks has a backup of each of two containers, with the container's name as its ID. The last night has saved only wiki.
func twoStacks() model.Cluster {
	c := model.Cluster{Name: "web", Kind: model.HostsCluster, Nodes: []kato.Node{{IP: "db1"}}, Asked: time.Unix(2e9, 0)}
	for age, name := range []string{"wiki", "shop"} {
		part := databaseIn(name)
		c.Sources = append(c.Sources, source.Source{Kind: part.Kind, Container: name})
		c.History.Archives = append(c.History.Archives, backups.Archive{Run: name, Of: "night-" + name, Cluster: c.Name, Node: "db1",
			Operation: Take.Name, File: part.Name(), Source: &part, Path: "/backups/" + name, Files: "1", Size: 9, SHA256: "ab",
			Verdict: backups.Verified, At: time.Date(2030, 1, 9-age, 0, 0, 0, 0, time.UTC)})
	}
	return c
}

func TestLatestNeverMeansTheStackThatStillWorks(t *testing.T) {
	onlyWiki, renamed := twoStacks(), twoStacks()
	onlyWiki.History.Archives = onlyWiki.History.Archives[:1]
	renamed.Sources[1].Container = "store"
	older := renamed.History.Archives[0]
	older.Run, older.Of = "older", "night-shop"
	older.At = renamed.History.Archives[1].At
	renamed.History.Archives = append(renamed.History.Archives, older)
	dropped := twoStacks()
	*dropped.History.Archives[0].Source = source.Part{Kind: source.PostgreSQL, Server: "docker/shop", Database: "logs"}
	for i, c := range []struct {
		model.Cluster
		of, named, want string
	}{
		{twoStacks(), "app", "", "2 different backups"},
		{twoStacks(), "shop/app", "", "chose shop"},
		{twoStacks(), "wiki", "shop", "chose wiki"},
		{dropped, "shop", "", "2 different backups"},
		{onlyWiki, "app", "shop", "from another server"},
		{renamed, "app", "", "2 different backups"},
		{renamed, "shop", "store", "chose shop"},
	} {
		flags := map[string][]string{"of": {c.of}, flagServer: {c.named}}
		r, err := chooseLatest(model.Request{Operation: Restore.Name, Args: []string{model.Latest}, Flags: flags}, c.Cluster)
		if got := fmt.Sprintln("chose", r.Arg(0), err); !strings.Contains(got, c.want) {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}

func TestADumpLeavesItsContainerOnlyWithApproval(t *testing.T) {
	for _, named := range []string{"", "wiki", "docker/wiki", "host", "15/main", "15-main"} {
		r := model.Request{Operation: Restore.Name, Args: []string{"shop"}, Flags: map[string][]string{flagBeside: {""}}}
		if named != "" {
			r.Flags[flagServer] = []string{named}
		}
		_, err := Restore.Checks(r, twoStacks())
		if runsAtOnce := err == nil && Restore.Effect(r) == model.Change; runsAtOnce != (named == "") {
			t.Errorf("with --server %q, it is %t that --beside runs at once (%v)", named, runsAtOnce, err)
		}
		if _, err = checksOfRehearsal(r, twoStacks()); (err == nil) != (named == "" || strings.HasSuffix(named, "wiki")) {
			t.Errorf("a rehearsal with --server %q gets %v", named, err)
		}
	}
}

func TestHiddenDatabasesAreKnownByTheirFolders(t *testing.T) {
	s := server{databases: []string{"my-app", "bücher", "a.b"},
		folders: strings.Fields("mysql #innodb_redo lost+found my@002dapp b@1ocher a@002eb my@002eapp l@0kden crm @d800 (")}
	if got, want := s.hiddenDatabases(), []string{"my.app", "l?den", "crm", "\ufffd"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAContainerPutsNoCommandIntoAnOffer(t *testing.T) {
	s := hostWith("server=postgresql docker/shop online 9", "login=full - - - $(id)", "socket=/tmp;id;/.s.PGSQL.5432").servers[0]
	if got := s.command("<dropdb> old"); got != "sudo docker exec -i shop dropdb -U USER old" {
		t.Errorf("the offer is %s", got)
	}
}
