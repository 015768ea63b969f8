package store

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	bolt "go.etcd.io/bbolt"
)

// maxKey is the length of the longest key, in bytes. It applies to every engine.
const maxKey = 1 << 10

// MaxValue is the length of the longest value, in bytes. It applies to every engine.
const MaxValue = 1 << 20

var (
	errEnded    = errors.New("the transaction has ended")
	errReadOnly = errors.New("the transaction is read-only")
	errScanning = errors.New("a scan is under way: write after it")
)

// boltTx implements Tx on a bbolt transaction.
type boltTx struct {
	tx       *bolt.Tx
	ordered  map[string]bool
	changed  map[string]bool   // changed marks the buckets that were written. It is nil until the first write.
	before   map[record][]byte // before contains the old values of the written keys. It is nil without a Primary.
	writes   int               // writes counts the changes so far.
	scanning int               // scanning counts the scans in progress.
	ended    bool
}

// end makes later calls return an error. bbolt would fault on them.
func (t *boltTx) end() { t.ended = true }

// Get returns a copy of the value at key, or nil if the key doesn't exist.
func (t *boltTx) Get(bucket, key string) ([]byte, error) {
	b, err := t.bucketToRead(bucket, key)
	if err != nil || b == nil {
		return nil, err
	}

	v := b.Get([]byte(key))
	if v == nil {
		return nil, nil
	}
	return copied(v), nil
}

// Put stores a copy of value at key, and creates the bucket if necessary.
func (t *boltTx) Put(bucket, key string, value []byte) error {
	if len(value) > MaxValue {
		return fmt.Errorf("writing %s/%s: %w: it has %d bytes, the limit is %d", bucket, key, ErrTooLong, len(value), MaxValue)
	}
	if err := t.checkWritable(bucket, key); err != nil {
		return err
	}

	b, err := t.tx.CreateBucketIfNotExists([]byte(bucket))
	if err != nil {
		return fmt.Errorf("making bucket %s: %w", bucket, err)
	}

	t.beforeWrite(bucket, key, b)
	if err := b.Put([]byte(key), copied(value)); err != nil {
		return fmt.Errorf("writing %s/%s: %w", bucket, key, err)
	}
	return nil
}

// Delete removes a key. Deleting a missing key is no error, and doesn't count as a write.
func (t *boltTx) Delete(bucket, key string) error {
	if err := t.checkWritable(bucket, key); err != nil {
		return err
	}

	b := t.tx.Bucket([]byte(bucket))
	if b == nil || b.Get([]byte(key)) == nil {
		return nil
	}

	t.beforeWrite(bucket, key, b)
	if err := b.Delete([]byte(key)); err != nil {
		return fmt.Errorf("deleting %s/%s: %w", bucket, key, err)
	}
	return nil
}

// Scan calls fn for each key that begins with prefix, in byte order or reversed, until fn returns false. If from isn't empty, the scan
// starts at that key, or at the next key in its direction.
func (t *boltTx) Scan(bucket, prefix, from string, reverse bool, fn func(key string, value []byte) bool) error {
	b, err := t.bucketToRead(bucket, "k") // A scan has no key to check, so any valid key will do.
	if err != nil || b == nil {
		return err
	}

	t.scanning++
	defer func() { t.scanning-- }()

	c := b.Cursor()
	var k, v []byte
	next := c.Next
	if reverse {
		k, v = seekLast(c, prefix, from)
		next = c.Prev
	} else {
		k, v = c.Seek([]byte(max(prefix, from)))
	}

	for ; k != nil && bytes.HasPrefix(k, []byte(prefix)); k, v = next() {
		if !fn(string(k), copied(v)) {
			return nil
		}
	}

	return nil
}

// seekLast moves c to the record at which a reverse scan starts. That is the last key with prefix or, if from is set, the last such key
// that doesn't sort after from. If no such key exists, the result is an earlier key or nil, so the caller must check its prefix.
func seekLast(c *bolt.Cursor, prefix, from string) (key, value []byte) {
	end := prefixEnd(prefix)
	startsAtFrom := from != "" && (end == "" || from < end)
	if startsAtFrom {
		end = from
	}

	// Neither prefix nor from sets an upper limit.
	if end == "" {
		return c.Last()
	}

	k, v := c.Seek([]byte(end))
	switch {
	case k == nil: // All keys come before end.
		return c.Last()
	case startsAtFrom && string(k) == from:
		return k, v
	}

	return c.Prev()
}

// prefixEnd returns the smallest string that sorts after all strings that begin with prefix. If there is no such string, it returns "",
// which stands for the end of the bucket.
func prefixEnd(prefix string) string {
	for last := len(prefix) - 1; last >= 0; last-- {
		if prefix[last] < 0xff {
			return prefix[:last] + string([]byte{prefix[last] + 1})
		}
	}
	return ""
}

// bucketToRead returns the bucket, or nil if it doesn't exist. It fails if a name is invalid, or if the transaction has ended.
func (t *boltTx) bucketToRead(bucket, key string) (*bolt.Bucket, error) {
	if err := checkNames(bucket, key); err != nil {
		return nil, err
	}
	if t.ended {
		return nil, errEnded
	}
	return t.tx.Bucket([]byte(bucket)), nil
}

// checkWritable returns an error if the transaction may not write this key now.
func (t *boltTx) checkWritable(bucket, key string) error {
	if err := checkNames(bucket, key); err != nil {
		return err
	}

	switch {
	case t.ended:
		return errEnded
	case !t.tx.Writable():
		return errReadOnly
	case t.scanning > 0:
		return errScanning
	}

	return nil
}

// beforeWrite records that the transaction is about to change a key of the bucket b.
func (t *boltTx) beforeWrite(bucket, key string, b *bolt.Bucket) {
	t.saveOldValue(bucket, key, b)

	if t.changed == nil {
		t.changed = map[string]bool{}
	}
	t.changed[bucket] = true
	t.writes++

	// The keys of an ordered bucket only grow, so its pages need no space for later insertions.
	if t.ordered[bucket] {
		b.FillPercent = denseFill
	}
}

// checkNames returns an error if the name of the bucket or the key is invalid. Names that begin with NUL are reserved for the store.
func checkNames(bucket, key string) error {
	isReserved := strings.HasPrefix(bucket, "\x00")
	switch {
	case bucket == "", isReserved, len(bucket) > maxKey:
		return fmt.Errorf("%q isn't a name for a bucket: 1 to %d bytes, no NUL in front", bucket, maxKey)
	case key == "":
		return fmt.Errorf("an empty key in bucket %s", bucket)
	case len(key) > maxKey:
		return fmt.Errorf("a key of %d bytes in bucket %s, the limit is %d", len(key), bucket, maxKey)
	}
	return nil
}

// copied returns a copy of v that is never nil, because an empty value must differ from a missing value.
func copied(v []byte) []byte { return append([]byte{}, v...) }
