package copies

import "testing"

// An upload fits into 10,000 parts however large the archive is, and a part fits
// into memory.
func TestPartSize(t *testing.T) {
	for _, size := range []int64{0, 1, 100 << 30, 900 << 30, 1 << 40} {
		part := int64(partSize(size))
		if part*maxParts < size+size/2000 || part < minPartSize || part > 112<<20 {
			t.Errorf("parts of %d bytes for %d", part, size)
		}
	}
}
