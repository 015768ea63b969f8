//go:build !linux

package copies

// freeIn is how many bytes we may still write in a directory of this host; -1
// when that cannot be known.
func freeIn(string) int64 { return -1 }
