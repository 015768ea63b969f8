package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

// These are the block IDs of a form's inputs. The ID of an argument or a flag consists of a prefix, a number or a name, and the
// operation's name. Slack keeps what was typed into a block with the same ID, so each operation needs IDs of its own.
const (
	blockOperation = "operation"
	// Until an operation is chosen, these two blocks stand in for blockOperation. Slack would keep its empty value otherwise.
	blockCommon  = "operation common"
	blockOther   = "operation other"
	blockCluster = "cluster"
	blockReason  = "reason"
	partArg      = "arg"   // an argument that is chosen from a list
	partTyped    = "typed" // an argument that is typed
	partFlag     = "flag"  // a flag with a value
	partGroup    = "group" // a group of flags without values
	ungrouped    = "options"
)

// maxOptions is how many options Slack accepts in a list. For a longer list, Slack asks alsbot for the options that match what
// the person types.
const maxOptions = 100

// maxCheckboxes is how many check boxes Slack takes in a block.
const maxCheckboxes = 10

// Form renders the form of a command from the catalogue, so a new operation needs no code here. channel is where the form was
// opened, and comes back with the submission.
func (rd Renderer) Form(f reply.Form, channel string) slack.ModalViewRequest {
	modal := slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: action.CallbackForm, PrivateMetadata: channel,
		Title:  plainText(formTitle, maxModalLabel),
		Submit: plainText(buttonNext, maxModalLabel),
		Close:  plainText(wordNotNow, maxModalLabel),
	}
	add := func(blocks ...slack.Block) { modal.Blocks.BlockSet = append(modal.Blocks.BlockSet, blocks...) }

	// If the config has only one cluster, it is only named. With several clusters, the cluster is an input further down.
	if !f.Several && len(f.Clusters) == 1 {
		card := rd.newCard()
		card.line(card.text(wordCluster+" "), card.bold("@"+f.Clusters[0]))
		add(card.blocks...)
	}

	// The first page offers the most used operations, and a list of all. The person uses one of these two inputs.
	const optional, required = true, false
	op, isChosen := f.Operations.Find(f.Request.Operation)
	if !isChosen && len(f.Common) > 0 {
		add(rebuildsForm(inputBlock(blockCommon, mostUsed, "", optional, commonChoice(f))))
		add(rebuildsForm(inputBlock(blockOther, wordCommand, "", optional, operationSelect(f))))
		return modal
	}

	add(rebuildsForm(inputBlock(blockOperation, wordCommand, "", required, operationSelect(f))))
	if !isChosen {
		return modal
	}

	// Built-in commands and commands that only read run at once, without showing a plan. The submit button says so.
	effect := op.Effect(f.Request)
	switch {
	case op.Builtin:
		modal.Submit = plainText(prose.Capitalized(op.Name), maxModalLabel)
	case effect == model.Read:
		modal.Submit = plainText(wordRunNow, maxModalLabel)
	}

	add(rd.operationBlocks(f, op, effect)...)
	return modal
}

// operationBlocks returns the part of a form that follows the choice of the operation: a description, and the inputs for the cluster,
// the arguments, the flags and the reason. In place of the description, `backups restore` asks for its mode: whether to restore one file,
// tables of a database, or a whole backup.
func (rd Renderer) operationBlocks(f reply.Form, op model.Operation, effect model.Effect) []slack.Block {
	var blocks []slack.Block
	hasModes := isRestoreOfHosts(op)
	mode := rd.modeOf(f.Request)
	if hasModes {
		blocks = append(blocks, modeBlock(f, mode))
		if mode != "" {
			op, f = forMode(op, f, mode)
		}
	} else {
		blocks = rd.descriptionBlocks(op, effect)
	}

	// Several is true if the config has more than one cluster.
	if f.Several && len(f.Clusters) > 0 {
		optional := op.Builtin || reply.CoversAll(op)
		clusters := rd.choiceSelect(clusterChoices(f), f.Request.Cluster)
		blocks = append(blocks, rebuildsForm(inputBlock(blockCluster, wordCluster, "", optional, clusters)))
	}

	if hasModes && mode == "" { // The other inputs depend on the mode.
		return blocks
	}

	for i, param := range op.Params {
		blocks = append(blocks, rd.argBlocks(f, op, i, param)...)
	}
	blocks = append(blocks, rd.flagBlocks(f, op)...)

	// Every change may be given a reason. It is required if the operation (Reasoned) or the rules for approval (NeedReason) demand it.
	isChange := !op.Builtin && effect != model.Read
	if op.Reasoned || isChange {
		input := textInput(f.Request.Reason)
		input.MaxLength = grammar.MaxReason
		optional := !f.NeedReason && !op.Reasoned
		blocks = append(blocks, inputBlock(blockReason, wordReason, reasonHint, optional, input))
	}

	return blocks
}

