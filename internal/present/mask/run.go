package mask

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// Run returns a copy of a run in which secrets are masked in all texts that may quote the output of hosts: the reason for a stop, the
// results, and the journal lines of services. The caller's run stays as it is.
func (c Cleaner) Run(r runs.Run) runs.Run {
	r.Trouble = c.Secrets(r.Trouble)
	r.Verdict = c.maskVerdict(r.Verdict)

	r.Members = slices.Clone(r.Members)
	for i := range r.Members {
		r.Members[i].Note = c.Secrets(r.Members[i].Note)
		r.Members[i].Verdict = c.maskVerdict(r.Members[i].Verdict)
	}

	r.Steps = slices.Clone(r.Steps)
	for i := range r.Steps {
		r.Steps[i].Services.Journal = c.maskTexts(r.Steps[i].Services.Journal)
	}
	return r
}

// maskVerdict returns a copy of a verdict with the secrets in its texts masked, or nil for nil.
func (c Cleaner) maskVerdict(stored *model.Verdict) *model.Verdict {
	if stored == nil {
		return nil
	}

	v := *stored
	v.Summary = c.Secrets(v.Summary)
	v.Said = c.maskTexts(v.Said)
	v.Report = c.Secrets(v.Report)
	v.LastResort = c.Secrets(v.LastResort)
	v.Sheet = c.Secrets(v.Sheet)
	if v.Abridged != nil {
		v.Abridged = new(c.Secrets(*v.Abridged))
	}

	v.Table = slices.Clone(v.Table)
	for i, row := range v.Table {
		v.Table[i] = c.maskTexts(row)
	}
	v.Lines = c.maskLines(v.Lines)
	v.Screen = c.maskLines(v.Screen)
	v.Data.Search = c.maskSearch(v.Data.Search)
	return &v
}

// maskSearch returns a copy of the answer to `backups find` with the secrets in its names masked, or nil for nil.
func (c Cleaner) maskSearch(stored *model.FileSearch) *model.FileSearch {
	if stored == nil {
		return nil
	}

	search := *stored
	search.Files = slices.Clone(search.Files)
	for i := range search.Files {
		file := &search.Files[i]
		file.Path = []byte(c.Secrets(string(file.Path)))
		file.Versions = slices.Clone(file.Versions)
		for j, version := range file.Versions {
			file.Versions[j].Restore = model.Typed(c.Secrets(string(version.Restore)))
		}
	}
	return &search
}

// maskTexts returns a copy of some texts with their secrets masked.
func (c Cleaner) maskTexts(texts []string) []string {
	texts = slices.Clone(texts)
	for i, text := range texts {
		texts[i] = c.Secrets(text)
	}
	return texts
}

// maskLines returns a copy of some lines with their secrets masked.
func (c Cleaner) maskLines(lines []model.Line) []model.Line {
	lines = slices.Clone(lines)
	for i := range lines {
		lines[i].Head = c.Secrets(lines[i].Head)
		lines[i].Text = c.Secrets(lines[i].Text)
		lines[i].Do = model.Typed(c.Secrets(string(lines[i].Do)))
	}
	return lines
}
