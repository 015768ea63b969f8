package view_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/bot/bottest"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/workspace"
)

// healthyClusters returns n clusters, named from prod-europe-000 on.
func healthyClusters(n int) (all []report.Cluster) {
	now := time.Now()
	read := &report.LastRead{At: now, Summary: "All 15 roles on 4 nodes are running.",
		Data: model.Data{Patches: &model.PatchCount{}, Maintenance: "off"}}
	for i := range n {
		all = append(all, report.Cluster{Name: fmt.Sprintf("prod-europe-%03d", i), Contact: report.Contact{At: now},
			Backup: &runs.Backup{At: now.Add(-5 * time.Hour)}, Roles: read, Patches: read, Mode: read})
	}
	return all
}

// troubledClusters returns n clusters with long problems. The last one is unreachable.
func troubledClusters(n int) []report.Cluster {
	all := healthyClusters(n)
	for i := range all {
		all[i].Broken = []problem.Mistake{{Schedule: "night", Text: strings.Repeat("`something` is wrong ", 10)}}
		all[i].Archives = []string{"so is this"}
	}
	all[n-1].Contact = report.Contact{Cause: "10.0.0.10 doesn't answer", Since: time.Now()}
	return all
}

// busyHome returns a Home tab on which every other list is full.
func busyHome(clusters []report.Cluster) reply.Home {
	h := bottest.HomeWithSchedule("restart router @prod")
	h.Clusters, h.Chosen = clusters, clusters[0].Name
	for i := range 20 {
		one := func(s runs.State) runs.Run { return run(s, func(r *runs.Run) { r.ID = fmt.Sprint(s, i) }) }
		name := fmt.Sprint("schedule-", i)
		h.Waiting, h.Running = append(h.Waiting, reply.Request{Run: one(runs.Awaiting)}), append(h.Running, one(runs.Running))
		h.Schedules, h.Coming = append(h.Schedules, reply.NextRun{Name: name}), append(h.Coming, report.Event{Schedule: name})
		if i < 5 {
			h.Mine = append(h.Mine, one(runs.Failed))
		}
	}
	return h
}

// namesAll fails the test unless the text of some blocks, apart from menus, has every cluster.
func namesAll(t *testing.T, blocks any, clusters []report.Cluster) {
	t.Helper()
	raw, err := json.Marshal(blocks)
	if err != nil {
		t.Fatal(err)
	}
	text := regexp.MustCompile(`"type":"plain_text","text":"[^"]*"`).ReplaceAllString(string(raw), "")
	for _, c := range clusters {
		if !strings.Contains(text, "@"+c.Name) {
			t.Fatalf("of %d clusters, @%s is missing", len(clusters), c.Name)
		}
	}
}

// However many clusters have problems, and however full the other lists are, Home names every cluster and keeps its last section.
func TestHomeNamesEveryCluster(t *testing.T) {
	t.Parallel()
	for _, n := range []int{4, 50, 200, 500} {
		clusters := troubledClusters(n)
		home := render.WithTimestamp(homeTab(busyHome(clusters)), time.Now())
		raw, _ := json.Marshal(home)
		if errs := workspace.ValidateView(raw); errs != nil || len(raw) > 250_000 || !strings.Contains(string(raw), `"block_id":"find"`) {
			t.Errorf("%d clusters: %d blocks, %d bytes, %v", n, len(home.Blocks.BlockSet), len(raw), errs)
		}
		namesAll(t, home.Blocks, clusters)
		if options := strings.Count(string(raw), `"value":"prod-europe-`); options != n+1 { // The chosen cluster stands twice.
			t.Errorf("the menu of %d clusters has %d options", n, options)
		}
	}
}

// The answer to `clusters` names every cluster, also in the half of the room that an acknowledgement may leave it.
func TestAnAnswerNamesEveryCluster(t *testing.T) {
	t.Parallel()
	for _, n := range []int{4, 50, 200} {
		clusters, ans := troubledClusters(n), reply.Answer{Text: "Clusters."}
		for _, c := range clusters {
			ans.Clusters = append(ans.Clusters, c.Row(c.Health(time.Now())))
		}
		m := render.AnswerInAck(ans, 5750)
		if raw, _ := json.Marshal(m.Blocks); workspace.Validate(raw) != nil || len(raw) > 15<<10 {
			t.Errorf("%d clusters: %d bytes, %v", n, len(raw), workspace.Validate(raw))
		}
		namesAll(t, m.Blocks, clusters)
	}
}
