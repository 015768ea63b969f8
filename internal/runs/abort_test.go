package runs

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
)

func TestWhichPlansAreTooOldToGoOn(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		version string
		format  int
		want    bool
	}{
		{"", 0, true},
		{"", 1, true},
		{"1.0.0+3f6f777be612", model.PlanFormat, true},
		{"1.5.0+5ca27bdb66f2", model.CondensedFormat, true},
		{"1.6.0+904d3dd35e41", model.PlanFormat, false},
		{"1.6.0+fcf7288-dirty.0a1b2c3d", model.PlanFormat, false},
		{"1.10.0+build.0a1b2c3d", model.PlanFormat, false},
		{"2.0.0+fcf72885c1d0", model.PlanFormat, false},
		{"", model.PlanFormat, false},
		{"another", model.PlanFormat, false},
	} {
		if got := isTooOld(model.Plan{Version: tt.version, Format: tt.format}); got != tt.want {
			t.Errorf("%q in format %d: %t", tt.version, tt.format, got)
		}
	}
}

func TestARunThatIsAbandonedBetweenTwoStepsIsLost(t *testing.T) {
	t.Parallel()
	done := StepRecord{Step: model.Step{Name: "stop", Node: "web1"}, Sent: true, Ended: time.Now(), Exit: new(0)}
	cleanUp := StepRecord{Step: model.Step{Name: "undrain", Node: "web1", Argv: []string{"true"}, Always: true}}
	r := Run{ID: "r1", State: Running, Plan: &model.Plan{}, Steps: []StepRecord{done, cleanUp}}

	r.abandon("it is too old")

	for _, want := range []string{"it is too old", `"stop" on web1`, `didn't run: "undrain"`, "`acknowledge r1`"} {
		if said := r.Trouble + "\n" + r.Next.Text; !strings.Contains(said, want) {
			t.Errorf("it lacks %q: %s", want, said)
		}
	}
	if r.State != Lost || r.LostStep() >= 0 {
		t.Errorf("the run is %s, and step %d has an unknown outcome", r.State, r.LostStep())
	}
}
