package runs

import (
	"context"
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

// History returns what the plan for a request needs from the store: the cluster's backups, the state of its machines, and how long the
// operation took before. withArchives adds the existing archives and the last good backup. withEarlier adds the earlier archives with
// which a new archive is compared.
func (l *Ledger) History(ctx context.Context, req model.Request, withArchives, withEarlier bool) (h model.History, err error) {
	err = l.st.View(ctx, func(tx store.Tx) (err error) {
		h, err = readHistory(tx, req, withArchives, withEarlier)
		return err
	})
	return h, err
}

// readHistory collects what the plan for a request needs from the store: the cluster's backups, the state of its machines, and how long
// the operation took before. withArchives adds the existing archives and the last good backup. withEarlier adds the earlier archives
// with which a new archive is compared.
func readHistory(tx store.Tx, req model.Request, withArchives, withEarlier bool) (model.History, error) {
	h, err := ownArchives(tx, req, withArchives, withEarlier)
	if err != nil {
		return h, err
	}

	if withEarlier {
		if err := addForeignArchives(tx, req, &h); err != nil {
			return h, err
		}
	}

	if withArchives {
		if h.Backup, err = lastBackup(tx, req.Cluster); err != nil {
			return h, err
		}
	}

	states, err := machinestore.States(tx, req.Cluster)
	if err != nil {
		return h, err
	}
	h.Machines = states.Records()
	h.Services = states.Services()
	h.OldCode = leftroles.OldCode(h.Machines)

	if h.Rolls, err = rollsLeft(tx, req, h.Machines); err != nil {
		return h, err
	}

	err = addPastDurations(tx, req, &h)
	return h, err
}

// ownArchives returns a history with the backups of the request's cluster, newest first. For an export, it fills in Sizes, the sizes of
// recent exports, against which a suspiciously small one stands out. With withEarlier, it fills in Earlier, the archives with which a
// new one is compared. With withArchives, it lists the backups in Archives, and counts those beyond the limit in Older.
func ownArchives(tx store.Tx, req model.Request, withArchives, withEarlier bool) (model.History, error) {
	listsBackups := withArchives || withEarlier
	isExport := strings.HasPrefix(req.Operation, "export ")
	if !listsBackups && !isExport {
		return model.History{}, nil
	}

	collector := archiveCollector{
		req:          req,
		contents:     archives.Contents(req),
		withArchives: withArchives,
		withEarlier:  withEarlier,
		withMembers:  map[string]int{},
		passedSeries: map[string]bool{},
	}

	var err error
	if listsBackups { // heldBackups reads every open run, so it is called only when needed.
		if collector.held, err = heldBackups(tx); err != nil {
			return model.History{}, err
		}
	}
	if collector.core, err = Core(tx, req.Cluster); err != nil {
		return model.History{}, err
	}

	err = backupRecords.Scan(tx, backupstore.NewestFirst(req.Cluster), func(_ string, b Backup) bool {
		collector.add(b)
		return listsBackups || !collector.hasAllSizes
	})
	return collector.history, err
}

// archiveCollector builds the history for a request from the backups of its cluster, which it gets newest first.
type archiveCollector struct {
	req          model.Request
	contents     string   // contents is the Contents of a backup that req would make.
	core         []string // core contains the marks of the cluster's present core.
	held         heldSet
	withArchives bool // withArchives selects history.Archives and history.Older.
	withEarlier  bool // withEarlier selects history.Earlier.

	history          model.History
	hasAllSizes      bool            // hasAllSizes is true once history.Sizes is complete.
	withMembers      map[string]int  // withMembers counts, by node, the archives that kept their list of members.
	passedGoodBackup bool            // passedGoodBackup is true once a good backup of the whole cluster was added.
	passedSeries     map[string]bool // passedSeries contains the series of the files that were added.
}

// add enters a cluster's next older backup into the history that a plan gets. The backup may count among the usual sizes, among the
// earlier archives with which a new one is compared, and in the list of backups.
func (c *archiveCollector) add(b Backup) {
	// Held means that retention must keep the backup, because a run needs it.
	// An export's own request names its path. That must not hold the earlier archive at that path.
	isHeldByPath := c.held[b.Path] && !c.withEarlier
	b.Held = isHeldByPath || c.held[b.Run] || c.held[b.Of] || c.held[b.SHA256]

	// This is true for an ALS export, made on the machine that has the cluster's name now. Other backups have a File.
	isArchiveOfCore := SameCore(b.Core, c.core) && b.File == ""
	b.IsOfFormerCore = b.File == "" && !isArchiveOfCore
	b.Core = nil

	// A new archive is compared only with verified archives of the same command.
	isOfSameCommand := b.Operation == c.req.Operation && b.Contents == c.contents
	isComparable := isArchiveOfCore && isOfSameCommand && b.Verdict == backups.Verified
	if isComparable && !c.hasAllSizes {
		c.history.Sizes = append(c.history.Sizes, b.Size)
		// An approver accepted this backup although it was small, so older sizes no longer say what is usual.
		c.hasAllSizes = b.AcceptedBy != "" || len(c.history.Sizes) == maxSizes
	}

	// Members lists the top paths inside an archive. It is large, so only each node's newest comparable archives keep it, in Earlier.
	if isComparable && c.withMembers[b.Node] < maxSizes {
		c.withMembers[b.Node]++
	} else {
		b.Members = nil
	}

	wantsEarlier := c.withEarlier && len(c.history.Earlier) < maxArchives
	if wantsEarlier && isArchiveOfCore && b.Path != "" {
		c.history.Earlier = append(c.history.Earlier, b)
	}

	if c.withArchives {
		b.Members = nil
		isSuperseded := c.checkSuperseded(b)
		listArchive(&c.history, c.req, b, isSuperseded)
	}
}

// checkSuperseded reports whether a newer backup makes a failure of b irrelevant, and remembers b for the older backups that follow.
// An ALS export is superseded by a good backup of the whole cluster. A file is superseded by any newer file of its series, such as the
// same database on the same host. The exception is a failure that left a partial file which is still on the host.
func (c *archiveCollector) checkSuperseded(b Backup) bool {
	if b.Whole() && b.Good() {
		c.passedGoodBackup = true
	}
	if b.File == "" {
		return c.passedGoodBackup
	}

	hasNewerFile := c.passedSeries[b.Series()]
	c.passedSeries[b.Series()] = true
	hasLeftover := b.Leftover != "" && b.Gone == ""
	return hasNewerFile && !hasLeftover
}

// listArchive adds a backup to h.Archives if the request names it, if it still exists, or if it failed and isn't superseded by a
// newer backup. Once the list is full, a backup that exists and isn't named is only counted in h.Older.
func listArchive(h *model.History, req model.Request, b Backup, isSuperseded bool) {
	isRequested := slices.Contains(req.Args, b.Run)
	exists := b.Path != "" && !isGoneEverywhere(b)
	isRecentFailure := b.Verdict == backups.Failed && !isSuperseded

	limit := maxArchives
	if b.File != "" && model.IsHostName(b.Node) {
		limit = maxHostFiles
	}
	hasSpace := len(h.Archives) < limit
	isWorthListing := exists || isRecentFailure

	switch {
	case isRequested, isWorthListing && hasSpace:
		h.Archives = append(h.Archives, b)
	case exists:
		h.Older++
	}
}

// addForeignArchives adds to h the archives of other clusters that a new archive may equal or replace. h.Elsewhere gets their
// checksums, and h.Foreign gets the archives at a path that the request names.
func addForeignArchives(tx store.Tx, req model.Request, h *model.History) error {
	return backupRecords.Scan(tx, store.Range{Reverse: true}, func(_ string, b Backup) bool {
		if b.Cluster == req.Cluster {
			return true
		}

		isArchiveWithChecksum := b.File == "" && b.SHA256 != ""
		if isArchiveWithChecksum && len(h.Elsewhere) < maxArchives {
			h.Elsewhere = append(h.Elsewhere, b.SHA256)
		}

		mayBeOnNode := b.Gone == ""
		if mayBeOnNode && slices.Contains(req.Args, b.Path) {
			b.Members = nil
			h.Foreign = append(h.Foreign, b)
		}
		return true
	})
}

// addPastDurations adds to h how long the last successful runs of the request's operation took, so that a plan can estimate its time.
// h.Took has them by scope, which is a digest of how much a plan changes. h.Last gets a duration that was stored without a scope.
func addPastDurations(tx store.Tx, req model.Request, h *model.History) (err error) {
	if h.Last, _, err = durations.Get(tx, durationKey(req)); err != nil {
		return err
	}
	return durations.Scan(tx, store.Range{Prefix: durationKey(req) + "#"}, func(key string, took time.Duration) bool {
		if h.Took == nil {
			h.Took = map[string]time.Duration{}
		}
		scope := key[strings.LastIndex(key, "#")+1:]
		h.Took[scope] = took
		return len(h.Took) < maxScopes
	})
}

// Files returns the last verified files that hooks or a procedure made for a command, newest first. It returns up to maxSizes
// versions of each file, so that a new file can be compared with their sizes.
func (l *Ledger) Files(ctx context.Context, req model.Request) (files []Backup, err error) {
	contents := strings.Join(req.Args, " ")
	versions := map[string]int{} // versions counts the results by node and file name.
	err = l.st.View(ctx, func(tx store.Tx) error {
		return backupRecords.Scan(tx, store.Range{Prefix: req.Cluster + "/", Reverse: true}, func(_ string, b Backup) bool {
			isVerifiedFile := b.File != "" && b.Verdict == backups.Verified
			isOfSameCommand := b.Operation == req.Operation && b.Contents == contents
			key := b.Node + "/" + b.File
			if !isVerifiedFile || !isOfSameCommand || versions[key] >= maxSizes {
				return true
			}

			versions[key]++
			if b.AcceptedBy != "" { // An approver accepted this file's size, so older sizes no longer say what is usual.
				versions[key] = maxSizes
			}
			files = append(files, Backup{Run: b.Run, File: b.File, Node: b.Node, Size: b.Size})
			return true
		})
	})

	return files, err
}

// RestoreTime returns how long the last test restore of a backup of the whole cluster took, or 0 if none is on record.
func RestoreTime(tx store.Tx, cluster string) (time.Duration, error) {
	var last Backup
	err := backupstore.Scan(tx, store.Range{Prefix: cluster + "/"}, backupstore.Timed, func(_ string, b Backup) bool {
		isTimedRestore := b.RestoreTook > 0 && b.Whole()
		if isTimedRestore && b.Restored.After(last.Restored) {
			last = b
		}
		return true
	})
	return last.RestoreTook, err
}
