package source

import (
	"cmp"
	"slices"
)

// AbsentPaths returns the paths that a backup lacks, because they didn't exist, had become empty, or were only half restored.
func (notes Notes) AbsentPaths() []string {
	absent, _ := notes.Of(NoPath)
	emptied, _ := notes.Of(Emptied)
	unfinished, _ := notes.Of(Unfinished)
	return slices.Concat(absent.Subjects, emptied.Subjects, unfinished.Subjects)
}

// WithLosses returns a copy of a backup's notes that names the folders and volumes which its layout marks as lost since earlier backups.
// They are in the note Departed, and the mount points of missing disks are in the note Unmounted. Earlier notes of those kinds are dropped.
func (notes Notes) WithLosses(l Layout) Notes {
	isAboutLoss := func(n Note) bool { return n.Kind == Departed || n.Kind == Unmounted }
	updated := slices.DeleteFunc(slices.Clone(notes), isAboutLoss)
	for _, place := range l.Lost() {
		updated.Add(Departed, cmp.Or(place.Link, place.Path))
		if place.Lost.IsUnmounted {
			updated.Add(Unmounted, place.Mount)
		}
	}
	return updated
}

// AllowingEmpty returns a copy of a backup's notes after somebody accepted that some paths are empty. Those paths move from the note
// Emptied to the note MayBeEmpty.
func (notes Notes) AllowingEmpty(paths []string) Notes {
	emptied, _ := notes.Of(Emptied)
	changed := slices.DeleteFunc(slices.Clone(notes), func(n Note) bool { return n.Kind == Emptied })
	for _, subject := range emptied.Subjects {
		if slices.Contains(paths, subject) {
			changed.Add(MayBeEmpty, subject)
		} else {
			changed.Add(Emptied, subject)
		}
	}
	return changed
}

// ForRecord shortens a backup's notes for storage, so that each names at most maxSubjects paths or tables. Notes about missing data (gaps)
// and about empty paths stay whole, because retention, later backups and `backups accept` read those.
func (notes Notes) ForRecord(maxSubjects int) Notes {
	short := notes.Shortened(maxSubjects)
	for i, n := range notes {
		isAboutEmptyPath := n.Kind == Empty || n.Kind == MayBeEmpty
		if n.Kind.Class() == Gap || isAboutEmptyPath {
			short[i] = n
		}
	}
	return short
}
