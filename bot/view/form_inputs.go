package view

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/jobs/reply"
)

// FormRequest returns the request that the inputs of a form stand for. It checks nothing: the caller parses the request's text
// like a typed command.
func FormRequest(values action.Inputs, catalogue model.Catalogue) model.Request {
	req := model.Request{
		Operation: cmp.Or(values.First(blockOperation), values.First(blockCommon), values.First(blockOther)),
		Cluster:   values.First(blockCluster),
		Reason:    values.First(blockReason),
	}
	op, ok := catalogue.Find(req.Operation)
	if !ok {
		return req
	}

	req.Args = formArgs(values, op)
	req.Flags = formFlags(values, op)
	return req
}

// formArgs returns the arguments of a command from what a person entered in the operation's form. An argument may have both a list and a
// text field, and what was typed wins. values is keyed by block ID: the kind of input, the argument's position and the operation's name.
func formArgs(values action.Inputs, op model.Operation) []string {
	var args []string
	for i, param := range op.Params {
		position := strconv.Itoa(i)
		words := values[partArg+" "+position+" "+op.Name]
		if typed := values.First(partTyped + " " + position + " " + op.Name); typed != "" {
			words = []string{typed}
			if param.Many {
				words = strings.Fields(typed)
			}
		}

		if len(words) == 0 {
			break // Stop at the first missing argument, or the next argument would take its position.
		}
		args = append(args, words...)
	}

	return args
}

// formFlags returns the flags of a command from what a person entered in the operation's form, or nil if they set none. A flag without a
// value is returned with one empty string. values is keyed by block ID: the kind of input, the flag or its group, and the operation's name.
func formFlags(values action.Inputs, op model.Operation) map[string][]string {
	flags := map[string][]string{}
	for _, flag := range slices.Concat(op.Flags, op.OnKind(model.HostsCluster).Flags) { // The form of plain hosts has further flags.
		takesValue := flag.Kind != ""
		if takesValue {
			// Only a list of hosts has several values.
			if value := strings.Join(values[partFlag+" "+flag.Name+" "+op.Name], ","); value != "" {
				flags[flag.Name] = []string{value}
			}
			continue
		}

		group := cmp.Or(flag.Group, ungrouped)
		if slices.Contains(values[partGroup+" "+group+" "+op.Name], flag.Name) {
			flags[flag.Name] = []string{""}
		}
	}

	// In the form of `backups restore`, choosing tables stands for --beside, which loads the database under another name.
	if values.First(blockMode) == modeTables && isRestoreOfHosts(op) {
		flags[archives.FlagBeside] = []string{""}
	}

	if len(flags) == 0 {
		return nil
	}
	return flags
}

// MatchingOptions returns up to maxOptions options of a long list that contain what a person typed. block is the list's ID.
func (rd Renderer) MatchingOptions(f reply.Form, block, typed string) []*slack.OptionBlockObject {
	options := []*slack.OptionBlockObject{}
	typed = strings.ToLower(strings.TrimSpace(typed))
	for _, choice := range choicesOfInput(f, block) {
		if len(options) == maxOptions {
			break
		}
		if strings.Contains(strings.ToLower(choice.Value+" "+choice.Label), typed) {
			options = append(options, rd.choiceOptions([]reply.Choice{choice})...)
		}
	}

	return options
}

// choicesOfInput returns what a person can pick in one list of a form, such as the clusters or the backups. block is the list's block ID.
// For an argument or a flag, that ID consists of the kind of input, the argument's position or the flag's name, and the operation's name.
func choicesOfInput(f reply.Form, block string) []reply.Choice {
	part, rest, _ := strings.Cut(block, " ")
	positionOrName, opName, _ := strings.Cut(rest, " ")
	op, _ := f.Operations.Find(opName)

	switch part {
	case blockCluster:
		return clusterChoices(f)
	case partArg:
		if isRestoreOfHosts(op) && f.Request.Has(archives.FlagBeside) { // A restore of tables offers only dumps of databases.
			return f.Named[archives.NamesDump]
		}

		position, err := strconv.Atoi(positionOrName)
		if err != nil {
			return nil
		}
		if position >= 0 && position < len(op.Params) {
			return f.ChoicesOf(op.Params[position])
		}
	case partFlag:
		for _, flag := range op.Flags {
			if flag.Name == positionOrName {
				return f.Choices(flag.Kind, "")
			}
		}
	}

	return nil
}
