package runs

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

const (
	maxArchives  = 1000   // An operation gets at most this many archives, which its run stores.
	maxHostFiles = 25_000 // Plain hosts may have this many files: a thousand series under the default retention.
	maxScopes    = 1000   // An operation gets at most this many durations.
	maxSizes     = 7      // A new backup is compared with the sizes of this many verified backups.
)

// History returns what the store knows about an operation on a cluster. withArchives adds the existing archives and the last good
// backup. earlier adds the archives with which a new archive is compared.
func (l *Ledger) History(ctx context.Context, req model.Request, withArchives, earlier bool) (h model.History, err error) {
	err = l.st.View(ctx, func(tx store.Tx) (err error) {
		h, err = ownArchives(tx, req, withArchives, earlier)
		if err == nil && earlier {
			err = othersArchives(tx, req, &h)
		}
		if err == nil && withArchives {
			h.Backup, err = lastBackup(tx, req.Cluster)
		}

		var rollsErr error
		states, machinesErr := machinestore.States(tx, req.Cluster)
		h.Machines = states.Records()
		h.Services = states.Services()
		h.OldCode = leftroles.OldCode(h.Machines)
		h.Rolls, rollsErr = rollsLeft(tx, req, h.Machines)
		return errors.Join(err, rollsErr, machinesErr, pastDurations(tx, req, &h))
	})

	return h, err
}

// ownArchives returns a history with the backups of the request's cluster, newest first. For an export, it fills in Sizes, the
// baseline for a new backup. With earlier, it fills in Earlier. With withArchives, it fills in Archives and Older.
func ownArchives(tx store.Tx, req model.Request, withArchives, earlier bool) (h model.History, err error) {
	if !withArchives && !earlier && !strings.HasPrefix(req.Operation, "export ") { // Only an export has Sizes.
		return h, nil
	}
	var held map[string]bool
	var heldErr error
	if withArchives || earlier { // heldBackups reads every open run, so it is called only when needed.
		held, heldErr = heldBackups(tx)
	}
	core, coreErr := Core(tx, req.Cluster)
	contents := archives.Contents(req)

	withMembers := map[string]int{} // withMembers counts, by node, the archives that have kept their list of members.
	baselineComplete := false
	passedGoodBackup := false
	passedSeries := map[string]bool{}
	err = backupRecords.Scan(tx, backupstore.NewestFirst(req.Cluster), func(_ string, b Backup) bool {
		// An export's own request names its path, which doesn't hold the earlier archive there.
		b.Held = held[b.Run] || held[b.Of] || held[b.SHA256] || held[b.Path] && !earlier
		isArchiveOfCore := SameCore(b.Core, core) && b.File == ""
		b.Core = nil

		// Only a verified archive of the same command says what a new archive should look like.
		alike := isArchiveOfCore && b.Verdict == "verified" && b.Operation == req.Operation && b.Contents == contents
		if alike && !baselineComplete {
			h.Sizes = append(h.Sizes, b.Size)
			// Sizes from before an accepted backup are no baseline.
			baselineComplete = b.AcceptedBy != "" || len(h.Sizes) == maxSizes
		}

		// Lists of members are large, so only the newest alike archives of each node keep theirs, and only in Earlier.
		if alike && withMembers[b.Node] < maxSizes {
			withMembers[b.Node]++
		} else {
			b.Members = nil
		}
		if earlier && isArchiveOfCore && b.Path != "" && len(h.Earlier) < maxArchives {
			h.Earlier = append(h.Earlier, b)
		}
		b.Members = nil

		if b.Whole() && b.Good() {
			passedGoodBackup = true
		}
		if withArchives {
			superseded := passedGoodBackup
			if b.File != "" {
				superseded = passedSeries[b.Series()] && (b.Leftover == "" || b.Gone != "")
				passedSeries[b.Series()] = true
			}
			listArchive(&h, req, b, superseded)
		}
		return withArchives || earlier || !baselineComplete
	})
	return h, errors.Join(err, heldErr, coreErr)
}

// listArchive adds a backup to h.Archives if the request names it, if it still exists, or if it has failed and no good backup has
// superseded it. Beyond maxArchives, a backup that exists and isn't named is only counted in h.Older.
func listArchive(h *model.History, req model.Request, b Backup, superseded bool) {
	requested := slices.Contains(req.Args, b.Run)
	exists := b.Path != "" && (b.Gone == "" || len(b.Copies) > 0 || archives.HasSnapshot(b))
	recentFailure := b.Verdict == backups.Failed && !superseded
	hasSpace := len(h.Archives) < maxArchives || (b.File != "" && model.IsHostName(b.Node) && len(h.Archives) < maxHostFiles)
	switch {
	case requested, hasSpace && (exists || recentFailure):
		h.Archives = append(h.Archives, b)
	case exists:
		h.Older++
	}
}

// othersArchives adds the archives of other clusters that a new archive may equal or replace.
func othersArchives(tx store.Tx, req model.Request, h *model.History) error {
	return backupRecords.Scan(tx, store.Range{Reverse: true}, func(_ string, b Backup) bool {
		// File is empty for an archive, and Gone is empty unless the archive is known to have left its node.
		if b.Cluster != req.Cluster && b.SHA256 != "" && b.File == "" && len(h.Elsewhere) < maxArchives {
			h.Elsewhere = append(h.Elsewhere, b.SHA256)
		}
		if b.Cluster != req.Cluster && b.Gone == "" && slices.Contains(req.Args, b.Path) {
			b.Members = nil
			h.Foreign = append(h.Foreign, b)
		}
		return true
	})
}

// pastDurations adds to h how long the last successful runs of the request's operation took, by scope.
func pastDurations(tx store.Tx, req model.Request, h *model.History) (err error) {
	if h.Last, _, err = durations.Get(tx, durationKey(req)); err != nil {
		return err
	}
	return durations.Scan(tx, store.Range{Prefix: durationKey(req) + "#"}, func(key string, took time.Duration) bool {
		if h.Took == nil {
			h.Took = map[string]time.Duration{}
		}
		h.Took[key[strings.LastIndex(key, "#")+1:]] = took
		return len(h.Took) < maxScopes
	})
}

// Files returns the last verified files that hooks or a procedure have made for a command, newest first. It returns up to maxSizes
// of each file.
func (l *Ledger) Files(ctx context.Context, req model.Request) (files []Backup, err error) {
	alike := map[string]int{}
	err = l.st.View(ctx, func(tx store.Tx) error {
		return backupRecords.Scan(tx, store.Range{Prefix: req.Cluster + "/", Reverse: true}, func(_ string, b Backup) bool {
			of := b.Node + "/" + b.File
			if b.File != "" && b.Verdict == "verified" && b.Operation == req.Operation && b.Contents == strings.Join(req.Args, " ") &&
				alike[of] < maxSizes {
				alike[of]++
				if b.AcceptedBy != "" { // Sizes from before an accepted backup are no baseline.
					alike[of] = maxSizes
				}
				files = append(files, Backup{Run: b.Run, File: b.File, Node: b.Node, Size: b.Size})
			}
			return true
		})
	})

	return files, err
}

// RestoreTime returns how long the last rehearsal of one of a cluster's backups took; 0 if that isn't on record.
func RestoreTime(tx store.Tx, cluster string) (time.Duration, error) {
	var last Backup
	err := backupRecords.Scan(tx, store.Range{Prefix: cluster + "/"}, func(_ string, b Backup) bool {
		if b.RestoreTook > 0 && b.Whole() && b.Restored.After(last.Restored) {
			last = b
		}
		return true
	})
	return last.RestoreTook, err
}
