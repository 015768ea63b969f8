package als

// FamilyBuiltin is the family of alsbot's own commands. They are answered from
// the store and run nothing on a node. The two that the parser itself knows are
// here; package jobs has the others, with their answers.
const FamilyBuiltin = "alsbot"

var opHelp = Operation{
	Name: "help", Family: FamilyBuiltin, Builtin: true, Effect: always(Read),
	Summary: "show all commands, or one in detail",
	Listing: Listing{Topic: TopicHelp, Rank: 10, Text: "explain a command"},
	Example: "help patch install",
	Params:  []Param{{Name: "COMMAND", Kind: KindWords, Optional: true, Many: true, Help: "a command, or the first word of several"}},
}

var opPlan = Operation{
	Name: "plan", Family: FamilyBuiltin, Builtin: true, Effect: always(Read),
	Summary: "show what a command would do: run its checks, not its steps",
	Listing: Listing{Topic: TopicRuns, Rank: 50, Text: "what a command would do"},
	Detail:  "The checks only read from the cluster. alsbot posts no approval request.",
	Example: "plan patch install @prod",
	Params:  []Param{{Name: "COMMAND", Kind: KindWords, Many: true, Help: "a whole command, with its arguments and flags"}},
}
