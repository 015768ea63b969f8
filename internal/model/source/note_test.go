package source

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// declaredKinds returns the constants of the type NoteKind.
func declaredKinds(t *testing.T) (kinds []NoteKind) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "note.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}

	for node := range ast.Preorder(file) {
		spec, isValue := node.(*ast.ValueSpec)
		if !isValue {
			continue
		}
		if name, isNamed := spec.Type.(*ast.Ident); isNamed && name.Name == "NoteKind" {
			value, _ := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
			kinds = append(kinds, NoteKind(value))
		}
	}
	return kinds
}

func TestEachKindOfNoteStatesItsClass(t *testing.T) {
	kinds := declaredKinds(t)
	if len(kinds) != len(meanings) {
		t.Errorf("there are %d kinds, and the table has %d rows", len(kinds), len(meanings))
	}

	for _, kind := range kinds {
		switch m, row := kind.meaning(); {
		case row < 0 || m.class == 0:
			t.Errorf("%s has no class", kind)
		case m.class > Internal && strings.Count(m.words, "%s") != 1:
			t.Errorf("the words of %s need one place for its subjects", kind)
		case m.class == Gap && m.fix == "":
			t.Errorf("the gap %s doesn't say what to do", kind)
		}
	}
}

func TestAnUnknownNoteIsAGap(t *testing.T) {
	if gaps := (Notes{{Kind: "of-a-later-version", Subjects: []string{"x"}}}).Gaps(); len(gaps) != 1 {
		t.Errorf("got the gaps %v", gaps)
	}
}

func TestWhichGapsAreIntended(t *testing.T) {
	note := func(kind NoteKind, subjects ...string) Note { return Note{Kind: kind, Subjects: subjects} }
	many := Note{Kind: Link, Subjects: []string{"/a -> /x"}, More: 200}
	isIgnored := func(path string) bool { return IsWithin(path, "/ignored") }

	for name, c := range map[string]struct {
		accepted Notes
		tonight  Note
		// want is the first subject of the gap that is left, or "".
		want string
	}{
		"nothing is accepted":           {nil, note(Unlocked, "a"), "a"},
		"a harmless note":               {nil, note(Changed, "/log"), ""},
		"the same table":                {Notes{note(Unlocked, "a", "b")}, note(Unlocked, "b"), ""},
		"a further table comes first":   {Notes{note(Unlocked, "a")}, note(Unlocked, "a", "b"), "b"},
		"another kind":                  {Notes{note(Unlocked, "a")}, note(Float, "a"), "a"},
		"two acceptances add up":        {Notes{note(Unlocked, "a"), note(Unlocked, "b")}, note(Unlocked, "a", "b"), ""},
		"a lag is another each night":   {Notes{note(Behind, "2 h")}, note(Behind, "3 h"), ""},
		"too many to name":              {Notes{many, note(Link, "/b -> /y")}, note(Link, "/c -> /z"), ""},
		"unnamed ones aren't covered":   {Notes{note(Link, "/a -> /x")}, many, "/a -> /x"},
		"the target is ignored":         {nil, note(Link, "/a -> /ignored/x"), ""},
		"the file is ignored":           {nil, note(Rewritten, "/ignored/x", "/b"), "/b"},
		"a lost disk has its own rules": {Notes{note(Unmounted, "/ignored")}, note(Unmounted, "/ignored"), "/ignored"},
	} {
		var accepted AcceptedGaps
		for _, gap := range c.accepted {
			accepted = accepted.With(Notes{gap})
		}

		got := ""
		if gaps := (Notes{c.tonight}).MarkIntended(accepted, isIgnored).Gaps(); len(gaps) > 0 {
			got = gaps[0].Subjects[0]
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWhichProfilesAStackNeeds(t *testing.T) {
	services := map[string][]string{"all": {"worker", "debug"}, "prod": {"worker"}, "tools": {"debug", "shell"}}
	for running, want := range map[string][]string{
		"app":              nil,
		"app worker":       {"prod"},
		"app worker debug": {"all"},
		"shell":            {"tools"},
	} {
		start := Start{Running: map[string]int{}, Profiles: []string{"old"}}
		for _, service := range strings.Fields(running) {
			start.Running[service] = 1
		}
		if got := start.WithProfiles(services).Profiles; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", running, got, want)
		}
	}
}
