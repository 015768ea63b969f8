package hostbot

import (
	"regexp"

	"alsbot/internal/runs"
)

// Words returns what a run says to people: its result, its advice, its report and the findings of its plan.
func Words(r runs.Run) string {
	words := r.Why() + " " + r.Next.Text
	if r.Verdict != nil {
		words = r.Verdict.Summary + " " + r.Next.Text + "\n" + r.Verdict.Report
	}

	if r.Plan != nil {
		for _, f := range r.Plan.Findings {
			words += "\n" + string(f.Level) + ": " + f.Text + ". " + f.Fix.Text
		}
	}
	return words
}

// Ends waits for a run, which has to end in a state, and with Words that match some patterns.
func (b *Bot) Ends(id string, state runs.State, patterns ...string) runs.Run {
	b.t.Helper()
	r := b.End(id)
	words := Words(r)
	b.t.Logf("%s: %s: %s", r.Text, r.State, words)
	if r.State != state {
		b.t.Fatalf("it should have ended as %s", state)
	}

	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(words) {
			b.t.Errorf("nothing matches %s", pattern)
		}
	}
	return r
}

// Prints runs alsbot's command line, whose output has to match a pattern. It returns that output.
func (b *Bot) Prints(pattern string, args ...string) string {
	b.t.Helper()
	said, _ := b.Command(args...).CombinedOutput() // The exit status is part of the answer.
	if !regexp.MustCompile(pattern).Match(said) {
		b.t.Errorf("nothing matches %s in what `alsbot %s` prints:\n%s", pattern, args[0], said)
	}
	return string(said)
}
