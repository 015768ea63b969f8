package copies

import "golang.org/x/sys/unix"

// freeIn returns how many bytes alsbot may still write in a directory of this host, or -1 if that is unknown.
func freeIn(dir string) int64 {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return -1
	}
	return int64(fs.Bavail) * fs.Bsize
}
