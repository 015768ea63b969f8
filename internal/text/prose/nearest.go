package prose

import (
	"slices"
	"strings"

	"github.com/hbollon/go-edlib"
)

// Nearest returns at most three names that s is probably a misspelling of, the
// best first.
func Nearest(s string, names []string) []string {
	type near struct {
		name string
		far  int
	}
	s = strings.ToLower(s)
	if len(s) > 64 {
		return nil
	}

	var found []near
	for _, n := range names {
		far := edlib.OSADamerauLevenshteinDistance(s, strings.ToLower(n))
		if len(s) >= 3 && strings.HasPrefix(strings.ToLower(n), s) {
			far = min(far, 1)
		}
		if far <= max(1, min(len(s), len(n))/3) {
			found = append(found, near{n, far})
		}
	}

	slices.SortStableFunc(found, func(a, b near) int { return a.far - b.far })
	var out []string
	for _, f := range found {
		if len(out) < 3 && !slices.Contains(out, f.name) {
			out = append(out, f.name)
		}
	}

	return out
}

// DidYouMean returns a sentence with the names that s may have meant, or "" if
// none is near.
func DidYouMean(s string, names []string) string {
	near := Nearest(s, names)
	if len(near) == 0 {
		return ""
	}
	return "Did you mean " + strings.Join(near, " or ") + "?"
}
