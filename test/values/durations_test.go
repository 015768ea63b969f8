// Package values_test has seeded properties of the values that people type, and of the commands that alsbot offers.
package values_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"alsbot/als/when"
	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/internal/text/span"
)

// pick returns one of some choices, which have ¦ between them.
func pick(r *rand.Rand, choices string) string {
	all := strings.Split(choices, "¦")
	return all[r.IntN(len(all))]
}

func randomDuration(r *rand.Rand) string {
	text := pick(r, "¦¦¦¦¦¦¦¦in ¦in¦ago ¦-¦+¦ ")
	for range 1 + r.IntN(4) {
		text += pick(r, "0¦1¦2¦6¦30¦007¦90¦9999¦65535¦99999¦2562047¦1.5¦.25¦3.¦0.333333333333") + pick(r, "¦¦¦¦ ") +
			pick(r, pick(r, "y¦m¦d¦h¦s¦w")+"¦m¦d¦h¦"+pick(r, "¦ms¦us¦µs¦μs¦ns¦D¦M¦H¦W¦sec¦seconds¦min¦mins¦Minutes¦hr¦hrs¦hour¦days¦week¦x")) +
			pick(r, "¦¦¦¦¦¦¦¦ ¦  ¦, ¦0")
	}
	return text + pick(r, "¦¦¦¦¦¦¦¦ ago¦ in")
}

func TestEveryReleasedDurationKeepsItsMeaning(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 4))
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	accepted := map[string]int{"key": 0, "flag": 0, "span": 0, "distance": 0}
	for range 25000 {
		text := randomDuration(r)
		compare := func(rule string, was, is any, err error) {
			accepted[rule]++
			if err != nil || was != is {
				t.Fatalf("the %s %q was %v, and is %v with the error %v", rule, text, was, is, err)
			}
		}
		duration, err := span.ParseDuration(text)
		if duration < 0 {
			t.Fatalf("%q is negative", text)
		}
		if was, refused := releasedKey(text); refused == nil {
			compare("key", was, duration, err)
		}
		if was, refused := releasedFlag(text); refused == nil {
			compare("flag", was, duration, err)
		}
		if was, refused := releasedSpan(text); refused == nil {
			is, err := span.Parse(text)
			compare("span", was, is, err)
		}
		if was := releasedDistance(text); was > 0 {
			is, err := when.Since(text, now)
			compare("distance", was, now.Sub(is), err)
		}
	}
	t.Log(accepted)
	for rule, count := range accepted {
		if count < 400 {
			t.Errorf("only %d texts were a %s", count, rule)
		}
	}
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
