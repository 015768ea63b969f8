package ops

import "alsbot/internal/model"

// HelpCommand is the operation `help`. The parser also turns --help and an empty command into it.
var HelpCommand = model.Operation{
	Name: "help", Family: model.FamilyBuiltin, Builtin: true, Effect: model.FixedEffect(model.Read),
	Summary: "list all commands, or explain one command",
	Listing: model.HelpListing{Topic: model.TopicHelp, Rank: 10, Text: "explain a command"},
	Example: "help patch install",
	Params: []model.Param{{Name: "COMMAND", Kind: model.KindWords, Optional: true, Many: true,
		Help: "a command, or a first word such as `patch` to list the commands that begin with it"}},
}

// PlanCommand is the operation `plan`. The parser returns the command that follows it, with Request.Dry set.
var PlanCommand = model.Operation{
	Name: "plan", Family: model.FamilyBuiltin, Builtin: true, Effect: model.FixedEffect(model.Read),
	Summary: "show what a command would do, without changing anything",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 50, Text: "what a command would do"},
	Detail:  "The checks only read from the cluster. alsbot posts no approval request.",
	Example: "plan patch install @prod",
	Params:  []model.Param{{Name: "COMMAND", Kind: model.KindWords, Many: true, Help: "a whole command, with its arguments and flags"}},
}