// descriptionBlocks returns the line of a form that says what an operation does, and what its effect is.
func (rd Renderer) descriptionBlocks(op model.Operation, effect model.Effect) []slack.Block {
	description := prose.Sentence(op.Summary)
	// A built-in command such as retry can stand for any other command, so the form promises nothing about its effect.
	if !op.Builtin || effect == model.Read {
		description += formEffect + effectText(effect, op.Kinds == model.OnHosts) + "."
	}

	card := rd.newCard()
	card.line(card.text(description))
	return card.blocks
}

// inputBlock returns an input of a form, with a label above the element and a hint below it. hint may be empty.
func inputBlock(id, caption, hint string, optional bool, element slack.BlockElement) *slack.InputBlock {
	b := slack.NewInputBlock(id, plainText(caption, maxInputLabel), nil, element)
	if hint != "" {
		b.Hint = plainText(prose.Sentence(strings.ReplaceAll(hint, "`", "")), maxInputHint)
	}
	b.Optional = optional
	return b
}

// rebuildsForm makes Slack report each change of an input, so that the inputs which depend on it can be rendered again.
func rebuildsForm(b *slack.InputBlock) *slack.InputBlock {
	b.DispatchAction = true
	return b
}

// commonChoice returns the operations that people request most, each with its description.
func commonChoice(f reply.Form) slack.BlockElement {
	var options []*slack.OptionBlockObject
	for _, name := range f.Common {
		op, _ := f.Operations.Find(name)
		description := prose.Capitalized(cmp.Or(op.Listing.Text, op.Summary))
		options = append(options, slack.NewOptionBlockObject(name, plainText(name, maxButton), plainText(description, maxButton)))
	}
	return slack.NewRadioButtonsBlockElement("common", options...)
}

// operationSelect returns the form's drop-down list of all operations that the person may request. Related operations, a family, stand
// under one heading. The form's operation is preselected.
func operationSelect(f reply.Form) slack.BlockElement {
	var groups []*slack.OptionGroupBlockObject
	var chosen *slack.OptionBlockObject
	for _, op := range f.Operations {
		option := slack.NewOptionBlockObject(op.Name, plainText(op.Name, maxButton), plainText(prose.Capitalized(op.Summary), maxButton))
		if op.Name == f.Request.Operation {
			chosen = option
		}

		startsFamily := len(groups) == 0 || groups[len(groups)-1].Label.Text != op.Family
		if startsFamily {
			groups = append(groups, slack.NewOptionGroupBlockElement(plainText(op.Family, maxButton)))
		}
		group := groups[len(groups)-1]
		group.Options = append(group.Options, option)
	}

	list := slack.NewOptionsGroupSelectBlockElement(slack.OptTypeStatic, plainText(chooseCommand, maxInputLabel), blockOperation, groups...)
	list.InitialOption = chosen
	return list
}

// clusterChoices returns the choices of a form's input for the cluster: each cluster, and then each group of clusters.
func clusterChoices(f reply.Form) []reply.Choice {
	var choices []reply.Choice
	for _, name := range f.Clusters {
		choices = append(choices, reply.Choice{Value: name, Label: "@" + name})
	}
	return append(choices, f.Groups...)
}

func (rd Renderer) choiceOptions(choices []reply.Choice) []*slack.OptionBlockObject {
	var options []*slack.OptionBlockObject
	for _, choice := range choices {
		options = append(options, slack.NewOptionBlockObject(choice.Value, plainText(rd.Cleaner.Line(choice.Label), maxButton), nil))
	}
	return options
}

