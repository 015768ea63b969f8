package store

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// Copy writes the database at path to w, and leaves the file unchanged, whatever its schema. Like OpenBolt, it first checks the file,
// and returns ErrHeld if another process has it open.
func Copy(path string, w io.Writer) error { return copyChecked(path, fullCheck, w) }

// CopySparingly is Copy with the check of LowMemory.
func CopySparingly(path string, w io.Writer) error { return copyChecked(path, recordsCheck, w) }

// copyChecked is copyFile with the store's path in its error.
func copyChecked(path, mode string, w io.Writer) error {
	if err := copyFile(path, mode, w); err != nil {
		return fmt.Errorf("copying the store %s: %w", path, err)
	}
	return nil
}

// copyFile locks the database at path, checks it for damage, and writes it to w. mode is fullCheck, or recordsCheck for a check that
// needs little memory.
func copyFile(path, mode string, w io.Writer) (err error) {
	lock, err := acquire(path+".lock", lockWait)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release(lock)) }()

	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // it was only read

	if err := check(path, mode); err != nil {
		return err
	}

	_, err = io.Copy(w, f)
	return err
}
