package archives

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// Fate is what backup.keep and backup.keep_on_host decide about a backup. Go means that backup.keep no longer wants it at all.
type Fate struct {
	backups.Fate
	// Leaves is true if the backup stays in the locations of copies, and its file on the node is one too many.
	Leaves bool
}

// Fates applies retention to there, which has the files that are on their nodes. all has every record of the cluster.
// onHost is backup.keep_on_host, or 0. The result is by ID.
func Fates(keep backups.Keep, onHost int, there, all []backups.Archive, now time.Time) map[string]Fate {
	fates := map[string]Fate{}
	for id, fate := range backups.Retain(keep, there, now) {
		fates[id] = Fate{Fate: fate}
	}
	if onHost == 0 {
		return fates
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
	for id, fate := range backups.Retain(keep, existing, now) {
		switch onNode, isThere := own[id]; {
		case !isThere:
			fates[id] = Fate{Why: fate.Why}
		case fates[id].Go:
		case onNode.Go:
			fates[id] = Fate{Fate: fate, Leaves: !fate.Go}
		case fate.Go:
			fates[id] = Fate{Fate: onNode}
		}
	}
	return fates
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
