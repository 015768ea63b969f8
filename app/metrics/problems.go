package metrics

import (
	"strings"

	"alsbot/internal/health/problem"
)

// This file contains the metrics that are views of the list of problems.

var (
	problemAge = desc("problem_seconds", "How long a problem has lasted. 0 if that is unknown. "+
		"The labels are those of `alsbot problems --json`. Somebody has to act if `level` is `urgent` or `needs you`.",
		"cluster", "host", "kind", "subject", "level")
	watched = desc("watch_seconds", "How long a cluster has had a problem that needs a person. Absent if it has none of the `kind`: "+
		"backup, copies, size, duration, rehearsal, drained, change, export, archives, old-code, node or maintenance.", "cluster", "kind")
)

// watchedAs maps a kind of problem to its label `kind` in the metric alsbot_watch_seconds. That metric omits the other kinds.
var watchedAs = map[problem.Kind]string{
	problem.BackupOverdue: "backup", problem.BackupFailed: "export", problem.BackupDamaged: "archives", problem.CopyMissing: "copies",
	problem.BackupSize: "size", problem.BackupDuration: "duration", problem.Unrestorable: "rehearsal", problem.RehearsalFailed: "rehearsal",
	problem.Drained: "drained", problem.Unfinished: "change", problem.LeakingPin: "change", problem.OldCode: "old-code",
	problem.SilentNode: "node", problem.Maintenance: "maintenance",
}

// collectProblems reports the age of each problem of a cluster or of alsbot itself, such as an overdue backup. For the metric
// alsbot_watch_seconds, it sorts the problems that need a person into coarser kinds, and reports the oldest age of each kind.
func (s scrape) collectProblems(list problem.List) {
	oldest := map[string]int64{}
	for _, entry := range problem.Entries(list) {
		host := strings.ToValidUTF8(entry.Host, "?")
		s.gauge(problemAge, float64(entry.AgeSeconds), entry.Cluster, host, string(entry.Kind), entry.Subject, entry.Level)

		// The kind is "" for a problem that this metric omits.
		if kind := watchedAs[entry.Kind]; kind != "" && entry.NeedsPerson() {
			oldest[kind] = max(oldest[kind], entry.AgeSeconds)
		}
	}

	for kind, age := range oldest {
		s.gauge(watched, float64(age), list.Facts.Cluster, kind)
	}
}
