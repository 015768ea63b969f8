package grammar_test

import (
	"slices"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/text/span"
)

func TestADurationMayHaveSeveralWords(t *testing.T) {
	all := model.Catalogue{{Name: "patch", Flags: model.TestedFlags,
		Params: []model.Param{{Name: "PACKAGE", Kind: model.KindPackage, Optional: true, Many: true}}}}
	const refused = 0
	for typed, hours := range map[string]float64{
		"2d": 48, "2 days": 48, "2days": 48, "2d 12h": 60, `"2d 12h"`: 60, "1 Day 6 hours": 30, "1 week": 168, "1d12h": 36,
		"2": refused, "days": refused, "2 months": refused, `"12h 2d"`: 60, `" "`: refused, "-2 days": refused,
	} {
		r, err := grammar.Parse("patch --tested-for "+typed+" 7zip", all)
		got, _ := span.ParseDuration(r.Flag(model.FlagTestedFor))
		if (err != nil) != (hours == refused) || got.Hours() != hours || err == nil && !slices.Equal(r.Args, []string{"7zip"}) {
			t.Errorf("%s is %s with the arguments %q and the error %v", typed, got, r.Args, err)
		}
	}
}
