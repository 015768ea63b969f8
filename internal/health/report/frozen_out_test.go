package report

import (
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

func TestAFreezeTakesOutTheStepsThatItWouldRefuse(t *testing.T) {
	web := config.Cluster{Name: "web", Kind: config.KindHosts}
	cfg := &config.Config{Clusters: []config.Cluster{web}, Schedules: []config.Schedule{
		{Name: "nightly", Cluster: "web", Command: "backups take"},
		{Name: "weekly", Cluster: "web", Command: "os patch"},
	}}
	allowsBackups := frozenOut(cfg, web, []Freeze{{Backups: true}})
	stopsBackups := frozenOut(cfg, web, []Freeze{{Backups: true}, {}})

	for _, tt := range []struct {
		step                         model.Typed
		isOut, isOutIfBackupsStopToo bool
	}{
		{"os status @web", false, false},
		{"run 7k2m9xq4ab", false, false},
		{"os patch @web", true, true},
		{"retry 7k2m9xq4ab", true, true},
		{"schedule run weekly @web", true, true},
		{"backups take @web", false, true},
		{"schedule run nightly @web", false, true},
	} {
		if got := allowsBackups(tt.step); got != tt.isOut {
			t.Errorf("%s, while backups may run: %t", tt.step, got)
		}
		if got := stopsBackups(tt.step); got != tt.isOutIfBackupsStopToo {
			t.Errorf("%s, while they may not: %t", tt.step, got)
		}
	}
}
