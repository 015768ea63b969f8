// Package installation keeps the name by which nodes and locations know a store, and the names of the stores that it has succeeded.
package installation

import (
	"crypto/rand"
	"errors"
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

// Identity is an installation with its past.
type Identity struct {
	Name string `json:"installation"`
	// Formerly has the lost installations from which `alsbot recover` has taken over, the oldest first.
	Formerly []string `json:"formerly,omitempty"`
}

// Includes reports whether a name is that of the installation, or of one that it has succeeded.
func (id Identity) Includes(name string) bool {
	return name == id.Name || slices.Contains(id.Formerly, name)
}

// Get returns the store's identity. It has no name before the first Ensure.
func Get(tx store.Tx) (id Identity, err error) {
	var unread error
	id.Name, _, err = names.Get(tx, "name")
	id.Formerly, _, unread = lists.Get(tx, "formerly")
	return id, errors.Join(err, unread)
}

// Ensure is Get, but gives the store a name if it has none.
func Ensure(tx store.Tx) (Identity, error) {
	id, err := Get(tx)
	if id.Name != "" || err != nil {
		return id, err
	}
	id.Name = strings.ToLower(rand.Text())
	return id, names.Put(tx, "name", id.Name)
}

// Succeed records that the store carries on for some lost installations.
func Succeed(tx store.Tx, lost []string) (Identity, error) {
	id, err := Ensure(tx)
	known := len(id.Formerly)
	for _, name := range lost {
		if name != "" && !id.Includes(name) {
			id.Formerly = append(id.Formerly, name)
		}
	}
	if err != nil || len(id.Formerly) == known {
		return id, err
	}

	id.Formerly = id.Formerly[max(0, len(id.Formerly)-maxFormerly):]
	return id, lists.Put(tx, "formerly", id.Formerly)
}

// Renew gives a store that comes from a snapshot a new name. Nodes can then refuse the alsbot that has written the snapshot.
// It succeeds that one, and some others.
func Renew(tx store.Tx, snapshot string, others []string) error {
	old, err := Get(tx)
	if err = errors.Join(err, names.Delete(tx, "name"), names.Put(tx, "snapshot", snapshot)); err != nil {
		return err
	}
	_, err = Succeed(tx, append([]string{old.Name}, others...))
	return err
}

// Snapshot returns the snapshot that Renew was last called with, or "".
func Snapshot(tx store.Tx) (string, error) {
	name, _, err := names.Get(tx, "snapshot")
	return name, err
}
