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
	v := slack.ModalViewRequest{
		Type: slack.VTModal, CallbackID: action.CallbackForm, PrivateMetadata: channel,
		Title: plainText(formTitle, 24), Submit: plainText(buttonNext, 24), Close: plainText(wordNotNow, 24),
	}

	// With several clusters, the cluster is an input further down.
	if !f.Several && len(f.Clusters) == 1 {
		card := rd.newCard()
		card.line(card.text(wordCluster+" "), card.bold("@"+f.Clusters[0]))
		v.Blocks.BlockSet = card.blocks
	}

	op, chosen := f.Operations.Find(f.Request.Operation)
	if !chosen && len(f.Common) > 0 {
		v.Blocks.BlockSet = append(v.Blocks.BlockSet, rebuildsForm(inputBlock(blockCommon, mostUsed, "", true, commonChoice(f))),
			rebuildsForm(inputBlock(blockOther, wordCommand, "", true, operationSelect(f))))
		return v
	}

	v.Blocks.BlockSet = append(v.Blocks.BlockSet, rebuildsForm(inputBlock(blockOperation, wordCommand, "", false, operationSelect(f))))
	if !chosen {
		return v
	}

	effect := op.Effect(f.Request)
	// These commands run at once, without showing a plan.
	if effect == model.Read || op.Builtin {
		v.Submit = plainText(wordRunNow, 24)
	}
	if op.Builtin {
		v.Submit = plainText(prose.Capitalized(op.Name), 24)
	}

	card := rd.newCard()
	about := prose.Sentence(op.Summary)
	// A built-in command such as retry can stand for any other, so the form promises nothing about its effect.
	if !op.Builtin || effect == model.Read {
		about += formEffect + effectText(effect, op.Kinds == model.OnHosts) + "."
	}

	card.line(card.text(about))
	way := rd.modeOf(f.Request)
	if isRestoreOfHosts(op) {
		card.blocks = []slack.Block{modeBlock(f, way)}
	}

	v.Blocks.BlockSet = append(v.Blocks.BlockSet, card.blocks...)
	if isRestoreOfHosts(op) && way != "" {
		op, f = forMode(op, f, way)
	}

	if f.Several && len(f.Clusters) > 0 {
		optional := op.Builtin || reply.CoversAll(op)
		clusters := rd.choiceSelect(clusterChoices(f), f.Request.Cluster)
		v.Blocks.BlockSet = append(v.Blocks.BlockSet, rebuildsForm(inputBlock(blockCluster, wordCluster, "", optional, clusters)))
	}

	if isRestoreOfHosts(op) && way == "" {
		return v
	}

	for i, p := range op.Params {
		v.Blocks.BlockSet = append(v.Blocks.BlockSet, rd.argBlocks(f, op, i, p)...)
	}

	v.Blocks.BlockSet = append(v.Blocks.BlockSet, rd.flagBlocks(f, op)...)
	// Every change may be given a reason. An operation that is Reasoned demands one.
	if op.Reasoned || !op.Builtin && effect != model.Read {
		text := textInput(f.Request.Reason)
		text.MaxLength = grammar.MaxReason
		v.Blocks.BlockSet = append(v.Blocks.BlockSet, inputBlock(blockReason, wordReason, reasonHint, !f.NeedReason && !op.Reasoned, text))
	}

	return v
}

func inputBlock(id, label, hint string, optional bool, e slack.BlockElement) *slack.InputBlock {
	b := slack.NewInputBlock(id, plainText(label, 150), nil, e)
	if hint != "" {
		b.Hint = plainText(prose.Sentence(strings.ReplaceAll(hint, "`", "")), 300)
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
		does := cmp.Or(op.Listing.Text, op.Summary)
		options = append(options, slack.NewOptionBlockObject(name, plainText(name, maxButton), plainText(prose.Capitalized(does), maxButton)))
	}
	return slack.NewRadioButtonsBlockElement("common", options...)
}

