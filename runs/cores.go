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

// cores holds by what the core of each cluster is known: its address and its host keys. The
// config may give a cluster's name to another one.
var cores = store.Bucket[[]string]{Name: "cores"}

// Core returns by what the core of a cluster is known; nil if that isn't on record.
func Core(tx store.Tx, cluster string) (marks []string, err error) {
	marks, _, err = cores.Get(tx, cluster)
	return marks, err
}

// SetCore records by what the core of a cluster is known.
func SetCore(tx store.Tx, cluster string, marks []string) error { return cores.Put(tx, cluster, marks) }

// SameCore reports whether two cores may be one machine: they have the address or a host key
// in common, or one of them isn't on record.
func SameCore(a, b []string) bool {
	return len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, func(mark string) bool { return slices.Contains(b, mark) })
}

// Cores returns by what the core of each cluster on record is known, first its address.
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

// namesOfCore returns a cluster's name, and those under which its core is on record too and which begin a key of
// a bucket. Only the address tells: a cluster that was cloned has the host keys of the other.
func namesOfCore(tx store.Tx, cluster, bucket string) ([]string, error) {
	names := []string{cluster}
	if cluster == "" {
		return names, nil
	}
	own, bad := Core(tx, cluster)
	if len(own) == 0 {
		return names, bad
	}
	address, bad := json.Marshal(own[0]) // as it stands among the stored marks
	err := tx.Scan(bucket, "", "", false, func(key string, _ []byte) bool {
		name, _, _ := strings.Cut(key, "/")
		if name = strings.TrimSuffix(name, besideIt); name != "" && !slices.Contains(names, name) {
			var marks []byte
			if marks, bad = tx.Get(cores.Name, name); bytes.Contains(marks, address) {
				names = append(names, name)
			}
		}
		return bad == nil
	})
	return names, errors.Join(err, bad)
}
