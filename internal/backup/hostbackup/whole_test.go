package hostbackup

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

func printing(lines ...string) model.Result {
	return model.Result{Output: []byte(strings.Join(lines, "\n") + "\n")}
}

func TestWhichContainersArePaused(t *testing.T) {
	facts := readFacts(printing(
		"container=/chat-db-1 7 mongo:8 running", "stack=chat db False /opt/chat", "mount=/srv/chat /data/db bind true",
		"container=/set-db-1 8 mongo:8 running", "container=/cache 9 redis running", "container=/shop-db-1 10 postgres running",
		"container=/locked-db-1 11 postgres running",
		"process=mongod /chat-db-1 /", "process=mongod /set-db-1 / replica", "process=redis-server /cache /data",
		"process=postgres /shop-db-1 /data", "process=postgres /locked-db-1 /data", "process=mongod host /"))
	refused := server{Kind: source.PostgreSQL, Server: source.ServerIn("locked-db-1"), blocker: blocker{why: "refused"}}
	archive := source.Part{Kind: source.Paths, Paths: []string{"/srv"}}
	const both = "pause=chat-db-1 pause=locked-db-1 "

	for name, c := range map[string]struct {
		limit   time.Duration
		ignore  []string
		overrun time.Duration
		want    string
	}{
		"by default":              {15 * time.Second, nil, 0, both + "max-pause=15"},
		"switched off":            {0, nil, 0, ""},
		"ignored by product":      {time.Second, []string{"mongodb", "postgresql"}, 0, ""},
		"ignored by stack":        {time.Second, []string{"stack chat"}, 0, "pause=locked-db-1 max-pause=1"},
		"ignored by path":         {time.Second, []string{"/srv", "web1:locked*"}, 0, ""},
		"ignored on another host": {time.Second, []string{"web2:mongodb", "*"}, 0, both + "max-pause=1"},
		"too long last time":      {15 * time.Second, nil, 16 * time.Second, both + "max-pause=15 --time=chat-db-1"},
		"the limit was raised":    {16 * time.Second, nil, 16 * time.Second, both + "max-pause=16"},
	} {
		l := listing{hostRun: hostRun{host: "web1"}, facts: facts, servers: []server{refused},
			verified: []backups.Archive{{File: archive.Name(), Overruns: map[string]time.Duration{"chat-db-1": c.overrun}}}}
		cluster := model.Cluster{MaxPause: c.limit, Ignore: c.ignore}
		if got := strings.Join(append(l.pauseMarks(cluster), l.pauseOptions(archive, cluster)...), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWhenAllDatabasesOfAServerAreDumped(t *testing.T) {
	main := source.Part{Kind: source.PostgreSQL, Server: "15/main"}
	all := source.Source{Kind: source.PostgreSQL, Exclude: []string{"test"}}
	named := source.Source{Kind: source.PostgreSQL, Names: []string{"shop"}}

	for name, c := range map[string]struct {
		source    source.Source
		databases string
		closed    []string
		want      bool
	}{
		"one is excluded":            {all, "postgres shop test", nil, true},
		"one accepts no connections": {all, "postgres shop old", []string{"old"}, false},
		"the only one is named":      {named, "postgres shop shop_before_alsbot_abcdefghij", nil, true},
		"one isn't named":            {named, "postgres shop wiki", nil, false},
		"the named one is gone":      {named, "postgres", nil, false},
	} {
		s := server{Part: main, databases: strings.Fields(c.databases), closed: c.closed}
		l := listing{servers: []server{s}}
		l.addDatabases(c.source, l.servers)
		if got := l.dumpsAll(s, []source.Source{c.source}); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhenAStacksFilesAreNotEnough(t *testing.T) {
	for name, c := range map[string]struct {
		lines []string
		want  string
	}{
		"all fits":                    {[]string{"started=- - -", "unset=TAG"}, ""},
		"an edit isn't applied yet":   {[]string{"started=- - -", "differs=app"}, ""},
		"a unit has a variable":       {[]string{"started=ann /home/ann -", "differs=app", "unset=HOME", "unset=TOKEN"}, "variable TOKEN"},
		"no directory fits":           {[]string{"started=- - -", "differs=app", "unset=PWD"}, "variable PWD"},
		"a required variable":         {[]string{"refused=15", "unset=TOKEN"}, "variable TOKEN"},
		"a broken file":               {[]string{"refused=15", "unset=HOME"}, "uncomposed status 15"},
		"root has no Compose program": {[]string{"refused=127", "unset=TAG"}, "uncomposed status 127"},
	} {
		a := backups.Archive{Source: &source.Part{Kind: source.Compose}}
		noteStart(&a, printing(c.lines...))

		var got []string
		for _, gap := range a.Notes.Gaps() {
			got = slices.Concat(got, []string{string(gap.Kind)}, gap.Subjects)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWhichDatabaseWasMadeAnew(t *testing.T) {
	taken := time.Unix(1000, 0)
	for printed, want := range map[string]bool{
		"3 2000":  true,
		"3 0":     true,
		"3 999":   false, // Somebody has deleted rows of the same database.
		"50 2000": false,
		"":        false,
	} {
		if got := readRowCount(printed).lacksMostOf(100, taken); got != want {
			t.Errorf("%q: got %v", printed, got)
		}
	}
}
