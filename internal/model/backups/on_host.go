package backups

import (
	"slices"
	"time"
)

// RetainOnHost decides which archives stay on their nodes although copies could take their place. Those are the newest count of each
// series, whoever requested them, and all that Retain keeps whatever its Keep says. With a count of 0, all stay.
// The caller has to read the copies of an archive before it removes that archive.
func RetainOnHost(count int, archives []Archive, now time.Time) map[string]Decision {
	// Retain counts the archives of each requester separately. Marking all as scheduled makes it count them together.
	asScheduled := slices.Clone(archives)
	for i, archive := range archives {
		asScheduled[i].Named = archive.NamedByPerson()
		asScheduled[i].Scheduled = true
	}

	decisions := Retain(Keep{Last: count}, asScheduled, now)
	for _, archive := range archives {
		if !decisions[archive.Run].Remove {
			continue
		}

		switch {
		case archive.Verdict != Verified:
			decisions[archive.Run] = Decision{Why: archive.Verdict}
		case archive.isJustRequested(now):
			decisions[archive.Run] = Decision{Why: justRequested}
		}
	}

	return decisions
}
