package grammar

import (
	_ "embed" // for the introduction
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

//go:embed reference_intro.md
var referenceIntro string

// pageWidth is the longest line of running text in the documents.
const pageWidth = 140

// keptNotes has the first words of the paragraphs of help that the reference repeats. Most of them warn of a loss of data or service.
var keptNotes = []string{
	"A database is loaded under another name",
	"An import doesn't include",
	"An upgrade loses",
	"backup.keep in the config",
	"Kernels, boot loaders",
	"On ALS, a rehearsal",
	"Set monitoring.newrelic",
	"The archive doesn't include",
	"The import deletes",
	"The report is a .tgz",
	"This command always needs approval",
	"This deletes only kato's record",
	"Without NAME, this removes",
	"Without ROLE and --node",
}

// reference builds docs/reference/commands.md.
type reference struct {
	strings.Builder

	// first maps the text on a group of flags to the command that printed it first. Later commands link to that command.
	first map[string]string
}

// Markdown returns the text of docs/reference/commands.md: an introduction, two indexes, the commands of plain hosts, and then those
// that only ALS has.
//
// The record of a release takes each heading of the third level for a command, and each flag up to the next such heading for a flag of
// that command. So both indexes stand before the first command, and the two forms of a command share one section.
func Markdown(c model.Catalogue) string {
	onHosts := c.For(model.HostsCluster)
	onlyALS := slices.DeleteFunc(slices.Clone(c), func(op model.Operation) bool { return op.AvailableOn(model.HostsCluster) })
	indexedForALS := slices.DeleteFunc(slices.Clone(c), func(op model.Operation) bool {
		there, isShared := onHosts.Find(op.Name)
		return isShared && plainEffect(there) == plainEffect(op)
	})

	r := &reference{first: map[string]string{}}
	common := ""
	for _, f := range model.CommonFlags {
		common += listItem(flagWords(f), f.Help)
	}

	r.WriteString(strings.NewReplacer(
		"\n{common flags}\n", wrapped(common),
		"{index of hosts}\n", index(onHosts),
		"{index of ALS}\n", index(indexedForALS),
	).Replace(referenceIntro))
	r.part("Plain hosts", onHosts, c)
	r.part("Only ALS", onlyALS, nil)
	return r.String()
}

// index returns a table of commands with their effects and approvals.
func index(c model.Catalogue) string {
	table := "| command | purpose | effect | needs approval by default |\n|---|---|---|---|\n"
	for _, g := range Overview(c) {
		for _, line := range g.Commands {
			op, _ := c.Find(line.Name)
			table += fmt.Sprintf("| %s | %s | %s | %s |\n", linkTo(op.Name), line.Does, effectCell(op), approvalCell(op))
		}
	}
	return table
}

// part writes a section for each command of a catalogue, by topic. onALS has the other form of those commands, if they have one.
func (r *reference) part(title string, c, onALS model.Catalogue) {
	for _, g := range Overview(c) {
		fmt.Fprintf(&r.Builder, "\n## %s: %s\n", title, strings.ToLower(g.Title))
		for _, line := range g.Commands {
			op, _ := c.Find(line.Name)
			r.command(op)
			if other, ok := onALS.Find(op.Name); ok {
				r.formOnALS(other, op)
			}
		}
	}
}

// command writes the section of one command.
func (r *reference) command(op model.Operation) {
	fmt.Fprintf(&r.Builder, "\n### %s\n\n    %s\n", op.Name, Usage(op))
	about := prose.Capitalized(op.Summary) + "."
	if op.Alias != "" {
		about += " The short form is `" + op.Alias + "`."
	}
	r.WriteString(wrapped(about + "\nExample: `" + op.Example + "`\n" + strings.Join(r.arguments(op), "") + notes(op)))
}

// formOnALS writes how a command differs on ALS. The introduction explains --node and --skip once, so they don't count as a difference.
func (r *reference) formOnALS(op, onHosts model.Operation) {
	shared := r.arguments(onHosts)
	own := slices.DeleteFunc(r.arguments(op), func(item string) bool {
		return slices.Contains(shared, item) || op.Summary == onHosts.Summary && strings.HasPrefix(item, "- `--"+model.FlagNode+" ")
	})
	if len(own) == 0 && op.Summary == onHosts.Summary {
		return
	}

	text := "**On ALS,** use `" + Usage(op) + "` to " + op.Summary + "."
	if op.Example != onHosts.Example {
		text += "\nExample: `" + op.Example + "`"
	}

	r.WriteString(wrapped(text + "\n" + strings.Join(own, "") + notes(op)))
}

// arguments returns a list item for each argument and flag of a command. A group of flags has one item.
func (r *reference) arguments(op model.Operation) (items []string) {
	for _, p := range op.Params {
		items = append(items, listItem(p.Name, p.Help))
	}

	members := map[string][]string{}
	for _, f := range op.Flags {
		members[f.Group] = append(members[f.Group], "`--"+f.Name+"`")
	}

	for _, f := range op.Flags {
		if f.Group != "" {
			items = append(items, listItem("--"+f.Group, r.once(op, f.Help+". The flags are "+strings.Join(members[f.Group], ", "))))
		} else if !f.Common {
			items = append(items, listItem(flagWords(f), f.Help))
		}
	}

	return slices.Compact(items)
}

// once returns the text on a group of flags, or a link if an earlier command has printed the same text.
func (r *reference) once(op model.Operation, text string) string {
	if first, ok := r.first[text]; ok && first != op.Name {
		return "the same flags as for " + linkTo(first)
	}
	r.first[text] = op.Name
	return text
}

// notes returns those paragraphs of a command's help that keptNotes lists.
func notes(op model.Operation) (text string) {
	for paragraph := range strings.Lines(op.Detail) {
		if slices.ContainsFunc(keptNotes, func(start string) bool { return strings.HasPrefix(paragraph, start) }) {
			text += paragraph
		}
	}
	return text
}

// wrapped turns each line of a text into a paragraph that follows an empty line. Lines that begin with a hyphen form a list.
func wrapped(text string) string {
	var b strings.Builder
	inList := false
	for paragraph := range strings.Lines(text) {
		item := strings.HasPrefix(paragraph, "- ")
		indent := ""
		if !item || !inList {
			b.WriteString("\n")
		}

		inList = item
		if item {
			indent = "  "
		}

		words := strings.Fields(paragraph)
		line := words[0]
		for _, word := range words[1:] {
			if len(line+" "+word) > pageWidth {
				b.WriteString(line + "\n")
				line = indent + word
			} else {
				line += " " + word
			}
		}

		b.WriteString(line + "\n")
	}

	return b.String()
}

func plainEffect(op model.Operation) model.Effect {
	return op.Effect(model.Request{Operation: op.Name})
}

func effectWith(op model.Operation, flag string) model.Effect {
	return op.Effect(model.Request{Operation: op.Name, Flags: map[string][]string{flag: {""}}})
}

// effectCell returns a command's effect, and the flags that change it.
func effectCell(op model.Operation) string {
	text := string(plainEffect(op))
	for _, f := range op.Flags {
		if with := effectWith(op, f.Name); with != plainEffect(op) {
			text += fmt.Sprintf("; %s with `--%s`", with, f.Name)
		}
	}
	return text
}

// approvalCell says whether a command needs approval under the default config, and which flags change that.
func approvalCell(op model.Operation) string {
	if op.Guarded {
		return "always"
	}

	byDefault := func(e model.Effect) string {
		// A Scratch operation runs only on a cluster that holds nothing of value.
		if (e == model.Restart || e == model.Destroy) && !op.Scratch {
			return "yes"
		}
		return "no"
	}

	plain := byDefault(plainEffect(op))
	text := plain
	for _, f := range op.Flags {
		with := byDefault(effectWith(op, f.Name))
		if f.Name == op.GuardedWith {
			with = "always"
		}
		if with != plain {
			text += fmt.Sprintf("; %s with `--%s`", with, f.Name)
		}
	}

	return text
}

func linkTo(command string) string {
	return "[" + command + "](#" + strings.ReplaceAll(command, " ", "-") + ")"
}

func listItem(typed, meaning string) string { return "- `" + typed + "`: " + meaning + "\n" }
