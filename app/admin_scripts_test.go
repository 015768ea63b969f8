package app

import (
	"strconv"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
)

func TestTheCommandLineGetsTheScriptsOfAllButHugeRolls(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name         string
		hosts        int
		roll         *turn.Roll
		brief, whole bool
	}{
		{name: "a read of many hosts", hosts: 1000, whole: true},
		{name: "the same read, for a caller that prints no scripts", hosts: 1000, brief: true},
		{name: "a roll at the limit", hosts: maxHostsWithScripts, roll: &turn.Roll{}, whole: true},
		{name: "a larger roll", hosts: maxHostsWithScripts + 1, roll: &turn.Roll{}},
	} {
		plan := &model.Plan{Roll: tt.roll}
		for i := range tt.hosts {
			plan.Steps = append(plan.Steps, model.Step{Node: "web" + strconv.Itoa(i), Argv: []string{"sh", "-c", "uptime", "uptime"}})
		}
		sent := withoutScriptsIfHuge(runs.Run{Plan: plan}, tt.brief)
		if script := sent.Plan.Steps[0].Argv[2]; (script != "") != tt.whole {
			t.Errorf("%s: the script is %q", tt.name, script)
		}
	}
}
