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

// cores holds the marks of each cluster's core. A mark identifies a machine: it is an address or a host key. The marks reveal when
// the config gives a cluster's name to another machine.
var cores = store.Bucket[[]string]{Name: clusterkeys.Cores}

// moreHosts holds the marks of a large cluster's hosts after the first model.FewHosts. Runs and readings copy a cluster's record in
// cores, so that record must not grow with the cluster. The keys are CLUSTER/000000, CLUSTER/000001, and so on.
var moreHosts = store.Bucket[[]string]{Name: clusterkeys.CoresHosts}

// marksPerRecord is how many marks share a record of moreHosts.
const marksPerRecord = 200

// HostMark returns the mark that identifies a plain host by its address and its bastions, via, which may be "". A cluster of
// plain hosts has such a mark for each host, in place of its core's address.
func HostMark(address, via string) string {
	return strings.TrimSpace(machine.HostMark + address + " " + via)
}

// IsHostMark reports whether a mark is the address of a plain host.
func IsHostMark(mark string) bool { return strings.HasPrefix(mark, machine.HostMark) }

// Core returns the marks of a cluster's core, which are its address and its host keys, or nil if they aren't recorded. For a
// cluster of plain hosts, it returns only the marks of the first few hosts, which are enough for SameCore.
func Core(tx store.Tx, cluster string) (marks []string, err error) {
	marks, _, err = cores.Get(tx, cluster)
	return marks, err
}

// Marks returns the recorded addresses and host keys that identify the machines of a cluster. Unlike Core, it includes every host of
// a large cluster, most of which are stored in further records.
func Marks(tx store.Tx, cluster string) ([]string, error) {
	marks, err := Core(tx, cluster)
	if err != nil || len(marks) < model.FewHosts {
		return marks, err
	}

	var more []string
	if err := moreHosts.Scan(tx, store.Range{Prefix: cluster + "/"}, func(_ string, chunk []string) bool {
		more = append(more, chunk...)
		return true
	}); err != nil {
		return nil, err
	}
	return withMoreHosts(marks, more), nil
}

// SplitMarks divides the addresses and host keys of a cluster's machines, so that the cluster's main record stays small.
// In marks, the addresses of hosts come first, and the host keys follow. core, which Core returns, gets the first model.FewHosts
// addresses and the host keys. more gets the other addresses.
func SplitMarks(marks []string) (core, more []string) {
	end := model.FewHosts
	for end < len(marks) && IsHostMark(marks[end]) {
		end++
	}
	if end == model.FewHosts {
		return marks, nil
	}
	return slices.Concat(marks[:model.FewHosts], marks[end:]), marks[model.FewHosts:end]
}

// withMoreHosts joins the two results of SplitMarks to the original list.
func withMoreHosts(core, more []string) []string {
	return slices.Insert(core, min(len(core), model.FewHosts), more...)
}

// SetCore records which machines a cluster's name stands for, so that alsbot notices when the config gives the name to others.
// marks contains the address and host keys of an ALS cluster's main node, its core, or those of all hosts of a cluster of plain hosts.
// The addresses of a large cluster are spread over several records.
func SetCore(tx store.Tx, cluster string, marks []string) error {
	core, more := SplitMarks(marks)
	if err := cores.Put(tx, cluster, core); err != nil {
		return err
	}
	if err := deleteBelow(tx, moreHosts.Name, cluster); err != nil {
		return err
	}

	chunks := slices.Collect(slices.Chunk(more, marksPerRecord))
	for number, chunk := range chunks {
		if err := moreHosts.Put(tx, fmt.Sprintf("%s/%06d", cluster, number), chunk); err != nil {
			return err
		}
	}
	return nil
}

// SameCore reports whether two lists of marks may belong to one machine. That is the case if they have the address or a host key
// in common, or if one list is empty because the core isn't on record.
func SameCore(a, b []string) bool {
	return machine.ShareMark(a, b)
}

