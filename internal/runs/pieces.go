package runs

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"alsbot/store"
)

// This file stores a value that grows with the number of hosts. The value is compressed and cut into records of a fixed size,
// so no record grows with it.

// pieceSize is the maximum size of a piece in bytes, before JSON encodes it.
const pieceSize = 32 << 10

// piecesBucket holds values of one type. The pieces of a value have the keys KEY/000000, KEY/000001, and so on.
type piecesBucket[T any] struct{ Name string }

// records returns the bucket as one whose values are the single pieces.
func (b piecesBucket[T]) records() store.Bucket[[]byte] { return store.Bucket[[]byte]{Name: b.Name} }

// Put stores a value, compressed and in pieces. It replaces any earlier value of the key.
func (b piecesBucket[T]) Put(tx store.Tx, key string, value T) error {
	var compressed bytes.Buffer
	writer, _ := gzip.NewWriterLevel(&compressed, gzip.BestSpeed) // The level is valid.
	if err := errors.Join(json.NewEncoder(writer).Encode(value), writer.Close()); err != nil {
		return fmt.Errorf("writing %s/%s to the store: %w", b.Name, key, err)
	}
	if err := b.Delete(tx, key); err != nil {
		return err
	}

	number := 0
	for piece := range slices.Chunk(compressed.Bytes(), pieceSize) {
		if err := b.records().Put(tx, fmt.Sprintf("%s/%06d", key, number), piece); err != nil {
			return err
		}
		number++
	}

	return nil
}

// Get returns the value of a key. It is an error if the value is missing, or lacks a piece.
func (b piecesBucket[T]) Get(tx store.Tx, key string) (value T, err error) {
	var pieces []io.Reader
	err = b.records().Scan(tx, store.Range{Prefix: key + "/"}, func(_ string, piece []byte) bool {
		pieces = append(pieces, bytes.NewReader(piece))
		return true
	})
	if err != nil {
		return value, err
	}

	if err := decodeCompressed(io.MultiReader(pieces...), &value); err != nil {
		return value, fmt.Errorf("reading %s/%s from the store: its pieces are missing or damaged: %w", b.Name, key, err)
	}
	return value, nil
}

// decodeCompressed reads JSON that is compressed with gzip into value.
func decodeCompressed(compressed io.Reader, value any) error {
	reader, err := gzip.NewReader(compressed)
	if err != nil {
		return err
	}

	text, err := io.ReadAll(reader) // Reading to the end verifies the checksum.
	if err != nil {
		return err
	}

	if unmarshaler, ok := value.(json.Unmarshaler); ok { // json.Unmarshal would read the text twice before it calls the method.
		return unmarshaler.UnmarshalJSON(text)
	}
	return json.Unmarshal(text, value)
}

// Delete removes the value of a key. A missing value is no error.
func (b piecesBucket[T]) Delete(tx store.Tx, key string) error { return deleteBelow(tx, b.Name, key) }

// deleteBelow removes the records of a bucket whose keys begin with parent and a slash.
func deleteBelow(tx store.Tx, bucket, parent string) error {
	var keys []string
	if err := tx.Scan(bucket, parent+"/", "", false, func(key string, _ []byte) bool {
		keys = append(keys, key)
		return true
	}); err != nil {
		return err
	}

	for _, key := range keys {
		if err := tx.Delete(bucket, key); err != nil {
			return err
		}
	}
	return nil
}
