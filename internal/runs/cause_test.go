package runs_test

import (
	"encoding/json"
	"testing"

	"alsbot/internal/runs"
)

func TestOnlyTheCauseSaysWhetherACommandWasMistyped(t *testing.T) {
	t.Parallel()
	for fields, want := range map[string]bool{
		`"cause":{"code":"wording"},"next":{"commands":["retry r"]}`: true,
		`"cause":{"code":"no_answer"},"next":{"commands":["help"]}`:  false,
		// These records are of releases that stored no cause.
		`"next":{"commands":["help"]}`:    true,
		`"next":{"commands":["retry r"]}`: false,
	} {
		var r runs.Run
		if err := json.Unmarshal([]byte(`{"id":"r","state":"failed","trouble":"no",`+fields+`}`), &r); err != nil || r.Mistyped() != want {
			t.Errorf("%s: mistyped is %t (%v)", fields, r.Mistyped(), err)
		}
	}
}