// Cores returns, by cluster, the recorded marks that identify the cluster's machines. For an ALS cluster, the first mark is the address
// of its main node, the core, and the others are host keys. A cluster of plain hosts has an address for each host.
func Cores(tx store.Tx) (map[string][]string, error) {
	marksOf := map[string][]string{}
	if err := cores.Scan(tx, store.Range{}, func(cluster string, marks []string) bool {
		marksOf[cluster] = marks
		return true
	}); err != nil {
		return nil, err
	}

	// The records in cores lack most hosts of a large cluster.
	for cluster := range marksOf {
		marks, err := Marks(tx, cluster)
		if err != nil {
			return nil, err
		}
		marksOf[cluster] = marks
	}

	return marksOf, nil
}

// CoresAt is like Cores, but reads the file of a store that no bot has open.
func CoresAt(ctx context.Context, path string) (marksOf map[string][]string, err error) {
	return CoresFrom(func(bucket string) (map[string]json.RawMessage, error) { return store.Records(ctx, path, bucket) })
}

// CoresFrom returns, by cluster, the recorded addresses and host keys of the cluster's machines. Unlike Cores, it needs no transaction,
// and gets the records of each bucket from read. After an error it continues, and also returns what it could read, because the check
// of the config uses that anyway.
func CoresFrom(read func(bucket string) (map[string]json.RawMessage, error)) (map[string][]string, error) {
	coreRecords, coresErr := read(cores.Name)
	hostRecords, hostsErr := read(moreHosts.Name)
	errs := []error{coresErr, hostsErr}

	moreOf := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(hostRecords)) {
		var chunk []string
		errs = append(errs, json.Unmarshal(hostRecords[key], &chunk))
		cluster, _, _ := strings.Cut(key, "/")
		moreOf[cluster] = append(moreOf[cluster], chunk...)
	}

	marksOf := map[string][]string{}
	for cluster, raw := range coreRecords {
		var marks []string
		errs = append(errs, json.Unmarshal(raw, &marks))
		marksOf[cluster] = withMoreHosts(marks, moreOf[cluster])
	}

	return marksOf, errors.Join(errs...)
}

// namesSharing returns a cluster's name, followed by the other clusters that share a machine with it. It considers the clusters
// that have a record in the bucket, such as those with a queued run. With an error, it returns the names that it found until then.
//
// It reads the stored addresses (marks) and not the config, because a run may still be active under a name that was removed from the
// config. It doesn't compare host keys, because a cloned cluster has those of its original.
func namesSharing(tx store.Tx, cluster, bucket string) ([]string, error) {
	names := []string{cluster}
	if cluster == "" {
		return names, nil
	}

	marks, err := Marks(tx, cluster)
	if err != nil || len(marks) == 0 {
		return names, err
	}

	isOwnMachine := map[machine.ID]bool{}
	for _, id := range machine.Marked(marks) {
		isOwnMachine[id] = true
	}

	others, err := otherClustersIn(tx, bucket, cluster)
	if err != nil {
		return names, err
	}

	for _, other := range others {
		otherMarks, err := Marks(tx, other)
		if err != nil {
			return names, err
		}

		sharesMachine := slices.ContainsFunc(machine.Marked(otherMarks), func(id machine.ID) bool { return isOwnMachine[id] })
		if sharesMachine {
			names = append(names, other)
		}
	}

	return names, nil
}

// otherClustersIn returns the names of the clusters that begin the keys of a bucket, each once, except for the given cluster.
func otherClustersIn(tx store.Tx, bucket, cluster string) (names []string, err error) {
	seen := map[string]bool{"": true, cluster: true}
	err = tx.Scan(bucket, "", "", false, func(key string, _ []byte) bool {
		name, _, _ := strings.Cut(key, "/")
		name = strings.TrimSuffix(name, ownQueueSuffix)
		if !seen[name] {
			seen[name] = true
			names = append(names, name)
		}
		return true
	})
	return names, err
}
