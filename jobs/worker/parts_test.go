package worker

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// Each letter is a step on that host. A small letter may run beside other hosts, and a capital may not. Blanks divide the parts.
func TestTheStepsOfAHostKeepTheirOrder(t *testing.T) {
	for _, want := range []string{
		"aaabbb",
		"aabb ab",
		"aabbb",
		"aabbccc",
		"aabbcc bc",
		"aabb A B",
		"A aabb ab",
		"ab ab ab",
	} {
		r := runs.Run{Effect: model.Change, Plan: &model.Plan{}}
		letters := strings.ReplaceAll(want, " ", "")
		for _, letter := range strings.Split(letters, "") {
			host := strings.ToLower(letter)
			r.Steps = append(r.Steps, runs.StepRecord{Step: model.Step{Node: host, Parallel: letter == host}})
		}

		var parts []string
		for first := 0; first < len(letters); first = endOfPart(&r, first) {
			parts = append(parts, letters[first:endOfPart(&r, first)])
		}
		if got := strings.Join(parts, " "); got != want {
			t.Errorf("the parts are %q, want %q", got, want)
		}
	}
}
