package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// report collects problems and knows where each key was set.
type report struct {
	problems  []Mistake
	warnings  []Mistake          // The method doubt adds to doubts.
	places    map[string]string  // places has the Place of each key, by path.
	listed    map[[2]string]bool // The method unique remembers values in listed.
	inherited []string           // inherited has the paths of the keys that clusters got from `defaults`.
	entries   map[string]string  // entries has, for the path of each host, that of the entry which stands for it.
	meant     []string           // meant has the paths of the keys that seem to be misspelt.
	// slackKey is the first key that makes the config need Slack.
	slackKey string
}

// add records a problem with the key at path. If the key has no place, the
// problem gets the place of the key around it. A key that already has a
// problem, or is inside one that has, isn't reported as missing too.
// A problem with an inherited key is reported once, in `defaults`.
func (r *report) add(path, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if origin := r.origin(path); origin != path {
		text = "for " + clusterPath().FindString(path) + ": " + text
		path = origin
	} else if r.lacksShared(path) { // The cause is a mistake in `defaults`, which is reported there.
		return
	}

	if slices.ContainsFunc(r.problems, func(p Mistake) bool { return p.Path != "" && within(path, p.Path) }) {
		return
	}

	r.problems = append(r.problems, Mistake{Place: r.place(path), Path: path, Text: text})
}

// warn records what is probably a mistake, in a value that a release has accepted. It becomes a warning.
func (r *report) warn(path, format string, args ...any) {
	r.warnings = append(r.warnings, Mistake{Path: path, Text: fmt.Sprintf(format, args...)})
}

// explainProblems adds to each problem the doubt about its key, which is the likely cause.
func (r *report) explainProblems() {
	for _, d := range r.warnings {
		if i := slices.IndexFunc(r.problems, func(p Mistake) bool { return p.Path == d.Path }); i >= 0 {
			r.problems[i].Text += ". It " + d.Text
		}
	}
}

// within reports whether path equals other or is below it.
func within(path, other string) bool {
	rest, ok := strings.CutPrefix(path, other)
	return ok && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

// place returns the file and line, or the variable, that has set a key. For an unset key, it returns that of the key around it.
func (r *report) place(path string) string {
	for p := path; p != ""; {
		if place, ok := r.places[p]; ok {
			return place
		}
		p = p[:max(strings.LastIndexAny(p, ".["), 0)]
	}
	return r.places[""] // The empty path stands for the config file as a whole.
}

// err returns the problems as an error: in the order of the file, variables
// last.
func (r *report) err() error {
	if len(r.problems) == 0 {
		return nil
	}

	order := func(p Mistake) int {
		if n, err := strconv.Atoi(p.Place[strings.LastIndex(p.Place, ":")+1:]); err == nil {
			return n
		}
		return 1 << 30
	}

	slices.SortStableFunc(r.problems, func(a, b Mistake) int { return order(a) - order(b) })
	return &Error{Problems: r.problems}
}
