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

// lastingWarnings finds the warnings that last until a person acts. It contains the newest success of each command, whoever requested it.
// So a warning ends when somebody types the command after the fix.
type lastingWarnings map[string]success

// success is a run that succeeded.
type success struct {
	ended time.Time
	entry report.Run // entry is the run as the report shows it. Its Why is the lasting warning, or "".
}

// note remembers a run if it is the newest success of its command on its cluster. The daily report repeats the warning of that run,
// if it has one that stays true until a person acts.
func (w lastingWarnings) note(r runs.Run) {
	if r.State != runs.Succeeded || r.Verdict == nil || r.Request.Dry {
		return
	}

	key := fmt.Sprint(r.Request.Cluster, " ", r.Request.Operation, " ", work.OfRequest(r.Request).Extent())
	if r.Ended.After(w[key].ended) {
		entry := report.RunOf(r)
		entry.By = "@" + r.Request.Cluster
		entry.Why = r.Verdict.Lasting
		w[key] = success{ended: r.Ended, entry: entry}
	}
}

// warnings returns the newest successful run of each command, if it has a warning that stays true until a person acts.
// The runs are sorted by cluster and command.
func (w lastingWarnings) warnings() (entries []report.Run) {
	for _, key := range slices.Sorted(maps.Keys(w)) {
		if entry := w[key].entry; entry.Why != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}
