package recovery

import (
	"context"
	"errors"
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

// This file puts the backups that were found on record.

// notFound says why an adopted backup isn't on its node.
const notFound = "not seen there by `alsbot recover`"

// register has the backups of the store, and those that the recovery adds.
type register struct {
	now    time.Time
	byID   map[string]*entry
	places map[string]bool // places has every copy, and every file on a node as Archive.Place has it.
	// exports has the exports of ALS by their cluster and SHA-256, because the usual name of one has no ID.
	exports map[[2]string]*entry
}

type entry struct {
	backups.Archive
	isNew, isChanged bool
	// isGuessed is true if the entry comes from a name and from contents, and not from a record.
	isGuessed bool
	newCopies int
}

func older(a, b *entry) int { return backups.Older(a.Archive, b.Archive) }

func readRegister(tx store.Tx) (*register, error) {
	g := &register{now: time.Now().UTC().Round(0), byID: map[string]*entry{}, places: map[string]bool{}, exports: map[[2]string]*entry{}}
	return g, backupstore.Records.Scan(tx, store.Range{}, func(_ string, a backups.Archive) bool {
		g.put(&entry{Archive: a})
		return true
	})
}

func (g *register) put(e *entry) {
	g.byID[e.Run] = e
	if e.File == "" {
		g.exports[[2]string{e.Cluster, e.SHA256}] = e
	}
	if e.Gone == "" {
		g.places[e.Place()] = true
	}
	for _, one := range e.Copies {
		g.places[one.Place] = true
	}
}

// add enters a backup that was found at a place. It counts as gone from its node until onNode says otherwise.
func (g *register) add(a backups.Archive, from string) *entry {
	a.AdoptedFrom, a.AdoptedAt = from, g.now
	a.Gone, a.GoneAt = notFound, g.now
	e := &entry{Archive: a, isNew: true}
	g.put(e)
	return e
}

// onNode notes that an adopted backup is on a node.
func (g *register) onNode(e *entry, n *node, name string) {
	e.Node, e.Path = n.name, path.Join(n.dir, name)
	e.Gone, e.GoneAt = "", time.Time{}
	e.Seen, e.SeenAt = backups.Present, g.now
	e.isChanged = true
	g.put(e)
}

// addCopy gives a backup a copy, unless the two differ.
func (r *recovery) addCopy(g *register, e *entry, found backups.Archive, one backups.Copy) {
	if e.SHA256 != found.SHA256 || e.Size != found.Size {
		r.note(contradiction, "%s has another SHA-256 than backup %s", one.Place, e.Run)
		return
	}

	one.File = e.File != ""
	one.At = e.At
	if _, _, remote := config.Bucket(one.Place); !remote {
		one.Point = copies.Point(one.Dir())
		if r.Config.Store.Engine == "etcd" {
			one.Host, _ = os.Hostname()
		}
	}

	e.Copies = append(e.Copies, one)
	e.isChanged = true
	e.newCopies++
	g.places[one.Place] = true
}

// adopt records the backups and the copies that the store doesn't know.
func (r *recovery) adopt(ctx context.Context, st store.Store) error {
	var g *register
	if err := st.View(ctx, func(tx store.Tx) (err error) { g, err = readRegister(tx); return err }); err != nil {
		return err
	}

	var bare []*file
	for _, l := range r.locations {
		for _, f := range l.files {
			switch {
			case f.cluster == nil, g.places[f.place()]:
			case f.record == nil:
				bare = append(bare, f)
			default:
				r.adoptDescribed(g, f)
			}
		}
	}

	r.adoptFromNodes(ctx, g)
	r.adoptBare(ctx, g, bare)
	if ctx.Err() != nil { // A backup that is only half known would stay so.
		return ctx.Err()
	}

	changed := slices.DeleteFunc(slices.Collect(maps.Values(g.byID)), func(e *entry) bool { return !e.isChanged })
	slices.SortFunc(changed, older)
	r.markSmallAsSuspect(slices.SortedFunc(maps.Values(g.byID), older))
	if err := r.write(ctx, st, changed); err != nil {
		return err
	}

	r.showAdopted(changed)
	return nil
}

func (r *recovery) adoptDescribed(g *register, f *file) {
	found := f.record.Backup.Archive()
	if found.Cluster != f.cluster.Name {
		found.Former, found.Cluster = found.Cluster, f.cluster.Name
	}
	e := g.byID[found.Run]
	if e == nil {
		e = g.add(found, f.in.Where)
	}
	r.addCopy(g, e, found, f.record.Copy(f.in.Location))
}

// noteKeys names the described copies that the config's keys won't open.
func (r *recovery) noteKeys() {
	openers := map[string]func(offsite.Record) bool{}
	for _, c := range r.Config.Clusters {
		openers[c.Name] = offsite.Opener(c.Backup.AgeIdentity.Reveal())
	}

	for _, l := range r.locations {
		for _, f := range l.files {
			if f.cluster != nil && f.record != nil && !openers[f.cluster.Name](*f.record) {
				r.note(lockedCopy, "%s", f.place())
			}
		}
	}
}

// perCommit is how many new backups share a transaction.
const perCommit = 500

// write stores some entries. The newest go first, so that an interrupted recovery has the ones that matter most.
func (r *recovery) write(ctx context.Context, st store.Store, changed []*entry) error {
	var added []*entry
	known := map[string]*entry{}
	counts := map[string]int{}
	for _, e := range slices.Backward(changed) {
		counts[e.Cluster]++
		if e.isNew {
			added = append(added, e)
		} else {
			known[e.Run] = e
		}
	}

	separate(added)
	done := 0
	for some := range slices.Chunk(added, perCommit) {
		r.Progress("recording the backups", done, len(added))
		done += len(some)
		if err := st.Update(ctx, func(tx store.Tx) (err error) {
			for _, e := range some {
				err = errors.Join(err, backupstore.Add(tx, e.Archive))
			}
			return err
		}); err != nil {
			return err
		}
	}

	for _, cluster := range slices.Sorted(maps.Keys(counts)) {
		if err := st.Update(ctx, func(tx store.Tx) error {
			err := runs.UpdateBackups(tx, cluster, func(a runs.Backup) (runs.Backup, bool) {
				if e := known[a.Run]; e != nil {
					return e.Archive, true
				}
				return a, false
			})
			note := auditlog.Entry{By: runs.System, Action: "adopted", Cluster: cluster,
				Detail: fmt.Sprintf("`alsbot recover` has found files of %s", prose.Count(counts[cluster], "backup"))}
			return errors.Join(err, backupstore.Index(tx, cluster), auditlog.Note(tx, note))
		}); err != nil {
			return err
		}
	}

	return nil
}

// separate gives each of some backups a time of its own. The files of one run have the same time in their names, and the store
// would search for a free key a thousand times for each.
func separate(all []*entry) {
	taken := map[time.Time]time.Duration{}
	for _, e := range all {
		at := e.At
		e.At = at.Add(taken[at])
		taken[at]++
	}
}
