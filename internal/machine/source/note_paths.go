package source

import (
	"cmp"
	"slices"
)

// AbsentPaths returns the paths that a backup lacks, because they didn't exist or had become empty.
func (all Notes) AbsentPaths() []string {
	absent, _ := all.Of(NoPath)
	emptied, _ := all.Of(Emptied)
	return slices.Concat(absent.Subjects, emptied.Subjects)
}

// WithLosses returns a backup's notes with the places that its layout has lost.
func (all Notes) WithLosses(l Layout) Notes {
	all = slices.DeleteFunc(slices.Clone(all), func(n Note) bool { return n.Kind == Departed })
	for _, p := range l.Lost() {
		all.Add(Departed, cmp.Or(p.Link, p.Path))
	}
	return all
}

// AllowingEmpty returns a backup's notes after somebody has accepted that some paths are empty.
func (all Notes) AllowingEmpty(paths []string) (changed Notes) {
	for _, n := range all {
		for _, subject := range n.Subjects {
			if n.Kind == Emptied && slices.Contains(paths, subject) {
				changed.Add(MayBeEmpty, subject)
			} else {
				changed.Add(n.Kind, subject)
			}
		}
		changed.AddUnlisted(n.Kind, n.More)
	}
	return changed
}

// ForRecord is Shortened, but keeps all subjects that are paths of the config. Retention and later backups read those.
func (all Notes) ForRecord(most int) Notes {
	short := all.Shortened(most)
	for i, n := range all {
		if slices.Contains([]NoteKind{NoPath, Emptied, Empty, MayBeEmpty}, n.Kind) {
			short[i] = n
		}
	}
	return short
}
