package runs

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/backups"
	"alsbot/store"
)

const (
	archivesMost = 1000 // archives that an operation gets, and its record holds
	scopesMost   = 1000 // durations of one operation
	sizesMost    = 7    // verified exports whose sizes an operation gets
)

// History returns what the store knows of an operation on a cluster, with the
// archives that are there, and with those that a new one is compared with, if
// they are asked for.
func (l *Ledger) History(ctx context.Context, req als.Request, withArchives, earlier bool) (h als.History, err error) {
	err = l.st.View(ctx, func(tx store.Tx) (err error) {
		if h, err = ownArchives(tx, req, withArchives, earlier); err == nil && earlier {
			err = othersArchives(tx, req, &h)
		}
		last, ok, bad := LastBackup(tx, req.Cluster)
		if ok && withArchives {
			h.Backup = &last
		}
		var unread error
		h.OldCode, unread = OldCode(tx, req.Cluster)
		return errors.Join(err, bad, unread, pastDurations(tx, req, &h))
	})
	return h, err
}

// ownArchives returns a history with the archives of the request's cluster.
func ownArchives(tx store.Tx, req als.Request, withArchives, earlier bool) (h als.History, err error) {
	contents := als.Contents(req)
	alike := map[string]int{} // archives of this kind by node
	mended := false           // a good backup is newer
	resized := false          // an accepted backup is newer, so older sizes aren't usual
	var held map[string]bool
	var unread error
	if withArchives || earlier { // it looks at every open run
		held, unread = heldBackups(tx)
	}
	core, unknown := Core(tx, req.Cluster)
	err = archives.Scan(tx, store.Range{Prefix: req.Cluster + "/", Reverse: true}, func(_ string, b Backup) bool {
		b.Held = held[b.Run] || held[b.Of] || held[b.SHA256] || held[b.Path] && !earlier // an export names its own path
		same := SameCore(b.Core, core)
		b.Core = nil
		kind := same && b.File == "" && b.Verdict == "verified" && b.Operation == req.Operation && b.Contents == contents
		if kind && !resized && len(h.Sizes) < sizesMost {
			h.Sizes, resized = append(h.Sizes, b.Size), b.AcceptedBy != ""
		}
		if kind = kind && alike[b.Node] < sizesMost; kind {
			alike[b.Node]++
		} else {
			b.Members = nil
		}
		if earlier && same && b.Path != "" && b.File == "" && len(h.Earlier) < archivesMost {
			h.Earlier = append(h.Earlier, b)
		}
		b.Members = nil
		mended = mended || b.Whole() && b.Good()
		switch somewhere := b.Path != "" && (b.Gone == "" || len(b.Copies) > 0); {
		case !withArchives:
		case slices.Contains(req.Args, b.Run), (somewhere || !mended && b.Verdict == backups.Failed) && len(h.Archives) < archivesMost:
			h.Archives = append(h.Archives, b)
		case somewhere:
			h.Older++
		}
		return withArchives || earlier || !resized && len(h.Sizes) < sizesMost
	})
	return h, errors.Join(err, unread, unknown)
}

// othersArchives adds the archives of other clusters that a new one may equal or replace.
func othersArchives(tx store.Tx, req als.Request, h *als.History) error {
	return archives.Scan(tx, store.Range{Reverse: true}, func(_ string, b Backup) bool {
		if b.Cluster != req.Cluster && b.SHA256 != "" && b.File == "" && len(h.Elsewhere) < archivesMost {
			h.Elsewhere = append(h.Elsewhere, b.SHA256)
		}
		if b.Cluster != req.Cluster && b.Gone == "" && slices.Contains(req.Args, b.Path) {
			b.Members = nil
			h.Foreign = append(h.Foreign, b)
		}
		return true
	})
}

func pastDurations(tx store.Tx, req als.Request, h *als.History) (err error) {
	if h.Last, _, err = durations.Get(tx, durationKey(req)); err != nil {
		return err
	}
	return durations.Scan(tx, store.Range{Prefix: durationKey(req) + "#"}, func(key string, took time.Duration) bool {
		if h.Took == nil {
			h.Took = map[string]time.Duration{}
		}
		h.Took[key[strings.LastIndex(key, "#")+1:]] = took
		return len(h.Took) < scopesMost
	})
}

// Files returns the last verified files that hooks or the procedure have made for a command,
// newest first: as many of each as exports are compared with.
func (l *Ledger) Files(ctx context.Context, req als.Request) (files []Backup, err error) {
	alike := map[string]int{}
	err = l.st.View(ctx, func(tx store.Tx) error {
		return archives.Scan(tx, store.Range{Prefix: req.Cluster + "/", Reverse: true}, func(_ string, b Backup) bool {
			of := b.Node + "/" + b.File
			if b.File != "" && b.Verdict == "verified" && b.Operation == req.Operation && b.Contents == strings.Join(req.Args, " ") &&
				alike[of] < sizesMost {
				if alike[of]++; b.AcceptedBy != "" { // older sizes aren't usual
					alike[of] = sizesMost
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
	err := archives.Scan(tx, store.Range{Prefix: cluster + "/"}, func(_ string, b Backup) bool {
		if b.RestoreTook > 0 && b.Whole() && b.Restored.After(last.Restored) {
			last = b
		}
		return true
	})
	return last.RestoreTook, err
}
