package hostbackup

import (
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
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

// adviceOn says what to do about a note.
func adviceOn(n source.Note) model.Advice { return model.Advice{Text: n.Advice()} }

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
		class := n.Kind.Class()
		if n.IsIntended {
			class = source.Detail
		}

		isShown := class >= source.Remark && w.remarks < maxRemarks
		if isShown {
			w.remarks++
			v.Account.Remarks = append(v.Account.Remarks, prose.Capitalized(lead+n.String()))
		}
		if !isShown || n.IsCut() {
			w.list(lead, n)
		}
		if class >= source.Concern {
			v.Concern, v.Warnings = true, append(v.Warnings, prose.Capitalized(lead)+n.String())
			v.Next = v.Next.Or(adviceOn(n))
		}
	}
}

// list adds a note with all its subjects to the report.
func (w *noteWriter) list(lead string, n source.Note) {
	w.details.WriteString("\n" + prose.Capitalized(lead+n.Listing()))
}

// writeResult is write for the notes of a run's own result. A gap among them makes a run that has succeeded unconfirmed.
func (w *noteWriter) writeResult(v *model.Verdict, lead string, notes source.Notes) {
	leadOfGap := lead
	if lead != "" {
		leadOfGap = "incomplete " + lead
	}

	for _, gap := range notes.Gaps() {
		if len(v.Account.Wrong) >= model.MaxProblems || gap.IsCut() {
			w.list(leadOfGap, gap)
		}
		v.ReportGap(leadOfGap+gap.String(), adviceOn(gap))
	}

	isReported := func(n source.Note) bool { return n.Kind.Class() == source.Gap && !n.IsIntended }
	w.write(v, lead, slices.DeleteFunc(slices.Clone(notes), isReported))
}
