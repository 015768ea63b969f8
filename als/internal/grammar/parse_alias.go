package grammar

import (
	"slices"
	"strings"

	"alsbot/als/internal/kernel"
)

// aliased returns the operation that has a word as its alias.
func aliased(c kernel.Catalogue, word string) (kernel.Operation, bool) {
	i := slices.IndexFunc(c, func(op kernel.Operation) bool { return op.Alias != "" && strings.EqualFold(op.Alias, word) })
	if i < 0 {
		return kernel.Operation{}, false
	}
	return c[i], true
}

// byAlias returns the operation whose alias the words begin with, unless the other words show that another command is
// meant: `backup verify` starts no export, and `restore node` takes no host named node for an old core.
func byAlias(c kernel.Catalogue, words []word) (kernel.Operation, bool) {
	if len(words) == 0 || slices.ContainsFunc(words, func(w word) bool {
		return !w.quoted && strings.HasPrefix(w.text, "--"+kernel.FlagNode)
	}) {
		return kernel.Operation{}, false
	}
	op, ok := aliased(c, words[0].text)
	if !ok || len(words) == 1 {
		return op, ok
	}
	next := words[1].text
	namesBackup := len(op.Params) > 0 && op.Params[0].Names == kernel.NamesBackup && (next == kernel.Latest ||
		kernel.IDPattern.MatchString(next))
	return op, namesBackup || strings.HasPrefix(next, "-") || strings.HasPrefix(next, "/")
}
