// Package copies makes, reads and removes the copies of archives that are kept
// away from the nodes: in directories of the alsbot host, and in buckets.
package copies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// Storage is where copies are kept.
type Storage interface {
	// Begin starts a file. The file appears only after Draft.Keep, and replaces any file of the same name.
	Begin(ctx context.Context, s model.Save) (Draft, error)
	// Open returns a file from its byte offset on.
	Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error)
	// Size returns a file's size, or -1 if it isn't a regular file. The error is
	// fs.ErrNotExist if there is none.
	Size(ctx context.Context, name string) (int64, error)
	// Check returns ErrOther if a copy isn't what was stored.
	Check(ctx context.Context, name string, c backups.Copy) error
	// Remove removes a copy that is still what was stored. The error is a *LockedError
	// if it may not be removed yet, and ErrUndeletable if the key or the whole bucket allows no removal.
	Remove(ctx context.Context, name string, c backups.Copy) error
	// Tidy removes the unfinished files that were begun before a time.
	Tidy(ctx context.Context, before time.Time) error
	// Try returns an error if copies can't be made there, or, in a bucket, not read or removed.
	// The error is ErrUndeletable if only the removal was refused.
	Try(ctx context.Context) error
	// TryWriting returns an error if no file can be made there.
	TryWriting(ctx context.Context) error
	// CheckMount returns an error if the place's disk isn't mounted.
	CheckMount(ctx context.Context) error
	// FreeSpace returns what is known of the free space.
	FreeSpace(ctx context.Context) (model.CopyLocation, error)

	// List returns the sizes of the regular files in a folder by their names. "" is the place itself.
	List(ctx context.Context, folder string) (map[string]int64, error)
	// ReadNote, WriteNote and RemoveNote handle the small records beside the copies.
	ReadNote(ctx context.Context, name string, most int64) ([]byte, error)
	WriteNote(ctx context.Context, name string, content []byte) error
	RemoveNote(ctx context.Context, name string) error
}

// Draft is a file that is being written.
type Draft interface {
	io.Writer
	Keep() error
	// Drop leaves nothing of a file that wasn't kept.
	Drop() error
}

// At returns a place that the config names.
func At(cfg *config.Config, place string) (Storage, error) {
	if name, prefix, remote := config.Bucket(place); remote {
		return openBucket(cfg.S3, name, prefix)
	}
	return directory(place), nil
}

// In returns the name of the file at where if the file is in place.
func In(place, where string) (name string, ok bool) {
	name, ok = strings.CutPrefix(where, strings.TrimSuffix(place, "/")+"/")
	return name, ok && name != "" && !strings.Contains(name, "/")
}

// split returns the place and the name of a copy.
func split(where string) (place, name string) {
	i := strings.LastIndexByte(where, '/')
	return where[:max(i, 0)], where[i+1:]
}

// Elsewhere returns an error if a copy that isn't here may be on another alsbot host.
func Elsewhere(c backups.Copy) error {
	if here, _ := os.Hostname(); c.Host != "" && c.Host != here {
		return fmt.Errorf("%s isn't on this alsbot host; it was stored on %s", c.Place, c.Host)
	}
	return nil
}

// away returns an error if a copy may be on a disk that isn't mounted now, or on another host.
func away(c backups.Copy) error {
	where, _ := split(c.Place)
	if disk := c.Unmounted(Point(where)); disk != "" {
		return fmt.Errorf("nothing is mounted at %s now", disk)
	}
	return Elsewhere(c)
}

// statTimeout is how long a place may take to say whether it has a copy.
const statTimeout = 20 * time.Second

// ErrOther is the error for a file that isn't the copy on record.
var ErrOther = errors.New("another file is there")

