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
	// CheckMount returns an error if the location's disk isn't mounted.
	CheckMount(ctx context.Context) error
	// FreeSpace returns what is known of the free space.
	FreeSpace(ctx context.Context) (model.CopyLocation, error)

	// List returns the sizes of the regular files in a folder by their names. The folder "" is the location itself.
	List(ctx context.Context, folder string) (map[string]int64, error)
	// ReadNote, WriteNote and RemoveNote handle the small records beside the copies.
	ReadNote(ctx context.Context, name string, maxBytes int64) ([]byte, error)
	WriteNote(ctx context.Context, name string, content []byte) error
	RemoveNote(ctx context.Context, name string) error
}

// Draft is a file that is being written.
type Draft interface {
	io.Writer
	// Keep completes the file, and gives it its name.
	Keep() error
	// Drop leaves nothing of a file that wasn't kept.
	Drop() error
}

// At returns the storage of a location that the config names: a directory of the alsbot host, or s3://bucket/prefix.
func At(cfg *config.Config, location string) (Storage, error) {
	if name, prefix, isBucket := config.Bucket(location); isBucket {
		return openBucket(cfg.S3, name, prefix)
	}
	return directory(location), nil
}

// In reports whether the file with the path or URL place is directly in a location, and returns the file's name there.
func In(location, place string) (name string, ok bool) {
	name, hasPrefix := strings.CutPrefix(place, strings.TrimSuffix(location, "/")+"/")
	isFileName := name != "" && !strings.Contains(name, "/")
	return name, hasPrefix && isFileName
}

// splitPlace splits the path or URL of a copy into its location and its name.
func splitPlace(place string) (location, name string) {
	i := strings.LastIndexByte(place, '/')
	return place[:max(i, 0)], place[i+1:]
}

// Elsewhere returns an error if a copy was stored on another alsbot host. Call it for a copy that wasn't found on this host.
func Elsewhere(c backups.Copy) error {
	thisHost, _ := os.Hostname()
	if c.Host != "" && c.Host != thisHost {
		return fmt.Errorf("%s isn't on this alsbot host; it was stored on %s", c.Place, c.Host)
	}
	return nil
}

// whyOutOfReach returns an error if a copy that wasn't found may still exist: on a disk that isn't mounted now, or on another host.
func whyOutOfReach(c backups.Copy) error {
	dir, _ := splitPlace(c.Place)
	if disk := c.Unmounted(Point(dir)); disk != "" {
		return fmt.Errorf("nothing is mounted at %s now", disk)
	}
	return Elsewhere(c)
}

// statTimeout is how long a location may take to say whether it contains a copy.
const statTimeout = 20 * time.Second

// ErrOther is the error for a file that isn't the copy on record.
var ErrOther = errors.New("another file is there")

// Probe returns the state of a copy without reading it. Seen is Present, Missing or Altered in the result. If the copy is unreachable,
// Away is set instead, and the error gives the reason.
// A copy is Missing only if its bucket says so, or if its directory contains another of the recorded copies. An empty directory is
// more likely to be unmounted.
func Probe(ctx context.Context, cfg *config.Config, c backups.Copy, recorded []backups.Copy) (backups.Copy, error) {
	ctx, cancel := context.WithTimeout(ctx, statTimeout)
	defer cancel()

	now := time.Now().UTC().Round(0)
	state, err := probeState(ctx, cfg, c, recorded)
	if err != nil {
		return backups.Copy{Place: c.Place, SeenAt: now, Away: now}, err
	}
	return backups.Copy{Place: c.Place, SeenAt: now, Seen: state}, nil
}

// probeState checks by its size whether a backup's copy is still there, and returns Present, Missing or Altered. An error means that the
// copy is unreachable. In a directory, a copy is Missing only if another of the recorded copies is there: otherwise it may be unmounted.
func probeState(ctx context.Context, cfg *config.Config, c backups.Copy, recorded []backups.Copy) (string, error) {
	location, name := splitPlace(c.Place)
	storage, err := At(cfg, location)
	if err != nil {
		return "", err
	}

	size, err := storage.Size(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		if err := whyOutOfReach(c); err != nil {
			return "", err
		}
		_, _, isBucket := config.Bucket(location)
		if isBucket || containsAnyCopy(ctx, storage, location, recorded) {
			return backups.Missing, nil
		}
		return "", errors.New("none of the copies on record is there. Check that the directory is mounted")
	}
	if err != nil {
		return "", err
	}

	if size != c.Size {
		return backups.Altered, nil
	}
	return backups.Present, nil
}

