package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
)

// aliased returns the operation that has a word as its alias.
func aliased(c model.Catalogue, word string) (model.Operation, bool) {
	i := slices.IndexFunc(c, func(op model.Operation) bool { return op.Alias != "" && strings.EqualFold(op.Alias, word) })
	if i < 0 {
		return model.Operation{}, false
	}
	return c[i], true
}

// byAlias returns the operation whose alias the words begin with, unless the other words show that another command is
// meant: `backup verify` starts no export, and `restore node` takes no host named node for an old core.
func byAlias(c model.Catalogue, words []word) (model.Operation, bool) {
	isNodeFlag := func(w word) bool { return !w.quoted && strings.HasPrefix(w.text, "--"+model.FlagNode) }
	if len(words) == 0 {
		return model.Operation{}, false
	}

	op, ok := aliased(c, words[0].text)
	takesNode := slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == model.FlagNode })
	if !takesNode && slices.ContainsFunc(words, isNodeFlag) {
		return model.Operation{}, false
	}
	if !ok || len(words) == 1 {
		return op, ok
	}

	next := words[1].text
	// The alias holds only if the next word is a backup, a flag or a path. On plain hosts, no other restore can be meant.
	takesBackup := len(op.Params) > 0 && op.Params[0].Names == model.NamesBackup
	namesBackup := takesBackup && (op.NeedsSources || next == model.Latest || model.IDPattern.MatchString(next))
	return op, namesBackup || strings.HasPrefix(next, "-") || strings.HasPrefix(next, "/")
}
