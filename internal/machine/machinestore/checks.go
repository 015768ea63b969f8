package machinestore

import (
	"errors"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/store"
)

// failedChecks has, by the machine's ID, when a plain host last failed a health check or didn't answer. That is no open item,
// because a cluster's own reading of its hosts says how they are. It only outdates the older readings, under each of the host's names.
var failedChecks = store.Bucket[time.Time]{Name: "machines.failed_checks"}

// NoteFailedChecks records that some hosts of a cluster were unhealthy in a check that began at a time.
func NoteFailedChecks(tx store.Tx, cluster string, hosts []string, at time.Time) error {
	for _, host := range hosts {
		id, known, err := names.Get(tx, keyOf(machine.Name{Cluster: cluster, Node: host}))
		if known {
			err = errors.Join(err, failedChecks.Put(tx, string(id), at))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// FailedCheckBetween returns the first by name of a cluster's hosts whose last failed check lies between two times, or "".
func FailedCheckBetween(tx store.Tx, cluster string, from, to time.Time) (first string, err error) {
	ids, err := idsOf(tx, cluster+"/")
	for key, id := range ids {
		host := strings.TrimPrefix(key, cluster+"/")
		at, _, unread := failedChecks.Get(tx, string(id))
		err = errors.Join(err, unread)
		if at.After(from) && at.Before(to) && (first == "" || host < first) {
			first = host
		}
	}
	return first, err
}

// forgetFailedChecks removes the failed checks of the machines that aren't present.
func forgetFailedChecks(tx store.Tx, present map[machine.ID]bool) error {
	var gone []string
	err := failedChecks.Scan(tx, store.Range{}, func(id string, _ time.Time) bool {
		if !present[machine.ID(id)] {
			gone = append(gone, id)
		}
		return true
	})
	for _, id := range gone {
		err = errors.Join(err, failedChecks.Delete(tx, id))
	}
	return err
}