// choiceSelect returns a list from which one choice is picked. selected is preselected if it is among the choices. If there are more
// than maxOptions, the list contains none, and Slack asks alsbot for those that match what the person types.
func (rd Renderer) choiceSelect(choices []reply.Choice, selected string) slack.BlockElement {
	options := rd.choiceOptions(choices)
	list := slack.NewOptionsSelectBlockElement(slack.OptTypeStatic, plainText(chooseOne, maxInputLabel), "value", options...)
	if len(options) > maxOptions {
		list = slack.NewOptionsSelectBlockElement(slack.OptTypeExternal, plainText(typePart, maxInputLabel), "value")
		list.MinQueryLength = new(0)
	}

	list.InitialOption = findOption(options, selected)
	return list
}

// findOption returns the option with a value, or nil.
func findOption(options []*slack.OptionBlockObject, value string) *slack.OptionBlockObject {
	for _, option := range options {
		if option.Value == value {
			return option
		}
	}
	return nil
}

// hasChoice reports whether one of the choices has a value.
func hasChoice(choices []reply.Choice, value string) bool {
	return slices.ContainsFunc(choices, func(choice reply.Choice) bool { return choice.Value == value })
}

// multiSelect returns a list from which several options are picked.
func multiSelect(options []*slack.OptionBlockObject) *slack.MultiSelectBlockElement {
	return slack.NewOptionsMultiSelectBlockElement(slack.MultiOptTypeStatic, plainText(chooseAny, maxInputLabel), "value", options...)
}

// hostsSelect returns a list from which several hosts and roles are picked. selected contains those to preselect, separated by
// commas. If one of them is not among the choices, the result is a text field.
func (rd Renderer) hostsSelect(choices []reply.Choice, selected string) slack.BlockElement {
	options := rd.choiceOptions(choices)
	list := multiSelect(options)
	if len(options) > maxOptions {
		list = slack.NewOptionsMultiSelectBlockElement(slack.MultiOptTypeExternal, plainText(typePart, maxInputLabel), "value")
		list.MinQueryLength = new(0)
	}

	for name := range strings.SplitSeq(selected, ",") {
		option := findOption(options, name)
		switch {
		case option != nil:
			list.InitialOptions = append(list.InitialOptions, option)
		case name != "": // Dropping an unknown name would change which hosts the command is for.
			return textInput(selected)
		}
	}

	return list
}

// textInput returns a text field of one line that is filled in with value.
func textInput(value string) *slack.PlainTextInputBlockElement {
	input := slack.NewPlainTextInputBlockElement(nil, "value")
	input.InitialValue = phrase.FirstRunes(value, maxLine)
	input.MaxLength = maxLine
	return input
}

// argBlocks returns the inputs for the argument at a position. That is a list if alsbot knows the possible values, and a text field
// if it doesn't. If a list can't contain every possible value, there are both.
func (rd Renderer) argBlocks(f reply.Form, op model.Operation, position int, param model.Param) []slack.Block {
	given := f.Request.Arg(position)
	caption := capitalizedName(param.Name)
	listID := fmt.Sprintf("%s %d %s", partArg, position, op.Name)
	typedID := fmt.Sprintf("%s %d %s", partTyped, position, op.Name)
	choices := f.ChoicesOf(param)
	isListed := hasChoice(choices, given)
	// The source of an import is a listed backup, or else a path or the host name of an old core node, which no list contains.
	hasBothInputs := param.Kind == model.KindSource

	listWouldLoseValue := given != "" && !isListed && !hasBothInputs
	if len(choices) == 0 || listWouldLoseValue {
		// The argument takes several values, so the field gets all remaining arguments.
		if param.Many {
			start := min(position, len(f.Request.Args))
			given = strings.Join(f.Request.Args[start:], " ")
		}
		return []slack.Block{inputBlock(typedID, caption, param.Help, param.Optional, textInput(given))}
	}

	if param.Many {
		list := multiSelect(rd.choiceOptions(choices[:min(len(choices), maxOptions)]))
		for _, option := range list.Options {
			if slices.Contains(f.Request.Args, option.Value) {
				list.InitialOptions = append(list.InitialOptions, option)
			}
		}
		return []slack.Block{inputBlock(listID, caption, param.Help, param.Optional, list)}
	}

	// Names says what the argument names, such as a backup. Its help first explains how to spell such a name, up to "; ". That part is
	// useless beside a list.
	if param.Names != "" {
		caption = cmp.Or(listLabels[param.Names], caption)
		_, param.Help, _ = strings.Cut(param.Help, "; ")
	}

	blocks := []slack.Block{inputBlock(listID, caption, param.Help, param.Optional || hasBothInputs, rd.choiceSelect(choices, given))}
	if hasBothInputs {
		if isListed { // The list shows the value.
			given = ""
		}
		const optional = true
		blocks = append(blocks, inputBlock(typedID, otherSource, otherSourceHint, optional, textInput(given)))
	}

	return blocks
}

