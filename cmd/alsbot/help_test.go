package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"alsbot/jobs/builtin"
)

func TestEveryHelpHasAnExample(t *testing.T) {
	var look func(*cobra.Command)
	look = func(cmd *cobra.Command) {
		if !strings.Contains(cmd.Example, "  alsbot ") {
			t.Errorf("`%s --help` has no example", cmd.CommandPath())
		}
		for _, sub := range cmd.Commands() {
			if cmd.Name() != "completion" { // cobra's own, with examples in their text
				look(sub)
			}
		}
	}
	look(new(cli).root())
}

// A flag of do itself never reaches the command behind it.
func TestDoHidesNoFlagOfACommand(t *testing.T) {
	do, _, err := new(cli).root().Find([]string{"do"})
	if err != nil {
		t.Fatal(err)
	}
	do.InitDefaultHelpFlag()
	for _, op := range builtin.Operations {
		for _, f := range op.Flags {
			if do.Flags().Lookup(f.Name) != nil {
				t.Errorf("`%s` has a flag --%s, and so has do", op.Name, f.Name)
			}
		}
	}
}
