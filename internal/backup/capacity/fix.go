package capacity

import (
	"fmt"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// fixOfNodes says how to make the backups fit on nodes whose disks are too small. It prefers keep_on_host, which keeps older backups only
// as copies elsewhere, and so loses none. It proposes two files on the node only if a third fits too, for a test or a real restore.
func fixOfNodes(cfg config.Backup, current policy, tooSmall []Disk) model.Advice {
	proposals := []policy{
		{keep: current.keep, onHost: 2, extraFiles: 1},
		{keep: current.keep, onHost: 1},
	}
	for _, proposal := range proposals {
		if !proposal.fits(tooSmall) {
			continue
		}

		line := fmt.Sprintf("keep_on_host: %d", proposal.onHost)
		switch {
		case len(cfg.Fetch) == 0: // keep_on_host needs copies.
			addCopies := model.Advise("To keep the older backups as copies, set backup.fetch and %s.", model.Code(line))
			return keepLess(current.keep, tooSmall).And(addCopies)
		case len(cfg.AgeRecipients) > 0 && cfg.AgeIdentity == "":
			return adviseSetting(line).And(model.Advise("That also needs backup.age_identity, so that alsbot can read the copies."))
		default:
			return adviseSetting(line).And(model.Advise("Older backups then stay only as copies."))
		}
	}

	return model.Advise("Make room there, or set backup.directory to a larger disk.")
}

// adviseSetting returns the advice to put a line into the cluster's section backup of the config.
func adviseSetting(line string) model.Advice {
	return model.Advise("Set %s in the cluster's section backup, and run %s.", "`"+line+"`", model.Code("alsbot reload"))
}

// keepLess advises the longest retention, up to the default, that fits on the disks that are too small for the current one. It leaves
// space for one more file if it can. The advice is empty if no retention fits.
func keepLess(current backups.Keep, tooSmall []Disk) model.Advice {
	keep := backups.Keep{Daily: 7, Weekly: min(current.Weekly, 4), Monthly: min(current.Monthly, 12)}
	fitsWith := func(extraFiles int) bool { return policy{keep: keep, extraFiles: extraFiles}.fits(tooSmall) }

	// Give up the oldest backups first.
	for _, count := range []*int{&keep.Monthly, &keep.Weekly, &keep.Daily} {
		for *count > 0 && !fitsWith(1) {
			*count--
		}
	}

	keep.Daily = max(keep.Daily, 1)
	if !fitsWith(0) {
		return model.Advice{}
	}

	line := fmt.Sprintf("keep: {daily: %d, weekly: %d, monthly: %d}", keep.Daily, keep.Weekly, keep.Monthly)
	return adviseSetting(line).And(model.Advise("That removes older backups everywhere. To keep them, make room instead."))
}

// offerRestic advises restic if archives of files take most of the bytes on the first of the disks that are too small.
func offerRestic(cfg config.Backup, tooSmall []Disk) model.Advice {
	var treeBytes, otherBytes int64
	for _, series := range tooSmall[0].Series {
		if series.IsTree {
			treeBytes += series.Size
		} else {
			otherBytes += series.Size
		}
	}

	if treeBytes <= otherBytes {
		return model.Advice{}
	}
	return archives.UseRestic(cfg.Restic.Repository != "")
}