// capitalizedName turns the name of an argument into a label: "PATCH" becomes "Patch". A name of two letters, such as "ID", stays.
func capitalizedName(s string) string {
	if len(s) <= 2 {
		return s
	}
	return s[:1] + strings.ToLower(s[1:])
}

// flagBlocks returns the inputs of an operation's flags. Each flag with a value gets its own input. The flags without a value follow,
// with one input for each group of them.
func (rd Renderer) flagBlocks(f reply.Form, op model.Operation) []slack.Block {
	var blocks []slack.Block
	var groups []string // in the order of their first flags
	optionsOf := map[string][]*slack.OptionBlockObject{}
	helpOf := map[string]string{ungrouped: "Options"}

	for _, flag := range op.Flags {
		// Such a flag only states the default, so it needs no input.
		if flag.IsDefault {
			continue
		}

		takesValue := flag.Kind != ""
		if takesValue {
			blocks = append(blocks, rd.valueFlagBlock(f, op, flag))
			continue
		}

		group := cmp.Or(flag.Group, ungrouped)
		if optionsOf[group] == nil {
			groups = append(groups, group)
			if group != ungrouped { // The help of a group's first flag describes the group.
				helpOf[group] = prose.Capitalized(flag.Help)
			}
		}

		caption := prose.Capitalized(cmp.Or(flag.Label, flag.Help))
		optionsOf[group] = append(optionsOf[group], slack.NewOptionBlockObject(flag.Name, plainText(caption, maxButton), nil))
	}

	const optional = true
	for _, group := range groups {
		id := partGroup + " " + group + " " + op.Name
		caption, hint, _ := strings.Cut(helpOf[group], "; ")
		blocks = append(blocks, inputBlock(id, caption, hint, optional, flagGroupInput(f.Request, group, optionsOf[group])))
	}

	return blocks
}

// valueFlagBlock returns the input of a flag that takes a value: a list if alsbot knows the possible values, or else a text field.
func (rd Renderer) valueFlagBlock(f reply.Form, op model.Operation, flag model.Flag) slack.Block {
	given := f.Request.Flag(flag.Name)
	choices := f.Choices(flag.Kind, "")

	var input slack.BlockElement
	switch {
	case len(choices) == 0:
		input = textInput(given)
	case flag.Kind == model.KindHosts:
		input = rd.hostsSelect(choices, given)
	default:
		input = rd.choiceSelect(choices, given)
	}

	id := partFlag + " " + flag.Name + " " + op.Name
	caption := cmp.Or(flag.Label, prose.Capitalized(flag.Name))
	return inputBlock(id, caption, flag.Help, !flag.Required, input)
}

// flagGroupInput returns the input for a group of flags without values, given an option for each flag. The flags of req are
// preselected. Ungrouped flags get check boxes, if Slack accepts that many. Any other group gets a list.
func flagGroupInput(req model.Request, group string, options []*slack.OptionBlockObject) slack.BlockElement {
	var selected []*slack.OptionBlockObject
	for _, option := range options {
		if req.Has(option.Value) {
			selected = append(selected, option)
		}
	}

	if group == ungrouped && len(options) <= maxCheckboxes {
		boxes := slack.NewCheckboxGroupsBlockElement("value", options...)
		boxes.InitialOptions = selected
		return boxes
	}

	list := multiSelect(options)
	list.InitialOptions = selected
	return list
}
