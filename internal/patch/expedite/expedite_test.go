package expedite_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/patch/expedite"
)

func TestTheNextStepFollowsStaging(t *testing.T) {
	const release = "Debian 12"
	nginx := expedite.Update{Name: "nginx", Version: "2", Source: "nginx", Release: release}
	redis := expedite.Update{Name: "redis", Version: "2", Source: "redis", Release: release}
	elsewhere := nginx
	elsewhere.Release = "Debian 13"
	const tested = "os patch --no-reboot --skip db1 --tested-on staging"
	for name, c := range map[string]struct {
		nginx     model.Omission // how nginx stands on staging, which lacks redis
		typed     model.Request
		updates   []expedite.Update
		do, label string
	}{
		"it runs":           {updates: []expedite.Update{nginx}, do: tested + " @prod", label: "on @prod now"},
		"it is missing":     {nginx: model.NotThere, updates: []expedite.Update{nginx}, do: "os patch @staging", label: "on @staging first"},
		"one is untestable": {updates: []expedite.Update{nginx, redis}, do: tested + " --with-untestable @prod", label: "redis untested"},
		"another release":   {updates: []expedite.Update{elsewhere}, do: "os patch @prod", label: "without a test"},
		"staging is broken": {nginx: model.Broken, updates: []expedite.Update{nginx}, do: "status @staging"},
		"it is harmful":     {nginx: model.Harmful, updates: []expedite.Update{nginx}},
		"it awaits a reboot": {nginx: model.NotRunning, typed: model.Request{Args: []string{"CVE-2026-1234"}},
			updates: []expedite.Update{nginx}, do: "os patch @staging", label: "Finish"},
		"staging lacks a name": {nginx: model.NotThere, typed: model.Request{Args: []string{"nginx", "redis"}},
			updates: []expedite.Update{nginx, redis}, do: "os patch nginx @staging", label: "first"},
		"the person has chosen a host": {typed: model.Request{Flags: map[string][]string{model.FlagNode: {"db1"}}},
			updates: []expedite.Update{nginx}, do: "os patch --no-reboot --node db1 --tested-on staging @prod", label: "now"},
	} {
		trials := model.Trials{Best: map[model.Software]model.Trial{nginx.Software: {Why: c.nginx}}, Has: map[string]bool{"nginx": true}}
		stage := model.Stage{Test: &model.Tested{On: "staging", Known: true, Releases: map[string]model.Trials{release: trials}},
			Limits: map[string][]string{model.FlagSkip: {"db1"}, "no-reboot": {""}}}
		c.typed.Operation = "os patch"
		c.typed.Cluster = "prod"
		if step := expedite.Next(c.typed, stage, c.updates); string(step.Do) != c.do || !strings.Contains(step.Label, c.label) {
			t.Errorf("if %s, the step is %+v", name, step)
		}
	}
}
