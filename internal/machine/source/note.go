package source

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// NoteKind says what a note is about. The scripts print these words, and the records of backups have them.
type NoteKind string

// The notes about a backup.
const (
	NoPath       NoteKind = "path"         // A path of the source didn't exist.
	Emptied      NoteKind = "emptied"      // A path had no files, and an earlier backup has some.
	Empty        NoteKind = "empty"        // A path had no files, and nothing is wrong with that.
	MayBeEmpty   NoteKind = "may-be-empty" // Somebody has accepted that a path is empty. Each backup passes this note on to the next.
	Departed     NoteKind = "departed"     // A place that an earlier backup has is gone or empty. The layout has the details.
	NoFolder     NoteKind = "folder"       // A stack's folder has other data too, so only the files that Compose reads are saved.
	NoProject    NoteKind = "project"      // A stack's Compose file isn't on the host.
	Share        NoteKind = "share"        // A share is left out.
	OfAlsbot     NoteKind = "own"          // A stack has something in a directory of backups or copies, which is left out.
	OfSystem     NoteKind = "system"       // A stack mounts a socket or one of the system's own directories, which is left out.
	LossAccepted NoteKind = "accepted"     // The series has ended on purpose. No record has this note: planning adds it.
	Live         NoteKind = "live"         // The files of a running database server were read, and no source dumps that server.
	NoTable      NoteKind = "table"        // The server has a table whose rows the dump lacks.
	NoRoutine    NoteKind = "routine"      // The login couldn't read a routine, so the dump has none.
	Torn         NoteKind = "torn"         // A SQLite database has changed while it was read as a file.
	Stalled      NoteKind = "stalled"      // The server is a replica that received no data. The subject is the cause.
	Link         NoteKind = "link"         // A link leads to something that no source has.
	NoAccount    NoteKind = "account"      // An account couldn't be read.
	Unsurveyed   NoteKind = "unsurveyed"   // The search for links and databases has failed.
	Uncompared   NoteKind = "uncompared"   // The server's list of tables couldn't be read.
	Idle         NoteKind = "idle"         // A primary's subscription or source delivered no data.
	ReadOnly     NoteKind = "read-only"    // The server is read-only, and the subject names what couldn't be read.
	Behind       NoteKind = "behind"       // A replica was far behind its primary. The subject says how far.
	Changed      NoteKind = "changed"      // A file has changed while it was read.
	OfExtension  NoteKind = "extension"    // An extension's table has rows that pg_dump doesn't save.
	SameDisk     NoteKind = "same-disk"    // The repository is on the disk of the files that it has.
	Unread       NoteKind = "unread"       // restic couldn't read a file, which fails the backup.
	History      NoteKind = "history"      // A system-versioned table has old rows that the dump lacks.
)

// The notes about a restore or a rehearsal.
const (
	Broken     NoteKind = "broken"     // An object has failed the load.
	Damaged    NoteKind = "damaged"    // A live table has kept the switch from beginning.
	Outside    NoteKind = "outside"    // A live table has a directory of its own, which keeps the switch from beginning too.
	Moved      NoteKind = "moved"      // A table has lost such a directory.
	Aside      NoteKind = "aside"      // A switch was taken back, and this database has the tables that were live for a moment.
	AppArmor   NoteKind = "apparmor"   // A profile may have kept the throw-away server from starting.
	LeftOut    NoteKind = "left-out"   // An object didn't load, and the rest did.
	Unfilled   NoteKind = "unfilled"   // A materialized view couldn't be filled.
	Skipped    NoteKind = "skipped"    // A statement about an account, a grant or a setting was refused.
	Created    NoteKind = "created"    // An account was created.
	Reader     NoteKind = "reader"     // An account can read the database beside the live one.
	Tablespace NoteKind = "tablespace" // The server lacks one of these tablespaces.
	TarWarning NoteKind = "tar"
	Float      NoteKind = "float" // A column has lost digits in the dump.
)

// Weight says how much a note matters.
type Weight int

// The weights of notes, the lightest first.
const (
	Detail  Weight = iota // The note is only in the run's report.
	Remark                // The note is in the summary.
	Concern               // The note needs attention.
	Gap                   // The backup lacks data. It is a warning in health, and retention keeps an older backup that is whole.
)

