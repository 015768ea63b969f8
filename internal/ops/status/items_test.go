package status

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/planning/probe"
)

func item(node string, kind machine.Kind, subjects ...string) machine.ShownItem {
	return machine.ShownItem{Node: node, Kind: kind, Subjects: subjects}
}

func TestTheHealthyHostsOfALargeClusterAreCounted(t *testing.T) {
	c := model.Cluster{Name: "web", Kind: model.HostsCluster}
	var answers model.Results
	for i := range 40 {
		host := fmt.Sprintf("web%02d", i+1)
		c.Nodes = append(c.Nodes, kato.Node{IP: host})
		answers = append(answers, model.Result{Key: probe.ContactID.Key, Node: host})
	}
	spared := item("web20", machine.NeedsReboot)
	spared.ByHand = true
	c.History.Open = []machine.ShownItem{item("web07", machine.Updates), item("web09", machine.OldCode, "nginx", "ssh"), spared,
		item("web33", machine.Drained)}
	want := []string{
		"web33 contact ok drained undrain web33 @web",
		"web07 contact ok security updates missing os patch @web",
		"web09 contact ok old code in nginx, ssh os patch @web",
		"web20 contact ok needs a reboot by hand os status @web",
		"36 other hosts: ok, with no open item",
	}
	v := judgeHostStatus(model.Request{}, c, model.Plan{}, answers)
	lines := strings.Split(strings.TrimSpace(v.ReportForPeople()), "\n")[1:]
	for i, line := range lines {
		lines[i] = strings.Join(strings.Fields(line), " ")
	}
	if strings.Join(lines, "\n") != strings.Join(want, "\n") {
		t.Errorf("the report is\n%s", v.Report)
	}
	if v.Outcome != model.Succeeded || !v.Concern || len(v.Table) != 41 {
		t.Errorf("the outcome is %s, the concern %t, and the table has %d rows", v.Outcome, v.Concern, len(v.Table))
	}
}

func TestTheOperatingSystemOfALSNodesIsShownAndIsNoConcern(t *testing.T) {
	items := openitem.List{Cluster: "prod", Items: []machine.ShownItem{item(model.Core, machine.NeedsReboot),
		item("10.0.0.12", machine.Updates)}}
	answer := func() (v model.Verdict) {
		v.Show(append([]model.Line{{Text: "All run."}}, notesOf(items)...))
		return withItems(v, items)
	}

	if v := answer(); v.Concern || v.Summary != "All run. A reboot is needed on the core. Security updates missing on 10.0.0.12." {
		t.Errorf("the concern is %t, and the summary %q", v.Concern, v.Summary)
	}

	items.Items = append(items.Items, item("10.0.0.13", machine.Drained))
	if v := answer(); !v.Concern || v.Next.Offers[0] != "undrain 10.0.0.13 @prod" {
		t.Errorf("with a drained node, the concern is %t, and the advice %q", v.Concern, v.Next)
	}
}

func TestHostsWithAWarningAreNotCalledHealthy(t *testing.T) {
	c := model.Cluster{Name: "web", Kind: model.HostsCluster, Nodes: []kato.Node{{IP: "web1"}, {IP: "web2"}}}
	look := []byte("host:no-systemd\n")
	answers := model.Results{{Key: probe.ContactID.Key, Node: "web1", Output: look}, {Key: probe.ContactID.Key, Node: "web2", Output: look}}
	for want, forecast := range map[string]machine.ItemForecast{
		"2 hosts run, but there is a warning on 1 host.":                    {},
		"2 hosts run, but the updates need you: no schedule installs them.": {Why: "no schedule installs them"},
		"All 2 hosts answer.": {Plan: "2 fixes go out on Thursday"},
	} {
		updates := item("web1", machine.Updates)
		updates.Forecast = forecast
		c.History.Open = []machine.ShownItem{updates}
		screen := judgeHostStatus(model.Request{}, c, model.Plan{}, answers).Screen
		if screen[0].Text != want || (screen[1].Icon == model.IconGood) != (forecast.Plan != "") {
			t.Errorf("want %q, got %+v", want, screen)
		}
	}
}
