package prose

import (
	"slices"
	"strings"

	"github.com/hbollon/go-edlib"
)

// Nearest returns at most three names that s is probably a misspelling of, the best first. It ignores case, and allows about one
// typing mistake in three characters.
func Nearest(s string, names []string) []string {
	const maxTypedLength = 64
	s = strings.ToLower(s)
	if len(s) > maxTypedLength {
		return nil
	}

	type candidate struct {
		name     string
		distance int
	}
	var candidates []candidate
	for _, name := range names {
		distance := typingDistance(s, strings.ToLower(name))
		allowed := max(1, min(len(s), len(name))/3)
		if distance <= allowed {
			candidates = append(candidates, candidate{name, distance})
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return a.distance - b.distance })

	const maxSuggestions = 3
	var nearest []string
	for _, c := range candidates {
		if len(nearest) < maxSuggestions && !slices.Contains(nearest, c.name) {
			nearest = append(nearest, c.name)
		}
	}

	return nearest
}

// typingDistance returns how many typing mistakes turn name into typed. Typing only the beginning of the name counts as one mistake, if
// that beginning has at least three characters.
func typingDistance(typed, name string) int {
	distance := edlib.OSADamerauLevenshteinDistance(typed, name)
	if len(typed) >= 3 && strings.HasPrefix(name, typed) {
		return min(distance, 1)
	}
	return distance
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
