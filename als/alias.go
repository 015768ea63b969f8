package als

import (
	"slices"
	"strings"
)

func (op Operation) withAlias(alias string) Operation {
	op.Alias = alias
	return op
}

// aliased returns the operation that has a word as its alias.
func (c Catalogue) aliased(word string) (Operation, bool) {
	i := slices.IndexFunc(c, func(op Operation) bool { return op.Alias != "" && strings.EqualFold(op.Alias, word) })
	if i < 0 {
		return Operation{}, false
	}
	return c[i], true
}

// byAlias returns the operation whose alias the words begin with, unless the other words show that another command is
// meant: `backup verify` starts no export, and `restore node` takes no host named node for an old core.
func (c Catalogue) byAlias(words []word) (Operation, bool) {
	if len(words) == 0 || slices.ContainsFunc(words, func(w word) bool { return !w.quoted && strings.HasPrefix(w.text, "--"+flagNode) }) {
		return Operation{}, false
	}
	op, ok := c.aliased(words[0].text)
	if !ok || len(words) == 1 {
		return op, ok
	}
	next := words[1].text
	namesBackup := len(op.Params) > 0 && op.Params[0].Names == NamesBackup && (next == latest || idPattern.MatchString(next))
	return op, namesBackup || strings.HasPrefix(next, "-") || strings.HasPrefix(next, "/")
}
