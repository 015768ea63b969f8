package jobs_test

import (
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs"
	"alsbot/jobs/builtin"
)

// A config that a release accepted goes on working when alsbot gets a command of the same name.
func TestANewCommandGivesWayToAProcedure(t *testing.T) {
	all, bad := jobs.Commands(&config.Config{Procedures: []config.Procedure{{Name: "freeze", Effect: "change"}}})
	if op, _ := all.Find("freeze"); len(bad) > 0 || op.Definition == "" {
		t.Errorf("%v, %+v", bad, op)
	}
}

func TestAnAliasGivesWayToAProcedure(t *testing.T) {
	all, bad := jobs.Commands(&config.Config{Procedures: []config.Procedure{
		{Name: "restore", Effect: "change"}, {Name: "backup db", Effect: "change"},
	}})
	for _, name := range []string{"restore", "backup db"} {
		if req, err := grammar.Parse(name, all); len(bad) > 0 || err != nil || req.Operation != name {
			t.Errorf("%s is %s: %v, %v", name, req.Operation, bad, err)
		}
	}
	if req, err := grammar.Parse("backup", all); err == nil {
		t.Errorf("half of a procedure's name is %s", req.Operation)
	}
	if _, err := grammar.Parse("backup", builtin.Operations); err != nil {
		t.Errorf("without the procedure: %v", err)
	}
}
