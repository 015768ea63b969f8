package view

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/jobs/reply"
)

// FormRequest returns the request that the inputs of a form stand for. It checks nothing: the caller parses the request's text
// like a typed command.
func FormRequest(values action.Inputs, catalogue model.Catalogue) model.Request {
	req := model.Request{Cluster: values.First(blockCluster), Reason: values.First(blockReason),
		Operation: cmp.Or(values.First(blockOperation), values.First(blockCommon), values.First(blockOther))}
	op, ok := catalogue.Find(req.Operation)
	if !ok {
		return req
	}

	for i, p := range op.Params {
		n := strconv.Itoa(i)
		words := values[partArg+" "+n+" "+op.Name]
		if typed := values.First(partTyped + " " + n + " " + op.Name); typed != "" {
			words = []string{typed}
			if p.Many {
				words = strings.Fields(typed)
			}
		}

		if len(words) == 0 {
			break // Stop at the first missing argument, or the next one would take its position.
		}

		req.Args = append(req.Args, words...)
	}

	set := func(name, value string) {
		if req.Flags == nil {
			req.Flags = map[string][]string{}
		}
		req.Flags[name] = []string{value}
	}

	for _, fl := range slices.Concat(op.Flags, op.OnKind(model.HostsCluster).Flags) { // The form of plain hosts has further flags.
		group := cmp.Or(fl.Group, ungrouped)
		takesValue := fl.Kind != ""
		if !takesValue && slices.Contains(values[partGroup+" "+group+" "+op.Name], fl.Name) {
			set(fl.Name, "")
		}
		// Only a list of hosts has several values.
		if v := strings.Join(values[partFlag+" "+fl.Name+" "+op.Name], ","); takesValue && v != "" {
			set(fl.Name, v)
		}
	}

	if values.First(blockMode) == modeTables && isRestoreOfHosts(op) {
		set(archives.FlagBeside, "")
	}
	return req
}

// FormErrors attaches the reason for a refusal to an input of the form: the first argument if there is one, else the operation.
func FormErrors(values action.Inputs, why string) map[string]string {
	wrong := blockOperation
	if _, isFirstPage := values[blockOther]; isFirstPage {
		wrong = blockOther
	}
	for id := range values {
		if strings.HasPrefix(id, partArg+" 0 ") || strings.HasPrefix(id, partTyped+" 0 ") && wrong == blockOperation {
			wrong = id
		}
	}
	return map[string]string{wrong: phrase.Shorten(why, maxLine)}
}

// MatchingOptions returns the options of a long list that contain what a person has typed. block is the list's ID.
func (rd Renderer) MatchingOptions(f reply.Form, block, typed string) []*slack.OptionBlockObject {
	options := []*slack.OptionBlockObject{}
	typed = strings.ToLower(strings.TrimSpace(typed))
	for _, ch := range choicesIn(f, block) {
		if len(options) < maxOptions && strings.Contains(strings.ToLower(ch.Value+" "+ch.Label), typed) {
			options = append(options, rd.choiceOptions([]reply.Choice{ch})...)
		}
	}
	return options
}

// choicesIn returns the choices of an input, by the ID of its block.
func choicesIn(f reply.Form, block string) []reply.Choice {
	part, rest, _ := strings.Cut(block, " ")
	which, name, _ := strings.Cut(rest, " ")
	op, _ := f.Operations.Find(name)
	switch part {
	case blockCluster:
		return clusterChoices(f)
	case partArg:
		if isRestoreOfHosts(op) && f.Request.Has(archives.FlagBeside) {
			return f.Named[archives.NamesDump]
		}
		if i, err := strconv.Atoi(which); err == nil && i >= 0 && i < len(op.Params) {
			return f.ChoicesOf(op.Params[i])
		}
	case partFlag:
		if i := slices.IndexFunc(op.Flags, func(fl model.Flag) bool { return fl.Name == which }); i >= 0 {
			return f.Choices(op.Flags[i].Kind, "")
		}
	}

	return nil
}
