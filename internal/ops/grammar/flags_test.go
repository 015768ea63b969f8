package grammar_test

import (
	"errors"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

// Not every kato has every flag of an import and an export: what it lacks is refused before
// anything is asked of a node.
func TestFlagsThatCameLater(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		generation         model.Generation
		version            string
		imports, onlyUsers bool // has the flags
	}{
		{model.ALS10, "1.0", false, false},
		{model.ALS10, "2.10.6", false, false},
		{model.ALS10, "3.0.1", false, false},
		{model.ALS11, "3.2.1", false, false},
		{model.ALS11, "3.4", true, false},
		{model.ALS11, "3.4.1", true, false},
		{model.ALS11, "3.4.2", true, true},
		{model.ALS11, "1.1.0.19", true, true},
		{model.ALS13, "1.3", true, true},
		{model.ALS13, "3.6", true, true},
	} {
		c := opstest.Cluster()
		c.Generation, c.Version = tt.generation, tt.version
		for text, has := range map[string]bool{
			"import cluster /a.tgz --fix-app-paths": tt.imports,
			"import node /a.tgz --timeout 600":      tt.imports,
			"import cluster /a.tgz":                 true,
			"export cluster --only-users-orgs":      tt.onlyUsers,
			"export cluster --license":              true,
		} {
			req, err := grammar.Parse(text, ops.Operations)
			if err != nil {
				t.Fatal(err)
			}
			op, _ := ops.Operations.Find(req.Operation)
			_, err = op.Checks(req, c)
			var refused *model.Refusal
			if has != (err == nil) || !has && !errors.As(err, &refused) {
				t.Errorf("%s on %s: %v", text, tt.version, err)
			}
		}
	}
}
