package model

import "strings"

// WarnUntilFixed appends a warning to the verdict's finished summary, and its fix to the next steps. It keeps the warning in Lasting,
// which the daily report repeats until a person acts.
func (v *Verdict) WarnUntilFixed(f Finding) {
	v.Lasting = strings.TrimSuffix(f.Text, ".") + "."
	v.Summary += " " + v.Lasting
	v.Said = append(v.Said, f.Text)
	v.Concern = true
	v.Next = v.Next.And(f.Fix)
}
