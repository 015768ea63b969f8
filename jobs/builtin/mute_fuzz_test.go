package builtin

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/health/problem"
)

// FuzzSubjectsFitting checks that a whole subject chooses only itself, and that a word never chooses a subject that lacks it.
func FuzzSubjectsFitting(f *testing.F) {
	f.Add("/srv/a b", "GONE")
	f.Add("/srv/web1", "web1")
	f.Add("", "web1:")

	f.Fuzz(func(t *testing.T, path, word string) {
		subjects := []subject{{name: "web1"}, {name: "web10:disk:/data"}, {name: problem.SubjectOf(problem.DataGone, "web1", path)},
			{name: problem.SubjectOf(problem.DataGone, "web1", path+"/a")}}

		for _, s := range subjects {
			if fitting := subjectsFitting(subjects, s.name); !slices.Equal(fitting, []subject{s}) {
				t.Errorf("%q fits %v", s.name, fitting)
			}
		}

		for _, s := range subjectsFitting(subjects, word) {
			parts := strings.Split(strings.ToLower(s.name), ":")
			for part := range strings.SplitSeq(strings.ToLower(word), ":") {
				if !slices.Contains(parts, part) {
					t.Errorf("%q fits %q", word, s.name)
				}
			}
		}
	})
}
