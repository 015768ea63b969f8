package archives

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// PruneDecision is what backup.keep and backup.keep_on_host decide about a backup. Remove means that backup.keep drops it altogether.
type PruneDecision struct {
	backups.Decision
	// Leaves is true if the backup's copies stay, but its file is removed from the node because of backup.keep_on_host.
	Leaves bool
}

// DecidePruning decides, by ID, which backup files are removed from their nodes. It combines two settings: keep says which backups are
// kept at all, and onHost how many of them stay on the node. The others stay only as copies (Leaves). An onHost of 0 means no limit.
// present contains the files that are on their nodes now, and records every record of the cluster.
func DecidePruning(keep backups.Keep, onHost int, present, records []backups.Archive, now time.Time) map[string]PruneDecision {
	decisions := map[string]PruneDecision{}
	for id, decision := range backups.Retain(keep, present, now) {
		decisions[id] = PruneDecision{Decision: decision}
	}

	if onHost == 0 {
		return decisions
	}

	// The backups that exist only as copies count too. Among a node's few files alone, retention would keep an old file as a daily
	// backup long after its copies are gone.
	existing := slices.Clone(present)
	for _, archive := range records {
		if archive.Gone != "" && archive.Reachable() > 0 {
			// Judge the backup by the state of its best copy.
			archive.Seen = archive.GoodCopies()[0].Seen
			existing = append(existing, archive)
		}
	}

	nodeDecisions := backups.RetainOnHost(onHost, present, now)
	for id, overall := range backups.Retain(keep, existing, now) {
		onNode, isOnNode := nodeDecisions[id]
		switch {
		case !isOnNode: // There is no file to remove.
			decisions[id] = PruneDecision{Why: overall.Why}
		case decisions[id].Remove: // The file already expired among the node's own files.
		case onNode.Remove: // keep_on_host removes the file, and backup.keep decides whether the backup stays as copies.
			decisions[id] = PruneDecision{Decision: overall, Leaves: !overall.Remove}
		case overall.Remove: // Only keep_on_host still keeps the file.
			decisions[id] = PruneDecision{Decision: onNode}
		}
	}

	return decisions
}

// CopyIn returns the record of a backup's copy in a location, whatever its state.
func CopyIn(a backups.Archive, location string) (backups.Copy, bool) {
	for _, archiveCopy := range a.Copies {
		if archiveCopy.Dir() == strings.TrimSuffix(location, "/") {
			return archiveCopy, true
		}
	}
	return backups.Copy{}, false
}

// RemoveOld is the advice for a node whose disk is full. Without keep_on_host, retention runs by itself only after a verified backup.
var RemoveOld = model.Advise("If old backups have copies, set %s in the cluster's section backup. Otherwise lower backup.keep. "+
	"Then reload alsbot, and type %s.", model.Code("keep_on_host: 1"), model.Typed("backups prune"))
