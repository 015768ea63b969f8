package recovery

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file adopts backups: it records in the store the backups that were found in locations and on nodes.

// notFound says why an adopted backup isn't on its node.
const notFound = "not seen there by `alsbot recover`"

// register contains the backups of the store, and the backups that the recovery adds.
type register struct {
	now    time.Time
	byID   map[string]*entry
	places map[string]bool // places contains every copy, and every file on a node in the form of Archive.Place.
	// exports contains the exports of ALS. They are found by their content, because the usual name of an export contains no ID.
	exports map[exportKey]*entry
}

// exportKey identifies an export of ALS.
type exportKey struct{ cluster, sha256 string }

// entry is one backup in the register.
type entry struct {
	backups.Archive
	isNew     bool // isNew is true if the store doesn't know the backup.
	isChanged bool // isChanged is true if the entry has to be written to the store.
	// isGuessed is true if the entry comes from a file's name and contents, and not from a record.
	isGuessed bool
	newCopies int
}

// compareByAge sorts the older entry first.
func compareByAge(a, b *entry) int { return backups.Older(a.Archive, b.Archive) }

// readRegister loads all backups that the store knows into a register, to which the recovery then adds the backups that it finds.
func readRegister(tx store.Tx) (*register, error) {
	reg := &register{
		now:     time.Now().UTC().Round(0),
		byID:    map[string]*entry{},
		places:  map[string]bool{},
		exports: map[exportKey]*entry{},
	}
	err := backupstore.Records.Scan(tx, store.Range{}, func(_ string, archive backups.Archive) bool {
		reg.put(&entry{Archive: archive})
		return true
	})
	return reg, err
}

// put indexes a backup by its ID and by the paths of its files. An export, the backup of an ALS cluster, is also indexed by its SHA-256.
func (reg *register) put(e *entry) {
	reg.byID[e.Run] = e
	if isExport := e.File == ""; isExport {
		reg.exports[exportKey{e.Cluster, e.SHA256}] = e
	}
	if isOnNode := e.Gone == ""; isOnNode {
		reg.places[e.Place()] = true
	}
	for _, stored := range e.Copies {
		reg.places[stored.Place] = true
	}
}

// add enters a backup that the recovery found and that the store doesn't know. from says where it was found. The backup counts as gone
// from the node that made it, until markOnNode is called.
func (reg *register) add(archive backups.Archive, from string) *entry {
	archive.AdoptedFrom, archive.AdoptedAt = from, reg.now
	archive.Gone, archive.GoneAt = notFound, reg.now
	e := &entry{Archive: archive, isNew: true}
	reg.put(e)
	return e
}

// markOnNode records that the backup e, which a recovery found, still exists on the node n, as the file name in its backup directory.
func (reg *register) markOnNode(e *entry, n *node, name string) {
	e.Node, e.Path = n.name, path.Join(n.dir, name)
	e.Gone, e.GoneAt = "", time.Time{}
	e.Seen, e.SeenAt = backups.Present, reg.now
	e.isChanged = true
	reg.put(e)
}

// addCopy records that a directory or bucket contains a copy of the backup e. found describes the copy's content. If its size or
// SHA-256 differs from the backup's, addCopy reports that contradiction to the person instead.
func (r *recovery) addCopy(reg *register, e *entry, found backups.Archive, newCopy backups.Copy) {
	if e.SHA256 != found.SHA256 || e.Size != found.Size {
		r.note(contradiction, "%s has another SHA-256 than backup %s", newCopy.Place, e.Run)
		return
	}

	// File is "" for the export of an ALS cluster, and names the content of any other backup.
	newCopy.File = e.File != ""
	newCopy.At = e.At
	if _, _, isBucket := config.Bucket(newCopy.Place); !isBucket {
		// Point is the mount point of the directory's filesystem.
		newCopy.Point = copies.Point(newCopy.Dir())
		if r.Config.Store.Engine == "etcd" { // With replicas, a directory may exist only on this host.
			newCopy.Host, _ = os.Hostname()
		}
	}

	e.Copies = append(e.Copies, newCopy)
	e.isChanged = true
	e.newCopies++
	reg.places[newCopy.Place] = true
}

