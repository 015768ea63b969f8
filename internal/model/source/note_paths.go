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

// WithLosses returns a copy of a backup's notes whose Departed and Unmounted notes name the places that its layout marks as lost.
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

// ForRecord returns the notes for a backup's record. It is Shortened, but keeps all subjects of gaps and of empty paths,
// because retention, later backups and `backups accept` read those.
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
