package store

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// Copy writes the database at path to w, and leaves it as it is, whatever its schema. Like OpenBolt, it
// first checks the file, and returns ErrHeld if another process has it.
func Copy(path string, w io.Writer) error { return copyChecked(path, everything, w) }

// CopySparingly is Copy with the check of LowMemory.
func CopySparingly(path string, w io.Writer) error { return copyChecked(path, sparingly, w) }

func copyChecked(path, how string, w io.Writer) error {
	if err := copyFile(path, how, w); err != nil {
		return fmt.Errorf("copying the store %s: %w", path, err)
	}
	return nil
}

func copyFile(path, how string, w io.Writer) (err error) {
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

	if err := check(path, how); err != nil {
		return err
	}

	_, err = io.Copy(w, f)
	return err
}