// adopt adds to the store the backups and copies that the recovery found, but that the store doesn't know. It begins with the copies
// that have a record, a file beside them that describes them. Then come the files on the nodes, and last the copies without a record.
func (r *recovery) adopt(ctx context.Context, st store.Store) error {
	var reg *register
	err := st.View(ctx, func(tx store.Tx) (err error) {
		reg, err = readRegister(tx)
		return err
	})
	if err != nil {
		return err
	}

	var withoutRecord []*file
	for _, l := range r.locations {
		for _, f := range l.files {
			if f.cluster == nil || reg.places[f.place()] {
				continue // The file is no backup of this config, or the store already knows it.
			}
			if f.record == nil {
				withoutRecord = append(withoutRecord, f)
				continue
			}
			r.adoptDescribed(reg, f)
		}
	}

	r.adoptFromNodes(ctx, reg)
	r.adoptBare(ctx, reg, withoutRecord)
	if ctx.Err() != nil { // After an interruption, some files weren't read. A half-known backup in the store would stay half-known.
		return ctx.Err()
	}

	var changed []*entry
	for _, e := range reg.byID {
		if e.isChanged {
			changed = append(changed, e)
		}
	}
	slices.SortFunc(changed, compareByAge)

	r.markSmallAsSuspect(slices.SortedFunc(maps.Values(reg.byID), compareByAge))
	if err := r.write(ctx, st, changed); err != nil {
		return err
	}

	r.showAdopted(changed)
	return nil
}

// adoptDescribed adds a copy that was found in a directory or bucket to the register of known backups. The copy must have a record,
// a file beside it that describes its backup. If the register lacks that backup, it is added too.
func (r *recovery) adoptDescribed(reg *register, f *file) {
	found := f.record.Backup.Archive()
	if found.Cluster != f.cluster.Name { // The cluster was renamed after the backup.
		found.Former, found.Cluster = found.Cluster, f.cluster.Name
	}

	e := reg.byID[found.Run]
	if e == nil {
		e = reg.add(found, f.location.Where)
	}
	r.addCopy(reg, e, found, f.record.Copy(f.location.Location))
}

// noteLockedCopies reports each encrypted copy of a backup that the config's keys won't decrypt. The record beside the copy shows that,
// so the copy itself isn't read.
func (r *recovery) noteLockedCopies() {
	openers := map[string]func(offsite.Record) bool{}
	for _, c := range r.Config.Clusters {
		openers[c.Name] = offsite.Opener(c.Backup.AgeIdentity.Reveal())
	}

	for _, l := range r.locations {
		for _, f := range l.files {
			if f.cluster == nil || f.record == nil {
				continue
			}
			if canOpen := openers[f.cluster.Name]; !canOpen(*f.record) {
				r.note(lockedCopy, "%s", f.place())
			}
		}
	}
}

// backupsPerCommit is how many new backups share a transaction.
const backupsPerCommit = 500

// write stores the backups that the recovery found or changed, which are sorted oldest first. It writes the newest first, so that an
// interrupted recovery has recorded the backups that matter most.
func (r *recovery) write(ctx context.Context, st store.Store, changed []*entry) error {
	var added []*entry
	updated := map[string]*entry{}
	countByCluster := map[string]int{}
	for _, e := range slices.Backward(changed) {
		countByCluster[e.Cluster]++
		if e.isNew {
			added = append(added, e)
		} else {
			updated[e.Run] = e
		}
	}

	if err := r.writeNew(ctx, st, added); err != nil {
		return err
	}

	for _, cluster := range slices.Sorted(maps.Keys(countByCluster)) {
		err := st.Update(ctx, func(tx store.Tx) error { return finishCluster(tx, cluster, updated, countByCluster[cluster]) })
		if err != nil {
			return err
		}
	}
	return nil
}

// writeNew adds the records of new backups to the store, in batches.
func (r *recovery) writeNew(ctx context.Context, st store.Store, added []*entry) error {
	makeTimesUnique(added)
	done := 0
	for batch := range slices.Chunk(added, backupsPerCommit) {
		r.Progress("recording the backups", done, len(added))
		done += len(batch)

		err := st.Update(ctx, func(tx store.Tx) error {
			for _, e := range batch {
				if err := backupstore.Add(tx, e.Archive); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// finishCluster replaces the records of a cluster's backups that are in updated, rebuilds the cluster's index, and notes in the audit
// log that files of count backups were found. updated is keyed by the backups' IDs.
func finishCluster(tx store.Tx, cluster string, updated map[string]*entry, count int) error {
	err := runs.UpdateBackups(tx, cluster, func(stored runs.Backup) (runs.Backup, bool) {
		if e := updated[stored.Run]; e != nil {
			return e.Archive, true
		}
		return stored, false
	})
	if err != nil {
		return err
	}
	if err := backupstore.Index(tx, cluster); err != nil {
		return err
	}

	detail := fmt.Sprintf("`alsbot recover` has found files of %s", prose.Count(count, "backup"))
	return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "adopted", Cluster: cluster, Detail: detail})
}

// makeTimesUnique moves backups that have the same time apart, by a nanosecond each. The files of one run have the same time in their
// names, and the store would search for a free key a thousand times for each.
func makeTimesUnique(entries []*entry) {
	nextOffset := map[time.Time]time.Duration{}
	for _, e := range entries {
		at := e.At
		e.At = at.Add(nextOffset[at])
		nextOffset[at]++
	}
}
