package recovery

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/jobs/housekeeping/snapshots"
)

// location is one location of the config, with its files.
type location struct {
	offsite.Location
	hasSnapshots bool // hasSnapshots is true if store.snapshots names the location.
	isReadable   bool
	files        []*file
}

// file is a file in a location.
type file struct {
	location   *location
	name       string
	size       int64
	record     *offsite.Record // record is nil if the file has no usable record.
	isExcluded bool            // isExcluded is true if a finding already says why the file is left alone.

	// classifyFiles sets one of the following fields for a file of the lost installation.
	cluster    *config.Cluster
	isSnapshot bool
}

func (f *file) place() string { return f.location.PlaceOf(f.name) }

// readLocations lists all directories and buckets in which the config keeps copies of backups or snapshots of the store. It reads the
// records, which are small files that describe the file beside them. It reads no copy.
func (r *recovery) readLocations(ctx context.Context) {
	places := slices.Clone(r.Config.Store.Snapshots.To)
	for _, c := range r.Config.Clusters {
		places = append(places, c.Backup.Fetch...)
	}

	slices.Sort(places)
	for _, where := range slices.Compact(places) {
		l := &location{hasSnapshots: slices.Contains(r.Config.Store.Snapshots.To, where)}
		r.locations = append(r.locations, l)
		r.Progress("listing "+where, 0, 0)
		if err := r.readLocation(ctx, l, where); err != nil {
			l.Where = where
			r.note(unreadableLocation, "%s: %v", where, err)
		}
	}
}

// readLocation opens the directory or bucket at where, and fills l with its files. A file may have a record beside it that describes it,
// which is read too. Test files and unfinished copies are left out, and a record without its file is reported.
func (r *recovery) readLocation(ctx context.Context, l *location, where string) (err error) {
	if l.Location, err = offsite.Open(r.Config, where); err != nil {
		return err
	}
	if err := l.CheckMount(ctx); err != nil { // An unmounted directory would look like an empty location.
		return err
	}

	sizes, err := l.Files(ctx)
	if err != nil {
		return err
	}
	described, err := l.Described(ctx)
	if err != nil {
		return err
	}
	l.isReadable = true

	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		isTest := strings.HasPrefix(name, ".alsbot-check") || strings.HasPrefix(name, ".alsbot-probe")
		_, isUnfinished := copies.PartOf(name)
		if !isUnfinished && !isTest {
			l.files = append(l.files, &file{location: l, name: name, size: sizes[name]})
		}
	}
	for name := range described {
		if _, exists := sizes[name]; !exists {
			r.note(recordWithoutFile, "%s%s", l.PlaceOf(offsite.RecordName(name)), describeFlaw(ctx, l, name))
		}
	}

	forEachParallel(ctx, r, "reading the records in "+where, l.files, func(f *file) {
		if described[f.name] {
			r.readRecord(ctx, f)
		}
	})
	return nil
}

// describeFlaw returns ": " and the reason if the record of the file name can't be read, and otherwise "".
func describeFlaw(ctx context.Context, l *location, name string) string {
	if _, err := l.Read(ctx, name); err != nil {
		return ": " + err.Error()
	}
	return ""
}

// readRecord reads the record beside a copy or snapshot, which describes that file. If the record can't be used, it reports why, and may
// exclude the file from the recovery.
func (r *recovery) readRecord(ctx context.Context, f *file) {
	record, err := f.location.Read(ctx, f.name)
	place := f.location.PlaceOf(offsite.RecordName(f.name))
	var recordErr *offsite.RecordError
	switch {
	case errors.As(err, &recordErr):
		r.note(badRecord, "%s: %v", place, err)
		f.isExcluded = recordErr.Flaw == offsite.Newer // The file may have a format that this version would misread.
	case err != nil:
		r.note(unreadableFile, "%s: %v", place, err)
		_, _, isSnapshot := snapshots.ParseName(f.name)
		f.isExcluded = !isSnapshot // A snapshot stays a candidate, so that no older snapshot is restored in its place.
	case record.Size != f.size && record.Backup != nil:
		r.note(contradiction, "%s has %d bytes, and its record says %d", f.place(), f.size, record.Size)
		f.isExcluded = true
	default:
		f.record = &record
	}
}

// clusterOf returns the cluster that a file is a backup of, by the record beside the file or else by the file's name. It returns nil if
// the config has no such cluster, or if that cluster keeps no copies in the file's directory or bucket.
func (r *recovery) clusterOf(f *file) *config.Cluster {
	name := ""
	switch {
	case f.record == nil:
		parsed, _ := parseCopyName(r.Config, f.name)
		name = parsed.cluster
	case f.record.Backup != nil:
		name = f.record.Backup.Cluster
	}
	if name == "" {
		return nil
	}

	c, ok := r.Config.Cluster(name)
	if !ok || !slices.Contains(c.Backup.Fetch, f.location.Where) {
		return nil
	}
	return &c
}

// classifyFiles decides for each file in the directories and buckets whether the recovery uses it. It marks the store's snapshots and
// the copies of backups that belong to the lost alsbot. It reports the other files, such as those of another alsbot installation.
func (r *recovery) classifyFiles() {
	for _, l := range r.locations {
		for _, f := range l.files {
			if f.isExcluded {
				continue
			}

			_, writer, isSnapshot := snapshots.ParseName(f.name)
			if f.record != nil {
				writer = f.record.Name
			}

			cluster := r.clusterOf(f)
			switch {
			case r.isForeign(writer):
				r.note(foreignCopy, "%s is of installation %s", f.place(), writer)
			case isSnapshot:
				f.isSnapshot = l.hasSnapshots
			case cluster != nil:
				f.cluster = cluster
			case f.record != nil && f.record.Backup != nil:
				r.note(foreignCopy, "%s is of @%s, which has no copies there in this config", f.place(), f.record.Backup.Cluster)
			default:
				r.note(unknownFile, "%s", f.place())
			}
		}
	}
}
