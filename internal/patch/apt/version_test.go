package apt

import (
	"cmp"
	"testing"
)

func TestVersionsAreOrderedAsByDpkg(t *testing.T) {
	ascending := []string{"", "1.0~~", "1.0~rc1", "1.0", "1.0-1~bpo1", "1.0-1", "1.0-1ubuntu2", "1.0-1ubuntu2.1", "1.0-1+b1", "1.0-2", "1.0a",
		"1.0+dfsg", "1.0.1", "1.2", "1.10", "99999999999999999999", "1:0.1", "10:0"}
	for i, a := range ascending {
		for j, b := range ascending {
			if got := CompareVersions(a, b); got != cmp.Compare(i, j) {
				t.Errorf("%s compared with %s gives %d", a, b, got)
			}
		}
	}
	if CompareVersions("0:1.01", "1.1-0") != 0 {
		t.Error("a missing part or a leading zero makes a difference")
	}
}
