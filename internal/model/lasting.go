package model

import "strings"

// WarnUntilFixed adds a warning that lasts until a person acts to a verdict whose summary is already written.
func (v *Verdict) WarnUntilFixed(f Finding) {
	v.Lasting = strings.TrimSuffix(f.Text, ".") + "."
	v.Summary += " " + v.Lasting
	v.Said = append(v.Said, f.Text)
	v.Concern = true
	v.Next = v.Next.And(f.Fix)
}
