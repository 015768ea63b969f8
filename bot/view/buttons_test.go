package view_test

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"alsbot/bot/bottest"
	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/workspace"
)

// Slack accepts the message however long and numerous the suggested commands are. A command without visible text gets no button.
const restartDea = "restart dea --node 10.0.0.12 @prod"

func TestOffersStayWithinSlackLimits(t *testing.T) {
	t.Parallel()
	long := "restart " + strings.Repeat("ä<!channel> ", 1000) + "@prod"
	for name, commands := range map[string][]string{"none": nil, "one": {restartDea}, "many": {long, "\x1b[31m", long, long, long, long}} {
		r := bottest.RunWithOffers(commands...)
		r.Verdict.Report = strings.Repeat("x y\n", 1<<16)
		_, blocks, _ := parts(render.Run(view.RunStatus{Run: r}))
		raw, err := json.Marshal(blocks)
		if err != nil {
			t.Fatal(err)
		}
		for _, err := range workspace.Validate(raw) {
			t.Errorf("%s: Slack would refuse it: %v", name, err)
		}
		m := workspace.Message{Blocks: raw}
		want := map[string]int{"none": 0, "one": 1, "many": 2}[name]
		if got := m.Buttons(); len(got) != want {
			t.Errorf("%s: the buttons %q", name, got)
		}
		for _, b := range m.Buttons() {
			if utf8.RuneCountInString(b) > 75 || live.MatchString(b) {
				t.Errorf("%s: the button %q", name, b)
			}
		}
	}
}

// A void run that alsbot has replaced with a new request has no Retry button, which would create a second request.
func TestAReplacedRunHasNoRetry(t *testing.T) {
	t.Parallel()
	for next, want := range map[string]bool{"run r2": false, "status @prod": true} {
		r := bottest.NewRun("r1", runs.Void, prod)
		r.Plan = &model.Plan{}
		r.Next = model.Advice{Text: "type", Offers: []string{next}}
		r.MayHaveRun = !want // Only a restore of the store replaces a run.
		_, blocks, _ := parts(render.Run(view.RunStatus{Run: r}))
		text, err := json.Marshal(blocks)
		if err != nil || strings.Contains(string(text), `"retry"`) != want {
			t.Errorf("%s: %v %s", next, err, text)
		}
	}
}

// A destructive run that has probably worked has no Retry button.
func TestAnImportThatMayHaveWorkedHasNoRetry(t *testing.T) {
	t.Parallel()
	for effect, want := range map[model.Effect]bool{model.Destroy: false, model.Restart: true} {
		r := bottest.NewRun("r1", runs.Unconfirmed, prod)
		r.Plan, r.Effect = &model.Plan{}, effect
		_, blocks, _ := parts(render.Run(view.RunStatus{Run: r}))
		if text, err := json.Marshal(blocks); err != nil || strings.Contains(string(text), `"retry"`) != want {
			t.Errorf("%s: %v %s", effect, err, text)
		}
	}
}

// If a request may have run before the store was restored, its message must not claim that nothing ran.
func TestARestoredRequestMayHaveRun(t *testing.T) {
	t.Parallel()
	for restored, want := range map[bool]bool{true: false, false: true} {
		r := bottest.NewRun("r1", runs.Expired, prod)
		r.Plan, r.MayHaveRun = &model.Plan{}, restored
		_, blocks, _ := parts(render.Run(view.RunStatus{Run: r}))
		text, err := json.Marshal(blocks)
		if err != nil || strings.Contains(string(text), "nothing ran") != want || strings.Contains(string(text), `"retry"`) != want {
			t.Errorf("restored %t: %v %s", restored, err, text)
		}
	}
}
