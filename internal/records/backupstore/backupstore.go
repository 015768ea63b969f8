// Package backupstore keeps the records of backups, and an index of the few that say how a cluster's backups stand.
package backupstore

import (
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

var (
	// Records has every backup. The key is cluster/time. Whoever writes here calls Index in the same transaction.
	Records = store.Bucket[backups.Archive]{Name: clusterkeys.Backups}
	// index has the keys of the records that Current returns.
	index = store.Bucket[bool]{Name: clusterkeys.BackupsCurrent}
)

const keyTime = "20060102T150405.000000000Z"

// Add stores a new backup under its time. If another backup has that time, the new one gets the next free nanosecond.
func Add(tx store.Tx, b backups.Archive) error {
	for ; ; b.At = b.At.Add(time.Nanosecond) {
		key := b.Cluster + "/" + b.At.UTC().Format(keyTime)
		old, taken, err := Records.Get(tx, key)
		if err != nil {
			return err
		}
		if !taken || old.Run == b.Run {
			return Records.Put(tx, key, b)
		}
	}
}

// Find returns a cluster's backup by its ID. It is quick for a recent one.
func Find(tx store.Tx, cluster, id string) (found backups.Archive, ok bool, err error) {
	err = Scan(tx, NewestFirst(cluster), withField("run", id), func(_ string, b backups.Archive) bool {
		found = b
		ok = true
		return false
	})
	return found, ok, err
}

// Current returns the records that say how a cluster's backups stand, the oldest first. It reads none of the other old ones.
func Current(tx store.Tx, cluster string, now time.Time) (list []backups.Archive, err error) {
	prefix := cluster + "/"
	keys, err := indexed(tx, cluster)
	// A record that a wrong clock has dated in the future may have displaced the true ones.
	if len(keys) > 0 && keys[len(keys)-1] > prefix+now.Add(time.Minute).UTC().Format(keyTime) {
		keys = nil
	}

	// An earlier release keeps no index, so everything from the index's last key on is read too.
	list = make([]backups.Archive, 0, len(keys))
	last := ""
	for i, key := range keys {
		if i == len(keys)-1 {
			last = key
		} else if b, ok, unread := Records.Get(tx, key); ok || unread != nil {
			err = errors.Join(err, unread)
			list = append(list, b)
		}
	}

	return list, errors.Join(err, Records.Scan(tx, store.Range{Prefix: prefix, From: last}, func(_ string, b backups.Archive) bool {
		list = append(list, b)
		return true
	}))
}

func indexed(tx store.Tx, cluster string) (keys []string, err error) {
	err = tx.Scan(index.Name, cluster+"/", "", false, func(key string, _ []byte) bool {
		keys = append(keys, key)
		return true
	})
	return keys, err
}

// Index chooses anew which of a cluster's records Current returns.
func Index(tx store.Tx, cluster string) error {
	c := choice{now: time.Now(), series: map[string]*series{}}
	err := Records.Scan(tx, store.Range{Prefix: cluster + "/"}, func(key string, b backups.Archive) bool {
		c.add(key, b)
		return true
	})
	if err != nil {
		return err
	}

	wanted := c.keys()
	had, err := indexed(tx, cluster)
	for _, key := range had {
		if _, stays := slices.BinarySearch(wanted, key); !stays {
			err = errors.Join(err, index.Delete(tx, key))
		}
	}

	for _, key := range wanted {
		if _, isThere := slices.BinarySearch(had, key); !isThere {
			err = errors.Join(err, index.Put(tx, key, true))
		}
	}

	return err
}

// ClusterOf returns the cluster in a key of Records.
func ClusterOf(key string) string {
	cluster, _, _ := strings.Cut(key, "/")
	return cluster
}

// Digest returns a value that changes with any record of a cluster's backups. It decodes none.
func Digest(tx store.Tx, cluster string) (string, error) {
	sum := sha256.New()
	err := tx.Scan(Records.Name, cluster+"/", "", false, func(_ string, record []byte) bool {
		sum.Write(record)
		return true
	})
	return string(sum.Sum(nil)), err
}
