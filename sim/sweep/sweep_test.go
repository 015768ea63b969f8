package sweep

import (
	"slices"
	"testing"
)

func TestTheNameOfATestDecidesItsSample(t *testing.T) {
	cases := []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}
	usual := pick("TestA", 4, cases)
	if len(usual) != 4 || !slices.IsSorted(usual) {
		t.Errorf("the sample is %v", usual)
	}
	larger := pick("TestA", 5, cases)
	if slices.ContainsFunc(usual, func(c int) bool { return !slices.Contains(larger, c) }) {
		t.Errorf("the larger sample %v lacks a case of %v", larger, usual)
	}
	if other := pick("TestB", 4, cases); slices.Equal(other, usual) {
		t.Errorf("another test got %v too", other)
	}
	if all := pick("TestA", 20, cases); !slices.Equal(all, cases) {
		t.Errorf("a sample with room for all cases has only %v", all)
	}
}
