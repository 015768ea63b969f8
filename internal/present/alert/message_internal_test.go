package alert

import (
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/present/problem"
)

func TestAnAlertOffersABackupDuringAFreezeThatAllowsIt(t *testing.T) {
	usual := problem.Facts{Freeze: "frozen until Monday"}
	strict := problem.Facts{Freeze: "frozen until Monday", AreBackupsFrozen: true}
	for _, tt := range []struct {
		command model.Typed
		facts   problem.Facts
		want    bool
	}{
		{"os patch @web", problem.Facts{}, false},
		{"os patch @web", usual, true},
		{"backups take @web", usual, false},
		{"export cluster @prod", usual, false},
		{"backups take @web", strict, true},
		{"status @web", strict, false},
	} {
		if got := isFrozen(tt.command, tt.facts); got != tt.want {
			t.Errorf("%s, with backups frozen %t: %t", tt.command, tt.facts.AreBackupsFrozen, got)
		}
	}
}