func operationSelect(f reply.Form) slack.BlockElement {
	var groups []*slack.OptionGroupBlockObject
	var chosen *slack.OptionBlockObject
	for _, op := range f.Operations {
		o := slack.NewOptionBlockObject(op.Name, plainText(op.Name, maxButton), plainText(prose.Capitalized(op.Summary), maxButton))
		if op.Name == f.Request.Operation {
			chosen = o
		}
		if n := len(groups); n == 0 || groups[n-1].Label.Text != op.Family {
			groups = append(groups, slack.NewOptionGroupBlockElement(plainText(op.Family, maxButton)))
		}
		last := groups[len(groups)-1]
		last.Options = append(last.Options, o)
	}

	e := slack.NewOptionsGroupSelectBlockElement(slack.OptTypeStatic, plainText(chooseCommand, 150), blockOperation, groups...)
	e.InitialOption = chosen
	return e
}

func clusterChoices(f reply.Form) []reply.Choice {
	var all []reply.Choice
	for _, name := range f.Clusters {
		all = append(all, reply.Choice{Value: name, Label: "@" + name})
	}
	return append(all, f.Groups...)
}

func (rd Renderer) choiceOptions(choices []reply.Choice) []*slack.OptionBlockObject {
	var out []*slack.OptionBlockObject
	for _, ch := range choices {
		out = append(out, slack.NewOptionBlockObject(ch.Value, plainText(rd.Cleaner.Line(ch.Label), maxButton), nil))
	}
	return out
}

// choiceSelect returns a list from which one choice is picked. first is preselected if it is among the choices.
func (rd Renderer) choiceSelect(choices []reply.Choice, first string) slack.BlockElement {
	all := rd.choiceOptions(choices)
	e := slack.NewOptionsSelectBlockElement(slack.OptTypeStatic, plainText(chooseOne, 150), "value", all...)
	if len(all) > maxOptions {
		none := 0
		e = slack.NewOptionsSelectBlockElement(slack.OptTypeExternal, plainText(typePart, 150), "value")
		e.MinQueryLength = &none
	}

	if i := slices.IndexFunc(all, func(o *slack.OptionBlockObject) bool { return o.Value == first }); i >= 0 {
		e.InitialOption = all[i]
	}
	return e
}

// hostsSelect returns a list from which several hosts and roles are picked. given has those to preselect, with commas between them.
func (rd Renderer) hostsSelect(choices []reply.Choice, given string) slack.BlockElement {
	all := rd.choiceOptions(choices)
	e := slack.NewOptionsMultiSelectBlockElement(slack.MultiOptTypeStatic, plainText(chooseAny, 150), "value", all...)
	if len(all) > maxOptions {
		e = slack.NewOptionsMultiSelectBlockElement(slack.MultiOptTypeExternal, plainText(typePart, 150), "value")
		e.MinQueryLength = new(int)
	}

	for word := range strings.SplitSeq(given, ",") {
		i := slices.IndexFunc(all, func(o *slack.OptionBlockObject) bool { return o.Value == word })
		switch {
		case i >= 0:
			e.InitialOptions = append(e.InitialOptions, all[i])
		case word != "": // Dropping an unknown name would change which hosts the command is for.
			return textInput(given)
		}
	}

	return e
}

func textInput(first string) *slack.PlainTextInputBlockElement {
	e := slack.NewPlainTextInputBlockElement(nil, "value")
	e.InitialValue = phrase.FirstRunes(first, maxLine)
	e.MaxLength = maxLine
	return e
}

