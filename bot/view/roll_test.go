package view_test

import (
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
