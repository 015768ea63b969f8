package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
)

// HelpCommand is the operation `help`. The parser also turns --help and an empty command into it.
var HelpCommand = model.Operation{
	Name: "help", Family: model.FamilyBuiltin, Builtin: true, Effect: model.FixedEffect(model.Read),
	Summary: "list all commands, or explain one command",
	Listing: model.Listing{Topic: model.TopicHelp, Rank: 10, Text: "explain a command"},
	Example: "help patch install",
	Params: []model.Param{{Name: "COMMAND", Kind: model.KindWords, Optional: true, Many: true,
		Help: "a command, or a first word such as `patch` to list the commands that begin with it"}},
}

// PlanCommand is the operation `plan`. The parser returns the command that follows it, with Request.Dry set.
var PlanCommand = model.Operation{
	Name: "plan", Family: model.FamilyBuiltin, Builtin: true, Effect: model.FixedEffect(model.Read),
	Summary: "show what a command would do, without changing anything",
	Listing: model.Listing{Topic: model.TopicRuns, Rank: 50, Text: "what a command would do"},
	Detail:  "The checks only read from the cluster. alsbot posts no approval request.",
	Example: "plan patch install @prod",
	Params:  []model.Param{{Name: "COMMAND", Kind: model.KindWords, Many: true, Help: "a whole command, with its arguments and flags"}},
}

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
