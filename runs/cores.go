package runs

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/store"
)

// cores holds the marks of each cluster's core: its address and its host keys. They reveal when the config gives a cluster's name
// to another machine.
var cores = store.Bucket[[]string]{Name: "cores"}

// HostMark returns the mark of a plain host. A cluster of plain hosts has one for each host, in place of its core's address.
func HostMark(address, via string) string {
	return strings.TrimSpace(machine.HostMark + address + " " + via)
}

// IsHostMark reports whether a mark is the address of a plain host.
func IsHostMark(mark string) bool { return strings.HasPrefix(mark, machine.HostMark) }

// Core returns the address and host keys of a cluster's core, or nil if they aren't recorded.
func Core(tx store.Tx, cluster string) (marks []string, err error) {
	marks, _, err = cores.Get(tx, cluster)
	return marks, err
}

// SetCore records the address and host keys of a cluster's core.
func SetCore(tx store.Tx, cluster string, marks []string) error { return cores.Put(tx, cluster, marks) }

// SameCore reports whether two cores may be one machine: they have the address or a host key
// in common, or one of them isn't on record.
func SameCore(a, b []string) bool {
	return len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, func(mark string) bool { return slices.Contains(b, mark) })
}

// Cores returns the marks of every recorded core by cluster. The first mark is the address, and the others are host keys.
func Cores(tx store.Tx) (all map[string][]string, err error) {
	all = map[string][]string{}
	err = cores.Scan(tx, store.Range{}, func(name string, marks []string) bool {
		all[name] = marks
		return true
	})
	return all, err
}

// CoresAt does what Cores does in the file of a store that no bot uses.
func CoresAt(ctx context.Context, path string) (all map[string][]string, err error) {
	return CoresFrom(func(bucket string) (map[string]json.RawMessage, error) { return store.Records(ctx, path, bucket) })
}

// CoresFrom does what Cores does with a function that returns the records of a bucket.
func CoresFrom(read func(bucket string) (map[string]json.RawMessage, error)) (all map[string][]string, err error) {
	records, err := read(cores.Name)
	all = map[string][]string{}
	for name, raw := range records {
		var marks []string
		err = errors.Join(err, json.Unmarshal(raw, &marks))
		all[name] = marks
	}
	return all, err
}

// namesSharing returns a cluster's name, and the other names in the keys of a bucket that have one of its machines. It reads the
// stored marks and not the config, because a run may still be at work under a name that has left the config. It compares only
// addresses, because a cloned cluster has the host keys of its original.
func namesSharing(tx store.Tx, cluster, bucket string) ([]string, error) {
	names := []string{cluster}
	if cluster == "" {
		return names, nil
	}
	marks, bad := Core(tx, cluster)
	if len(marks) == 0 {
		return names, bad
	}
	own := map[machine.ID]bool{}
	for _, id := range machine.Marked(marks) {
		own[id] = true
	}
	seen := map[string]bool{"": true, cluster: true}
	err := tx.Scan(bucket, "", "", false, func(key string, _ []byte) bool {
		name, _, _ := strings.Cut(key, "/")
		name = strings.TrimSuffix(name, ownQueueSuffix)
		if seen[name] {
			return true
		}
		seen[name] = true
		marks, bad = Core(tx, name)
		if slices.ContainsFunc(machine.Marked(marks), func(id machine.ID) bool { return own[id] }) {
			names = append(names, name)
		}
		return bad == nil
	})
	return names, errors.Join(err, bad)
}
