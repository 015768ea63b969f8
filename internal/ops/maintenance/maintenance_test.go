package maintenance_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

func TestMaintenance(t *testing.T) {
	get, set := "core$ kato config get cloud_controller_ng maintenance_mode", "core$ kato config set cloud_controller_ng maintenance_mode "
	off, on := opstest.Kato{get: {Output: "false\n"}, set + "true": {}}, opstest.Kato{get: {Output: "true\n"}, set + "false": {}}
	for _, tt := range []struct {
		text          string
		before, after opstest.Kato
		outcome       model.Outcome
		summary       string
	}{
		{"maintenance on", off, on, model.Succeeded, "is on."},
		{"maintenance off", on, off, model.Succeeded, "is off."},
		{"maintenance on", off, off, model.Failed, "maintenance mode is still off"},
		{"maintenance off", on, opstest.Kato{get: {Output: ""}}, model.Unconfirmed, "Not confirmed"},
	} {
		_, v, err := opstest.RunWithKato(t, opstest.Cluster(), tt.text, tt.before, tt.after)
		if err != nil || v.Outcome != tt.outcome || !strings.Contains(v.Summary, tt.summary) {
			t.Errorf("%s: got %s %q, %v", tt.text, v.Outcome, v.Summary, err)
		}
	}
	if got := opstest.DescribePlan(t, opstest.Cluster(), "maintenance on", on); !strings.Contains(got, "nothing: maintenance mode is on already") {
		t.Error(got)
	}
	if got := opstest.DescribePlan(t, opstest.Cluster(), "maintenance on", opstest.Kato{get: {Output: "what\n"}}); !strings.Contains(got, "stop: the configuration couldn't be read: it begins with “what”") {
		t.Error(got)
	}
}
