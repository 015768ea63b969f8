package source

import (
	"cmp"
	"slices"
)

// AbsentPaths returns the paths that a backup lacks, because they didn't exist, had become empty, or were only half restored.
func (all Notes) AbsentPaths() []string {
	absent, _ := all.Of(NoPath)
	emptied, _ := all.Of(Emptied)
	unfinished, _ := all.Of(Unfinished)
	return slices.Concat(absent.Subjects, emptied.Subjects, unfinished.Subjects)
}

// WithLosses returns a backup's notes with the places that its layout has lost.
func (all Notes) WithLosses(l Layout) Notes {
	all = slices.DeleteFunc(slices.Clone(all), func(n Note) bool { return n.Kind == Departed || n.Kind == Unmounted })
	for _, p := range l.Lost() {
		all.Add(Departed, cmp.Or(p.Link, p.Path))
		if p.Lost.IsUnmounted {
			all.Add(Unmounted, p.Mount)
		}
	}
	return all
}

// AllowingEmpty returns a backup's notes after somebody has accepted that some paths are empty.
func (all Notes) AllowingEmpty(paths []string) Notes {
	emptied, _ := all.Of(Emptied)
	changed := slices.DeleteFunc(slices.Clone(all), func(n Note) bool { return n.Kind == Emptied })
	for _, subject := range emptied.Subjects {
		if slices.Contains(paths, subject) {
			changed.Add(MayBeEmpty, subject)
		} else {
			changed.Add(Emptied, subject)
		}
	}
	return changed
}

// ForRecord is Shortened, but keeps all subjects of gaps and of empty paths. Retention, later backups and `backups accept` read those.
func (all Notes) ForRecord(most int) Notes {
	short := all.Shortened(most)
	for i, n := range all {
		if n.Kind.Class() == Gap || n.Kind == Empty || n.Kind == MayBeEmpty {
			short[i] = n
		}
	}
	return short
}
