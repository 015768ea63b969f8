package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/spelling"
)

// Problem is one mistake in the configuration.
type Problem struct {
	Place string // Place is the file and line, or the variable. It may be empty.
	Path  string // Path is the key's path, such as clusters[0].core.
	Text  string // Text says what is wrong, and what to write instead.
}

func (p Problem) String() string {
	return strings.Join(slices.DeleteFunc([]string{p.Place, p.Path, p.Text}, func(s string) bool { return s == "" }), ": ")
}

// Error lists every mistake in the configuration.
type Error struct{ Problems []Problem }

// Error returns one line for each problem.
func (e *Error) Error() string {
	lines := make([]string, len(e.Problems))
	for i, p := range e.Problems {
		lines[i] = p.String()
	}
	return strings.Join(lines, "\n")
}

// report collects problems and knows where each key was set.
type report struct {
	problems  []Problem
	doubts    []Problem          // The method doubt adds to doubts.
	places    map[string]string  // places has the Place of each key, by path.
	listed    map[[2]string]bool // The method unique remembers values in listed.
	inherited []string           // inherited has the paths of the keys that clusters got from `defaults`.
}

// add records a problem with the key at path. If the key has no place, the
// problem gets the place of the key around it. A key that already has a
// problem, or is inside one that has, isn't reported as missing too.
// A problem with an inherited key is reported once, in `defaults`.
func (r *report) add(path, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if origin := r.origin(path); origin != path {
		path, text = origin, "for "+clusterPath().FindString(path)+": "+text
	} else if r.lacksShared(path) {
		return
	}
	if slices.ContainsFunc(r.problems, func(p Problem) bool { return p.Path != "" && within(path, p.Path) }) {
		return
	}
	r.problems = append(r.problems, Problem{Place: r.place(path), Path: path, Text: text})
}

// doubt records what is probably a mistake, in a value that a release has accepted. It becomes a warning.
func (r *report) doubt(path, format string, args ...any) {
	r.doubts = append(r.doubts, Problem{Path: path, Text: fmt.Sprintf(format, args...)})
}

// explainProblems adds to each problem the doubt about its key, which is the likely cause.
func (r *report) explainProblems() {
	for _, d := range r.doubts {
		if i := slices.IndexFunc(r.problems, func(p Problem) bool { return p.Path == d.Path }); i >= 0 {
			r.problems[i].Text += ". It " + d.Text
		}
	}
}

// within reports whether path equals other or is below it.
func within(path, other string) bool {
	rest, ok := strings.CutPrefix(path, other)
	return ok && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

func (r *report) place(path string) string {
	for p := path; p != ""; {
		if place, ok := r.places[p]; ok {
			return place
		}
		p = p[:max(strings.LastIndexAny(p, ".["), 0)]
	}
	return r.places[""]
}

// err returns the problems as an error: in the order of the file, variables
// last.
func (r *report) err() error {
	if len(r.problems) == 0 {
		return nil
	}
	order := func(p Problem) int {
		if n, err := strconv.Atoi(p.Place[strings.LastIndex(p.Place, ":")+1:]); err == nil {
			return n
		}
		return 1 << 30
	}
	slices.SortStableFunc(r.problems, func(a, b Problem) int { return order(a) - order(b) })
	return &Error{r.problems}
}

// longestCompared is the length of the longest word that suggest compares, which limits the time that it takes.
const longestCompared = 64

// suggest returns " (did you mean X?)" with the known word nearest to typed,
// or "".
func suggest(typed string, known []string) string {
	best, at := "", max(2, len(typed)/3)+1
	typed = strings.ToLower(typed)
	for _, k := range known {
		word := strings.ToLower(k)
		if len(typed) > longestCompared || len(word) > longestCompared {
			continue
		}
		if d := spelling.Distance(typed, word, spelling.SwapIsTwoEdits); d < at && d < len(k) {
			best, at = k, d
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf(" (did you mean %s?)", best)
}
