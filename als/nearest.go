package als

import (
	"slices"
	"strings"

	"alsbot/internal/spelling"
)

// nearest returns at most three names that s is probably a misspelling of, the
// best first.
func nearest(s string, names []string) []string {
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
		far := spelling.Distance(s, strings.ToLower(n), spelling.SwapIsOneEdit)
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
	near := nearest(s, names)
	if len(near) == 0 {
		return ""
	}
	return "Did you mean " + strings.Join(near, " or ") + "?"
}

// meant returns the commands for which people type these words: other words for them, their own
// in another order, or a misspelling.
func (c Catalogue) meant(typed string) []string {
	words := strings.Fields(strings.ToLower(typed))
	var names, found []string
	for _, op := range c {
		names = append(names, op.Name)
		own := strings.Fields(op.Name)
		turned := len(words) > 1 && len(own) == 2 && own[0] == words[1] && own[1] == words[0]
		if turned || len(words) > 0 && slices.Contains(strings.Fields(op.Also), words[0]) {
			found = append(found, op.Name)
		}
	}
	if found == nil {
		found = nearest(typed, names)
	}
	return found
}

// suggestHelp offers help on the commands that are meant. The advice is empty if there are none.
func (c Catalogue) suggestHelp(typed string) Advice {
	var commands []Typed
	for _, name := range c.meant(typed) {
		commands = append(commands, Typed("help "+name))
	}
	if commands == nil {
		return Advice{}
	}
	return offer("Did you mean %s?", commands...)
}
