package queue

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/work"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
)

// These tables have the answers to the questions about "the same work". They differ on purpose.

var clusters = map[string]model.Cluster{
	"prod": {Name: "prod", Nodes: []kato.Node{
		{IP: "10.0.0.10", Roles: []string{"primary"}}, {IP: "10.0.0.11"}, {IP: "10.0.0.12", Roles: []string{"filesystem"}}}},
	"web": {Name: "web", Kind: model.HostsCluster,
		Nodes: []kato.Node{{IP: "web1", Roles: []string{"web"}}, {IP: "web2", Roles: []string{"web"}}, {IP: "db1"}, {IP: "db2"}}},
}

// hostBackups has the backups of plain hosts by their IDs.
var hostBackups = map[string]model.SeriesWork{
	"shop000001": {Node: "db1", Part: source.Part{Kind: source.PostgreSQL, Server: "15/main", Database: "shop"}},
	"shop000002": {Node: "db1", Part: source.Part{Kind: source.PostgreSQL, Server: "15/main", Database: "shop"}},
	"wiki000001": {Node: "db1", Part: source.Part{Kind: source.PostgreSQL, Server: "15/main", Database: "wiki"}},
	"wiki000002": {Node: "db1", Part: source.Part{Kind: source.MariaDB, Database: "wiki"}},
	"files00001": {Node: "web1", Part: source.Part{Kind: source.Paths, Paths: []string{"/srv"}}},
	"files00002": {Node: "web1", Part: source.Part{Kind: source.Paths, Paths: []string{"/srv"}}},
}

// plannedRun returns the run of a command. Its plan has one step, which is as unique as the command.
func plannedRun(t *testing.T, id, command string) runs.Run {
	t.Helper()
	c := clusters[grammar.NamedCluster(command)]
	catalogue := ops.Operations.For(c.Kind)
	req, err := grammar.Parse(command, catalogue)
	if err != nil {
		t.Fatal(err)
	}
	op, _ := catalogue.Find(req.Operation)
	plan := model.NewPlan(req, op.Effect(req))
	node := cmp.Or(req.Flag(model.FlagNode), c.NodeNames()[0])
	if series, isOfHost := hostBackups[req.Arg(0)]; isOfHost {
		node = cmp.Or(req.Flag(model.FlagNode), series.Node)
		plan.Series = []model.SeriesWork{{Node: node, Part: series.Part, Backup: req.Arg(0)}}
	}
	plan.Steps = []model.Step{{Node: node, Argv: strings.Fields(command)}}
	return runs.Run{ID: id, Text: command, Request: req, Effect: plan.Effect, Cluster: c, Plan: &plan}
}

func TestWhichRunEndsAnotherRequest(t *testing.T) {
	cfg := &config.Config{}
	q := &Manager{Config: cfg, Rules: policy.Rules{Config: cfg}}
	for _, c := range []struct {
		first, second string
		ends          bool
	}{
		{"restart dea @prod", `restart dea --reason "again" @prod`, true},
		{"restart dea @prod", "restart router @prod", false},
		{"restart @prod", "restart dea @prod", false}, // A person may want the second restart.
		{"restart nginx --node web1 @web", "restart nginx --node web2 @web", false},
		// The first restore replaces the data that the second one was meant for, so their backups don't matter.
		{"import cluster aaaaaaaaaa @prod", "import cluster bbbbbbbbbb @prod", true},
		{"import cluster aaaaaaaaaa --exclude-droplets @prod", "import cluster bbbbbbbbbb --exclude-redis @prod", true},
		{"import cluster aaaaaaaaaa @prod", "import node bbbbbbbbbb --node 10.0.0.11 @prod", true},
		{"import node aaaaaaaaaa @prod", "import node bbbbbbbbbb --node 10.0.0.11 @prod", true}, // The core has the cluster's data.
		{"import node aaaaaaaaaa --node 10.0.0.11 @prod", "import node bbbbbbbbbb --node 10.0.0.11 @prod", true},
		{"import node aaaaaaaaaa --node 10.0.0.11 @prod", "import node aaaaaaaaaa --node 10.0.0.12 @prod", false},
		{"backups rehearse aaaaaaaaaa @prod", "backups rehearse bbbbbbbbbb @prod", true},
		{"backups rehearse shop000001 @web", "backups rehearse shop000002 @web", false},
		{"restore shop000001 @web", "restore shop000002 @web", true},
		{"restore shop000001 @web", "restore shop000002 --node db1 @web", true},
		{"restore shop000001 @web", "restore shop000001 --undo aaaaaaaaaa @web", true},
		{"restore shop000001 --node db1 @web", "restore shop000001 --node db2 @web", false},
		{"restore shop000001 @web", "restore shop000001 --node db2 @web", false},
		{"restore shop000001 @web", "restore wiki000001 @web", false},
		{"restore shop000001 --node db2 @web", "restore wiki000001 --node db2 @web", false},
		{"restore wiki000001 @web", "restore wiki000002 @web", false},
		{"restore files00001 @web", "restore files00001 --node web1 @web", true},
		{"restore files00001 @web", "restore files00002 @web", false},
	} {
		first, second := plannedRun(t, "first", c.first), plannedRun(t, "second", c.second)
		if q.isDuplicate(first, second) != c.ends || q.isDuplicate(second, first) != c.ends {
			t.Errorf("`%s` and `%s`: one ends the other, should be %v", c.first, c.second, c.ends)
		}
	}
}

