// Package plainfiles decides what a location gets while the config doesn't say whether to encrypt. alsbot never begins to write plain
// files without that choice. A location that already gets plain files continues to get them: stopping would lose backups, and nobody
// would have saved a key that alsbot made by itself.
package plainfiles

import (
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/snapshotstore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// Undecided is a location that waits for a choice about encryption.
type Undecided struct {
	config.Undecided
	// GetsPlain is true if the location continues to get plain files. Otherwise it gets no files.
	GetsPlain bool
}

// Locations contains the locations whose newest recorded file is plain. It is what the store knows, whatever the config says.
type Locations struct {
	// Copies contains the locations of the copies of backups, by cluster.
	Copies    map[string][]string `json:"copies"`
	Snapshots []string            `json:"snapshots"`
}

// Read returns the locations whose newest recorded file is unencrypted (plain). It covers the copies of some clusters' backups, and the
// snapshots of alsbot's own store.
func Read(tx store.Tx, clusters []string) (Locations, error) {
	plain := Locations{Copies: map[string][]string{}}
	for _, cluster := range clusters {
		newestIn, err := newestCopies(tx, cluster)
		if err != nil {
			return Locations{}, err
		}

		for location, newest := range newestIn {
			if !newest.Encrypted {
				plain.Copies[cluster] = append(plain.Copies[cluster], location)
			}
		}
	}

	status, err := snapshotstore.Get(tx)
	if err != nil {
		return Locations{}, err
	}

	for location, last := range status.Locations {
		// Good is the time of the newest snapshot that was read back there.
		if !last.Good.IsZero() && !last.Encrypted {
			plain.Snapshots = append(plain.Snapshots, location)
		}
	}
	return plain, nil
}

// newestCopies returns the newest recorded copy of a cluster's backups in each location.
func newestCopies(tx store.Tx, cluster string) (map[string]backups.Copy, error) {
	newestIn := map[string]backups.Copy{}
	err := backupstore.Scan(tx, store.Range{Prefix: cluster + "/"}, backupstore.WithCopies, func(_ string, backup backups.Archive) bool {
		for _, backupCopy := range backup.Copies {
			location := backupCopy.Dir()
			if !backupCopy.At.Before(newestIn[location].At) {
				newestIn[location] = backupCopy
			}
		}
		return true
	})
	return newestIn, err
}

// Decide returns each location for which the config doesn't say whether to encrypt. Such a location continues to get unencrypted files
// if its newest file is unencrypted, and otherwise gets no files.
func (plain Locations) Decide(cfg *config.Config) (decided []Undecided) {
	for _, undecided := range cfg.Undecided() {
		getsPlain := undecided.IsForSnapshots() && slices.Contains(plain.Snapshots, undecided.Location)
		for _, cluster := range undecided.Clusters {
			if slices.Contains(plain.Copies[cluster], undecided.Location) {
				getsPlain = true
			}
		}
		decided = append(decided, Undecided{Undecided: undecided, GetsPlain: getsPlain})
	}
	return decided
}

// ReadUndecided returns the locations of backup copies and snapshots for which the config doesn't say whether to encrypt.
// Each result says whether the location continues to get unencrypted files, or gets none.
func ReadUndecided(tx store.Tx, cfg *config.Config) ([]Undecided, error) {
	undecided := cfg.Undecided()
	if len(undecided) == 0 {
		return nil, nil
	}

	var clusters []string
	for _, u := range undecided {
		clusters = prose.Unique(append(clusters, u.Clusters...))
	}

	plain, err := Read(tx, clusters)
	if err != nil {
		return nil, err
	}
	return plain.Decide(cfg), nil
}

// ClosedToCopies returns the locations of a cluster that get no copies until somebody chooses about encryption.
func ClosedToCopies(tx store.Tx, cfg *config.Config, c config.Cluster) ([]string, error) {
	if c.Backup.HasChosenEncryption() {
		return nil, nil
	}
	return closedLocations(tx, cfg, c.Backup.Fetch, func(u Undecided) bool { return !u.IsForSnapshots() })
}

// ClosedToSnapshots returns the locations that get no snapshots until somebody chooses about encryption.
func ClosedToSnapshots(tx store.Tx, cfg *config.Config) ([]string, error) {
	if cfg.Store.Snapshots.HasChosenEncryption() {
		return nil, nil
	}
	return closedLocations(tx, cfg, cfg.Store.Snapshots.To, Undecided.IsForSnapshots)
}

// closedLocations returns those of some locations that get no files while the config doesn't say whether to encrypt. Only a location that
// already gets unencrypted (plain) files stays open. applies selects the kind of file: copies of backups, or snapshots of the store.
func closedLocations(tx store.Tx, cfg *config.Config, locations []string, applies func(Undecided) bool) (closed []string, err error) {
	undecided, err := ReadUndecided(tx, cfg)
	if err != nil {
		return nil, err
	}

	for _, location := range locations {
		getsPlain := slices.ContainsFunc(undecided, func(u Undecided) bool {
			return applies(u) && u.Location == location && u.GetsPlain
		})
		if !getsPlain {
			closed = append(closed, location)
		}
	}
	return closed, nil
}

// Files names what goes to the location.
func (u Undecided) Files() string {
	if u.IsForSnapshots() {
		return "snapshots"
	}
	return "copies"
}

// Section names the part of the config that lacks the choice.
func (u Undecided) Section() string {
	if u.IsForSnapshots() {
		return "`store.snapshots`"
	}
	return "`backup`"
}

// String says in a clause what happens at the location.
func (u Undecided) String() string { return u.clause(u.Files()) }

// clause says what happens at a location for which the config doesn't say whether to encrypt: it gets unencrypted files, or none.
// files names their kind, such as "copies and snapshots".
func (u Undecided) clause(files string) string {
	if u.GetsPlain {
		return "the " + files + " in " + u.Location + " aren't encrypted"
	}
	return "no " + files + " go to " + u.Location + " until the config chooses whether to encrypt them"
}

// Clauses describes the locations for which the config doesn't say whether to encrypt, such as "the copies in /srv/b aren't encrypted".
// Copies and snapshots that are treated alike in one location share a clause.
func Clauses(locations []Undecided) (clauses []string) {
	for _, u := range locations {
		var files []string
		for _, other := range locations {
			if other.Location == u.Location && other.GetsPlain == u.GetsPlain {
				files = append(files, other.Files())
			}
		}
		clauses = prose.Unique(append(clauses, u.clause(prose.Series(files))))
	}
	return clauses
}
