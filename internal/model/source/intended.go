package source

import (
	"slices"
	"strings"
)

// This file says which gaps are intended. A gap is a note that says that a backup lacks data. A series passes its accepted gaps on from
// each backup to the next, also through a backup that doesn't have them.

// AcceptedGaps contains the gaps of a series that somebody accepted. A note without subjects stands for every gap of its kind.
type AcceptedGaps Notes

// With returns the accepted gaps after somebody accepted further ones. A gap is a note that a backup lacks data, such as a table's rows,
// and its subjects name that data. The subjects of each kind are merged into one note. A note without subjects accepts its whole kind.
func (accepted AcceptedGaps) With(gaps Notes) AcceptedGaps {
	notes := slices.Clone(Notes(accepted))
	for _, gap := range gaps {
		old, isKnown := notes.Of(gap.Kind)
		wasWholeKind := isKnown && len(old.Subjects) == 0

		merged := Note{Kind: gap.Kind}
		if !wasWholeKind && !gap.IsAcceptedAsAKind() {
			subjects := slices.Concat(old.Subjects, gap.Subjects)
			merged.Subjects = slices.Compact(slices.Sorted(slices.Values(subjects)))
		}

		notes = slices.DeleteFunc(notes, func(other Note) bool { return other.Kind == gap.Kind })
		notes = append(notes, merged)
	}
	return AcceptedGaps(notes)
}

// IsAcceptedAsAKind reports whether accepting the note covers all later notes of its kind, because it can't name all its subjects.
func (n Note) IsAcceptedAsAKind() bool {
	row, _ := n.Kind.meaning()
	return row.varies || n.More > 0
}

// CanBeAccepted reports whether a gap can become one of a series' AcceptedGaps. The gaps that can't are about whole paths or a stalled
// replica, which have rules of their own.
func (n Note) CanBeAccepted() bool {
	return !slices.Contains([]NoteKind{Stalled, NoPath, Emptied, Unmounted, Unfinished}, n.Kind)
}

// MarkIntended returns a copy of a backup's notes in which the gaps (notes that data is missing) are marked if they are intended.
// That holds if each table or path that the note names (its subjects) was accepted by somebody, or is a path for which isIgnored reports
// that the config leaves it out on purpose. In any other gap, the subjects that aren't intended come first, so that a message names them.
func (notes Notes) MarkIntended(accepted AcceptedGaps, isIgnored func(path string) bool) Notes {
	marked := slices.Clone(notes)
	for i, note := range marked {
		isAcceptableGap := note.Kind.Class() == Gap && note.CanBeAccepted()
		if !isAcceptableGap || note.IsIntended {
			continue
		}

		acceptedNote, isAccepted := Notes(accepted).Of(note.Kind)
		if isAccepted && len(acceptedNote.Subjects) == 0 { // The whole kind is accepted.
			marked[i].IsIntended = true
			continue
		}

		var unintended, intended []string
		for _, subject := range note.Subjects {
			if slices.Contains(acceptedNote.Subjects, subject) || slices.ContainsFunc(pathsIn(subject), isIgnored) {
				intended = append(intended, subject)
			} else {
				unintended = append(unintended, subject)
			}
		}
		marked[i].Subjects = slices.Concat(unintended, intended)
		// More counts subjects that the note doesn't name, and nobody can have accepted those.
		marked[i].IsIntended = len(unintended) == 0 && note.More == 0
	}

	return marked
}

// pathsIn returns the paths in the subject of a note, or nil if that is no path. The scripts print a link as "LINK -> TARGET".
func pathsIn(subject string) []string {
	if !strings.HasPrefix(subject, "/") {
		return nil
	}
	return strings.Split(subject, " -> ")
}
