package opstest

import (
	"strings"
	"testing"

	"alsbot/internal/model"
)

// Case is a command with the results of its steps, and the expected plan, outcome and summary.
type Case struct {
	Name, Command string
	Cluster       model.Cluster
	Outputs       Outputs
	Plan          string // in the plan's words
	Outcome       model.Outcome
	Summary       string
}

// RunCases runs each case as a subtest, and also checks that failures have advice and that the text of nodes is quoted.
func RunCases(t *testing.T, cases []Case) {
	t.Helper()

	for _, tt := range cases {
		t.Run(tt.Name, func(t *testing.T) {
			plan, v := RunWithOutputs(t, tt.Cluster, tt.Command, tt.Outputs)
			isExpectedVerdict := v.Outcome == tt.Outcome && strings.Contains(Outcome(v)+": "+v.Summary, tt.Summary)
			if !strings.Contains(plan, tt.Plan) || !isExpectedVerdict {
				t.Errorf("plan:\n%s\ngot %s: %s\nnext: %s\n%s", plan, Outcome(v), v.Summary, v.Next.Text, v.Report)
			}

			onlyQuoted(t, tt)

			if v.Outcome == model.Failed && v.Next.Text == "" {
				t.Error("it failed, and nothing says what to do")
			}
		})
	}
}

// Outcome returns a verdict's outcome, followed by the subjects that missed their desired state and, after a +, by other changes.
func Outcome(v model.Verdict) string {
	words := []string{string(v.Outcome)}
	for _, m := range v.Found.Misses {
		words = append(words, m.Desired.Subject.ID())
	}

	for _, c := range v.Found.Besides {
		words = append(words, "+"+c.Subject.ID())
	}

	return strings.Join(words, " ")
}