// argBlocks returns the inputs for an argument. That is a list if alsbot knows the possible values, and a text field if it
// doesn't. If a list can't have every possible value, there are both.
func (rd Renderer) argBlocks(f reply.Form, op model.Operation, i int, p model.Param) []slack.Block {
	given := f.Request.Arg(i)
	label := capitalizedName(p.Name)
	id := func(part string) string { return fmt.Sprintf("%s %d %s", part, i, op.Name) }
	choices := f.ChoicesOf(p)
	known := slices.ContainsFunc(choices, func(ch reply.Choice) bool { return ch.Value == given })

	switch {
	case len(choices) == 0 || given != "" && !known && p.Kind != model.KindSource:
		if p.Many {
			given = strings.Join(f.Request.Args[min(i, len(f.Request.Args)):], " ")
		}
		return []slack.Block{inputBlock(id(partTyped), label, p.Help, p.Optional, textInput(given))}
	case p.Many:
		options := rd.choiceOptions(choices[:min(len(choices), maxOptions)])
		e := slack.NewOptionsMultiSelectBlockElement(slack.MultiOptTypeStatic, plainText(chooseAny, 150), "value", options...)
		for _, o := range e.Options {
			if slices.Contains(f.Request.Args, o.Value) {
				e.InitialOptions = append(e.InitialOptions, o)
			}
		}
		return []slack.Block{inputBlock(id(partArg), label, p.Help, p.Optional, e)}
	}

	// The source of an import may also be a path or an old core's host name, which no list has.
	both := p.Kind == model.KindSource
	// Drop the part of the help that explains how to spell a name, which is useless beside a list.
	if p.Names != "" {
		label = cmp.Or(listLabels[p.Names], label)
		_, p.Help, _ = strings.Cut(p.Help, "; ")
	}

	blocks := []slack.Block{inputBlock(id(partArg), label, p.Help, p.Optional || both, rd.choiceSelect(choices, given))}
	if both {
		if known {
			given = ""
		}
		blocks = append(blocks, inputBlock(id(partTyped), otherSource, otherSourceHint, true, textInput(given)))
	}

	return blocks
}

func capitalizedName(s string) string {
	if len(s) <= 2 {
		return s
	}
	return s[:1] + strings.ToLower(s[1:])
}

// flagBlocks returns the inputs of an operation's flags: one list for each group,
// check boxes for the others without a value, and one input for each with a value.
func (rd Renderer) flagBlocks(f reply.Form, op model.Operation) []slack.Block {
	var blocks []slack.Block
	var groups []string
	boxes := map[string][]*slack.OptionBlockObject{}
	about := map[string]string{ungrouped: "Options"}

	for _, flag := range op.Flags {
		if flag.IsDefault {
			continue
		}

		takesValue := flag.Kind != ""
		if takesValue {
			id := partFlag + " " + flag.Name + " " + op.Name
			var e slack.BlockElement = textInput(f.Request.Flag(flag.Name))
			if choices := f.Choices(flag.Kind, ""); len(choices) > 0 && flag.Kind == model.KindHosts {
				e = rd.hostsSelect(choices, f.Request.Flag(flag.Name))
			} else if len(choices) > 0 {
				e = rd.choiceSelect(choices, f.Request.Flag(flag.Name))
			}
			blocks = append(blocks, inputBlock(id, cmp.Or(flag.Label, prose.Capitalized(flag.Name)), flag.Help, !flag.Required, e))
			continue
		}

		group := cmp.Or(flag.Group, ungrouped)
		label := prose.Capitalized(cmp.Or(flag.Label, flag.Help))
		if boxes[group] == nil {
			groups = append(groups, group)
			if group != ungrouped {
				about[group] = prose.Capitalized(flag.Help)
			}
		}

		boxes[group] = append(boxes[group], slack.NewOptionBlockObject(flag.Name, plainText(label, maxButton), nil))
	}

	for _, group := range groups {
		all := boxes[group]
		set := slices.DeleteFunc(slices.Clone(all), func(o *slack.OptionBlockObject) bool { return !f.Request.Has(o.Value) })
		id := partGroup + " " + group + " " + op.Name
		label, hint, _ := strings.Cut(about[group], "; ")
		if group == ungrouped && len(all) <= maxCheckboxes {
			e := slack.NewCheckboxGroupsBlockElement("value", all...)
			e.InitialOptions = set
			blocks = append(blocks, inputBlock(id, label, hint, true, e))
			continue
		}

		e := slack.NewOptionsMultiSelectBlockElement(slack.MultiOptTypeStatic, plainText(chooseAny, 150), "value", all...)
		e.InitialOptions = set
		blocks = append(blocks, inputBlock(id, label, hint, true, e))
	}

	return blocks
}
