package hostbackup

import (
	"strconv"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// readNotes returns the notes that the scripts of some steps printed.
func readNotes(rs ...model.Result) (notes source.Notes) {
	for _, res := range rs {
		for _, line := range printed.Lines(res.Output) {
			addNote(&notes, line)
		}
	}
	return notes
}

// addNote adds a line of a script's output to some notes, if that line is a note. `note=KIND SUBJECT` names one subject, and
// `more=KIND COUNT` counts further subjects that the script didn't name.
func addNote(notes *source.Notes, line string) {
	key, value, _ := strings.Cut(line, "=")
	kind, subject, _ := strings.Cut(value, " ")
	switch key {
	case "note":
		notes.Add(source.NoteKind(kind), subject)
	case "more":
		notes.AddUnlisted(source.NoteKind(kind), int(max(prose.ParseBytes(subject), 0)))
	}
}

// noteListedPaths adds the notes that a backup's script printed about its configured paths. The script identifies each path by its
// position in paths, counted from 1, because later backups compare the exact names of the config.
func noteListedPaths(notes *source.Notes, paths []string, res model.Result) {
	for _, line := range printed.Lines(res.Output) {
		value, ok := strings.CutPrefix(line, "listed=")
		if !ok {
			continue
		}

		kind, number, _ := strings.Cut(value, " ")
		position, err := strconv.Atoi(number)
		isValid := err == nil && 1 <= position && position <= len(paths)
		if isValid {
			notes.Add(source.NoteKind(kind), paths[position-1])
		}
	}
}

// adviceOn says what to do about a note.
func adviceOn(n source.Note) model.Advice { return model.Advice{Text: n.Advice()} }

// maxRemarks is how many notes a summary shows.
const maxRemarks = 3

// noteWriter divides the notes of a run between its summary and its report. What the summary doesn't say in full is in the report.
type noteWriter struct {
	remarks int
	details strings.Builder
}

// write tells people about the notes that a backup or a restore produced, such as that a file changed while it was read. The first few
// that matter become remarks in the run's summary, and the others go into its full report. A note that needs attention also becomes
// a warning. lead says which data the notes are about, and is "" if the run has only one database or set of files.
func (w *noteWriter) write(v *model.Verdict, lead string, notes source.Notes) {
	// The classes rise from Detail over Remark and Concern to Gap, which means missing data.
	for _, note := range notes.AtLeast(source.Detail) {
		class := note.Kind.Class()
		// Somebody accepted this omission, or the config asks for it.
		if note.IsIntended {
			class = source.Detail
		}

		isShown := class >= source.Remark && w.remarks < maxRemarks
		if isShown {
			w.remarks++
			v.Account.Remarks = append(v.Account.Remarks, prose.Capitalized(lead+note.String()))
		}
		if !isShown || note.IsCut() {
			w.list(lead, note)
		}
		if class >= source.Concern {
			v.Concern = true
			v.Warnings = append(v.Warnings, prose.Capitalized(lead)+note.String())
			v.Next = v.Next.Or(adviceOn(note))
		}
	}
}

// list adds a note with all its subjects to the report.
func (w *noteWriter) list(lead string, n source.Note) {
	w.details.WriteString("\n" + prose.Capitalized(lead+n.Listing()))
}

// writeResult tells people about the notes on what a run itself backed up or restored. A gap, which is a note that data is missing or may
// be wrong, turns a success into the outcome "unconfirmed". The other notes become remarks, warnings or details of the report.
// lead says which data the notes are about, and may be "".
func (w *noteWriter) writeResult(v *model.Verdict, lead string, notes source.Notes) {
	leadOfGap := lead
	if lead != "" {
		leadOfGap = "incomplete " + lead
	}

	for _, gap := range notes.Gaps() {
		// The summary can't show all of this gap, so the report lists it.
		if len(v.Account.Wrong) >= model.MaxProblems || gap.IsCut() {
			w.list(leadOfGap, gap)
		}
		v.ReportGap(leadOfGap+gap.String(), adviceOn(gap))
	}

	var others source.Notes
	for _, note := range notes {
		isReportedGap := note.Kind.Class() == source.Gap && !note.IsIntended
		if !isReportedGap {
			others = append(others, note)
		}
	}
	w.write(v, lead, others)
}
