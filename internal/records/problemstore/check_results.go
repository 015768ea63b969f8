package problemstore

import (
	"cmp"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// CheckResults is what the last check of a cluster found wrong.
type CheckResults struct {
	// At is the time of the last check that changed the list.
	At  time.Time             `json:"at"`
	All []machine.CheckResult `json:"all,omitempty"`
}

var checkResults = store.Bucket[CheckResults]{Name: clusterkeys.CheckResults}

const (
	// A disk is full from baseline.NearlyFull percent on, and stays full until it falls below stillFull percent. So a disk that
	// hovers at the limit is one problem.
	stillFull = 93

	// These limits keep the record of a large cluster small. Only the first maxCauses check results keep their causes.
	maxCheckResults = 2500
	maxCauses       = 50
)

// CheckResultsOf returns what the last check of a cluster found wrong.
func CheckResultsOf(tx store.Tx, cluster string) (CheckResults, error) {
	results, _, err := checkResults.Get(tx, cluster)
	return results, err
}

// Check is one check of a cluster.
type Check struct {
	Cluster string
	At      time.Time
	model.CheckResults
	// IsBackingUp reports whether a backup, or the copies and the retention that follow one, may be filling a disk for a while.
	IsBackingUp func() bool
}

// See records the problems that a health check of a cluster found, such as a full disk, unless a newer check is on record.
// If nothing changed, it writes nothing.
func See(tx store.Tx, c Check) error {
	stored, err := CheckResultsOf(tx, c.Cluster)
	if err != nil {
		return err
	}

	results, err := c.After(tx, stored.All)
	if err != nil {
		return err
	}

	isStale := machine.IsNewer(stored.At, c.At, time.Now())
	if isStale || slices.Equal(results, stored.All) {
		return nil
	}
	return checkResults.Put(tx, c.Cluster, CheckResults{At: c.At, All: results})
}

// SeeUnreadable adds to a cluster's problems that the state of its ALS roles couldn't be read, unless that is on record already.
// The problems that earlier checks found stay.
func SeeUnreadable(tx store.Tx, cluster, why string, at time.Time) error {
	stored, err := CheckResultsOf(tx, cluster)
	if err != nil {
		return err
	}

	isRecorded := slices.ContainsFunc(stored.All, func(result machine.CheckResult) bool { return result.What == machine.Unreadable })
	if isRecorded {
		return nil
	}

	stored.All = append(stored.All, machine.CheckResult{What: machine.Unreadable, Cause: why, Since: at})
	return checkResults.Put(tx, cluster, stored)
}

// checkResultKey identifies the same problem from one check to the next.
type checkResultKey struct {
	what       machine.CheckResultKind
	host, name string
}

func keyOf(result machine.CheckResult) checkResultKey {
	return checkResultKey{what: result.What, host: result.Host, name: result.Name}
}

// After returns a cluster's problems after this health check, such as full disks, given those from before it. A problem that continues
// keeps its beginning. A host that couldn't be read keeps its earlier problems. A host that is only rebooting is no problem.
func (c Check) After(tx store.Tx, before []machine.CheckResult) ([]machine.CheckResult, error) {
	earlier := map[checkResultKey]machine.CheckResult{}
	for _, result := range before {
		earlier[keyOf(result)] = result
	}

	disks, err := c.fullDisks(tx, earlier)
	if err != nil {
		return nil, err
	}

	results := slices.Concat(c.Found, disks)
	results = slices.DeleteFunc(results, func(result machine.CheckResult) bool { return result.What == machine.Rebooting })
	for i := range results {
		result := &results[i]
		old, continues := earlier[keyOf(*result)]
		result.Since = cmp.Or(old.Since, c.At)

		// Again marks a problem that at least two checks have seen.
		wasSeenEarlier := old.Again || old.Since.Before(c.At)
		result.Again = continues && wasSeenEarlier

		// Only the first problems keep the text of their cause, so that the record of a large cluster stays small.
		if i >= maxCauses && result.What != machine.RoleDown {
			result.Cause = ""
		}
	}

	for _, old := range before {
		if c.leavesUnknown(old) {
			results = append(results, old)
		}
	}

	return results[:min(len(results), maxCheckResults)], nil
}

// leavesUnknown reports whether this health check couldn't see if an earlier problem still exists, because it couldn't read that host.
// The check always sees whether a host has an outage, and it may have read the disks of a host whose services it couldn't read.
func (c Check) leavesUnknown(old machine.CheckResult) bool {
	if old.IsOutage() || !slices.Contains(c.Unread, old.Host) {
		return false
	}

	wasDiskRead := old.What == machine.FullDisk && c.Disks[old.Host] != nil
	return !wasDiskRead
}

// fullDisks returns a result for each disk that is nearly full, or lacks the free space for its next backups, sorted by host and mount
// point. earlier contains the results of the check before. While a backup is running, no further disk is reported as full.
func (c Check) fullDisks(tx store.Tx, earlier map[checkResultKey]machine.CheckResult) (full []machine.CheckResult, err error) {
	if len(c.Disks) == 0 {
		return nil, nil
	}

	sizes, err := backupSizes(tx, c.Cluster)
	if err != nil {
		return nil, err
	}

	for host, disks := range c.Disks {
		for _, disk := range disks {
			result := machine.CheckResult{What: machine.FullDisk, Host: host, Name: disk.Point, Percent: disk.Percent}
			neededBytes, hasBackups := sizes[keyOf(result)]
			result.HasBackups = hasBackups
			result.LacksSpace = hasBackups && neededBytes > disk.SpaceForBackups()

			// A full disk stays full down to a lower limit, so that a disk that hovers at the limit is one problem.
			_, wasFull := earlier[keyOf(result)]
			isStillFull := wasFull && disk.Percent >= stillFull
			if result.LacksSpace || disk.Percent >= baseline.NearlyFull || isStillFull {
				full = append(full, result)
			}
		}
	}

	isNew := func(result machine.CheckResult) bool { return earlier[keyOf(result)].What == "" }
	if slices.ContainsFunc(full, isNew) && c.IsBackingUp() { // A backup may fill a disk for a while.
		full = slices.DeleteFunc(full, isNew)
	}

	slices.SortFunc(full, func(a, b machine.CheckResult) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Name, b.Name))
	})
	return full, nil
}

// backupSizes estimates how many bytes the next backups need on each disk. For each thing that the last run backed up on a host, such as
// a database (a series), it adds the size of the last verified backup. Each key is that of the check result about a full disk.
func backupSizes(tx store.Tx, cluster string) (map[checkResultKey]int64, error) {
	records, err := backupstore.Current(tx, cluster, time.Now())
	if err != nil {
		return nil, err
	}

	lastVerified := map[string]backups.Archive{} // The key is the series.
	for _, backup := range records {
		if backup.Verdict == backups.Verified {
			lastVerified[backup.Series()] = backup
		}
	}

	sizes := map[checkResultKey]int64{}
	for _, backup := range archives.LastRound(records) {
		verified := lastVerified[backup.Series()]
		if mount := cmp.Or(backup.Mount, verified.Mount); mount != nil {
			disk := checkResultKey{what: machine.FullDisk, host: backup.Node, name: mount.Point}
			sizes[disk] += verified.Size
		}
	}

	return sizes, nil
}
