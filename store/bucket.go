package store

import (
	"encoding/json"
	"fmt"
)

// Bucket is a typed view of one bucket. It stores values as JSON.
type Bucket[T any] struct{ Name string }

// Get returns the value at key and whether it exists.
func (b Bucket[T]) Get(tx Tx, key string) (none T, _ bool, _ error) {
	raw, err := tx.Get(b.Name, key)
	if err != nil || raw == nil {
		return none, false, err
	}

	var v T
	if err := decode(raw, &v); err != nil {
		return v, false, fmt.Errorf("reading %s/%s from the store: %w", b.Name, key, err)
	}
	return v, true, nil
}

// decode is json.Unmarshal with a shortcut for types that parse themselves. json.Unmarshal would scan the text twice before it calls
// their UnmarshalJSON.
func decode(raw []byte, v any) error {
	if unmarshaler, ok := v.(json.Unmarshaler); ok {
		return unmarshaler.UnmarshalJSON(raw)
	}
	return json.Unmarshal(raw, v)
}

// Put stores the value at key.
func (b Bucket[T]) Put(tx Tx, key string, v T) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("writing %s/%s to the store: %w", b.Name, key, err)
	}
	return tx.Put(b.Name, key, raw)
}

// Delete removes the value at key; a missing key is no error.
func (b Bucket[T]) Delete(tx Tx, key string) error { return tx.Delete(b.Name, key) }

// Range selects the keys that Scan visits.
type Range struct {
	Prefix  string
	From    string // From is the first key to visit. If it is "", the scan starts at the end that Reverse selects.
	Reverse bool
}

// Scan calls fn for each value in the range until fn returns false.
func (b Bucket[T]) Scan(tx Tx, r Range, fn func(key string, v T) bool) error {
	var decodeErr error
	err := tx.Scan(b.Name, r.Prefix, r.From, r.Reverse, func(key string, raw []byte) bool {
		var v T
		if err := decode(raw, &v); err != nil {
			decodeErr = fmt.Errorf("reading %s/%s from the store: %w", b.Name, key, err)
			return false
		}
		return fn(key, v)
	})
	if err != nil {
		return err
	}

	return decodeErr
}

// DeleteFunc removes the values in the range for which shouldDelete returns true. It removes at most limit values, or all of them if
// limit is 0.
func (b Bucket[T]) DeleteFunc(tx Tx, r Range, limit int, shouldDelete func(key string, v T) bool) error {
	// The keys are collected first, because a transaction refuses writes during a scan.
	var keys []string
	err := b.Scan(tx, r, func(key string, v T) bool {
		if shouldDelete(key, v) {
			keys = append(keys, key)
		}
		return limit == 0 || len(keys) < limit
	})
	if err != nil {
		return err
	}

	for _, key := range keys {
		if err := b.Delete(tx, key); err != nil {
			return err
		}
	}

	return nil
}
