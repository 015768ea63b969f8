package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

// HeadPath returns the path of the file that keeps the head of the audit log beside the store at path. The caller writes that file.
// The store only takes it as a sign that a database existed.
func HeadPath(path string) string { return path + ".head" }

// MovedPath returns the new name of a store's file whose records were copied to
// another store.
func MovedPath(path string) string { return path + ".moved" }

// companions returns the existing files that a database at path has left beside it.
func companions(path string) (left []string) {
	for _, companion := range []string{path + ".output", path + ".ballast", HeadPath(path)} {
		if _, err := os.Lstat(companion); err == nil {
			left = append(left, companion)
		}
	}
	return left
}

// replaceLost prepares the place of a missing database for an empty one. It renames
// the output: a new run may have the ID of an old one, and must not find its output.
func replaceLost(path string, told func(output string)) error {
	if _, err := os.Lstat(MovedPath(path)); err == nil {
		return fmt.Errorf("%w: its records were copied to another store, and its file is now %s. Set store.engine to the other one. To use this one again, rename the file back", ErrMoved, MovedPath(path))
	}
	if companions(path) == nil {
		return nil
	}

	old := fmt.Sprintf("%s.output.old-%d", path, time.Now().UnixNano())
	err := os.Rename(path+".output", old)
	if errors.Is(err, fs.ErrNotExist) {
		old = ""
		err = nil
	}

	if err == nil && told != nil {
		told(old)
	}
	return err
}