// meanings has the weight and the words of each kind of note, the worst first. The subjects take the place of %s.
var meanings = []struct {
	kind   NoteKind
	weight Weight
	words  string
}{
	{Stalled, Gap, "it is from a replica that receives no data: %s"},
	{NoPath, Gap, "it lacks these paths, which didn't exist: %s"},
	{Emptied, Gap, "it lacks the files of these paths, which had become empty: %s"},
	{Live, Gap, "these databases were running while their files were read, and may be corrupt in it: %s"},
	{NoTable, Gap, "it lacks the rows of %s"},
	{NoRoutine, Gap, "it lacks these routines, because only root can read some of them: %s"},
	{Torn, Gap, "these SQLite databases have changed while they were read, and may be corrupt in it: %s"},
	{Link, Concern, "it has these links, but not what they lead to: %s"},
	{NoAccount, Concern, "it lacks accounts that couldn't be read: %s"},
	{Unsurveyed, Concern, "its links and databases weren't checked, because %s has failed"},
	{Uncompared, Concern, "it wasn't compared with the tables of %s, because their list couldn't be read"},
	{SameDisk, Concern, "its repository would be lost together with %s, because both are on one disk"},
	{Idle, Concern, "its server receives no data from %s"},
	{ReadOnly, Concern, "its data may be old, because its server is read-only, and its %s couldn't be checked"},
	{Behind, Concern, "it is from a replica that is %s behind"},
	{NoProject, Remark, "it lacks the Compose file, which the host doesn't have: %s"},
	{NoFolder, Remark, "it has only the stack's own files and mounts from %s"},
	{OfAlsbot, Remark, "it lacks all that is in %s, because alsbot keeps its own files there"},
	{Departed, Detail, "it lacks what earlier backups have: %s"},
	{Share, Detail, "these shares are left out: %s"},
	{OfSystem, Detail, "these mounts belong to the host, and are left out: %s"},
	{Changed, Detail, "these files have changed while they were read: %s"},
	{OfExtension, Detail, "it lacks the rows of tables that belong to extensions: %s"},
	{History, Detail, "it lacks the old versions of the rows in %s"},

	{LeftOut, Concern, "left out: %s"},
	{Unfilled, Concern, "these materialized views are empty until you refresh them: %s"},
	{Skipped, Concern, "skipped: %s"},
	{Reader, Concern, "these accounts can read it too, because their rights cover many databases: %s"},
	{Tablespace, Concern, "all data is in the default tablespace, because the server doesn't have all of these: %s"},
	{Moved, Concern, "these tables had a DATA DIRECTORY, and are in the server's own directory now: %s"},
	{TarWarning, Concern, "tar has warned: %s"},
	{Float, Remark, "a dump has only 6 digits of each FLOAT, so the values are rounded in %s"},
}

// Note is something that people should know about a backup or a restore.
type Note struct {
	Kind NoteKind `json:"kind"`
	// Subjects has the things that the note is about, as the host has printed them. More counts those that aren't listed.
	Subjects []string `json:"subjects"`
	More     int      `json:"more,omitempty"`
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

// AtLeast returns the notes that have words and at least a weight, the worst first.
func (all Notes) AtLeast(least Weight) (found Notes) {
	for _, m := range meanings {
		if n, ok := all.Of(m.kind); ok && m.weight >= least {
			found = append(found, n)
		}
	}
	return found
}

// Gaps returns the notes that say that a backup lacks data.
func (all Notes) Gaps() Notes { return all.AtLeast(Gap) }

// Shortened returns the notes with at most some subjects each.
func (all Notes) Shortened(most int) Notes {
	all = slices.Clone(all)
	for i, n := range all {
		if len(n.Subjects) > most {
			all[i] = Note{Kind: n.Kind, Subjects: n.Subjects[:most], More: n.More + len(n.Subjects) - most}
		}
	}
	return all
}

// Weight says how much the note matters.
func (n Note) Weight() Weight {
	weight, _ := n.meaning()
	return weight
}

func (n Note) meaning() (Weight, string) {
	for _, m := range meanings {
		if m.kind == n.Kind {
			return m.weight, m.words
		}
	}
	return Detail, "%s"
}

// The limits of a note in a sentence.
const (
	maxNamed   = 3
	maxSubject = 200
)

// String returns the note as a clause with its first subjects. A note about a backup calls that backup "it".
func (n Note) String() string {
	_, words := n.meaning()
	return fmt.Sprintf(words, n.Names())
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
	_, words := n.meaning()
	lines := []string{strings.TrimSuffix(fmt.Sprintf(words, "these"), ": these") + ":"}
	for _, subject := range n.Subjects {
		lines = append(lines, "  "+printed.Printable(subject, maxSubject))
	}
	if n.More > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", n.More))
	}
	return strings.Join(lines, "\n") + "\n"
}
