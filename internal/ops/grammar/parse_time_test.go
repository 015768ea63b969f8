package grammar_test

import (
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

func TestATimeNeedsNoQuotationMarks(t *testing.T) {
	var catalogue model.Catalogue
	for _, op := range ops.Operations {
		catalogue = append(catalogue, op.WithCommonFlags())
	}
	for text, want := range map[string]string{
		"restart --at next tuesday 3am dea":     `restart dea --at "next tuesday 3am"`,
		"restart --at Sat 2026-12-26 02:00 -03": `restart --at "Sat 2026-12-26 02:00 -03"`,
		"restart --at Sat 26 Dec 02:00 CET":     `restart --at "Sat 26 Dec 02:00 CET"`,
		"maintenance on at 3am":                 "maintenance on --at 3am",
		// These words only look like parts of a time.
		"restart --at 02:00 mon": "restart mon --at 02:00",
		"restart --at 02:00 mar": "restart mar --at 02:00",
		"restart at dea":         "restart at dea",
	} {
		req, err := grammar.Parse(text, catalogue)
		if got := req.Command(); err != nil || got != want {
			t.Errorf("%s is read as %s: %v", text, got, err)
		}
	}
}
