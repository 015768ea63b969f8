package main

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
)

// FuzzShortForm checks that the short form only inserts its subcommand, and that alsbot takes only its own flags out of a command.
// It runs no command.
func FuzzShortForm(f *testing.F) {
	for _, line := range []string{"os|status|@prod", "--config|a.yaml|-y|os patch", "backup|--node|web1|--json", "__complete|backup|c",
		"help|restore", "stauts", "runs|--wait=false|--|--yes"} {
		f.Add(line)
	}

	root := new(cli).root()
	f.Fuzz(func(t *testing.T, line string) {
		args := strings.Split(line, "|")

		rewritten := withShortForm(root, slices.Clone(args), func(string) model.Catalogue { return ops.Operations })
		if i := slices.Index(rewritten, shortForm); i >= 0 && len(rewritten) > len(args) {
			rewritten = slices.Delete(rewritten, i, i+1)
		}
		if !slices.Equal(rewritten, args) {
			t.Errorf("%q became %q", args, rewritten)
		}

		words, err := parseOwnFlags(new(cli).short(shortForm, "", ""), args)
		if err != nil {
			return
		}
		for _, arg := range args {
			if !strings.HasPrefix(arg, "-") && !slices.Contains(words, arg) {
				t.Errorf("%q is missing in %q", arg, words)
			}
		}
	})
}
