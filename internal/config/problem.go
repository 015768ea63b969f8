package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// report collects the mistakes in a config, and knows where each key was set. A key is identified by its path, such as clusters[0].core.
// The checks take that path as their parameter `key`.
type report struct {
	problems   []Mistake          // The method add records the mistakes here.
	warnings   []Mistake          // The method warn records probable mistakes here.
	places     map[string]string  // places contains the Mistake.Place of each key, by path.
	listed     map[[2]string]bool // The method unique remembers each pair of a list and a value here.
	inherited  []string           // inherited contains the paths of the keys that clusters got from `defaults`.
	entries    map[string]string  // entries maps the path of each host to the path of the entry that it was expanded from.
	misspelled []string           // misspelled contains the correct path of each key that seems to be misspelled.
	// slackKey is the first key that makes the config need Slack.
	slackKey string
}

// add records a mistake in the key at path, with the file and line or the variable that set the key. It records nothing if the key, or
// a section around the key, already has a mistake. A mistake in a key that a cluster inherited is reported once, in `defaults`.
func (r *report) add(path, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if origin := r.origin(path); origin != path {
		text = "for " + clusterPath().FindString(path) + ": " + text
		path = origin
	} else if r.isMissingThroughDefaults(path) { // The cause is a mistake in `defaults`, which is reported there.
		return
	}

	coversPath := func(m Mistake) bool { return m.Path != "" && within(path, m.Path) }
	if slices.ContainsFunc(r.problems, coversPath) {
		return
	}

	r.problems = append(r.problems, Mistake{Place: r.place(path), Path: path, Text: text})
}

// warn records a probable mistake in the key at path, for a value that a release has accepted. It doesn't stop the config from loading.
func (r *report) warn(path, format string, args ...any) {
	r.warnings = append(r.warnings, Mistake{Path: path, Text: fmt.Sprintf(format, args...)})
}

// explainProblems appends each warning to the mistake at the same key, if there is one, because the warning is the likely cause.
func (r *report) explainProblems() {
	for _, warning := range r.warnings {
		i := slices.IndexFunc(r.problems, func(m Mistake) bool { return m.Path == warning.Path })
		if i >= 0 {
			r.problems[i].Text += ". It " + warning.Text
		}
	}
}

// within reports whether the key at path is the key at outer, or is inside it.
func within(path, outer string) bool {
	rest, ok := strings.CutPrefix(path, outer)
	if !ok {
		return false
	}
	return rest == "" || rest[0] == '.' || rest[0] == '['
}

// place returns the file and line, or the variable, that set the key at path. For an unset key, it returns the place of the nearest
// section around the key.
func (r *report) place(path string) string {
	for path != "" {
		if place, ok := r.places[path]; ok {
			return place
		}
		endOfParent := max(strings.LastIndexAny(path, ".["), 0)
		path = path[:endOfParent]
	}
	return r.places[""] // The empty path stands for the config file as a whole.
}

// err sorts the mistakes by line, with those of variables last, and returns them as an *Error. It returns nil if there are none.
func (r *report) err() error {
	if len(r.problems) == 0 {
		return nil
	}

	slices.SortStableFunc(r.problems, func(a, b Mistake) int { return a.line() - b.line() })
	return &Error{Problems: r.problems}
}

// line returns the line number at the end of the mistake's place. For a place without one, it returns a number larger than any line.
func (m Mistake) line() int {
	const afterAllLines = 1 << 30

	afterColon := m.Place[strings.LastIndex(m.Place, ":")+1:]
	number, err := strconv.Atoi(afterColon)
	if err != nil {
		return afterAllLines
	}
	return number
}
