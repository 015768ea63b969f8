package source

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Note is something that people should know about a backup or a restore.
type Note struct {
	Kind NoteKind `json:"kind"`
	// Subjects contains the things that the note is about, as the host printed them. More counts those that aren't listed.
	Subjects []string `json:"subjects"`
	More     int      `json:"more,omitempty"`
	// Fix takes the place of the kind's general advice.
	Fix string `json:"fix,omitempty"`
	// IsIntended is true for a gap that somebody accepted, or that the config leaves out on purpose.
	IsIntended bool `json:"is_intended,omitempty"`
}

// Notes contains at most one note of each kind.
type Notes []Note

// Add adds a subject to the note of a kind, unless that note already has it. It creates the note if there is none.
func (notes *Notes) Add(kind NoteKind, subject string) {
	i := notes.index(kind)
	if i < 0 {
		*notes = append(*notes, Note{Kind: kind, Subjects: []string{subject}})
		return
	}

	note := &(*notes)[i]
	if !slices.Contains(note.Subjects, subject) {
		note.Subjects = append(note.Subjects, subject)
	}
}

// AddUnlisted counts further subjects of the note of a kind, without naming them. It does nothing if there is no such note.
func (notes Notes) AddUnlisted(kind NoteKind, count int) {
	if i := notes.index(kind); i >= 0 {
		notes[i].More += count
	}
}

func (notes Notes) index(kind NoteKind) int {
	return slices.IndexFunc(notes, func(n Note) bool { return n.Kind == kind })
}

// Of returns the note of a kind, and whether there is one.
func (notes Notes) Of(kind NoteKind) (Note, bool) {
	if i := notes.index(kind); i >= 0 {
		return notes[i], true
	}
	return Note{}, false
}

// Has reports whether the note of a kind has a subject.
func (notes Notes) Has(kind NoteKind, subject string) bool {
	n, _ := notes.Of(kind)
	return slices.Contains(n.Subjects, subject)
}

// SetFix gives the note of a kind its own advice, if there is such a note.
func (notes Notes) SetFix(kind NoteKind, fix string) {
	if i := notes.index(kind); i >= 0 {
		notes[i].Fix = fix
	}
}

// AtLeast returns the notes that are at least as serious as a class, the worst first. For example, AtLeast(Concern) returns those that need
// attention, and those about missing data.
func (notes Notes) AtLeast(least Class) (matching Notes) {
	for _, n := range notes {
		if n.Kind.Class() >= least {
			matching = append(matching, n)
		}
	}

	slices.SortStableFunc(matching, func(a, b Note) int {
		_, positionA := a.Kind.meaning()
		_, positionB := b.Kind.meaning()
		return cmp.Compare(positionA, positionB)
	})
	return matching
}

// Gaps returns the notes that make a backup or a restore incomplete, the worst first. Intended gaps don't count.
func (notes Notes) Gaps() Notes {
	return slices.DeleteFunc(notes.AtLeast(Gap), func(n Note) bool { return n.IsIntended })
}

// Shortened returns a copy of the notes with at most maxSubjects subjects each. Each note's More counts the subjects that were removed.
func (notes Notes) Shortened(maxSubjects int) Notes {
	short := slices.Clone(notes)
	for i, n := range short {
		if len(n.Subjects) > maxSubjects {
			short[i].Subjects = n.Subjects[:maxSubjects]
			short[i].More += len(n.Subjects) - maxSubjects
		}
	}
	return short
}

// Advice says in whole sentences what to do about the note. It is "" if there is nothing to do.
func (n Note) Advice() string {
	row, _ := n.Kind.meaning()
	return cmp.Or(n.Fix, row.fix)
}

// A sentence names at most maxNamed subjects of a note, and shows at most maxSubjectLength characters of each.
const (
	maxNamed         = 3
	maxSubjectLength = 200
)

// String returns the note as a clause with its first subjects. A note about a backup calls that backup "it".
func (n Note) String() string {
	row, _ := n.Kind.meaning()
	return fmt.Sprintf(cmp.Or(row.words, "%s"), n.Names())
}

// Names lists the first subjects, and counts the others.
func (n Note) Names() string {
	short := Notes{n}.Shortened(maxNamed)[0]
	var names []string
	for _, subject := range short.Subjects {
		names = append(names, printed.QuotedName(subject, maxSubjectLength))
	}
	if short.More > 0 {
		return fmt.Sprintf("%s and %d more", prose.JoinAll(names), short.More)
	}
	return prose.JoinAll(names)
}

// IsCut reports whether String leaves out some of the subjects.
func (n Note) IsCut() bool { return len(n.Subjects) > maxNamed }

// Listing returns the note for a run's report: a clause such as "it lacks the rows of these:", and then a line for each table or path.
func (n Note) Listing() string {
	row, _ := n.Kind.meaning()
	// The word "these" takes the place of the subjects. It is dropped if it would only follow the clause's own colon.
	clause := strings.TrimSuffix(fmt.Sprintf(row.words, "these"), ": these")

	lines := []string{clause + ":"}
	for _, subject := range n.Subjects {
		lines = append(lines, "  "+printed.Printable(subject, maxSubjectLength))
	}
	if n.More > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", n.More))
	}
	return strings.Join(lines, "\n") + "\n"
}
