package runs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// cores holds the marks of each cluster's core: its address and its host keys. They reveal when the config gives a cluster's name
// to another machine.
var cores = store.Bucket[[]string]{Name: clusterkeys.Cores}

// moreHosts holds the marks of a large cluster's hosts after the first model.FewHosts. Runs and readings copy a cluster's record in
// cores, so that record must not grow with the cluster. The keys are CLUSTER/000000, CLUSTER/000001, and so on.
var moreHosts = store.Bucket[[]string]{Name: clusterkeys.CoresHosts}

// marksPerRecord is how many marks share a record of moreHosts.
const marksPerRecord = 200

// HostMark returns the mark of a plain host. A cluster of plain hosts has one for each host, in place of its core's address.
func HostMark(address, via string) string {
	return strings.TrimSpace(machine.HostMark + address + " " + via)
}

// IsHostMark reports whether a mark is the address of a plain host.
func IsHostMark(mark string) bool { return strings.HasPrefix(mark, machine.HostMark) }

// Core returns the address and host keys of a cluster's core, or nil if they aren't recorded. Of plain hosts, it returns only the
// first few, which are enough for SameCore.
func Core(tx store.Tx, cluster string) (marks []string, err error) {
	marks, _, err = cores.Get(tx, cluster)
	return marks, err
}

// Marks is Core with the marks of all hosts.
func Marks(tx store.Tx, cluster string) ([]string, error) {
	marks, err := Core(tx, cluster)
	if err != nil || len(marks) < model.FewHosts {
		return marks, err
	}
	var more []string
	err = moreHosts.Scan(tx, store.Range{Prefix: cluster + "/"}, func(_ string, some []string) bool {
		more = append(more, some...)
		return true
	})
	return withMoreHosts(marks, more), err
}

// SplitMarks divides all marks of a cluster into those that Core returns, and the rest.
func SplitMarks(all []string) (core, more []string) {
	end := model.FewHosts
	for end < len(all) && IsHostMark(all[end]) {
		end++
	}
	if end == model.FewHosts {
		return all, nil
	}
	return slices.Concat(all[:model.FewHosts], all[end:]), all[model.FewHosts:end]
}

// withMoreHosts undoes SplitMarks.
func withMoreHosts(core, more []string) []string {
	return slices.Insert(core, min(len(core), model.FewHosts), more...)
}

// SetCore records the address and host keys of a cluster's core, or the marks of all its hosts.
func SetCore(tx store.Tx, cluster string, marks []string) error {
	core, more := SplitMarks(marks)
	err := errors.Join(cores.Put(tx, cluster, core), deleteBelow(tx, moreHosts.Name, cluster))
	for number, some := range slices.Collect(slices.Chunk(more, marksPerRecord)) {
		err = errors.Join(err, moreHosts.Put(tx, fmt.Sprintf("%s/%06d", cluster, number), some))
	}
	return err
}

// SameCore reports whether two cores may be one machine: they have the address or a host key
// in common, or one of them isn't on record.
func SameCore(a, b []string) bool {
	return machine.ShareMark(a, b)
}

// Cores returns the marks of every recorded core by cluster. The first mark is the address, and the others are host keys.
func Cores(tx store.Tx) (all map[string][]string, err error) {
	all = map[string][]string{}
	err = cores.Scan(tx, store.Range{}, func(name string, marks []string) bool {
		all[name] = marks
		return true
	})

	for name := range all {
		marks, unread := Marks(tx, name)
		all[name] = marks
		err = errors.Join(err, unread)
	}

	return all, err
}

// CoresAt does what Cores does in the file of a store that no bot uses.
func CoresAt(ctx context.Context, path string) (all map[string][]string, err error) {
	return CoresFrom(func(bucket string) (map[string]json.RawMessage, error) { return store.Records(ctx, path, bucket) })
}

// CoresFrom does what Cores does with a function that returns the records of a bucket.
func CoresFrom(read func(bucket string) (map[string]json.RawMessage, error)) (all map[string][]string, err error) {
	records, err := read(cores.Name)
	further, unread := read(moreHosts.Name)
	err = errors.Join(err, unread)
	more := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(further)) {
		var some []string
		err = errors.Join(err, json.Unmarshal(further[key], &some))
		name, _, _ := strings.Cut(key, "/")
		more[name] = append(more[name], some...)
	}

	all = map[string][]string{}
	for name, raw := range records {
		var marks []string
		err = errors.Join(err, json.Unmarshal(raw, &marks))
		all[name] = withMoreHosts(marks, more[name])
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

	marks, bad := Marks(tx, cluster)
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
		marks, bad = Marks(tx, name)
		if slices.ContainsFunc(machine.Marked(marks), func(id machine.ID) bool { return own[id] }) {
			names = append(names, name)
		}

		return bad == nil
	})

	return names, errors.Join(err, bad)
}
