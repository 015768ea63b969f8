package phrase_test

import (
	"fmt"
	"testing"

	"alsbot/bot/phrase"
)

// No part gets more room than it needs, and the rest goes to the parts that need more.
func TestShares(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		needs []int
		room  int
		want  string
	}{
		{nil, 10, "[]"},
		{[]int{3, 4}, 10, "[3 4]"},
		{[]int{0, 100, 100}, 10, "[0 5 5]"},
		{[]int{100, 2, 100}, 12, "[5 2 5]"},
		{[]int{8, 8}, 0, "[0 0]"},
		{[]int{8, 8}, -5, "[0 0]"},
	} {
		if got := fmt.Sprint(phrase.DivideSpace(c.needs, c.room)); got != c.want {
			t.Errorf("%v in %d: %s, not %s", c.needs, c.room, got, c.want)
		}
	}
}

func TestCounted(t *testing.T) {
	t.Parallel()
	items := []string{"one", "two", "three", "four"}
	for _, c := range []struct {
		noun string
		max  int
		want string
	}{
		{"patches", 30, "one, two, three, four"},
		{"patches", 21, "one, two, three, four"},
		{"patches", 20, "4 patches"},
		{"patches", 5, "4 pa…"},
		{"in this order", 20, "4, of which one, …"},
	} {
		if got := phrase.AbbreviateList(items, c.noun, c.max); got != c.want {
			t.Errorf("in %d: %q, not %q", c.max, got, c.want)
		}
	}
	if got := phrase.AbbreviateList([]string{"a single long value"}, "things", 10); got != "a single …" {
		t.Errorf("one value: %q", got)
	}
}
