package probe

import (
	"testing"

	"alsbot/internal/model"
)

func TestUndatedHistory(t *testing.T) {
	const (
		now     = "2026-11-23T03:30:00.500000000Z\n"
		dated   = `[{"time":"2026-11-23T03:00:00Z","command":"kato start","status":"succeeded"}]`
		untimed = `[{"command":"kato start","status":"succeeded"}]`
	)
	checks := HistoryBefore(model.Cluster{}, model.Core)
	for _, tt := range []struct {
		name, clock, history string
		undated              bool
	}{
		{"times and a clock", now, dated, false},
		{"no clock", "", dated, true},
		{"no times", now, untimed, true},
		{"no entry that shows whether there are times", now, "[]", true},
		{"a history that can't be read", now, "oops", false},
	} {
		rs := model.Results{{Key: probeClock.Key, Output: []byte(tt.clock)}, {Key: HistoryID.Key, Output: []byte(tt.history + "\n")}}
		if _, undated := UndatedHistory(checks, rs); undated != tt.undated {
			t.Errorf("%s: undated is %v", tt.name, undated)
		}
	}
}
