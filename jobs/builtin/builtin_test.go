package builtin

import (
	"testing"

	"alsbot/internal/model"
)

// Each command that only alsbot can answer has an answer, and no other has.
func TestEveryBuiltinHasAnAnswer(t *testing.T) {
	t.Parallel()
	answered := map[string]bool{"plan": true} // the parser turns it into a dry run
	for _, d := range definitions {
		answered[d.op.Name] = d.reply != nil || d.instead != nil
	}
	for _, op := range Operations {
		if op.Builtin != answered[op.Name] {
			t.Errorf("%s: builtin %t, answered %t", op.Name, op.Builtin, answered[op.Name])
		}
		if op.Builtin && (op.Summary == "" || op.Example == "" || op.Family != model.FamilyBuiltin) {
			t.Errorf("%s has no help: %+v", op.Name, op)
		}
	}
}
