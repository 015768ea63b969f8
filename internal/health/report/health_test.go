package report_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// healthy returns a cluster of which every part was good a minute before eight.
func healthy() report.Cluster {
	at := eight.Add(-time.Minute)
	return report.Cluster{
		Name: "prod", Limit: 26 * time.Hour, Backup: &backups.Archive{At: at, Verdict: "verified"},
		Contact: report.Contact{At: at, Reached: at},
		Roles:   &report.LastRead{At: at, Data: model.Data{Roles: &model.RoleCount{}}},
		Patches: &report.LastRead{At: at, Data: model.Data{Patches: &model.PatchCount{}}},
		Mode:    &report.LastRead{At: at, Data: model.Data{Maintenance: "off"}},
	}
}

func TestThePartsOfHealth(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(*report.Cluster)
		want   string // the parts that aren't good
	}{
		"all is well":         {func(*report.Cluster) {}, ""},
		"never contacted":     {func(c *report.Cluster) { c.Contact = report.Contact{} }, "contact unknown"},
		"a run's read failed": {func(c *report.Cluster) { c.Patches.Failed = "x" }, "patches unknown"},
		"a check failed":      {func(c *report.Cluster) { c.Mode.FailedAt = eight }, "maintenance unknown"},
		"an old reading":      {func(c *report.Cluster) { c.Roles.At = eight.Add(-2 * time.Hour) }, "roles unknown"},
		"a change since":      {func(c *report.Cluster) { c.Roles.Since = "x" }, "roles unknown"},
		"an outage since":     {func(c *report.Cluster) { c.Contact.Since = eight }, "roles unknown"},
		"a role is down":      {func(c *report.Cluster) { c.Roles.Data.Roles.Down = 1 }, "roles bad"},
		"no backup":           {func(c *report.Cluster) { c.Backup = nil }, "backup bad"},
		"a lost run":          {func(c *report.Cluster) { c.Lost = []problem.Run{{ID: "x"}} }, "queue bad"},
		"a freeze":            {func(c *report.Cluster) { c.Freezes = []report.Freeze{{Until: eight}} }, "freeze bad"},
		"maintenance mode":    {func(c *report.Cluster) { c.Mode.Data.Maintenance = "on" }, "maintenance bad"},
		"unreachable": {func(c *report.Cluster) { c.Contact.Cause = "10.0.0.10 doesn't answer" },
			"contact bad, roles unknown, patches unknown, maintenance unknown"},
	} {
		c := healthy()
		tt.change(&c)
		h := c.Health(eight)
		var got []string
		for _, p := range h.Parts() {
			if p.State != report.Good {
				got = append(got, string(p.Name)+" "+p.State.String())
			}
		}
		if strings.Join(got, ", ") != tt.want || (h.State() == report.Good) != (tt.want == "") {
			t.Errorf("%s: the cluster is %s, with %q, not %q", name, h.State(), got, tt.want)
		}
	}
}

// Problems have one order. Without contact, that is the only problem.
func TestTheOrderOfProblems(t *testing.T) {
	t.Parallel()
	c := healthy()
	c.Backup, c.Lost, c.Freezes = nil, []problem.Run{{ID: "x"}}, []report.Freeze{{Until: eight}}
	c.Unfinished = []report.Run{{ID: "y", State: "failed"}}
	c.Roles.Data.Roles.Down, c.Patches.Data.Patches.Urgent = 1, 1
	var kinds []problem.Kind
	for _, about := range c.Health(eight).Problems {
		kinds = append(kinds, about.Kind)
	}
	want := []problem.Kind{problem.LostRun, problem.RoleDown, problem.BackupOverdue, problem.Unfinished, problem.Updates, problem.Frozen}
	if !slices.Equal(kinds, want) {
		t.Errorf("%q, not %q", kinds, want)
	}
	c.Contact = report.Contact{Cause: "10.0.0.10 refuses connections", Since: eight.Add(-7 * time.Minute)}
	if p := c.Health(eight).Problems; len(p) != 1 || p[0].Text != "unreachable since 07:53 UTC: 10.0.0.10 refuses connections" {
		t.Errorf("%+v", p)
	}
}

var eight = time.Date(2026, 11, 15, 8, 0, 0, 0, time.UTC)