// containsAnyCopy reports whether the storage of a location contains a file for at least one of the recorded copies.
func containsAnyCopy(ctx context.Context, storage Storage, location string, recorded []backups.Copy) bool {
	for _, c := range recorded {
		name, isInLocation := In(location, c.Place)
		if !isInLocation || ctx.Err() != nil {
			continue
		}
		if _, err := storage.Size(ctx, name); err == nil {
			return true
		}
	}
	return false
}

// Open returns the archive that a copy holds, from its byte offset on, and decrypts it if necessary. The caller must close the reader,
// and must compare the whole content with the archive's SHA-256, because the file may have changed.
func Open(ctx context.Context, cfg *config.Config, cluster config.Cluster, c backups.Copy, offset int64) (_ io.ReadCloser, err error) {
	// A copy that may only be out of reach must not be reported as missing.
	defer func() {
		if errors.Is(err, fs.ErrNotExist) {
			err = cmp.Or(whyOutOfReach(c), err)
		}
	}()

	location, name := splitPlace(c.Place)
	storage, err := At(cfg, location)
	if err != nil {
		return nil, err
	}
	if !c.Encrypted {
		return storage.Open(ctx, name, offset)
	}

	identity := identityOf(cfg, cluster)
	if identity == "" {
		return nil, fmt.Errorf("%s is encrypted, and %w. Set clusters[].backup.age_identity of %s, and restart alsbot",
			c.Place, ErrNoKey, cluster.Name)
	}

	encrypted, err := storage.Open(ctx, name, 0)
	if err != nil {
		return nil, err
	}
	plain, err := decryptFrom(ctx, encrypted, identity, offset)
	if err != nil {
		err = fmt.Errorf("decrypting %s with clusters[].backup.age_identity of %s: %w", c.Place, cluster.Name, err)
		return nil, errors.Join(err, encrypted.Close())
	}

	return struct {
		io.Reader
		io.Closer
	}{plain, encrypted}, nil
}

// decryptFrom returns the decrypted content of a file, from an offset in that content on. If reading the file fails, it returns that
// error, which the decryption would report as damage.
func decryptFrom(ctx context.Context, encrypted io.Reader, identity string, offset int64) (io.Reader, error) {
	raw := &contextReader{ctx: ctx, r: encrypted}
	decrypted, err := Decrypt(raw, identity)
	if err != nil {
		return nil, cmp.Or(raw.err, err)
	}

	plain := decryptedReader{Reader: decrypted, raw: raw}
	_, err = io.CopyN(io.Discard, plain, offset)
	if raw.err != nil {
		return nil, raw.err
	}
	if err != nil {
		return nil, err
	}
	return plain, nil
}

// identityOf returns a cluster's age keys. If the config no longer contains the cluster, it may have been renamed, so the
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

// Best opens the first good copy of an archive that can be opened, and also returns that copy's record. If none can be opened, the
// error contains the reason for each.
func Best(ctx context.Context, cfg *config.Config, cluster config.Cluster, archive backups.Archive) (io.ReadCloser, backups.Copy, error) {
	candidates := archive.GoodCopies()
	if len(candidates) == 0 {
		err := fmt.Errorf("backup %s has no good copy outside its node. To make one, type `alsbot do \"backups fetch %s @%s\"`",
			archive.Run, archive.Run, archive.Cluster)
		return nil, backups.Copy{}, err
	}

	var errs []error
	for _, candidate := range candidates {
		content, err := Open(ctx, cfg, cluster, candidate, 0)
		if err == nil {
			return content, candidate, nil
		}
		errs = append(errs, err)
	}
	return nil, backups.Copy{}, errors.Join(errs...)
}
