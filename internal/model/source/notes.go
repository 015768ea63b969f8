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
	// Subjects has the things that the note is about, as the host has printed them. More counts those that aren't listed.
	Subjects []string `json:"subjects"`
	More     int      `json:"more,omitempty"`
	// Fix takes the place of the kind's general advice.
	Fix string `json:"fix,omitempty"`
	// IsIntended is true for a gap that somebody has accepted, or that the config leaves out on purpose.
	IsIntended bool `json:"is_intended,omitempty"`
}

// Notes has at most one note of each kind.
type Notes []Note

// Add adds a subject to the note of a kind.
func (all *Notes) Add(kind NoteKind, subject string) {
	if i := all.index(kind); i < 0 {
		*all = append(*all, Note{Kind: kind, Subjects: []string{subject}})
	} else if !slices.Contains((*all)[i].Subjects, subject) {
		(*all)[i].Subjects = append((*all)[i].Subjects, subject)
	}
}

// AddUnlisted counts further subjects of a note that exists.
func (all Notes) AddUnlisted(kind NoteKind, count int) {
	if i := all.index(kind); i >= 0 {
		all[i].More += count
	}
}

func (all Notes) index(kind NoteKind) int {
	return slices.IndexFunc(all, func(n Note) bool { return n.Kind == kind })
}

// Of returns the note of a kind, and whether there is one.
func (all Notes) Of(kind NoteKind) (Note, bool) {
	if i := all.index(kind); i >= 0 {
		return all[i], true
	}
	return Note{}, false
}

// Has reports whether the note of a kind has a subject.
func (all Notes) Has(kind NoteKind, subject string) bool {
	n, _ := all.Of(kind)
	return slices.Contains(n.Subjects, subject)
}

// SetFix gives the note of a kind its own advice, if there is such a note.
func (all Notes) SetFix(kind NoteKind, fix string) {
	if i := all.index(kind); i >= 0 {
		all[i].Fix = fix
	}
}

// AtLeast returns the notes whose kinds have at least a class, the worst first.
func (all Notes) AtLeast(least Class) (found Notes) {
	for _, n := range all {
		if n.Kind.Class() >= least {
			found = append(found, n)
		}
	}

	slices.SortStableFunc(found, func(a, b Note) int {
		_, first := a.Kind.meaning()
		_, second := b.Kind.meaning()
		return cmp.Compare(first, second)
	})
	return found
}

// Gaps returns the notes that make a backup or a restore incomplete, the worst first.
func (all Notes) Gaps() Notes {
	return slices.DeleteFunc(all.AtLeast(Gap), func(n Note) bool { return n.IsIntended })
}

// Shortened returns the notes with at most some subjects each.
func (all Notes) Shortened(most int) Notes {
	all = slices.Clone(all)
	for i, n := range all {
		if len(n.Subjects) > most {
			all[i].Subjects = n.Subjects[:most]
			all[i].More += len(n.Subjects) - most
		}
	}
	return all
}

// Advice says in whole sentences what to do about the note. It is "" if there is nothing to do.
func (n Note) Advice() string {
	m, _ := n.Kind.meaning()
	return cmp.Or(n.Fix, m.fix)
}

// The limits of a note in a sentence.
const (
	maxNamed   = 3
	maxSubject = 200
)

// String returns the note as a clause with its first subjects. A note about a backup calls that backup "it".
func (n Note) String() string {
	m, _ := n.Kind.meaning()
	return fmt.Sprintf(cmp.Or(m.words, "%s"), n.Names())
}

// Names lists the first subjects, and counts the others.
func (n Note) Names() string {
	short := Notes{n}.Shortened(maxNamed)[0]
	var names []string
	for _, subject := range short.Subjects {
		names = append(names, printed.QuotedName(subject, maxSubject))
	}
	if short.More > 0 {
		return fmt.Sprintf("%s and %d more", prose.JoinAll(names), short.More)
	}
	return prose.JoinAll(names)
}

// IsCut reports whether String leaves out some of the subjects.
func (n Note) IsCut() bool { return len(n.Subjects) > maxNamed }

// Listing returns the note as a clause, followed by a line for each subject.
func (n Note) Listing() string {
	m, _ := n.Kind.meaning()
	lines := []string{strings.TrimSuffix(fmt.Sprintf(m.words, "these"), ": these") + ":"}
	for _, subject := range n.Subjects {
		lines = append(lines, "  "+printed.Printable(subject, maxSubject))
	}
	if n.More > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", n.More))
	}
	return strings.Join(lines, "\n") + "\n"
}
