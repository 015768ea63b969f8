package problem

import (
	"strings"
	"testing"

	"alsbot/internal/health/forecast"
	"alsbot/internal/machine"
	"alsbot/internal/model"
)

func withImages(images forecast.Images) change {
	return func(f *Facts) { f.Images = &images }
}

func waitingImage(outlook forecast.Outlook) change {
	return withImages(forecast.Images{Current: 1, Asked: noon, Waiting: []forecast.WaitingImages{{Stack: "shop", Outlook: outlook}}})
}

func silentRegistry(isWatched, isDue bool) change {
	unknown := forecast.UnknownImages{Registry: "ghcr.io", Stacks: []string{"shop"}, IsWatched: isWatched, IsDue: isDue}
	return withImages(forecast.Images{Current: 1, Asked: noon, Unknown: []forecast.UnknownImages{unknown}})
}

func TestTheLevelsOfImages(t *testing.T) {
	for name, tt := range map[string]struct {
		change         change
		want, mentions string
		notifies       bool
	}{
		"up to date":   {withImages(forecast.Images{Current: 2, Asked: noon}), "", "2 stacks up to date", false},
		"an old check": {withImages(forecast.Images{Current: 2, Asked: noon.AddDate(0, 0, -5)}), "", "5 days ago", false},

		"on plan":   {waitingImage(forecast.Outlook{Plan: "on Thursday"}), "cluster:image:shop on plan", "on Thursday", false},
		"held back": {waitingImage(forecast.Outlook{IsHeld: true}), "cluster:image:shop on plan", "held back", false},
		"blocked":   {waitingImage(forecast.Outlook{Why: "it has no backup"}), "cluster:image:shop noted", "no backup", false},
		"overdue":   {waitingImage(forecast.Outlook{IsDue: true}), "cluster:image:shop needs you", "shop", true},

		"unknown":          {silentRegistry(true, false), "cluster:images:ghcr.io unknown", "unknown for shop", false},
		"unknown for days": {silentRegistry(true, true), "cluster:images:ghcr.io needs you", "unknown for shop", true},
		"asked only once":  {silentRegistry(false, false), "cluster:images:ghcr.io noted", "unknown for shop", false},
	} {
		l := Find(factsWith(tt.change))
		if got := summaryOf(l); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		if summary := l.ImagesSummary(); !strings.Contains(summary, tt.mentions) || len(l.Plain()) > 0 {
			t.Errorf("%s: the summary is %q, and the notes are %q", name, summary, l.Plain())
		}
		if notifies := len(l.Where(Problem.ShouldNotify).All) > 0; notifies != tt.notifies {
			t.Errorf("%s: it notifies: %t", name, notifies)
		}
		if updates := l.OnUpdates(model.Advice{}); updates.Text != "" || updates.NeedsNobody {
			t.Errorf("%s: the answer of `os status` gets %+v", name, updates)
		}
	}
}

func TestTheRepairOfImagesLeadsTheProblemsOfItsHost(t *testing.T) {
	const undo = "stacks undo r1 shop --node web1 @web"
	broken := func(host string) change {
		return func(f *Facts) {
			for _, kind := range []machine.Kind{machine.Drained, machine.Unfinished} {
				item := machine.ShownItem{Node: host, Kind: kind, Run: "r1", RunState: "failed", Repair: undo}
				f.Items.Items = append(f.Items.Items, item)
			}
		}
	}
	atWork := func(f *Facts) {
		f.Items.Items = append(f.Items.Items, machine.ShownItem{Node: "web1", Kind: machine.Unfinished, Run: "r2", AtWork: true})
	}

	for name, tt := range map[string]struct {
		changes []change
		want    model.Typed
	}{
		"a failed container and check": {[]change{broken("web1"), failed("shop-app-1.container"), failedCheck("")}, undo},
		"the host doesn't answer":      {[]change{broken("web1"), silent("web1")}, "status @web"},
		"a run is at work there":       {[]change{broken("web1"), atWork}, "run r2"},
		"another host is broken":       {[]change{broken("db1"), failed("nginx")}, "logs nginx --node web1 @web"},
	} {
		lines := Find(factsWith(tt.changes...)).Where(func(p Problem) bool { return p.Host == "web1" }).Lines()
		if len(lines) == 0 {
			t.Errorf("%s: web1 has no problem", name)
		}

		for _, line := range lines {
			if line.Next != tt.want {
				t.Errorf("%s: %q leads to %q, want %q", name, line.Text, line.Next, tt.want)
			}
		}
	}
}
