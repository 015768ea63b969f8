// Package plainfiles decides what a location gets while the config hasn't chosen about encryption. Plain files never begin without
// that choice. Where they have begun, they go on: to stop them would lose backups, and nobody would have saved a key that alsbot had
// made by itself.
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
	// GetsPlain is true if plain files go on there. Otherwise the location gets no files.
	GetsPlain bool
}

// Locations has the locations whose newest recorded file is plain. It is what the store knows, whatever the config says.
type Locations struct {
	// Copies has the locations of each cluster.
	Copies    map[string][]string `json:"copies"`
	Snapshots []string            `json:"snapshots"`
}

// Read returns those locations for some clusters, and for the snapshots.
func Read(tx store.Tx, clusters []string) (Locations, error) {
	plain := Locations{Copies: map[string][]string{}}
	for _, cluster := range clusters {
		newest := map[string]backups.Copy{}
		err := backupstore.Scan(tx, store.Range{Prefix: cluster + "/"}, backupstore.WithCopies, func(_ string, a backups.Archive) bool {
			for _, one := range a.Copies {
				if !one.At.Before(newest[one.Dir()].At) {
					newest[one.Dir()] = one
				}
			}
			return true
		})
		if err != nil {
			return Locations{}, err
		}

		for location, one := range newest {
			if !one.Encrypted {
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

// Decide says what each undecided location of a config gets.
func (plain Locations) Decide(cfg *config.Config) (all []Undecided) {
	for _, u := range cfg.Undecided() {
		getsPlain := u.IsForSnapshots() && slices.Contains(plain.Snapshots, u.Location)
		for _, cluster := range u.Clusters {
			getsPlain = getsPlain || slices.Contains(plain.Copies[cluster], u.Location)
		}
		all = append(all, Undecided{u, getsPlain})
	}
	return all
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

func closedAmong(tx store.Tx, cfg *config.Config, locations []string, applies func(Undecided) bool) (closed []string, err error) {
	undecided, err := ReadUndecided(tx, cfg)
	if err != nil {
		return nil, err
	}

	for _, location := range locations {
		isOpen := slices.ContainsFunc(undecided, func(u Undecided) bool { return u.Location == location && u.GetsPlain && applies(u) })
		if !isOpen {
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

func (u Undecided) clause(files string) string {
	if u.GetsPlain {
		return "the " + files + " in " + u.Location + " aren't encrypted"
	}
	return "no " + files + " go to " + u.Location + " until the config chooses whether to encrypt them"
}

// Clauses says what happens at some locations. Copies and snapshots that fare alike share a clause.
func Clauses(all []Undecided) (clauses []string) {
	for _, u := range all {
		var files []string
		for _, other := range all {
			if other.Location == u.Location && other.GetsPlain == u.GetsPlain {
				files = append(files, other.Files())
			}
		}
		clauses = prose.Unique(append(clauses, u.clause(prose.Series(files))))
	}
	return clauses
}
