package runs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"alsbot/store"
)

// cores holds the marks of each cluster's core: its address and its host keys. They reveal when the config gives a cluster's name
// to another machine.
var cores = store.Bucket[[]string]{Name: "cores"}

const hostMarkPrefix = "host "

// HostMark returns the mark of a plain host. A cluster of plain hosts has one for each host, in place of its core's address.
func HostMark(address, via string) string {
	return strings.TrimSpace(hostMarkPrefix + address + " " + via)
}

// IsHostMark reports whether a mark is the address of a plain host.
func IsHostMark(mark string) bool { return strings.HasPrefix(mark, hostMarkPrefix) }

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

// namesOfCore returns a cluster's name, and the other names in the keys of a bucket that belong to the same core. It compares only
// addresses, because a cloned cluster has the host keys of its original. Clusters of plain hosts belong together if they have a
// host in common.
func namesOfCore(tx store.Tx, cluster, bucket string) ([]string, error) {
	names := []string{cluster}
	if cluster == "" {
		return names, nil
	}
	own, bad := Core(tx, cluster)
	if len(own) == 0 {
		return names, bad
	}
	var addresses [][]byte // The stored marks are searched as JSON, without decoding them.
	for i, mark := range own {
		if i == 0 || IsHostMark(mark) {
			address, _ := json.Marshal(mark) // Every string can be encoded.
			addresses = append(addresses, address)
		}
	}
	err := tx.Scan(bucket, "", "", false, func(key string, _ []byte) bool {
		name, _, _ := strings.Cut(key, "/")
		name = strings.TrimSuffix(name, ownQueueSuffix)
		if name != "" && !slices.Contains(names, name) {
			var marks []byte
			marks, bad = tx.Get(cores.Name, name)
			if slices.ContainsFunc(addresses, func(address []byte) bool { return bytes.Contains(marks, address) }) {
				names = append(names, name)
			}
		}
		return bad == nil
	})
	return names, errors.Join(err, bad)
}
