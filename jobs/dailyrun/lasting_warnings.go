package dailyrun

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/ops/work"
	"alsbot/internal/runs"
)

// lastingWarnings finds the warnings that last until a person acts. It has the newest success of each command, whoever has requested it, so a
// command that somebody types after the cure ends the warning.
type lastingWarnings map[string]success

type success struct {
	ended    time.Time
	notified report.Run
}

func (u lastingWarnings) note(r runs.Run) {
	if r.State != runs.Succeeded || r.Verdict == nil || r.Request.Dry {
		return
	}
	key := fmt.Sprint(r.Request.Cluster, " ", r.Request.Operation, " ", work.OfRequest(r.Request).Extent())
	if r.Ended.After(u[key].ended) {
		told := report.RunOf(r)
		told.By = "@" + r.Request.Cluster
		told.Why = r.Verdict.Lasting
		u[key] = success{r.Ended, told}
	}
}

func (u lastingWarnings) warnings() (all []report.Run) {
	for _, key := range slices.Sorted(maps.Keys(u)) {
		if u[key].notified.Why != "" {
			all = append(all, u[key].notified)
		}
	}
	return all
}
