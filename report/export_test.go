package report

import (
	"time"

	"alsbot/runs"
)

// Outdated returns what outdates a look, after one other run that ended then.
func Outdated(looked time.Time, run string, ended time.Time) string {
	l := &Reading{Run: "look", At: looked}
	l.outdatedBy([]runs.Run{{ID: run, Ended: ended}}, runs.Run{})
	return l.Since
}
