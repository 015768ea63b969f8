package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
)

// findByAlias returns the operation whose alias is word, ignoring case.
func findByAlias(c model.Catalogue, word string) (model.Operation, bool) {
	i := slices.IndexFunc(c, func(op model.Operation) bool { return op.Alias != "" && strings.EqualFold(op.Alias, word) })
	if i < 0 {
		return model.Operation{}, false
	}
	return c[i], true
}

// matchAlias returns the operation whose alias is the first word, such as `export cluster` for `backup`. It returns false if the other
// words show that another command is meant. For example, `backup verify` must not start an export, and `restore node` must not take
// "node" for the name of an old core.
func matchAlias(c model.Catalogue, words []word) (model.Operation, bool) {
	if len(words) == 0 {
		return model.Operation{}, false
	}

	op, ok := findByAlias(c, words[0].text)
	isNodeFlag := func(w word) bool { return !w.quoted && strings.HasPrefix(w.text, "--"+model.FlagNode) }
	// With --node, a person can't mean an operation that has no such flag.
	if !takesFlag(op, model.FlagNode) && slices.ContainsFunc(words, isNodeFlag) {
		return model.Operation{}, false
	}
	if !ok || len(words) == 1 {
		return op, ok
	}

	// The alias applies only if the next word is a backup, a flag or a path. On plain hosts, whose restore has NeedsSources set, any word
	// counts as a backup, because no other restore can be meant there.
	next := words[1].text
	takesBackup := len(op.Params) > 0 && op.Params[0].Names == model.NamesBackup
	isBackup := takesBackup && (op.NeedsSources || isLatestOrID(next))
	isFlagOrPath := strings.HasPrefix(next, "-") || strings.HasPrefix(next, "/")
	return op, isBackup || isFlagOrPath || op.ListsFiles // Any word may be a part of a file's name.
}

// takesFlag reports whether an operation declares a flag. The name has no dashes.
func takesFlag(op model.Operation, name string) bool {
	return slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == name })
}

// isLatestOrID reports whether a word is "latest", or has the form of the ID of a run or a backup.
func isLatestOrID(text string) bool {
	return text == model.Latest || model.IDPattern.MatchString(text)
}
