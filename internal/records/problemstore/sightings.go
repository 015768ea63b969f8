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

// Sightings is what the last check of a cluster has found wrong.
type Sightings struct {
	// At is the check that has last changed the list.
	At  time.Time          `json:"at"`
	All []machine.Sighting `json:"all,omitempty"`
}

var sightings = store.Bucket[Sightings]{Name: clusterkeys.Sightings}

const (
	// A disk is full from baseline.NearlyFull on, and stays so down to stillFull. So one that hovers at the limit is one problem.
	stillFull = 93
	// These limits keep the record of a large cluster small. Only the first sightings keep their causes.
	maxSightings, maxCauses = 2500, 50
)

// SightingsOf returns the sightings of a cluster.
func SightingsOf(tx store.Tx, cluster string) (Sightings, error) {
	s, _, err := sightings.Get(tx, cluster)
	return s, err
}

// Check is one check of a cluster.
type Check struct {
	Cluster string
	At      time.Time
	model.Sights
	// IsBackingUp reports whether a backup, or the copies and the retention that follow one, may be filling a disk for a while.
	IsBackingUp func() bool
}

// See records a check, unless a newer one is on record. If nothing has changed, it writes nothing.
func See(tx store.Tx, c Check) error {
	before, err := SightingsOf(tx, c.Cluster)
	all, unread := c.After(tx, before.All)
	if err = errors.Join(err, unread); err != nil || machine.IsNewer(before.At, c.At, time.Now()) || slices.Equal(all, before.All) {
		return err
	}
	return sightings.Put(tx, c.Cluster, Sightings{At: c.At, All: all})
}

// SeeUnreadable records that a cluster's roles couldn't be read. The other sightings stay.
func SeeUnreadable(tx store.Tx, cluster, why string, at time.Time) error {
	s, err := SightingsOf(tx, cluster)
	if err != nil || slices.ContainsFunc(s.All, func(one machine.Sighting) bool { return one.What == machine.Unreadable }) {
		return err
	}
	s.All = append(s.All, machine.Sighting{What: machine.Unreadable, Cause: why, Since: at})
	return sightings.Put(tx, cluster, s)
}

type sightingKey struct {
	what       machine.Sight
	host, name string
}

func keyOf(s machine.Sighting) sightingKey { return sightingKey{s.What, s.Host, s.Name} }

// After returns the sightings that the check leaves. A host that couldn't be read keeps what was seen on it.
func (c Check) After(tx store.Tx, before []machine.Sighting) ([]machine.Sighting, error) {
	earlier := map[sightingKey]machine.Sighting{}
	for _, s := range before {
		earlier[keyOf(s)] = s
	}
	disks, err := c.fullDisks(tx, earlier)
	all := slices.DeleteFunc(slices.Concat(c.Found, disks), func(s machine.Sighting) bool { return s.What == machine.Rebooting })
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
	return all[:min(len(all), maxSightings)], err
}

func (c Check) fullDisks(tx store.Tx, earlier map[sightingKey]machine.Sighting) (full []machine.Sighting, err error) {
	if len(c.Disks) == 0 {
		return nil, nil
	}
	needs, err := backupSizes(tx, c.Cluster)
	for host, disks := range c.Disks {
		for _, d := range disks {
			s := machine.Sighting{What: machine.FullDisk, Host: host, Name: d.Point, Percent: d.Percent}
			need, hasBackups := needs[keyOf(s)]
			s.HasBackups, s.LacksSpace = hasBackups, hasBackups && need > d.SpaceForBackups()
			_, wasFull := earlier[keyOf(s)]
			if s.LacksSpace || d.Percent >= baseline.NearlyFull || wasFull && d.Percent >= stillFull {
				full = append(full, s)
			}
		}
	}
	isNew := func(s machine.Sighting) bool { return earlier[keyOf(s)].What == "" }
	if slices.ContainsFunc(full, isNew) && c.IsBackingUp() {
		full = slices.DeleteFunc(full, isNew)
	}
	slices.SortFunc(full, func(a, b machine.Sighting) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Name, b.Name))
	})
	return full, err
}

// backupSizes returns how many bytes the last good backups of the present series take on each disk.
func backupSizes(tx store.Tx, cluster string) (map[sightingKey]int64, error) {
	all, err := backupstore.Current(tx, cluster, time.Now())
	last := map[string]backups.Archive{}
	for _, a := range all {
		if a.Verdict == backups.Verified {
			last[a.Series()] = a
		}
	}
	sizes := map[sightingKey]int64{}
	for _, a := range archives.LastRound(all) {
		if mount := cmp.Or(a.Mount, last[a.Series()].Mount); mount != nil {
			sizes[sightingKey{machine.FullDisk, a.Node, mount.Point}] += last[a.Series()].Size
		}
	}
	return sizes, err
}
