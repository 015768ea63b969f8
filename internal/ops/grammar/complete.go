package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
)

// Suggestion is one way to continue a command.
type Suggestion struct {
	Text string // the suggested word, or the whole command with it
	Help string
}

// CompleteWord suggests the next word of a command, as a shell does. typed has the complete words, and last is the beginning of
// the next one. values returns the known values of a kind, which CompleteWord filters.
func CompleteWord(typed []string, last string, c model.Catalogue, values func(model.ValueKind, model.Named) []Suggestion) []Suggestion {
	w := completion{last: last, values: values}
	if strings.HasPrefix(last, "@") {
		w.addValues("@", model.KindName, model.NamesCluster)
		return w.suggestions
	}

	words := commandWords(typed)
	if len(words) > 0 {
		if op, ok := aliased(c, words[0]); ok {
			words = append(strings.Fields(op.Name), words[1:]...)
		}
	}

	w.addVerbs(c, words)
	op, ok := operationTyped(words, c)
	if !ok || typed[0] == "help" {
		return w.suggestions
	}

	rest := words[len(strings.Fields(op.Name)):]
	if f, ok := valueMissing(op, rest); ok {
		w.addFlagValues("", f)
		return w.suggestions
	}

	if name, _, ok := strings.Cut(last, "="); ok {
		if f, err := findFlag(op, name); err == nil {
			w.addFlagValues(name+"=", f)
		}
		return w.suggestions
	}

	if strings.HasPrefix(last, "-") {
		w.addFlags(op, rest)
		return w.suggestions
	}

	if p, ok := nextParam(op, rest); ok && p.OneOf == nil {
		w.addValues("", p.Kind, p.Names)
	} else {
		for _, v := range p.OneOf {
			w.add(v, p.Help)
		}
	}

	hasCluster := slices.ContainsFunc(typed, func(t string) bool { return strings.HasPrefix(t, "@") })
	// The operation's example shows whether it takes a cluster.
	if !hasCluster && strings.Contains(op.Example, "@") {
		w.addValues("@", model.KindName, model.NamesCluster)
	}

	return w.suggestions
}

// completion collects the suggestions for the word that is being typed.
type completion struct {
	last        string
	values      func(model.ValueKind, model.Named) []Suggestion
	suggestions []Suggestion
}

func (w *completion) add(word, help string) {
	same := func(s Suggestion) bool { return s.Text == word }
	if strings.HasPrefix(word, w.last) && !slices.ContainsFunc(w.suggestions, same) {
		w.suggestions = append(w.suggestions, Suggestion{Text: word, Help: help})
	}
}

func (w *completion) addValues(before string, kind model.ValueKind, names model.Named) {
	for _, v := range w.values(kind, names) {
		w.add(before+v.Text, v.Help)
	}
}

func (w *completion) addFlagValues(before string, f model.Flag) {
	names := model.Named("")
	if f.Name == flagCluster {
		names = model.NamesCluster
	}
	w.addValues(before, f.Kind, names)
}

// addVerbs adds the next word of each operation whose name begins with the
// words before it.
func (w *completion) addVerbs(c model.Catalogue, words []string) {
	for _, op := range c {
		if len(words) == 0 && op.Alias != "" {
			w.add(op.Alias, op.Summary)
		}

		name := strings.Fields(op.Name)
		if len(name) <= len(words) || !slices.Equal(name[:len(words)], words) {
			continue
		}

		help := op.Summary
		if len(name) > len(words)+1 { // the first of a family
			help = op.Name + ", …"
		}

		w.add(name[len(words)], help)
	}
}

func (w *completion) addFlags(op model.Operation, rest []string) {
	flags := slices.Clone(op.Flags)
	if op.Effect(model.Request{Operation: op.Name}) != model.Read {
		flags = append(flags, model.Flag{Name: model.FlagReason, Help: "why, for the approvers and the record"})
	}
	for _, f := range flags {
		if f.Repeat || !slices.ContainsFunc(rest, func(r string) bool { name, _, _ := strings.Cut(r, "="); return name == "--"+f.Name }) {
			w.add("--"+f.Name, f.Help)
		}
	}
}

// valueMissing returns the flag that the next word is the value of.
func valueMissing(op model.Operation, rest []string) (model.Flag, bool) {
	if len(rest) == 0 || !strings.HasPrefix(rest[len(rest)-1], "--") {
		return model.Flag{}, false
	}
	f, err := findFlag(op, rest[len(rest)-1])
	return f, err == nil && f.Kind != ""
}

// nextParam returns the parameter that the next word is an argument of.
func nextParam(op model.Operation, rest []string) (model.Param, bool) {
	n := 0
	for i, word := range rest {
		if _, value := valueMissing(op, rest[:i]); !value && !strings.HasPrefix(word, "-") {
			n++
		}
	}

	if last := len(op.Params) - 1; last >= 0 && op.Params[last].Many {
		n = min(n, last)
	}
	if n >= len(op.Params) {
		return model.Param{}, false
	}
	return op.Params[n], true
}

// commandWords returns the complete words that name an operation and its flags:
// no cluster, and neither plan nor help in front of another command.
func commandWords(typed []string) []string {
	words := slices.DeleteFunc(slices.Clone(typed), func(w string) bool { return strings.HasPrefix(w, "@") })
	for _, before := range []string{"plan", "help"} {
		if len(words) > 0 && words[0] == before {
			words = words[1:]
		}
	}
	return words
}

// operationTyped returns the operation whose name the words begin with.
func operationTyped(words []string, c model.Catalogue) (model.Operation, bool) {
	for n := min(len(words), 4); n > 0; n-- {
		name := strings.ToLower(strings.Join(words[:n], " "))
		// On plain hosts, another name of the same length also counts, such as `patch install` for `os patch`.
		if op, ok := Meant(c, name); ok && (op.Name == name || c.IsForHosts() && n == len(strings.Fields(op.Name))) {
			return op, true
		}
	}
	return model.Operation{}, false
}
