package main

import (
	"os"
	"testing"

	"alsbot/sim/node"
	"alsbot/store"
)

func TestMain(m *testing.M) {
	node.Main()
	store.CheckMain()
	if len(os.Args) == 3 && os.Args[1] == "bot" { // the demo starts its own program again
		main()
		return
	}
	os.Exit(m.Run())
}
