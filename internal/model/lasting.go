package model

import "strings"

// WarnUntilFixed appends a warning to the verdict's finished summary. The daily report repeats the warning until a person acts.
func (v *Verdict) WarnUntilFixed(f Finding) {
	v.Lasting = strings.TrimSuffix(f.Text, ".") + "."
	v.Summary += " " + v.Lasting
	v.Said = append(v.Said, f.Text)
	v.Concern = true
	v.Next = v.Next.And(f.Fix)
}
