package runs_test

import (
	"cmp"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/store"
)

func TestWhichSuccessMakesUpForAnUnfinishedRun(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		failed, succeeded string
		makesUp           bool
	}{
		{"restart dea @prod", "restart dea @prod", true},
		{"restart dea --node 10.0.0.12 @prod", "restart @prod", true},
		{"restart dea --node 10.0.0.12 @prod", "restart dea router @prod", true},
		{"restart dea --node 10.0.0.12 @prod", "restart dea --node 10.0.0.13 @prod", false},
		{"restart dea router @prod", "restart dea @prod", false},
		{"restart dea @prod", "start dea @prod", false},
		{"restart nginx --node web1 @web", "restart nginx --skip web2 @web", true},
		{"restart nginx --node web1 @web", "restart nginx --skip web1 @web", false},
		{"patch install fix --node 10.0.0.12 @prod", "patch install fix --only-this-node @prod", false},
		{"restart nginx @web", "restart cron @web", false},
		// The ID of each backup begins with its database, and all are from db1.
		{"restore shop000001 @web", "restore shop000002 --node db1 @web", true},
		{"restore shop000001 @web", "restore wiki000001 @web", false},
		{"restore shop000001 --node db2 @web", "restore shop000001 @web", false},
	} {
		st, l := opened(t)
		endAs(t, l, "failed", c.failed, runs.Failed)
		endAs(t, l, "succeeded", c.succeeded, runs.Succeeded)
		if err := st.View(t.Context(), func(tx store.Tx) error {
			left, err := runs.Unfinished(tx, grammar.NamedCluster(c.failed), time.Now())
			if (len(left) == 0) != c.makesUp {
				t.Errorf("after `%s`, %d runs of `%s` are unfinished", c.succeeded, len(left), c.failed)
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// endAs records a run of a command that has begun a step, and ends it. The cluster @web has plain hosts.
func endAs(t *testing.T, l *runs.Ledger, id, command string, end runs.State) {
	t.Helper()
	cluster := model.Cluster{Name: grammar.NamedCluster(command)}
	if cluster.Name == "web" {
		cluster.Kind = model.HostsCluster
	}
	req, err := grammar.Parse(command, ops.Operations.For(cluster.Kind))
	if err != nil {
		t.Fatal(err)
	}
	plan := model.NewPlan(req, ops.OperationOn(cluster.Kind, req).Effect(req))
	if plan.Effect == model.Destroy {
		part := source.Part{Kind: source.MariaDB, Database: req.Arg(0)[:4]}
		plan.Series = []model.SeriesWork{{Node: cmp.Or(req.Flag(model.FlagNode), "db1"), Part: part, Backup: req.Arg(0)}}
	}
	r := runs.Run{ID: id, Request: req, Effect: plan.Effect, Cluster: cluster, Plan: &plan, State: runs.Running,
		Asked: time.Now(), Started: time.Now(), Steps: []runs.StepRecord{{Step: model.Step{Key: "work"}, Begun: true}}}
	if err := l.Begin(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Transition(t.Context(), id, runs.System, func(_ store.Tx, r *runs.Run) error { r.State = end; return nil }); err != nil {
		t.Fatal(err)
	}
}
