package copies_test

import (
	"bytes"
	"testing"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/store/storetest"
)

// Output in an object storage reads as output in files does, also by another replica.
func TestOutputInABucket(t *testing.T) {
	server := s3test.Start(t)
	first, err := copies.OpenOutput(server.Config, "s3://als/output")
	if err != nil {
		t.Fatal(err)
	}
	storetest.Blobs(t, first)
	text := bytes.Repeat([]byte("a line of output\n"), 100_000)
	for at := 0; at < len(text); at += 300_000 {
		if err := first.WriteBlob(t.Context(), "run-1", int64(at), text[at:min(at+300_000, len(text))]); err != nil {
			t.Fatal(err)
		}
	}
	second, err := copies.OpenOutput(server.Config, "s3://als/output")
	if err != nil {
		t.Fatal(err)
	}
	// It goes on after a crash, from what was on record, in other pieces.
	if err := second.WriteBlob(t.Context(), "run-1", 1_000_000, text[1_000_000:]); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, len(text)+1)
	if n, err := second.ReadBlob(t.Context(), "run-1", 0, got); err != nil || !bytes.Equal(got[:n], text) {
		t.Errorf("%d of %d bytes: %v", n, len(text), err)
	}
}
