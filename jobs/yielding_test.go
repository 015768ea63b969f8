package jobs_test

import (
	"testing"

	"alsbot/config"
	"alsbot/jobs"
)

// A config that a release accepted goes on working when alsbot gets a command of the same name.
func TestANewCommandGivesWayToAProcedure(t *testing.T) {
	all, bad := jobs.Commands(&config.Config{Procedures: []config.Procedure{{Name: "freeze", Effect: "change"}}})
	if op, _ := all.Find("freeze"); len(bad) > 0 || op.Definition == "" {
		t.Errorf("%v, %+v", bad, op)
	}
}
