package main

import (
	"cmp"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
)

// A test writes these files because only this package knows the commands, and
// alsbot itself has no use for what writes the pages.
var manDir = flag.String("man", "", "keep manual pages and shell completions in this `directory`; make install does")

func TestEveryCommandHasAManualPage(t *testing.T) {
	dir := cmp.Or(*manDir, t.TempDir())
	root := new(cli).root()
	root.DisableAutoGenTag = true
	root.PersistentFlags().Lookup("config").DefValue = systemConfig // not what this machine has
	if err := errors.Join(
		doc.GenManTree(root, &doc.GenManHeader{Source: "alsbot", Manual: "alsbot"}, dir),
		root.GenBashCompletionFileV2(filepath.Join(dir, "alsbot.bash"), true),
		root.GenZshCompletionFile(filepath.Join(dir, "alsbot.zsh")),
		root.GenFishCompletionFile(filepath.Join(dir, "alsbot.fish"), true),
	); err != nil {
		t.Fatal(err)
	}
	var check func(*cobra.Command)
	check = func(cmd *cobra.Command) {
		name := strings.ReplaceAll(cmd.CommandPath(), " ", "-")
		page, err := os.ReadFile(filepath.Join(dir, name+".1"))
		if err != nil || !strings.Contains(string(page), ".SH SYNOPSIS") {
			t.Errorf("the page of %s: %v\n%s", name, err, page)
		}
		for _, sub := range cmd.Commands() {
			if sub.IsAvailableCommand() && !sub.IsAdditionalHelpTopicCommand() {
				check(sub)
			}
		}
	}
	check(root)
}
