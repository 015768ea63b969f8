package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
)

// Suggestion is a possible continuation of a command.
type Suggestion struct {
	Text string // the suggested word, or the whole command with it
	Help string
}

// CompleteWord suggests the next word of a command, as a shell does. typed contains the complete words, and last is the beginning of
// the next word. values returns all known values of a kind, and CompleteWord keeps those that begin with last.
func CompleteWord(typed []string, last string, c model.Catalogue, values func(model.ValueKind, model.Named) []Suggestion) []Suggestion {
	comp := completion{last: last, values: values}
	if strings.HasPrefix(last, "@") {
		comp.addValues("@", model.KindName, model.NamesCluster)
		return comp.suggestions
	}

	words := commandWords(typed)
	if len(words) > 0 {
		if op, ok := findByAlias(c, words[0]); ok {
			words = append(strings.Fields(op.Name), words[1:]...)
		}
	}

	comp.addVerbs(c, words)
	op, ok := operationTyped(words, c)
	if !ok || typed[0] == "help" {
		return comp.suggestions
	}

	rest := words[len(strings.Fields(op.Name)):]
	if f, ok := flagAwaitingValue(op, rest); ok {
		comp.addFlagValues("", f)
		return comp.suggestions
	}

	// The last word is a flag with the beginning of its value, such as --node=we.
	if name, _, ok := strings.Cut(last, "="); ok {
		if f, err := findFlag(op, name); err == nil {
			comp.addFlagValues(name+"=", f)
		}
		return comp.suggestions
	}

	if strings.HasPrefix(last, "-") {
		comp.addFlags(op, rest)
		return comp.suggestions
	}

	// The next word is an argument. Suggest the parameter's fixed choices (OneOf), or else the known values of its kind.
	param, ok := nextParam(op, rest)
	if ok && param.OneOf == nil {
		comp.addValues("", param.Kind, param.Names)
	} else {
		for _, choice := range param.OneOf {
			comp.add(choice, param.Help)
		}
	}

	hasCluster := slices.ContainsFunc(typed, func(t string) bool { return strings.HasPrefix(t, "@") })
	// The operation's example shows whether it takes a cluster.
	if !hasCluster && strings.Contains(op.Example, "@") {
		comp.addValues("@", model.KindName, model.NamesCluster)
	}

	return comp.suggestions
}

// completion collects the suggestions for the word that is being typed.
type completion struct {
	last        string
	values      func(model.ValueKind, model.Named) []Suggestion
	suggestions []Suggestion
}

// add suggests a word if it begins with what was typed, and wasn't suggested before.
func (comp *completion) add(word, help string) {
	same := func(s Suggestion) bool { return s.Text == word }
	if strings.HasPrefix(word, comp.last) && !slices.ContainsFunc(comp.suggestions, same) {
		comp.suggestions = append(comp.suggestions, Suggestion{Text: word, Help: help})
	}
}

// addValues suggests the known values of a kind, each after a prefix such as "@" or "--node=".
func (comp *completion) addValues(prefix string, kind model.ValueKind, names model.Named) {
	for _, v := range comp.values(kind, names) {
		comp.add(prefix+v.Text, v.Help)
	}
}

// addFlagValues suggests the known values of a flag, each after a prefix, which is "" or the flag with its "=".
func (comp *completion) addFlagValues(prefix string, f model.Flag) {
	names := model.Named("")
	if f.Name == flagCluster {
		names = model.NamesCluster
	}
	comp.addValues(prefix, f.Kind, names)
}

// addVerbs suggests the next word of each operation whose name begins with the given words, such as "install" after "patch".
// For the first word of a command, it also suggests the aliases.
func (comp *completion) addVerbs(c model.Catalogue, words []string) {
	for _, op := range c {
		if len(words) == 0 && op.Alias != "" {
			comp.add(op.Alias, op.Summary)
		}

		name := strings.Fields(op.Name)
		if len(name) <= len(words) || !slices.Equal(name[:len(words)], words) {
			continue
		}

		help := op.Summary
		if len(name) > len(words)+1 { // More words follow, so the operation is only an example of its family.
			help = op.Name + ", …"
		}

		comp.add(name[len(words)], help)
	}
}

// addFlags suggests the flags of an operation, and --reason for a change. rest contains the words that were typed after the operation's
// name. A flag among them is suggested again only if it may be repeated.
func (comp *completion) addFlags(op model.Operation, rest []string) {
	flags := slices.Clone(op.Flags)
	if !onlyReads(op) {
		flags = append(flags, model.Flag{Name: model.FlagReason, Help: "why, for the approvers and the record"})
	}

	isTyped := map[string]bool{}
	for _, text := range rest {
		name, _, _ := strings.Cut(text, "=")
		isTyped[name] = true
	}

	for _, f := range flags {
		if f.Repeat || !isTyped["--"+f.Name] {
			comp.add("--"+f.Name, f.Help)
		}
	}
}

// flagAwaitingValue returns the flag that is the last word of rest, if that flag takes a value. The next word is then its value.
func flagAwaitingValue(op model.Operation, rest []string) (model.Flag, bool) {
	if len(rest) == 0 || !strings.HasPrefix(rest[len(rest)-1], "--") {
		return model.Flag{}, false
	}
	f, err := findFlag(op, rest[len(rest)-1])
	// A flag without a Kind is a switch, which takes no value.
	return f, err == nil && f.Kind != ""
}

// nextParam returns the parameter that the next argument belongs to. rest contains the words that were typed after the operation's name.
func nextParam(op model.Operation, rest []string) (model.Param, bool) {
	position := 0
	for i, word := range rest {
		_, isFlagValue := flagAwaitingValue(op, rest[:i])
		if !isFlagValue && !strings.HasPrefix(word, "-") {
			position++
		}
	}

	// A last parameter with Many takes all remaining arguments.
	if last := len(op.Params) - 1; last >= 0 && op.Params[last].Many {
		position = min(position, last)
	}
	if position >= len(op.Params) {
		return model.Param{}, false
	}
	return op.Params[position], true
}

// commandWords returns the typed words that name an operation and its flags. It leaves out each @cluster, and a `plan` or `help` in
// front of another command.
func commandWords(typed []string) []string {
	var words []string
	for _, text := range typed {
		if !strings.HasPrefix(text, "@") {
			words = append(words, text)
		}
	}

	for _, prefix := range []string{"plan", "help"} {
		if len(words) > 0 && words[0] == prefix {
			words = words[1:]
		}
	}

	return words
}

// operationTyped returns the operation whose name the words begin with. The longest name wins.
func operationTyped(words []string, c model.Catalogue) (model.Operation, bool) {
	for n := min(len(words), maxWordsInName); n > 0; n-- {
		name := strings.ToLower(strings.Join(words[:n], " "))
		op, ok := Meant(c, name)
		if !ok {
			continue
		}

		// On plain hosts, another name with as many words also counts, such as `patch install` for `os patch`.
		isOtherNameOnHosts := c.IsForHosts() && n == len(strings.Fields(op.Name))
		if op.Name == name || isOtherNameOnHosts {
			return op, true
		}
	}

	return model.Operation{}, false
}
