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
	in     *location
	name   string
	size   int64
	record *offsite.Record // record is nil if the file has none that can be used.
	isOut  bool            // isOut is true if a finding has already said why the file is left alone.

	// sortFiles sets one of these for a file of the lost installation.
	cluster    *config.Cluster
	isSnapshot bool
}

func (f *file) place() string { return f.in.PlaceOf(f.name) }

// readLocations lists all locations, and reads their records. It reads no copy.
func (r *recovery) readLocations(ctx context.Context) {
	all := slices.Clone(r.Config.Store.Snapshots.To)
	for _, c := range r.Config.Clusters {
		all = append(all, c.Backup.Fetch...)
	}

	slices.Sort(all)
	for _, where := range slices.Compact(all) {
		l := &location{hasSnapshots: slices.Contains(r.Config.Store.Snapshots.To, where)}
		r.locations = append(r.locations, l)
		r.Progress("listing "+where, 0, 0)
		if err := r.readLocation(ctx, l, where); err != nil {
			l.Where = where
			r.note(silentPlace, "%s: %v", where, err)
		}
	}
}

func (r *recovery) readLocation(ctx context.Context, l *location, where string) (err error) {
	if l.Location, err = offsite.Open(r.Config, where); err != nil {
		return err
	}
	if err := l.CheckMount(ctx); err != nil { // The bare mount point would pass for an empty location.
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
		if _, isUnfinished := copies.PartOf(name); !isUnfinished && !isTest {
			l.files = append(l.files, &file{in: l, name: name, size: sizes[name]})
		}
	}
	for name := range described {
		if _, exists := sizes[name]; !exists {
			r.note(lonelyRecord, "%s%s", l.PlaceOf(offsite.RecordName(name)), flawOf(ctx, l, name))
		}
	}
	each(ctx, r, "reading the records in "+where, l.files, func(f *file) {
		if described[f.name] {
			r.readRecord(ctx, f)
		}
	})
	return nil
}

// flawOf returns a clause about what else is wrong with a record that has no file; "" if nothing.
func flawOf(ctx context.Context, l *location, name string) string {
	if _, err := l.Read(ctx, name); err != nil {
		return ": " + err.Error()
	}
	return ""
}

func (r *recovery) readRecord(ctx context.Context, f *file) {
	record, err := f.in.Read(ctx, f.name)
	place := f.in.PlaceOf(offsite.RecordName(f.name))
	var bad *offsite.RecordError
	switch {
	case errors.As(err, &bad):
		r.note(badRecord, "%s: %v", place, err)
		f.isOut = bad.Flaw == offsite.Newer // Its file may have a format that this version would misread.
	case err != nil:
		r.note(unreadFile, "%s: %v", place, err)
		_, _, isSnapshot := snapshots.ParseName(f.name)
		f.isOut = !isSnapshot // An older snapshot must not take the place of this one.
	case record.Size != f.size && record.Backup != nil:
		r.note(contradiction, "%s has %d bytes, and its record says %d", f.place(), f.size, record.Size)
		f.isOut = true
	default:
		f.record = &record
	}
}

// clusterOf returns the cluster that a file is a backup of, by its record or else by its name. It is nil if the config has none.
func (r *recovery) clusterOf(f *file) *config.Cluster {
	name := ""
	switch {
	case f.record == nil:
		parsed, _ := parseCopyName(r.Config, f.name)
		name = parsed.cluster
	case f.record.Backup != nil:
		name = f.record.Backup.Cluster
	}

	c, ok := r.Config.Cluster(name)
	if !ok || name == "" || !slices.Contains(c.Backup.Fetch, f.in.Where) {
		return nil
	}
	return &c
}

// sortFiles marks the files of the lost installation, and names the others.
func (r *recovery) sortFiles() {
	for _, l := range r.locations {
		for _, f := range l.files {
			_, writer, isSnapshot := snapshots.ParseName(f.name)
			if f.record != nil {
				writer = f.record.Name
			}

			switch c := r.clusterOf(f); {
			case f.isOut:
			case writer != "" && !r.isLost(writer) && writer != r.own.id.Name:
				r.note(foreignCopy, "%s is of installation %s", f.place(), writer)
			case isSnapshot:
				f.isSnapshot = l.hasSnapshots
			case c != nil:
				f.cluster = c
			case f.record != nil && f.record.Backup != nil:
				r.note(foreignCopy, "%s is of @%s, which has no copies there in this config", f.place(), f.record.Backup.Cluster)
			default:
				r.note(strangeFile, "%s", f.place())
			}
		}
	}
}
