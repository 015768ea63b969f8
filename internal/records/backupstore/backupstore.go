// Package backupstore keeps the records of backups, and an index of the few records that show the state of a cluster's backups.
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
	// Records contains every backup. The key is cluster/time. Whoever writes here calls Index in the same transaction.
	Records = store.Bucket[backups.Archive]{Name: clusterkeys.Backups}
	// index contains the keys of the records that Current returns.
	index = store.Bucket[bool]{Name: clusterkeys.BackupsCurrent}
)

// keyTime is the layout of the time in a key. Such keys sort by time.
const keyTime = "20060102T150405.000000000Z"

// Add stores a new backup under its time. If another backup has that time, the new one gets the next free nanosecond.
func Add(tx store.Tx, b backups.Archive) error {
	for {
		key := b.Cluster + "/" + b.At.UTC().Format(keyTime)
		existing, isTaken, err := Records.Get(tx, key)
		if err != nil {
			return err
		}
		if !isTaken || existing.Run == b.Run {
			return Records.Put(tx, key, b)
		}

		b.At = b.At.Add(time.Nanosecond)
	}
}

// Find returns a cluster's backup by its ID. It searches from the newest backup, so it is quick for a recent one.
func Find(tx store.Tx, cluster, id string) (backup backups.Archive, ok bool, err error) {
	err = Scan(tx, NewestFirst(cluster), withField("run", id), func(_ string, b backups.Archive) bool {
		backup = b
		ok = true
		return false
	})
	return backup, ok, err
}

// Current returns the few records that show the state of a cluster's backups, such as the last good backup of each database, the oldest
// first. Those are the records that Index chose, and any newer ones. A damaged record doesn't hide the others: the list is returned
// along with the error.
func Current(tx store.Tx, cluster string, now time.Time) ([]backups.Archive, error) {
	prefix := cluster + "/"
	keys, indexErr := indexedKeys(tx, cluster)
	errs := []error{indexErr}

	// A record that a wrong clock dated in the future may have displaced the true ones from the index. All records are read then.
	futureKey := prefix + now.Add(time.Minute).UTC().Format(keyTime)
	if len(keys) > 0 && keys[len(keys)-1] > futureKey {
		keys = nil
	}
	list := make([]backups.Archive, 0, len(keys))

	// An earlier release doesn't update the index, so everything from the index's last key on is read by a scan.
	scanFrom := ""
	if len(keys) > 0 {
		scanFrom = keys[len(keys)-1]
		keys = keys[:len(keys)-1]
	}

	for _, key := range keys {
		backup, ok, err := Records.Get(tx, key)
		errs = append(errs, err)
		if ok || err != nil {
			list = append(list, backup)
		}
	}

	scanErr := Records.Scan(tx, store.Range{Prefix: prefix, From: scanFrom}, func(_ string, backup backups.Archive) bool {
		list = append(list, backup)
		return true
	})
	return list, errors.Join(append(errs, scanErr)...)
}

// indexedKeys returns the sorted keys of a cluster's records that the index lists.
func indexedKeys(tx store.Tx, cluster string) (keys []string, err error) {
	err = tx.Scan(index.Name, cluster+"/", "", false, func(key string, _ []byte) bool {
		keys = append(keys, key)
		return true
	})
	return keys, err
}

// Index chooses anew the few records that show the state of a cluster's backups, such as the last good backup of each database.
// Current then needn't read all records. Index writes only the entries of the index that change.
func Index(tx store.Tx, cluster string) error {
	chosen := choice{now: time.Now(), series: map[string]*series{}}
	if err := Records.Scan(tx, store.Range{Prefix: cluster + "/"}, func(key string, b backups.Archive) bool {
		chosen.add(key, b)
		return true
	}); err != nil {
		return err
	}

	newKeys := chosen.keys()
	oldKeys, err := indexedKeys(tx, cluster)
	if err != nil {
		return err
	}

	for _, key := range oldKeys {
		if _, stays := slices.BinarySearch(newKeys, key); stays {
			continue
		}
		if err := index.Delete(tx, key); err != nil {
			return err
		}
	}

	for _, key := range newKeys {
		if _, isIndexed := slices.BinarySearch(oldKeys, key); isIndexed {
			continue
		}
		if err := index.Put(tx, key, true); err != nil {
			return err
		}
	}

	return nil
}

// ClusterOf returns the cluster in a key of Records.
func ClusterOf(key string) string {
	cluster, _, _ := strings.Cut(key, "/")
	return cluster
}

// Digest returns a value that changes whenever any record of a cluster's backups changes. It decodes no record.
func Digest(tx store.Tx, cluster string) (string, error) {
	sum := sha256.New()
	err := tx.Scan(Records.Name, cluster+"/", "", false, func(_ string, record []byte) bool {
		sum.Write(record)
		return true
	})
	return string(sum.Sum(nil)), err
}
