package hostbackup

import (
	"strconv"
	"strings"

	"alsbot/internal/machine/coverage"
	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// readNotes returns the notes that the scripts of some steps have printed.
func readNotes(rs ...model.Result) (notes source.Notes) {
	for _, res := range rs {
		for _, line := range printed.Lines(res.Output) {
			addNote(&notes, line)
		}
	}
	return notes
}

// addNote takes a line of a script, if that is a note.
func addNote(notes *source.Notes, line string) {
	key, value, _ := strings.Cut(line, "=")
	kind, subject, _ := strings.Cut(value, " ")
	switch key {
	case "note":
		notes.Add(source.NoteKind(kind), subject)
	case "more":
		notes.AddUnlisted(source.NoteKind(kind), int(prose.ParseBytes(subject)))
	case "created": // A run that 1.3.0 has begun prints this line and the next.
		notes.Add(source.Created, strings.Trim(value, `"`))
	case "warning":
		notes.Add(source.TarWarning, value)
	}
}

// noteListedPaths adds the notes that a backup's script has printed about its paths. The script gives their numbers, because later
// backups look for the exact names of the config.
func noteListedPaths(notes *source.Notes, paths []string, res model.Result) {
	for _, line := range printed.Lines(res.Output) {
		value, isListed := strings.CutPrefix(line, "listed=")
		kind, number, _ := strings.Cut(value, " ")
		if n, err := strconv.Atoi(number); isListed && err == nil && n >= 1 && n <= len(paths) {
			notes.Add(source.NoteKind(kind), paths[n-1])
		}
	}
}

// cures says what to do about a note of a new backup.
var cures = map[source.NoteKind]model.Advice{
	source.NoPath:    problems["path"].fix,
	source.Emptied:   model.Advise("Mount or restore what is missing, and back up again."),
	source.Live:      model.Advise("Back up such a database with a dump, as %s shows.", coverage.PageOfDumps),
	source.NoTable:   model.Advise("Check the host's option files for ignore-table. A standby can't save unlogged tables."),
	source.NoRoutine: model.Advise("Give the container the password of root, as %s#passwords shows.", pageOfContainers),
	source.Torn:      model.Advise("Install sqlite3 there, and leave room for a copy of the database in /var/backups."),
	source.Link:      model.Advise("To save what the link leads to, add the link to the source's `paths`. Otherwise, add it to its `exclude`."),
	source.SameDisk:  model.Advise("Move the repository to another machine, and change backup.restic.repository."),
	source.Stalled:   model.Advise("Repair the replication, or back up the primary."),
}

// maxRemarks is how many notes a summary has.
const maxRemarks = 3

// noteWriter divides the notes of a run between its summary and its report. What the summary doesn't say in full is in the report.
type noteWriter struct {
	remarks int
	details strings.Builder
}

// write adds some notes to a verdict. lead says what they are about, and is "" if the run has only one series.
func (w *noteWriter) write(v *model.Verdict, lead string, notes source.Notes) {
	for _, n := range notes.AtLeast(source.Detail) {
		isShown := n.Weight() >= source.Remark && w.remarks < maxRemarks
		if isShown {
			w.remarks++
			v.Account.Remarks = append(v.Account.Remarks, prose.Capitalized(lead+n.String()))
		}
		if !isShown || n.IsCut() {
			w.details.WriteString("\n" + prose.Capitalized(lead+n.Listing()))
		}
		if n.Weight() >= source.Concern {
			v.Concern, v.Warnings = true, append(v.Warnings, lead+n.String())
			v.Next = v.Next.Or(cures[n.Kind])
		}
	}
}
