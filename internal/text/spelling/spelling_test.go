package spelling

import "testing"

func TestDistance(t *testing.T) {
	for _, c := range []struct {
		a, b                 string
		swapIsOne, swapIsTwo int
	}{
		{"", "", 0, 0},
		{"", "stop", 4, 4},
		{"status", "status", 0, 0},
		{"staus", "status", 1, 1},
		{"stotus", "status", 1, 1},
		{"stauts", "status", 1, 2},
		{"kitten", "sitting", 3, 3},
	} {
		for swap, want := range map[SwapCost]int{SwapIsOneEdit: c.swapIsOne, SwapIsTwoEdits: c.swapIsTwo} {
			if there, back := Distance(c.a, c.b, swap), Distance(c.b, c.a, swap); there != want || back != want {
				t.Errorf("%q and %q, a swap costs %d: %d and %d, want %d", c.a, c.b, swap, there, back, want)
			}
		}
	}
}