// Probe returns the state of a copy without reading it: Present, Missing, Altered, or unreachable with the reason. A copy is
// Missing only if its bucket says so, or if its directory has another copy from all. An empty directory is more likely to be
// unmounted.
func Probe(ctx context.Context, cfg *config.Config, c backups.Copy, all []backups.Copy) (backups.Copy, error) {
	ctx, cancel := context.WithTimeout(ctx, statTimeout)
	defer cancel()

	found := backups.Copy{Place: c.Place, SeenAt: time.Now().UTC().Round(0)}
	where, name := split(c.Place)
	place, err := At(cfg, where)
	var size int64
	if err == nil {
		size, err = place.Size(ctx, name)
	}

	if errors.Is(err, fs.ErrNotExist) {
		_, _, remote := config.Bucket(where)
		hasOther := func(other backups.Copy) bool {
			name, in := In(where, other.Place)
			if !in || ctx.Err() != nil {
				return false
			}
			_, err := place.Size(ctx, name)
			return err == nil
		}

		why := away(c)
		switch {
		case why != nil:
			err = why
		case remote || slices.ContainsFunc(all, hasOther):
			found.Seen = backups.Missing
			return found, nil
		default:
			err = errors.New("none of the copies on record is there. Check that the directory is mounted")
		}
	}

	switch {
	case err != nil:
		found.Away = found.SeenAt
	case size == c.Size:
		found.Seen = backups.Present
	default:
		found.Seen = backups.Altered
	}

	return found, err
}

// Open returns the archive that a copy holds, from its byte offset on, and
// decrypts it if necessary. The caller must close it, and must compare the whole
// with the archive's SHA-256: what stands at the place may have changed.
func Open(ctx context.Context, cfg *config.Config, cluster config.Cluster, c backups.Copy, offset int64) (_ io.ReadCloser, err error) {
	where, name := split(c.Place)
	defer func() {
		if errors.Is(err, fs.ErrNotExist) {
			err = cmp.Or(away(c), err)
		}
	}()

	place, err := At(cfg, where)
	if err != nil {
		return nil, err
	}
	if !c.Encrypted {
		return place.Open(ctx, name, offset)
	}

	id := identityOf(cfg, cluster)
	if id == "" {
		return nil, fmt.Errorf("%s is encrypted, and %w. Set clusters[].backup.age_identity of %s, and restart alsbot",
			c.Place, ErrNoKey, cluster.Name)
	}

	f, err := place.Open(ctx, name, 0)
	if err != nil {
		return nil, err
	}

	raw := &source{ctx: ctx, r: f}
	plain, err := Decrypt(raw, id)
	if err == nil {
		plain = unsealed{plain, raw}
		_, err = io.CopyN(io.Discard, plain, offset)
	}

	if raw.bad != nil {
		err = raw.bad
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("decrypting %s with clusters[].backup.age_identity of %s: %w", c.Place, cluster.Name, err), f.Close())
	}

	return struct {
		io.Reader
		io.Closer
	}{plain, f}, nil
}

// identityOf returns a cluster's age keys. If the config no longer has the cluster, it may have been renamed, so the
// keys of all clusters are returned.
func identityOf(cfg *config.Config, cluster config.Cluster) string {
	keys := cluster.Backup.AgeIdentity.Reveal()
	if _, known := cfg.Cluster(cluster.Name); !known {
		for _, c := range cfg.Clusters {
			keys += "\n" + c.Backup.AgeIdentity.Reveal()
		}
	}
	return strings.TrimSpace(keys)
}

// Best returns the first good copy of an archive that can be opened.
func Best(ctx context.Context, cfg *config.Config, cluster config.Cluster, a backups.Archive) (io.ReadCloser, backups.Copy, error) {
	var bad error
	for _, c := range a.GoodCopies() {
		f, err := Open(ctx, cfg, cluster, c, 0)
		if err == nil {
			return f, c, nil
		}
		bad = errors.Join(bad, err)
	}

	if bad == nil {
		bad = fmt.Errorf("backup %s has no good copy outside its node. To make one, type `alsbot do \"backups fetch %s @%s\"`",
			a.Run, a.Run, a.Cluster)
	}
	return nil, backups.Copy{}, bad
}
