package runs

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/backups"
	"alsbot/internal/archives"
	"alsbot/internal/kernel"
	"alsbot/store"
)

const (
	maxArchives = 1000 // An operation gets at most this many archives, which its run stores.
	maxScopes   = 1000 // An operation gets at most this many durations.
	maxSizes    = 7    // A new backup is compared with the sizes of this many verified backups.
)

// History returns what the store knows about an operation on a cluster. withArchives adds the existing archives and the last good
// backup. earlier adds the archives with which a new archive is compared.
func (l *Ledger) History(ctx context.Context, req kernel.Request, withArchives, earlier bool) (h kernel.History, err error) {
	err = l.st.View(ctx, func(tx store.Tx) (err error) {
		if h, err = ownArchives(tx, req, withArchives, earlier); err == nil && earlier {
			err = othersArchives(tx, req, &h)
		}
		last, ok, bad := LastBackup(tx, req.Cluster)
		if ok && withArchives {
			h.Backup = &last
		}
		var unread [2]error
		h.OldCode, unread[0] = OldCode(tx, req.Cluster)
		h.Rolls, unread[1] = rollsLeft(tx, req)
		return errors.Join(err, bad, unread[0], unread[1], pastDurations(tx, req, &h))
	})
	return h, err
}

// ownArchives returns a history with the archives of the request's cluster.
func ownArchives(tx store.Tx, req kernel.Request, withArchives, earlier bool) (h kernel.History, err error) {
	contents := archives.Contents(req)
	alike := map[string]int{} // alike counts the comparable archives by node.
	recovered := false        // The scan has passed a good backup, so older failures don't matter.
	resized := false          // The scan has passed an accepted backup, so older sizes are no baseline.
	var held map[string]bool
	var unread error
	// heldBackups reads every open run, so it is called only when needed.
	if withArchives || earlier {
		held, unread = heldBackups(tx)
	}
	core, unknown := Core(tx, req.Cluster)
	err = backupRecords.Scan(tx, store.Range{Prefix: req.Cluster + "/", Reverse: true}, func(_ string, b Backup) bool {
		// An export's own request names its path, which doesn't hold the earlier archive there.
		b.Held = held[b.Run] || held[b.Of] || held[b.SHA256] || held[b.Path] && !earlier
		same := SameCore(b.Core, core)
		b.Core = nil
		kind := same && b.File == "" && b.Verdict == "verified" && b.Operation == req.Operation && b.Contents == contents
		if kind && !resized && len(h.Sizes) < maxSizes {
			h.Sizes, resized = append(h.Sizes, b.Size), b.AcceptedBy != ""
		}
		if kind = kind && alike[b.Node] < maxSizes; kind {
			alike[b.Node]++
		} else {
			b.Members = nil
		}
		if earlier && same && b.Path != "" && b.File == "" && len(h.Earlier) < maxArchives {
			h.Earlier = append(h.Earlier, b)
		}
		b.Members = nil
		recovered = recovered || b.Whole() && b.Good()
		switch somewhere := b.Path != "" && (b.Gone == "" || len(b.Copies) > 0); {
		case !withArchives:
		case slices.Contains(req.Args, b.Run), (somewhere || !recovered && b.Verdict == backups.Failed) && len(h.Archives) < maxArchives:
			h.Archives = append(h.Archives, b)
		case somewhere:
			h.Older++
		}
		return withArchives || earlier || !resized && len(h.Sizes) < maxSizes
	})
	return h, errors.Join(err, unread, unknown)
}

// othersArchives adds the archives of other clusters that a new archive may equal or replace.
func othersArchives(tx store.Tx, req kernel.Request, h *kernel.History) error {
	return backupRecords.Scan(tx, store.Range{Reverse: true}, func(_ string, b Backup) bool {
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

func pastDurations(tx store.Tx, req kernel.Request, h *kernel.History) (err error) {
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
func (l *Ledger) Files(ctx context.Context, req kernel.Request) (files []Backup, err error) {
	alike := map[string]int{}
	err = l.st.View(ctx, func(tx store.Tx) error {
		return backupRecords.Scan(tx, store.Range{Prefix: req.Cluster + "/", Reverse: true}, func(_ string, b Backup) bool {
			of := b.Node + "/" + b.File
			if b.File != "" && b.Verdict == "verified" && b.Operation == req.Operation && b.Contents == strings.Join(req.Args, " ") &&
				alike[of] < maxSizes {
				// Sizes from before an accepted backup are no baseline.
				if alike[of]++; b.AcceptedBy != "" {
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
