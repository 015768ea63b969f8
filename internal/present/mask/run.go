package mask

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// Run returns a run without the secrets in what it quotes from its hosts. The caller's run stays as it is.
func (c Cleaner) Run(r runs.Run) runs.Run {
	r.Trouble = c.Secrets(r.Trouble)
	r.Verdict = c.verdict(r.Verdict)

	r.Members = slices.Clone(r.Members)
	for i := range r.Members {
		r.Members[i].Note = c.Secrets(r.Members[i].Note)
		r.Members[i].Verdict = c.verdict(r.Members[i].Verdict)
	}

	r.Steps = slices.Clone(r.Steps)
	for i := range r.Steps {
		r.Steps[i].Services.Journal = c.each(r.Steps[i].Services.Journal)
	}
	return r
}

func (c Cleaner) verdict(stored *model.Verdict) *model.Verdict {
	if stored == nil {
		return nil
	}

	v := *stored
	v.Summary = c.Secrets(v.Summary)
	v.Said = c.each(v.Said)
	v.Report = c.Secrets(v.Report)
	v.Sheet = c.Secrets(v.Sheet)
	if v.Abridged != nil {
		v.Abridged = new(c.Secrets(*v.Abridged))
	}

	v.Table = slices.Clone(v.Table)
	for i, row := range v.Table {
		v.Table[i] = c.each(row)
	}
	v.Lines = c.lines(v.Lines)
	v.Screen = c.lines(v.Screen)
	return &v
}

func (c Cleaner) each(texts []string) []string {
	texts = slices.Clone(texts)
	for i, text := range texts {
		texts[i] = c.Secrets(text)
	}
	return texts
}

func (c Cleaner) lines(lines []model.Line) []model.Line {
	lines = slices.Clone(lines)
	for i := range lines {
		lines[i].Text = c.Secrets(lines[i].Text)
	}
	return lines
}
