package problem

import (
	"net/url"
	"slices"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
)

// FuzzSubjects checks that people can type the subject of any problem, and that the subject of some data stands for nothing else.
func FuzzSubjects(f *testing.F) {
	for _, name := range []string{"nginx runs", "商店 (PostgreSQL)", "/srv/a%20b", "/srv/$(x);\u202e\xff", "/srv/Ann’s “📷”",
		"a\u034f\u2800", ""} {
		f.Add(name)
	}

	subjects := model.Param{Name: "SUBJECT", Kind: model.KindSubject, Many: true}
	commands := model.Catalogue{{Name: "mute", Builtin: true, Params: []model.Param{subjects}}}

	f.Fuzz(func(t *testing.T, name string) {
		for _, kind := range []Kind{CheckFails, DataGone} {
			subject := SubjectOf(kind, "web1", name)
			r, err := grammar.Parse("mute "+subject, commands)
			if err != nil || !slices.Equal(r.Args, []string{subject}) {
				t.Errorf("%q has the subject %q, which reads as %q: %v", name, subject, r.Args, err)
			}
		}

		if decoded, err := url.PathUnescape(exactWord(name)); err != nil || decoded != name {
			t.Errorf("%q has the word %q, which stands for %q: %v", name, exactWord(name), decoded, err)
		}
	})
}
