package config

import (
	"fmt"
	"strings"

	"github.com/hbollon/go-edlib"
)

// This file formats the mistakes of a config for people.

// Mistake is one mistake in the configuration.
type Mistake struct {
	Place string // Place is the file and line, or the variable. It may be empty.
	Path  string // Path is the key's path, such as clusters[0].core.
	Text  string // Text says what is wrong, and what to write instead.
}

// String returns the place, the path and the text, separated by colons. It omits empty parts.
func (m Mistake) String() string {
	var parts []string
	for _, part := range []string{m.Place, m.Path, m.Text} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ": ")
}

// Error lists every mistake in the configuration.
type Error struct{ Problems []Mistake }

// Error returns one line for each problem.
func (e *Error) Error() string {
	lines := make([]string, len(e.Problems))
	for i, mistake := range e.Problems {
		lines[i] = mistake.String()
	}
	return strings.Join(lines, "\n")
}

// longestCompared is the length of the longest word that suggest compares, which limits the time that it takes.
const longestCompared = 64

// suggest returns " (did you mean X?)" with the known word nearest to typed,
// or "".
func suggest(typed string, known []string) string {
	if best := nearest(typed, known); best != "" {
		return fmt.Sprintf(" (did you mean %s?)", best)
	}
	return ""
}

// nearest returns the known word of which typed may be a misspelling, or "".
func nearest(typed string, known []string) string {
	best := ""
	maxTypos := max(2, len(typed)/3) // Longer words may have more typos.
	bestDistance := maxTypos + 1
	typed = strings.ToLower(typed)

	for _, candidate := range known {
		word := strings.ToLower(candidate)
		if len(typed) > longestCompared || len(word) > longestCompared {
			continue
		}

		// A short candidate doesn't count if all its letters would have to change.
		distance := edlib.LevenshteinDistance(typed, word)
		if distance < bestDistance && distance < len(candidate) {
			best, bestDistance = candidate, distance
		}
	}

	return best
}
