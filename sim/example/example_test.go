package example

import "testing"

func TestOnlyVariablesMayDiffer(t *testing.T) {
	const block = "controller is running.\n…\ntook 12 s  ·  run cw10mc9e7w"
	for output, want := range map[string]bool{
		"controller is running.\ntook 1 min 2 s · run abcdefghjk":       true,
		"controller is running.\nWhy: test\ntook 1 s · run 0123456789":  true,
		"filesystem is running.\ntook 12 s · run cw10mc9e7w":            false,
		"controller is running. Or not.\ntook 12 s · run cw10mc9e7w":    false,
		"controller is running.\ntook 12 s · run cw10mc9e7w\n[Undo…]":   false,
		"Warning\ncontroller is running.\ntook 12 s · run cw10mc9e7w\n": false,
	} {
		if Shows(block, output) != want {
			t.Errorf("Shows(%q) is not %v", output, want)
		}
	}
}

func TestABrokenLineYieldsItsIDs(t *testing.T) {
	ids, isShown := Match("Loaded sc3kb8fmkc\ninto shop_ytrmxanwr2 at 03:00.", "Loaded 0123456789 into shop_abcdefghjk at Thu 14:05 CET.")
	if !isShown || ids["sc3kb8fmkc"] != "0123456789" || ids["ytrmxanwr2"] != "abcdefghjk" {
		t.Errorf("it matches: %v, with the IDs %v", isShown, ids)
	}
}
