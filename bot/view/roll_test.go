package view_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
)

func TestTheProgressOfFiftyNodesHasThreeLines(t *testing.T) {
	at, good := time.Date(2027, 1, 11, 9, 0, 0, 0, time.UTC), 0
	r := runs.Run{ID: "k3v9t2", Text: "os reboot @web", State: runs.Running, Effect: model.Restart, Plan: &model.Plan{}}
	for n := 1; n <= 50; n++ {
		s := runs.StepRecord{Step: model.Step{Key: "reboot", Name: "reboot", Node: fmt.Sprint("web", n)}}
		s.Step.Turn.Node, s.Step.Turn.Phase, s.Step.Reboots = s.Step.Node, turn.Work, true
		if s.Sent = n <= 25; n < 25 {
			s.Started, s.Ended, s.Exit = at, at, &good
		}
		r.Steps, r.Plan.Steps = append(r.Steps, s), append(r.Plan.Steps, s.Step)
	}
	_, _, text := parts(render.Run(view.RunStatus{Run: r}))
	for _, want := range []string{"✅ 24 nodes, of which web1,", "⏳ web25: rebooting", "25 nodes, of which web26,"} {
		if !strings.Contains(text, want) || strings.Contains(text, "web50") {
			t.Errorf("the message lacks %q, or names every node: %s", want, text)
		}
	}
}

func TestARunningRollHidesTheStepsThatPrintedNothing(t *testing.T) {
	r := run(runs.Running, nil)
	if err := json.Unmarshal([]byte(`{"roll": {}}`), r.Plan); err != nil {
		t.Fatal(err)
	}
	const output = "Step 1, \"install\" on web1:\nweb1 | Setting up apt:amd64\n" +
		"Step 2, \"check\" on web1:\nStep 3, \"read\" on web1:\n"
	_, _, text := parts(render.Run(view.RunStatus{Run: r, Tail: []byte(output)}))
	if !strings.Contains(text, "Step 1, \"install\" on web1:\nweb1 | Setting up apt:amd64") {
		t.Errorf("the message lacks the output of the installation: %s", text)
	}
	for _, hidden := range []string{"Step 2", "Step 3"} {
		if strings.Contains(text, hidden) {
			t.Errorf("the message shows %q: %s", hidden, text)
		}
	}
}
