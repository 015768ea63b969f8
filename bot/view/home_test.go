package view_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/bot/bottest"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

// Slack may show the same Home tab for hours, so an age on it would become false.
func TestHomeHasNoAges(t *testing.T) {
	t.Parallel()
	look := report.LastRead{At: time.Now(), Summary: "all roles run", Data: model.Data{Patches: &model.PatchCount{}}}
	raw, err := json.Marshal(homeTab(reply.Home{
		Running:  []runs.Run{{ID: "r1", State: runs.Running, Started: time.Now().Add(-time.Minute)}},
		Clusters: []report.Cluster{{Name: "prod", Backup: &runs.Backup{At: time.Now().Add(-time.Hour)}, Roles: &look, Patches: &look}},
	}))
	if err != nil {
		t.Fatal(err)
	}
	if ages := regexp.MustCompile(`[^"]* ago\b[^"]*|for \d[^"]*`).FindAllString(string(raw), -1); ages != nil || strings.Count(string(raw), `"type":"date"`) != 4 {
		t.Errorf("ages %q in %s", ages, raw)
	}
}

// On a bad day the clusters take much room. The entries after them must still have text beside their buttons.
func TestHomeHasNoButtonsWithoutWords(t *testing.T) {
	t.Parallel()
	h := bottest.HomeWithSchedule("restart router @prod")
	for i := range 12 {
		w := report.Cluster{Name: fmt.Sprintf("cluster-%02d", i)}
		for range 7 {
			w.Unreviewed = append(w.Unreviewed, report.Run{ID: "r1", Text: strings.Repeat("something is wrong ", 10)})
		}
		h.Clusters = append(h.Clusters, w)
	}
	raw, err := json.Marshal(homeTab(h))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"text":"restart router @prod"`, `"text":"@cluster-11"`} {
		if !strings.Contains(string(raw), want) {
			t.Errorf("it lacks %s:\n…%s", want, raw[len(raw)-700:])
		}
	}
}

// Roles that are down are named once, with the time when that was seen.
func TestHomeNamesRolesThatAreDownOnce(t *testing.T) {
	t.Parallel()
	down := report.LastRead{At: time.Now(), Summary: "mysql is FATAL.",
		Data: model.Data{Roles: &model.RoleCount{Down: 1, Text: "mysql is FATAL."}}}
	raw, err := json.Marshal(homeTab(reply.Home{Clusters: []report.Cluster{{Name: "prod", Roles: &down}}}))
	if err != nil || strings.Count(string(raw), "mysql is FATAL") != 1 || strings.Count(string(raw), `"type":"date"`) != 1 {
		t.Errorf("%s, %v", raw, err)
	}
}

// The worst cluster stands first, also if the config names it after all those that fit on the page.
func TestHomeHasTheWorstClusterFirst(t *testing.T) {
	t.Parallel()
	var h reply.Home
	for i := range 20 {
		h.Clusters = append(h.Clusters, report.Cluster{Name: fmt.Sprintf("test-%02d", i)})
	}
	h.Clusters = append(h.Clusters, report.Cluster{Name: "prod", Contact: report.Contact{Cause: "10.0.0.10 doesn't answer", Since: time.Now()}})
	raw, err := json.Marshal(homeTab(h))
	if first := regexp.MustCompile(`"@[a-z0-9-]+"`).Find(raw); err != nil || string(first) != `"@prod"` {
		t.Errorf("the first cluster is %s (%v)", first, err)
	}
}
