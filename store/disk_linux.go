package store

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// readWhole maps all pages of a file at once, which is faster than one fault for each.
const readWhole = unix.MAP_POPULATE

// releaseMapped takes the pages of a shared mapping of a file out of the process. The next access maps them again.
func releaseMapped(start uintptr, size int64) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, start, uintptr(size), unix.MADV_DONTNEED) // A failure only leaves the pages where they are.
}

// fdatasync makes the content and the size of f durable.
func fdatasync(f *os.File) error {
	return ignoringEINTR(func() error { return unix.Fdatasync(int(f.Fd())) })
}

// allocate gives f real blocks without writing them.
func allocate(f *os.File, size int64) error {
	return ignoringEINTR(func() error { return unix.Fallocate(int(f.Fd()), 0, 0, size) })
}

// ignoringEINTR repeats a system call for as long as a signal interrupts it.
func ignoringEINTR(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
