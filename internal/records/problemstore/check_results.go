package problemstore

import (
	"cmp"
	"errors"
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

// CheckResults is what the last check of a cluster has found wrong.
type CheckResults struct {
	// At is the check that has last changed the list.
	At  time.Time             `json:"at"`
	All []machine.CheckResult `json:"all,omitempty"`
}

var checkResults = store.Bucket[CheckResults]{Name: clusterkeys.CheckResults}

const (
	// A disk is full from baseline.NearlyFull on, and stays so down to stillFull. So one that hovers at the limit is one problem.
	stillFull = 93
	// These limits keep the record of a large cluster small. Only the first sightings keep their causes.
	maxCheckResults, maxCauses = 2500, 50
)

// CheckResultsOf returns the sightings of a cluster.
func CheckResultsOf(tx store.Tx, cluster string) (CheckResults, error) {
	s, _, err := checkResults.Get(tx, cluster)
	return s, err
}

// Check is one check of a cluster.
type Check struct {
	Cluster string
	At      time.Time
	model.CheckResults
	// IsBackingUp reports whether a backup, or the copies and the retention that follow one, may be filling a disk for a while.
	IsBackingUp func() bool
}

// See records a check, unless a newer one is on record. If nothing has changed, it writes nothing.
func See(tx store.Tx, c Check) error {
	before, err := CheckResultsOf(tx, c.Cluster)
	all, unread := c.After(tx, before.All)
	if err = errors.Join(err, unread); err != nil || machine.IsNewer(before.At, c.At, time.Now()) || slices.Equal(all, before.All) {
		return err
	}
	return checkResults.Put(tx, c.Cluster, CheckResults{At: c.At, All: all})
}

// SeeUnreadable records that a cluster's roles couldn't be read. The other sightings stay.
func SeeUnreadable(tx store.Tx, cluster, why string, at time.Time) error {
	s, err := CheckResultsOf(tx, cluster)
	if err != nil || slices.ContainsFunc(s.All, func(one machine.CheckResult) bool { return one.What == machine.Unreadable }) {
		return err
	}
	s.All = append(s.All, machine.CheckResult{What: machine.Unreadable, Cause: why, Since: at})
	return checkResults.Put(tx, cluster, s)
}

type checkResultKey struct {
	what       machine.CheckResultKind
	host, name string
}

func keyOf(s machine.CheckResult) checkResultKey { return checkResultKey{s.What, s.Host, s.Name} }

// After returns the sightings that the check leaves. A host that couldn't be read keeps what was seen on it.
func (c Check) After(tx store.Tx, before []machine.CheckResult) ([]machine.CheckResult, error) {
	earlier := map[checkResultKey]machine.CheckResult{}
	for _, s := range before {
		earlier[keyOf(s)] = s
	}

	disks, err := c.fullDisks(tx, earlier)
	all := slices.DeleteFunc(slices.Concat(c.Found, disks), func(s machine.CheckResult) bool { return s.What == machine.Rebooting })
	for i, s := range all {
		old, isOld := earlier[keyOf(s)]
		all[i].Since, all[i].Again = cmp.Or(old.Since, c.At), isOld && (old.Again || old.Since.Before(c.At))
		if i >= maxCauses && s.What != machine.RoleDown {
			all[i].Cause = ""
		}
	}

	for _, s := range before {
		if !s.IsOutage() && slices.Contains(c.Unread, s.Host) && (s.What != machine.FullDisk || c.Disks[s.Host] == nil) {
			all = append(all, s)
		}
	}

	return all[:min(len(all), maxCheckResults)], err
}

func (c Check) fullDisks(tx store.Tx, earlier map[checkResultKey]machine.CheckResult) (full []machine.CheckResult, err error) {
	if len(c.Disks) == 0 {
		return nil, nil
	}

	needs, err := backupSizes(tx, c.Cluster)
	for host, disks := range c.Disks {
		for _, d := range disks {
			s := machine.CheckResult{What: machine.FullDisk, Host: host, Name: d.Point, Percent: d.Percent}
			need, hasBackups := needs[keyOf(s)]
			s.HasBackups, s.LacksSpace = hasBackups, hasBackups && need > d.SpaceForBackups()
			_, wasFull := earlier[keyOf(s)]
			if s.LacksSpace || d.Percent >= baseline.NearlyFull || wasFull && d.Percent >= stillFull {
				full = append(full, s)
			}
		}
	}

	isNew := func(s machine.CheckResult) bool { return earlier[keyOf(s)].What == "" }
	if slices.ContainsFunc(full, isNew) && c.IsBackingUp() {
		full = slices.DeleteFunc(full, isNew)
	}

	slices.SortFunc(full, func(a, b machine.CheckResult) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Name, b.Name))
	})
	return full, err
}

// backupSizes returns how many bytes the last good backups of the present series take on each disk.
func backupSizes(tx store.Tx, cluster string) (map[checkResultKey]int64, error) {
	all, err := backupstore.Current(tx, cluster, time.Now())
	last := map[string]backups.Archive{}
	for _, a := range all {
		if a.Verdict == backups.Verified {
			last[a.Series()] = a
		}
	}

	sizes := map[checkResultKey]int64{}
	for _, a := range archives.LastRound(all) {
		if mount := cmp.Or(a.Mount, last[a.Series()].Mount); mount != nil {
			sizes[checkResultKey{machine.FullDisk, a.Node, mount.Point}] += last[a.Series()].Size
		}
	}

	return sizes, err
}
