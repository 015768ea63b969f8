package nagios

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
)

func TestTheChecksReportOpenItems(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		check  string
		kind   machine.Kind
		atWork bool
		state  State
		text   string
	}{
		{"roles", machine.Drained, false, Warning, "web1 is still drained"},
		{"roles", machine.Drained, true, OK, "web1 is drained while run r1 is at work"},
		{"roles", machine.Unfinished, false, Warning, "run r1 didn't finish on web1"},
		{"patches", machine.NeedsReboot, false, Warning, "a reboot is needed on web1"},
		{"patches", machine.OldCode, false, Warning, "old code still runs in nginx on web1"},
		{"patches", machine.Updates, false, Critical, "1 security update missing on web1"},
	} {
		const healthy = "web1 is healthy."
		item := machine.Item{Kind: c.kind, Run: "r1", Subjects: []string{"nginx"}}
		w := report.Cluster{Name: "web", Hosts: []string{"web1"}, Contact: report.Contact{At: now},
			Roles: &report.LastRead{At: now, Summary: healthy, Data: model.Data{Roles: &model.RoleCount{Text: healthy}}},
			OS:    &report.LastRead{At: now, Data: model.Data{OS: &model.OSReading{At: now, Nodes: []model.OSNode{{Node: "web1"}}}}},
			Items: []machine.ShownItem{{Node: "web1", Item: item, AtWork: c.atWork}}}
		got := judged(c.check, w, now)
		if got.State != c.state || strings.Count(got.Text, c.text) != 1 || strings.Contains(got.Text, healthy) {
			t.Errorf("%s with %s has the state %d and the text %q", c.check, c.kind, got.State, got.Text)
		}
	}
}
