package model

import (
	"slices"
	"strings"

	"alsbot/internal/text/prose"
)

// VerdictContent is the content of a verdict as data, which Verdict.Account holds. The code that judges a run adds to it, and
// WithSummary turns it into a summary. A failure has three parts: what is wrong now, what was and wasn't touched, and one next step,
// which is Verdict.Next. All texts are clauses or whole sentences.
type VerdictContent struct {
	Result  string   // what the run did or found, if nothing is wrong
	Wrong   []string // the problems, the worst first
	Claimed bool     // kato reported success, although Wrong[0] is proven
	Touched []string // what the run did and didn't change
	Cause   string   // how the failed step ended
	Log     string   // the last error in the log of a role that went down
	Remarks []string // what else people should know, whatever the outcome

	// IsIncomplete is true if the outcome is Unconfirmed because Wrong is known to be missing, and not because something is unknown.
	IsIncomplete bool
}

// MaxProblems is how many problems a summary names. If there are more, the verdict's report contains a table of them.
const MaxProblems = 3

// WithSummary returns the verdict with the Summary that people read about a run. It joins the texts of Account: the problems or the
// result, what the run changed, why it failed, and further remarks. Empty and repeated sentences are left out.
func (v Verdict) WithSummary() Verdict {
	account := v.Account
	texts := slices.Concat(v.openingTexts(), account.Touched, []string{account.Cause, account.Log}, account.Remarks)

	var sentences []string
	for _, text := range texts {
		text = strings.TrimSpace(text)
		if text == "" {
			continue
		}

		endsWithPunctuation := strings.ContainsAny(text[len(text)-1:], ".?!")
		if !endsWithPunctuation {
			text += "."
		}
		if !slices.Contains(sentences, text) {
			sentences = append(sentences, text)
		}
	}

	v.Summary = strings.Join(sentences, " ")
	return v
}

// openingTexts returns the texts with which the summary begins: the worst problems, or the result if nothing is wrong.
func (v Verdict) openingTexts() []string {
	account := v.Account
	if len(account.Wrong) == 0 {
		return []string{account.Result}
	}

	problems := slices.Clone(account.Wrong[:min(len(account.Wrong), MaxProblems)])
	// While the run waits for a node that can't be asked, nothing is proven yet.
	waitsForUnreachableNode := v.Outcome == Waiting && v.Unseen
	switch {
	case account.IsIncomplete: // The problem is certain, so it needs no prefix although the outcome is Unconfirmed.
	case v.Outcome == Unconfirmed || waitsForUnreachableNode:
		problems[0] = "Not confirmed: " + prose.Uncapitalized(problems[0])
	case account.Claimed: // ALS's admin tool kato reported success, although the first problem is proven.
		problems[0] = "kato reported success, but " + prose.Uncapitalized(problems[0])
	}
	return problems
}

// WithAccount returns the verdict with its Summary as Account.Result, if the operation wrote neither a result nor a problem there.
// A later call of WithSummary then keeps that text.
func (v Verdict) WithAccount() Verdict {
	if v.Account.Result == "" && len(v.Account.Wrong) == 0 {
		v.Account.Result = v.Summary
	}
	return v
}

// ReportGap records that the result of a run lacks something, such as a directory that is missing from a backup. It marks the verdict
// as needing attention. The first such report turns a successful run into an unconfirmed one, and puts fix before the other next steps.
func (v *Verdict) ReportGap(what string, fix Advice) {
	if v.Outcome == Succeeded {
		v.Outcome = Unconfirmed
		v.Next = fix.And(v.Next)
		v.Account.IsIncomplete = true
		// The summary will begin with the problem, so what the run achieved moves to the sentences after it.
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, v.Account.Result)
	}

	v.Concern = true
	v.Account.Wrong = append(v.Account.Wrong, prose.Capitalized(what))
}

// AddRemark adds something that people should know to the verdict's Account and Warnings, and marks the verdict as a Concern.
// The advice next is added only if the run succeeded.
func (v *Verdict) AddRemark(text string, next Advice) {
	v.Warnings = append(v.Warnings, text)
	v.RemarkOnWaiting(text, next)
}

// RemarkOnWaiting is like AddRemark, but adds nothing to Warnings. Use it for a remark about updates that a later run may install:
// the cluster's health then decides whether the updates need a person.
func (v *Verdict) RemarkOnWaiting(text string, next Advice) {
	v.Account.Remarks = append(v.Account.Remarks, text)
	v.Concern = true
	if v.Outcome == Succeeded {
		v.Next = v.Next.And(next)
	}
}

// WithFinding adds a warning from the checks before a run to the verdict of that run, which succeeded. The warning goes into the
// summary, and into Screen, the answer's layout in lines, if there is one.
func (v Verdict) WithFinding(f Finding) Verdict {
	// Said lists the warnings that the verdict already includes.
	if v.Screen != nil && !slices.Contains(v.Said, f.Text) {
		v.Screen = append(slices.Clip(v.Screen), Line{Icon: IconWarn, Text: prose.Sentence(f.Text)})
	}

	v.Said = append(v.Said, f.Text)
	v.Next = f.Fix.Or(v.Next)

	// WithSummary writes the summary from Account. So a temporary Account holds the old summary and the warning, to join the two.
	v.Account = VerdictContent{Result: v.Summary}
	v.AddRemark(prose.Capitalized(f.Text), Advice{})
	v = v.WithSummary()
	v.Account = VerdictContent{}
	return v
}
