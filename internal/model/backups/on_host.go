package backups

import (
	"slices"
	"time"
)

// RetainOnHost applies backup.keep_on_host: it decides by ID which archives stay on their nodes although copies could take their place.
// The newest count archives of each series, such as one database's dumps, stay, whoever requested them. So do those that Retain always
// keeps, such as one that a person named. With a count of 0, all stay.
// The caller has to read the copies of an archive before it removes that archive.
func RetainOnHost(count int, archives []Archive, now time.Time) map[string]Decision {
	// Retain counts the archives of each requester separately. Marking all as scheduled and full makes it count them together.
	asScheduled := slices.Clone(archives)
	for i, archive := range archives {
		// Named preserves that a person chose the name, which Scheduled would hide.
		asScheduled[i].Named = archive.NamedByPerson()
		asScheduled[i].Scheduled = true
		asScheduled[i].Selective = false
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
