package capacity

import (
	"fmt"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// fixOfNodes prefers keep_on_host, which loses no backup. Two files are offered only if a rehearsed or a restored one fits beside them.
func fixOfNodes(b config.Backup, now policy, short []Disk) model.Advice {
	for _, p := range []policy{{keep: now.keep, onHost: 2, extraFiles: 1}, {keep: now.keep, onHost: 1}} {
		line := fmt.Sprintf("keep_on_host: %d", p.onHost)
		switch {
		case len(p.overflows(short)) > 0:
		case len(b.Fetch) == 0:
			return keepLess(now.keep, short).And(model.Advise("To keep the older backups as copies, set backup.fetch and %s.", model.Code(line)))
		case len(b.AgeRecipients) > 0 && b.AgeIdentity == "":
			return set(line).And(model.Advise("That also needs backup.age_identity, so that alsbot can read the copies."))
		default:
			return set(line).And(model.Advise("Older backups then stay only as copies."))
		}
	}

	return model.Advise("Make room there, or set backup.directory to a larger disk.")
}

func set(line string) model.Advice {
	return model.Advise("Set %s in the cluster's section backup, and run %s.", "`"+line+"`", model.Code("alsbot reload"))
}

// keepLess returns the longest retention that fits, up to the default. It leaves room for one more file if it can. The advice is empty if
// no retention fits.
func keepLess(now backups.Keep, short []Disk) model.Advice {
	k := backups.Keep{Daily: 7, Weekly: min(now.Weekly, 4), Monthly: min(now.Monthly, 12)}
	for _, count := range []*int{&k.Monthly, &k.Weekly, &k.Daily} {
		for *count > 0 && len(policy{keep: k, extraFiles: 1}.overflows(short)) > 0 {
			*count--
		}
	}

	k.Daily = max(k.Daily, 1)
	if len(policy{keep: k}.overflows(short)) > 0 {
		return model.Advice{}
	}

	line := fmt.Sprintf("keep: {daily: %d, weekly: %d, monthly: %d}", k.Daily, k.Weekly, k.Monthly)
	return set(line).And(model.Advise("That removes older backups everywhere. To keep them, make room instead."))
}

// offerRestic names restic if most of the bytes on the first of some disks are in archives of files.
func offerRestic(b config.Backup, short []Disk) model.Advice {
	var surplus int64
	for _, s := range short[0].Series {
		if s.IsTree {
			surplus += s.Size
		} else {
			surplus -= s.Size
		}
	}

	if surplus <= 0 {
		return model.Advice{}
	}
	return archives.UseRestic(b.Restic.Repository != "")
}
