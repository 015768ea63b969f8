package sweep

import (
	"slices"
	"testing"
)

func TestTheSeedDecidesTheSample(t *testing.T) {
	cases := []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}
	sampleWith := func(seed string) []int {
		t.Setenv(variable, seed)
		return Sample(t, Size{Quick: 4, Full: 4}, cases)
	}
	usual := sampleWith("")
	if len(usual) != 4 || !slices.IsSorted(usual) {
		t.Errorf("the sample is %v", usual)
	}
	if again := sampleWith(""); !slices.Equal(again, usual) {
		t.Errorf("the same seed picked %v, and then %v", usual, again)
	}
	if other := sampleWith("7"); slices.Equal(other, usual) {
		t.Errorf("another seed picked %v too", other)
	}
	if all := sampleWith("all"); !slices.Equal(all, cases) {
		t.Errorf("a whole sweep has only %v", all)
	}
}
