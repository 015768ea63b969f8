package backups

import (
	"slices"
	"time"
)

// RetainOnHost decides which archives stay on their nodes although copies could take their place. Those are the newest count of each
// series, whoever has requested them, and all that Retain keeps whatever its Keep says. With a count of 0, all stay.
// The caller has to read the copies of an archive before it removes that archive.
func RetainOnHost(count int, archives []Archive, now time.Time) map[string]Decision {
	alike := slices.Clone(archives)
	for i, a := range archives {
		alike[i].Named = a.NamedByPerson()
		alike[i].Scheduled = true
	}

	decisions := Retain(Keep{Last: count}, alike, now)
	for _, a := range archives {
		switch {
		case !decisions[a.Run].Go:
		case a.Verdict != Verified:
			decisions[a.Run] = Decision{Why: a.Verdict}
		case a.isJustRequested(now):
			decisions[a.Run] = Decision{Why: justRequested}
		}
	}

	return decisions
}
