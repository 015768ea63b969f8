package main

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/report"
)

func TestNagiosReportsOpenItems(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		check  string
		kind   machine.Kind
		atWork bool
		state  int
		text   string
	}{
		{"roles", machine.Drained, false, nagiosWarning, "web1 is still drained"},
		{"roles", machine.Drained, true, nagiosOK, "web1 is drained while run r1 is at work"},
		{"roles", machine.Unfinished, false, nagiosWarning, "run r1 didn't finish on web1"},
		{"patches", machine.NeedsReboot, false, nagiosWarning, "a reboot is needed on web1"},
		{"patches", machine.OldCode, false, nagiosWarning, "old code still runs in nginx on web1"},
		{"patches", machine.Updates, false, nagiosCritical, "1 security update missing on web1"},
	} {
		const healthy = "web1 is healthy."
		item := machine.Item{Kind: c.kind, Run: "r1", Subjects: []string{"nginx"}}
		w := report.Cluster{Name: "web", Hosts: []string{"web1"}, Contact: report.Contact{At: now},
			Roles: &report.Reading{At: now, Summary: healthy, Data: model.Data{Roles: &model.RoleCount{Text: healthy}}},
			OS:    &report.Reading{At: now, Data: model.Data{OS: &model.OSReading{At: now, Nodes: []model.OSNode{{Node: "web1"}}}}},
			Items: []machine.Shown{{Node: "web1", Item: item, AtWork: c.atWork}}}
		got := judged(c.check, w, now)
		if got.state != c.state || strings.Count(got.text, c.text) != 1 || strings.Contains(got.text, healthy) {
			t.Errorf("%s with %s has the state %d and the text %q", c.check, c.kind, got.state, got.text)
		}
	}
}