func TestWhichBackupReplacesOneThatHasFailedInItsNight(t *testing.T) {
	night := time.Date(2026, 1, 3, 2, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		failed, later string
		replaces      bool
	}{
		{"export cluster @prod", "export cluster @prod", true},
		{"export cluster @prod", "export cluster /mnt/other.tgz --exclude-droplets @prod", true}, // This may be the way around the failure.
		{"export cluster @prod", "export node @prod", false},
		{"export node @prod", "export node --node 10.0.0.12 @prod", true},
		{"export node @prod", "export node --node 10.0.0.10 @prod", false},
		{"export node --node 10.0.0.11 @prod", "export node --node 10.0.0.11 @prod", true},
		{"export node --node 10.0.0.11 @prod", "export node --node 10.0.0.12 @prod", false},
		{"export node --node 10.0.0.11 @prod", "export node @prod", false},
		{"backup --node web1 @web", "backup @web", true},
		{"backup --node role:web @web", "backup --node role:web @web", true},
		{"backup --skip db1 @web", "backup --skip db1 @web", true},
		{"backup --node web1 @web", "backup --node role:web @web", true},
		{"backup --node web1 @web", "backup --skip db1 @web", true},
		{"backup --node web1 @web", "backup --node web2 @web", false},
		{"backup --node web1 @web", "backup --skip role:web @web", false},
		{"backup @web", "backup --node web1 @web", false},
		{"backup @web", "backup --skip db1 @web", false},
		{"backup @web", "backup --of shop @web", false},
		{"backup --of shop @web", "backup --of wiki @web", false},
		{"backup --of shop @web", "backup @web", true},
	} {
		failed, later := plannedRun(t, "failed", c.failed), plannedRun(t, "later", c.later)
		failed.State, failed.Ended = runs.Failed, night
		later.State, later.Asked = runs.Queued, night.Add(time.Minute)
		n := gate.Night{Earlier: []gate.Earlier{{Run: failed, Backup: true, Lacking: []string{"host"}}, {Run: later, Backup: true}}}
		if replaces := len(n.Unprotected(runs.Run{Asked: night.Add(-time.Hour)})) == 0; replaces != c.replaces {
			t.Errorf("`%s` replaces `%s`: %v", c.later, c.failed, replaces)
		}
	}
}

// The store has these words: About in the items of unfinished runs, and PartOf in the keys of durations.
func TestTheStoredWordsForWhatARequestWorksOn(t *testing.T) {
	for _, c := range []struct{ command, about, part string }{
		{"restart @prod", "", ""},
		{"restart router dea --node 10.0.0.12 @prod", "10.0.0.12 router dea", "10.0.0.12 dea router"},
		{"patch install fix --no-restart @prod", "fix", "no-restart"},
		{"export cluster /mnt/a.tgz --exclude-droplets @prod", "--exclude-droplets /mnt/a.tgz", "--exclude-droplets"},
		{"import node aaaaaaaaaa --node 10.0.0.11 @prod", "10.0.0.11", "10.0.0.11"},
		{"backups put aaaaaaaaaa @prod", "aaaaaaaaaa", ""},
		{"backups rehearse aaaaaaaaaa @prod", "", ""},
		{"os patch curl --node web1,web2 --skip web2 @web", "web1,web2 curl", "web1,web2"},
		{"restart nginx @web", "nginx", "nginx"},
		{"restore shop000001 --node db2 @web", "db2", "db2"},
	} {
		req := plannedRun(t, "", c.command).Request
		if about, part := work.OfRequest(req).Target(), work.OfRequest(req).Extent(); about != c.about || part != c.part {
			t.Errorf("`%s` is about %q, and its part is %q", c.command, about, part)
		}
	}
	procedure := model.Request{Operation: "dump", Args: []string{"wiki", "now"}, Definition: "1"}
	if about, part := work.OfRequest(procedure).Target(), work.OfRequest(procedure).Extent(); about != "wiki now" || part != "now wiki" {
		t.Errorf("a procedure is about %q, and its part is %q", about, part)
	}
}
