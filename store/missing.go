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

// MovedPath returns the name that a store's file gets after its records were copied to another store.
func MovedPath(path string) string { return path + ".moved" }

// companions returns those of the files that belong beside a database at path which exist, or nil if none exists.
func companions(path string) (existing []string) {
	for _, companion := range []string{path + ".output", path + ".ballast", HeadPath(path)} {
		if _, err := os.Lstat(companion); err == nil {
			existing = append(existing, companion)
		}
	}
	return existing
}

// handleMissingFile prepares path, where no database exists, for an empty database. It refuses if the records were moved to another
// store. If a database was lost there, it renames the old output, because a new run may have the ID of an old run, and must not find
// that run's output. It then calls report, unless that is nil, with the output's new name, or "" if there was no output.
func handleMissingFile(path string, report func(output string)) error {
	if _, err := os.Lstat(MovedPath(path)); err == nil {
		return fmt.Errorf("%w: its records were copied to another store, and its file is now %s. "+
			"Set store.engine to the other one. To use this one again, rename the file back", ErrMoved, MovedPath(path))
	}
	// No other file of a store is there, so this is a new installation.
	if companions(path) == nil {
		return nil
	}

	oldOutput := fmt.Sprintf("%s.output.old-%d", path, time.Now().UnixNano())
	err := os.Rename(path+".output", oldOutput)
	if errors.Is(err, fs.ErrNotExist) {
		oldOutput = ""
	} else if err != nil {
		return err
	}

	if report != nil {
		report(oldOutput)
	}
	return nil
}
