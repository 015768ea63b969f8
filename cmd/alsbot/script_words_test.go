package main

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"alsbot/sim/workspace"
)

// cmdWordsBefore counts all that stands before a button, whether it is folded or not.
func cmdWordsBefore(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: words-before BUTTON MOST")
	}
	most, err := strconv.Atoi(args[1])
	ts.Check(err)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	m, err := stageOf(ts).scene.Workspace.WaitMessage(ctx, channel(ts), func(m workspace.Message) bool {
		return slices.Contains(m.Buttons(), args[0])
	})
	ts.Check(err)
	before, _, _ := strings.Cut(m.Text(), "["+args[0]+"]")
	n := len(strings.Fields(before))
	ts.Logf("%d words:\n%s", n, before)
	if n > most {
		ts.Fatalf("%d words stand before [%s]; at most %d may", n, args[0], most)
	}
}
