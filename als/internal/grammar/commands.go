package grammar

import (
	"alsbot/als/internal/kernel"
)

var HelpCommand = kernel.Operation{
	Name: "help", Family: kernel.FamilyBuiltin, Builtin: true, Effect: kernel.FixedEffect(kernel.Read),
	Summary: "show all commands, or one in detail",
	Listing: kernel.Listing{Topic: kernel.TopicHelp, Rank: 10, Text: "explain a command"},
	Example: "help patch install",
	Params: []kernel.Param{{Name: "COMMAND", Kind: kernel.KindWords, Optional: true, Many: true,
		Help: "a command, or the first word of several"}},
}

var PlanCommand = kernel.Operation{
	Name: "plan", Family: kernel.FamilyBuiltin, Builtin: true, Effect: kernel.FixedEffect(kernel.Read),
	Summary: "show what a command would do: run its checks, not its steps",
	Listing: kernel.Listing{Topic: kernel.TopicRuns, Rank: 50, Text: "what a command would do"},
	Detail:  "The checks only read from the cluster. alsbot posts no approval request.",
	Example: "plan patch install @prod",
	Params:  []kernel.Param{{Name: "COMMAND", Kind: kernel.KindWords, Many: true, Help: "a whole command, with its arguments and flags"}},
}
