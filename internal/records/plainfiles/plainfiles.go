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

// Read returns the locations whose newest recorded file is plain, for the copies of some clusters and for the snapshots.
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

// Decide returns each location of a config that waits for a choice about encryption, and whether it continues to get plain files.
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

// ReadUndecided returns the locations of a config that wait for a choice about encryption.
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
	return closedAmong(tx, cfg, c.Backup.Fetch, func(u Undecided) bool { return !u.IsForSnapshots() })
}

// ClosedToSnapshots returns the locations that get no snapshots until somebody chooses about encryption.
func ClosedToSnapshots(tx store.Tx, cfg *config.Config) ([]string, error) {
	if cfg.Store.Snapshots.HasChosenEncryption() {
		return nil, nil
	}
	return closedAmong(tx, cfg, cfg.Store.Snapshots.To, Undecided.IsForSnapshots)
}

// closedAmong returns those of some locations that get no files, because they don't continue to get plain ones. applies selects the
// kind of file: copies or snapshots.
func closedAmong(tx store.Tx, cfg *config.Config, locations []string, applies func(Undecided) bool) (closed []string, err error) {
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

// clause says what happens at the location to the named kind of files, such as "copies and snapshots".
func (u Undecided) clause(files string) string {
	if u.GetsPlain {
		return "the " + files + " in " + u.Location + " aren't encrypted"
	}
	return "no " + files + " go to " + u.Location + " until the config chooses whether to encrypt them"
}

// Clauses says what happens at some locations. Copies and snapshots that are treated alike in one location share a clause.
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
