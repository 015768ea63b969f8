// Package values_test has seeded properties of the values that people type, and of the commands that alsbot offers.
package values_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
)

// pick returns one of some choices, which have ¦ between them.
func pick(r *rand.Rand, choices string) string {
	all := strings.Split(choices, "¦")
	return all[r.IntN(len(all))]
}

func TestFlagsOfTimesAndSecondsTakeDurations(t *testing.T) {
	all := model.Catalogue{{Name: "go", Flags: []model.Flag{{Name: "at", Kind: model.KindTime}, {Name: "timeout", Kind: model.KindSeconds}}}}
	for typed, want := range map[string]string{
		"--at in 14D": "in 14D", "--at in 1.5 hrs": "in 1.5 hrs", "--at in 90 seconds": "in 90 seconds",
		"--timeout 600": "600", "--timeout 10m": "600", "--timeout 5ms": "", "--timeout 0": "",
	} {
		if r, err := grammar.Parse("go "+typed, all); r.Flag("at")+r.Flag("timeout") != want {
			t.Errorf("%s is %v with the error %v", typed, r.Flags, err)
		}
	}
}
