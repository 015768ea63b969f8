package archives

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// PruneDecision is what backup.keep and backup.keep_on_host decide about a backup. Go means that backup.keep no longer wants it at all.
type PruneDecision struct {
	backups.Decision
	// Leaves is true if the backup stays in the locations of copies, and its file on the node is one too many.
	Leaves bool
}

// DecidePruning applies retention to there, which has the files that are on their nodes. all has every record of the cluster.
// onHost is backup.keep_on_host, or 0. The result is by ID.
func DecidePruning(keep backups.Keep, onHost int, there, all []backups.Archive, now time.Time) map[string]PruneDecision {
	decisions := map[string]PruneDecision{}
	for id, decision := range backups.Retain(keep, there, now) {
		decisions[id] = PruneDecision{Decision: decision}
	}

	if onHost == 0 {
		return decisions
	}

	// The backups that have left count too. Among a node's few files, an old one would pass for a daily one long after its copies are gone.
	existing := slices.Clone(there)
	for _, a := range all {
		if a.Gone != "" && a.Reachable() > 0 {
			a.Seen = a.GoodCopies()[0].Seen
			existing = append(existing, a)
		}
	}

	own := backups.RetainOnHost(onHost, there, now)
	for id, decision := range backups.Retain(keep, existing, now) {
		switch onNode, isThere := own[id]; {
		case !isThere:
			decisions[id] = PruneDecision{Why: decision.Why}
		case decisions[id].Go:
		case onNode.Go:
			decisions[id] = PruneDecision{Decision: decision, Leaves: !decision.Go}
		case decision.Go:
			decisions[id] = PruneDecision{Decision: onNode}
		}
	}

	return decisions
}

// CopyIn returns the record of a backup's copy in a location, whatever its state.
func CopyIn(a backups.Archive, location string) (backups.Copy, bool) {
	for _, one := range a.Copies {
		if one.Dir() == strings.TrimSuffix(location, "/") {
			return one, true
		}
	}
	return backups.Copy{}, false
}

// RemoveOld is the advice for a node whose disk is full. Without keep_on_host, retention runs by itself only after a verified backup.
var RemoveOld = model.Advise("If old backups have copies, set %s in the cluster's section backup. Otherwise lower backup.keep. "+
	"Then reload alsbot, and type %s.", model.Code("keep_on_host: 1"), model.Typed("backups prune"))
