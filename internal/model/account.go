package model

import (
	"slices"
	"strings"

	"alsbot/internal/text/prose"
)

// VerdictContent is the content of a verdict as data. Judges and Conclude add to it, and WithSummary turns it into a summary. A failure
// has three parts: what is wrong now, what was and wasn't touched, and one next step, which is Verdict.Next. All texts are
// clauses or whole sentences.
type VerdictContent struct {
	Result  string   // what a run has done or found, if nothing is wrong
	Wrong   []string // the worst first
	Claimed bool     // kato reported success, although Wrong[0] is proven
	Touched []string
	Cause   string   // how the failed step ended
	Log     string   // the last error in the log of a role that went down
	Remarks []string // what else people should know, whatever the outcome

	// IsIncomplete is true if the outcome is Unconfirmed because Wrong is known to be missing, and not because something is unknown.
	IsIncomplete bool
}

// MaxProblems is how many problems a summary names. The verdict's report has a table of more.
const MaxProblems = 3

// WithSummary returns the verdict with the summary of its account.
func (v Verdict) WithSummary() Verdict {
	a := v.Account
	wrong := slices.Clone(a.Wrong[:min(len(a.Wrong), MaxProblems)])
	switch {
	case len(wrong) == 0:
		wrong = []string{a.Result}
	case a.IsIncomplete:
	// Unseen means that the run waits for a node that can't be asked, so nothing is proven yet.
	case v.Outcome == Unconfirmed, v.Outcome == Waiting && v.Unseen:
		wrong[0] = "Not confirmed: " + prose.Uncapitalized(wrong[0])
	case a.Claimed:
		wrong[0] = "kato reported success, but " + prose.Uncapitalized(wrong[0])
	}

	var sentences []string
	for _, text := range slices.Concat(wrong, a.Touched, []string{a.Cause, a.Log}, a.Remarks) {
		text = strings.TrimSpace(text)
		if text != "" && !strings.ContainsAny(text[len(text)-1:], ".?!") {
			text += "."
		}
		if text != "" && !slices.Contains(sentences, text) {
			sentences = append(sentences, text)
		}
	}

	v.Summary = strings.Join(sentences, " ")
	return v
}

// WithAccount returns the verdict with an account, if its judge has only written a summary.
func (v Verdict) WithAccount() Verdict {
	if v.Account.Result == "" && len(v.Account.Wrong) == 0 {
		v.Account.Result = v.Summary
	}
	return v
}

// ReportGap says that the result of a run lacks something. A run that has succeeded becomes unconfirmed, and the first gap gives it its
// next step.
func (v *Verdict) ReportGap(what string, fix Advice) {
	if v.Outcome == Succeeded {
		v.Outcome, v.Next = Unconfirmed, fix.And(v.Next)
		v.Account.IsIncomplete = true
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, v.Account.Result)
	}
	v.Concern = true
	v.Account.Wrong = append(v.Account.Wrong, prose.Capitalized(what))
}

// AddRemark adds something that people should know to the account, and marks the verdict as a Concern.
func (v *Verdict) AddRemark(text string, next Advice) {
	v.Warnings = append(v.Warnings, text)
	v.RemarkOnWaiting(text, next)
}

// RemarkOnWaiting is AddRemark for updates that a later run may install. The cluster's health decides whether they need a person.
func (v *Verdict) RemarkOnWaiting(text string, next Advice) {
	v.Account.Remarks = append(v.Account.Remarks, text)
	v.Concern = true
	if v.Outcome == Succeeded {
		v.Next = v.Next.And(next)
	}
}

// WithFinding returns a successful verdict with a warning of the checks added to its summary.
func (v Verdict) WithFinding(f Finding) Verdict {
	if v.Screen != nil && !slices.Contains(v.Said, f.Text) {
		v.Screen = append(slices.Clip(v.Screen), Line{Icon: IconWarn, Text: prose.Sentence(f.Text)})
	}
	v.Account = VerdictContent{Result: v.Summary}
	v.Said = append(v.Said, f.Text)
	v.Next = f.Fix.Or(v.Next)
	v.AddRemark(prose.Capitalized(f.Text), Advice{})
	v = v.WithSummary()
	v.Account = VerdictContent{}
	return v
}
