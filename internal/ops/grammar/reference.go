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

// reference builds docs/reference/commands.md.
type reference struct {
	strings.Builder

	// firstCommand maps the help on a group of flags to the command that printed it first. Later commands link to that command.
	firstCommand map[string]string
}

// Markdown returns the text of docs/reference/commands.md: an introduction, two indexes, the commands of plain hosts, and then those
// that only ALS has.
//
// The list of commands and flags that is recorded for each release is read from this text. It takes each ### heading for a command, and
// each flag up to the next such heading for a flag of that command. So both indexes stand before the first command, and a command's
// forms for plain hosts and for ALS share one section.
func Markdown(c model.Catalogue) string {
	onHosts := c.For(model.HostsCluster)
	var onlyALS, indexedForALS model.Catalogue
	for _, op := range c {
		if !op.AvailableOn(model.HostsCluster) {
			onlyALS = append(onlyALS, op)
		}

		// The index of ALS repeats a command of plain hosts only if its effect differs.
		hostsForm, isShared := onHosts.Find(op.Name)
		if !isShared || plainEffect(hostsForm) != plainEffect(op) {
			indexedForALS = append(indexedForALS, op)
		}
	}

	r := &reference{firstCommand: map[string]string{}}
	common := ""
	for _, f := range model.CommonFlags {
		common += listItem(flagWords(f), f.Help)
	}

	r.WriteString(strings.NewReplacer(
		"\n{common flags}\n", asParagraphs(common),
		"{index of hosts}\n", index(onHosts),
		"{index of ALS}\n", index(indexedForALS),
	).Replace(referenceIntro))

	r.writePart("Plain hosts", onHosts, c)
	r.writePart("Only ALS", onlyALS, nil)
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

// writePart writes a section for each command of a catalogue, by topic. If the catalogue onALS contains a command too, the section
// also says how the command differs on ALS.
func (r *reference) writePart(title string, c, onALS model.Catalogue) {
	for _, g := range Overview(c) {
		fmt.Fprintf(&r.Builder, "\n## %s: %s\n", title, strings.ToLower(g.Title))
		for _, line := range g.Commands {
			op, _ := c.Find(line.Name)
			r.writeCommand(op)
			if other, ok := onALS.Find(op.Name); ok {
				r.writeFormOnALS(other, op)
			}
		}
	}
}

// writeCommand writes the section of one command.
func (r *reference) writeCommand(op model.Operation) {
	fmt.Fprintf(&r.Builder, "\n### %s\n\n    %s\n", op.Name, Usage(op))

	about := prose.Capitalized(op.Summary) + "."
	if op.Alias != "" {
		about += " The short form is `" + op.Alias + "`."
	}

	about += "\nExample: `" + op.Example + "`\n"
	r.WriteString(asParagraphs(about + strings.Join(r.arguments(op), "") + strings.Join(op.Cautions, "\n")))
}

// writeFormOnALS writes how op, a command's form on ALS, differs from its form on plain hosts. It writes nothing if they don't differ.
func (r *reference) writeFormOnALS(op, onHosts model.Operation) {
	hasSameSummary := op.Summary == onHosts.Summary
	hostsItems := r.arguments(onHosts)

	var differences []string
	for _, item := range r.arguments(op) {
		// The introduction explains --node once, so that flag alone doesn't count as a difference.
		isExplained := hasSameSummary && strings.HasPrefix(item, "- `--"+model.FlagNode+" ")
		if !slices.Contains(hostsItems, item) && !isExplained {
			differences = append(differences, item)
		}
	}

	if len(differences) == 0 && hasSameSummary {
		return
	}

	text := "**On ALS,** use `" + Usage(op) + "` to " + op.Summary + "."
	if op.Example != onHosts.Example {
		text += "\nExample: `" + op.Example + "`"
	}

	r.WriteString(asParagraphs(text + "\n" + strings.Join(differences, "") + strings.Join(op.Cautions, "\n")))
}

// arguments returns a Markdown list item for each argument and flag of a command, for the reference. A group of flags has one item.
// The flags that every change takes (Common) are left out, because the introduction lists them.
func (r *reference) arguments(op model.Operation) (items []string) {
	for _, p := range op.Params {
		items = append(items, listItem(p.Name, p.Help))
	}

	flagsOfGroup := map[string][]string{}
	for _, f := range op.Flags {
		flagsOfGroup[f.Group] = append(flagsOfGroup[f.Group], "`--"+f.Name+"`")
	}

	for _, f := range op.Flags {
		if f.Group != "" {
			help := f.Help + ". The flags are " + strings.Join(flagsOfGroup[f.Group], ", ")
			items = append(items, listItem("--"+f.Group, r.textOrLink(op, help)))
		} else if !f.Common {
			items = append(items, listItem(flagWords(f), f.Help))
		}
	}

	// Each flag of a group added the same item.
	return slices.Compact(items)
}

// textOrLink returns the help text on a group of flags, or a link if an earlier command printed the same text.
func (r *reference) textOrLink(op model.Operation, text string) string {
	if first, ok := r.firstCommand[text]; ok && first != op.Name {
		return "the same flags as for " + linkTo(first)
	}
	r.firstCommand[text] = op.Name
	return text
}

// asParagraphs turns each line of a text into a paragraph that follows an empty line, and wraps it at pageWidth. Lines that begin with
// a hyphen form a list. The text must contain no empty line.
func asParagraphs(text string) string {
	var b strings.Builder
	inList := false
	for paragraph := range strings.Lines(text) {
		isItem := strings.HasPrefix(paragraph, "- ")
		continuesList := isItem && inList
		if !continuesList {
			b.WriteString("\n")
		}
		inList = isItem

		indent := ""
		if isItem {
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

// plainEffect returns the effect of an operation without flags.
func plainEffect(op model.Operation) model.Effect {
	return op.Effect(model.Request{Operation: op.Name})
}

// effectWith returns the effect of an operation with one flag set.
func effectWith(op model.Operation, flag string) model.Effect {
	return op.Effect(model.Request{Operation: op.Name, Flags: map[string][]string{flag: {""}}})
}

// effectCell returns the cell of the reference's index that names a command's effect, such as "restart", and the flags that change it.
func effectCell(op model.Operation) string {
	text := string(plainEffect(op))
	for _, f := range op.Flags {
		if with := effectWith(op, f.Name); with != plainEffect(op) {
			text += fmt.Sprintf("; %s with `--%s`", with, f.Name)
		}
	}
	return text
}

// approvalCell returns the cell of the reference's index that says whether a command needs approval. "yes" and "no" apply under the default
// config, and "always" applies whatever the config says. Flags that change the answer follow, as in "no; yes with `--FLAG`".
func approvalCell(op model.Operation) string {
	if op.Guarded {
		return "always"
	}

	byDefault := func(e model.Effect) string {
		// A Scratch operation runs only on a cluster that holds nothing of value, so it needs no approval.
		isDisruptive := e == model.Restart || e == model.Destroy
		if isDisruptive && !op.Scratch {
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

// linkTo returns a Markdown link to the section of a command.
func linkTo(command string) string {
	return "[" + command + "](#" + strings.ReplaceAll(command, " ", "-") + ")"
}

func listItem(typed, meaning string) string { return "- `" + typed + "`: " + meaning + "\n" }
