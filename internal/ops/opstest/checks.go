package opstest

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

// CheckAdvice fails the test unless an advice's commands are exactly what its text has in back-ticks, in that order.
func CheckAdvice(t *testing.T, a model.Advice) {
	t.Helper()

	var quoted []string
	for i, piece := range strings.Split(a.Text, "`") {
		if i%2 == 1 {
			quoted = append(quoted, piece)
		}
	}

	if !slices.Equal(quoted, a.Commands) {
		t.Errorf("commands %q: %s", a.Commands, a.Text)
	}

	for _, command := range a.Offers {
		if !slices.Contains(a.Commands, command) {
			t.Errorf("%q is offered and not named: %s", command, a.Text)
		}
	}
}

// CheckOffers fails the test unless each command that a verdict offers is complete, is named in Next, and destroys nothing.
func CheckOffers(t *testing.T, v model.Verdict) {
	t.Helper()

	CheckAdvice(t, v.Next)
	if len(v.Next.Offers) > model.MaxOffers {
		t.Errorf("%d offers: %q", len(v.Next.Offers), v.Next.Offers)
	}

	for _, command := range v.Next.Offers {
		req, err := grammar.Parse(command, ops.Operations)
		if err != nil {
			t.Errorf("%q is offered: %v", command, err)
			continue
		}

		op, _ := ops.Operations.Find(req.Operation)
		if req.Cluster == "" || op.Effect(req) == model.Destroy {
			t.Errorf("%q is offered; next: %s", command, v.Next.Text)
		}
	}
}

// staysInScope fails the test if an advice changes more than was requested: another node, or
// all roles instead of some.
func staysInScope(t *testing.T, req model.Request, a model.Advice) {
	t.Helper()

	for _, command := range a.Commands {
		next, err := grammar.Parse(command, ops.Operations)
		op, _ := ops.Operations.Find(next.Operation)
		if err != nil || op.Effect == nil || op.Effect(next) == model.Read || next.Dry {
			continue
		}

		takes := func(flag string) bool {
			return slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == flag })
		}

		if req.Has("node") && takes("node") && !next.Has("node") {
			t.Errorf("%q advises %q, which changes other nodes", req.Command(), command)
		}

		takesRoles := len(op.Params) > 0 && op.Params[0].Kind == model.KindRole
		dropsArguments := len(req.Args) > 0 && len(next.Args) == 0
		if takesRoles && dropsArguments && !next.Has("node") {
			t.Errorf("%q advises %q, which changes all roles", req.Command(), command)
		}
	}
}

// CheckPrintable ends the test if s contains characters that must not reach a person.
func CheckPrintable(t *testing.T, s string) {
	t.Helper()

	for _, r := range s {
		if r < ' ' || r == 0x7f || r == '\u200b' || r == '\u202e' {
			t.Fatalf("%q contains U+%04X", s, r)
		}
	}
}
