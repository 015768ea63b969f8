//go:build !linux

package copies

// freeIn returns -1, because the free space of a directory is known only on Linux.
func freeIn(string) int64 { return -1 }
