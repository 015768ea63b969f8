// Package installation keeps the name by which nodes and locations know a store, and the names of the lost stores that it replaces.
package installation

import (
	"crypto/rand"
	"slices"
	"strings"

	"alsbot/store"
)

const bucket = "installation"

var (
	names = store.Bucket[string]{Name: bucket}
	lists = store.Bucket[[]string]{Name: bucket}
)

// maxFormerly is how many lost installations a store remembers.
const maxFormerly = 20

// Identity is the name of an installation, with the names of the installations that it replaces.
type Identity struct {
	Name string `json:"installation"`
	// Formerly contains the lost installations from which `alsbot recover` took over, the oldest first.
	Formerly []string `json:"formerly,omitempty"`
}

// Includes reports whether a name is that of the installation, or of a lost installation that it replaces.
func (id Identity) Includes(name string) bool {
	return name == id.Name || slices.Contains(id.Formerly, name)
}

// Get returns the name of this alsbot installation, with the names of the lost installations that it replaces. The name is "" before the
// first Ensure.
func Get(tx store.Tx) (Identity, error) {
	name, _, err := names.Get(tx, "name")
	if err != nil {
		return Identity{}, err
	}

	formerly, _, err := lists.Get(tx, "formerly")
	if err != nil {
		return Identity{}, err
	}
	return Identity{Name: name, Formerly: formerly}, nil
}

// Ensure returns the name of this alsbot installation and those that it replaces. It first stores a random name if there is none.
func Ensure(tx store.Tx) (Identity, error) {
	id, err := Get(tx)
	if err != nil || id.Name != "" {
		return id, err
	}

	id.Name = strings.ToLower(rand.Text())
	return id, names.Put(tx, "name", id.Name)
}

// Succeed records that this alsbot installation replaces some lost installations, so that their names count as its own. It returns the
// new identity. Only the last maxFormerly names are kept.
func Succeed(tx store.Tx, lost []string) (Identity, error) {
	id, err := Ensure(tx)
	if err != nil {
		return id, err
	}

	countBefore := len(id.Formerly)
	for _, name := range lost {
		if name != "" && !id.Includes(name) {
			id.Formerly = append(id.Formerly, name)
		}
	}
	if len(id.Formerly) == countBefore {
		return id, nil
	}

	id.Formerly = id.Formerly[max(0, len(id.Formerly)-maxFormerly):]
	return id, lists.Put(tx, "formerly", id.Formerly)
}

// Renew gives this installation a new name after its store was restored from a snapshot, and records which snapshot that was. Nodes can
// then refuse the alsbot that wrote the snapshot. The old name, and the names in others, are kept as installations that this one replaces.
func Renew(tx store.Tx, snapshot string, others []string) error {
	old, err := Get(tx)
	if err != nil {
		return err
	}
	if err := names.Delete(tx, "name"); err != nil {
		return err
	}
	if err := names.Put(tx, "snapshot", snapshot); err != nil {
		return err
	}

	_, err = Succeed(tx, append([]string{old.Name}, others...)) // This also chooses the new name.
	return err
}

// Snapshot returns the snapshot that Renew was last called with, or "".
func Snapshot(tx store.Tx) (string, error) {
	name, _, err := names.Get(tx, "snapshot")
	return name, err
}
