package store

import (
	"bytes"
	"fmt"

	bolt "go.etcd.io/bbolt"
)

// ReleasePages takes the pages of the database that this process has read out of its resident memory. They stay in the system's
// cache, so reading them again is cheap. Call it now and then while reading much of the store, which otherwise makes the process
// as large as the file.
func ReleasePages(tx Tx) {
	if t, ok := tx.(*boltTx); ok && !t.ended {
		releaseMapped(t.tx.DB().Info().Data, t.tx.Size())
	}
}

// releaseEvery is after how many bytes of records checkRecords releases the pages.
const releaseEvery = 1 << 20

// checkRecords reads every key and value, and requires the keys to be in order. Its memory doesn't grow with the file. It leaves out
// bbolt's own check, which maps the whole file and has no point at which pages could be released. So it doesn't notice a wrong list of
// free pages, which harms only a writer.
func checkRecords(tx *bolt.Tx) error {
	unreleased := 0
	return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
		var last []byte
		return readAll(name, b, func(k, v []byte) error {
			if bytes.Compare(last, k) >= 0 {
				return fmt.Errorf("key %q in bucket %q is out of order", k, name)
			}

			last = k
			unreleased += len(k) + len(v)
			if unreleased >= releaseEvery {
				releaseMapped(tx.DB().Info().Data, tx.Size())
				unreleased = 0
			}
			return nil
		})
	})
}
