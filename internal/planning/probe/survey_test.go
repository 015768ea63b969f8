package probe_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
)

func TestSurvey(t *testing.T) {
	survey := func(version, nodes string, configured model.Generation) (model.Generation, int, string) {
		rs := model.Results{{Key: "version", Node: model.Core, Output: []byte(version + "\n")}, {Key: "nodes", Node: model.Core, Output: []byte(nodes)}}
		g, _, ns, findings := probe.ReadSurvey(rs, configured)
		words := ""
		for _, f := range findings {
			words += string(f.Level) + ": " + f.Text + ". " + f.Fix.Text
		}
		return g, len(ns), words
	}
	const two = "10.0.0.10 base primary\n10.0.0.12 base dea\n"
	for _, tt := range []struct {
		version, nodes string
		configured     model.Generation
		g              model.Generation
		n              int
		words          string
	}{
		{"1.0", two, "", model.ALS10, 2, ""},
		{"2.10.4", two, "", model.ALS10, 2, ""},
		{"3.0.1", two, "", model.ALS10, 2, ""},
		{"1.1.0.19", two, "", model.ALS11, 2, ""},
		{"3.2.1", two, "", model.ALS11, 2, ""},
		{"3.4.2", two, "", model.ALS11, 2, ""},
		{"Application Lifecycle Service 1.3", two, "", model.ALS13, 2, ""},
		{"1.2", two, "", model.ALS13, 2, ""},
		{"3.6.0", two, "", model.ALS13, 2, ""},
		{"4.0", two, "", "", 0, "stop: kato 4.0 is a version that alsbot doesn't know. Set `generation`"},
		{"hello", two, "", "", 0, "stop: kato's version couldn't be read"},
		{"hello", two, model.ALS11, model.ALS11, 2, ""},
		{"-bash: kato: command not found", "-bash: kato: command not found", "", "", 0, "stop: kato not found on the core"},
		{"-bash: kato: command not found", "-bash: kato: command not found", model.ALS11, model.ALS11, 0, "stop: kato not found on the core"},
		{"3.4.2", "Ruby trace", "", model.ALS11, 1, "warn: the list of nodes couldn't be read: it begins with “Ruby trace”; alsbot knows only the core, and there may be other nodes"}, // on which kato works too
		{"3.4.2", "10.0.0.10 base primary\n10.0.0.1x base dea\n", "", model.ALS11, 1, "; alsbot knows only the nodes that it could read, and there may be others"},
	} {
		g, n, words := survey(tt.version, tt.nodes, tt.configured)
		if g != tt.g || n != tt.n || !strings.Contains(words, tt.words) || tt.words == "" && words != "" {
			t.Errorf("%q, %q: got %q, %d nodes, %s", tt.version, tt.configured, g, n, words)
		}
	}
	if got := probe.SurveySteps("/home/helion/bin/kato"); len(got) != 2 || got[0].Argv[0] != "/home/helion/bin/kato" || !got[0].Repeatable || got[1].Node != model.Core {
		t.Errorf("survey: %+v", got)
	}
}

// The steps that set maintenance mode are known by their keys.
func TestSetsMaintenance(t *testing.T) {
	t.Parallel()
	for key, want := range map[string][2]bool{"maintenance-on": {true, true}, "maintenance-off": {false, true}, "maintenance": {false, false}} {
		if on, ok := probe.SetsMaintenance(model.Step{Key: key}); on != want[0] || ok != want[1] {
			t.Errorf("%s: %t, %t", key, on, ok)
		}
	}
}
