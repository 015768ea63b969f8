package source

import (
	"slices"
	"strings"
)

// This file says which gaps are intended. A series passes its accepted gaps on from each backup to the next, also through a night
// that doesn't have them.

// AcceptedGaps has the gaps of a series that somebody has accepted. A note without subjects stands for every gap of its kind.
type AcceptedGaps Notes

// With returns the accepted gaps after somebody has accepted further ones.
func (accepted AcceptedGaps) With(gaps Notes) AcceptedGaps {
	all := slices.Clone(Notes(accepted))
	for _, n := range gaps {
		old, isKnown := all.Of(n.Kind)
		wasWholeKind := isKnown && len(old.Subjects) == 0

		merged := Note{Kind: n.Kind}
		if !wasWholeKind && !n.IsAcceptedAsAKind() {
			merged.Subjects = slices.Compact(slices.Sorted(slices.Values(slices.Concat(old.Subjects, n.Subjects))))
		}

		all = slices.DeleteFunc(all, func(other Note) bool { return other.Kind == n.Kind })
		all = append(all, merged)
	}
	return AcceptedGaps(all)
}

// IsAcceptedAsAKind reports whether accepting the note covers all later notes of its kind, because it can't name all its subjects.
func (n Note) IsAcceptedAsAKind() bool {
	m, _ := n.Kind.meaning()
	return m.varies || n.More > 0
}

// CanBeAccepted reports whether AcceptedGaps can take a gap. The others are about whole paths, which have rules of their own.
func (n Note) CanBeAccepted() bool {
	return !slices.Contains([]NoteKind{Stalled, NoPath, Emptied, Unmounted, Unfinished}, n.Kind)
}

// MarkIntended returns the notes of a backup with IsIntended set. isIgnored reports whether the config leaves out a path on purpose.
// Of a note that stays a gap, the subjects that aren't intended come first, so that a message names them.
func (all Notes) MarkIntended(accepted AcceptedGaps, isIgnored func(path string) bool) Notes {
	all = slices.Clone(all)
	for i, n := range all {
		if n.Kind.Class() != Gap || !n.CanBeAccepted() || n.IsIntended {
			continue
		}

		known, isKnown := Notes(accepted).Of(n.Kind)
		if isKnown && len(known.Subjects) == 0 {
			all[i].IsIntended = true
			continue
		}

		var open, intended []string
		for _, subject := range n.Subjects {
			if slices.Contains(known.Subjects, subject) || slices.ContainsFunc(pathsIn(subject), isIgnored) {
				intended = append(intended, subject)
			} else {
				open = append(open, subject)
			}
		}
		all[i].Subjects = slices.Concat(open, intended)
		all[i].IsIntended = len(open) == 0 && n.More == 0
	}
	return all
}

// pathsIn returns the paths that a subject consists of. The scripts print a link with an arrow before its target.
func pathsIn(subject string) []string {
	if !strings.HasPrefix(subject, "/") {
		return nil
	}
	return strings.Split(subject, " -> ")
}
