package metrics

import (
	"strings"

	"alsbot/internal/health/problem"
)

// This file has the metrics that are views of the list of problems.

var (
	problemAge = desc("problem_seconds", "How long a problem has lasted. 0 if that is unknown. The labels are those of `alsbot problems --json`. "+
		"Somebody has to act if `level` is `urgent` or `needs you`.", "cluster", "host", "kind", "subject", "level")
	watched = desc("watch_seconds", "How long a cluster has had a problem that needs a person. Absent if it has none of the `kind`: "+
		"backup, copies, size, duration, rehearsal, drained, change, export, archives, old-code, node or maintenance.", "cluster", "kind")
)

// watchedAs has the label of the metric watched for the kinds that it covers.
var watchedAs = map[problem.Kind]string{
	problem.BackupOverdue: "backup", problem.BackupFailed: "export", problem.BackupDamaged: "archives", problem.CopyMissing: "copies",
	problem.BackupSize: "size", problem.BackupDuration: "duration", problem.Unrestorable: "rehearsal", problem.RehearsalFailed: "rehearsal",
	problem.Drained: "drained", problem.Unfinished: "change", problem.LeakingPin: "change", problem.OldCode: "old-code",
	problem.SilentNode: "node", problem.Maintenance: "maintenance",
}

// problems reports the list of a cluster, or of alsbot itself.
func (s scrape) problems(list problem.List) {
	oldest := map[string]int64{}
	for _, e := range problem.Entries(list) {
		s.gauge(problemAge, float64(e.AgeSeconds), e.Cluster, strings.ToValidUTF8(e.Host, "?"), string(e.Kind), e.Subject, e.Level)

		if kind := watchedAs[e.Kind]; kind != "" && e.NeedsPerson() {
			oldest[kind] = max(oldest[kind], e.AgeSeconds)
		}
	}

	for kind, age := range oldest {
		s.gauge(watched, float64(age), list.Facts.Cluster, kind)
	}
}
