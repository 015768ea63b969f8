package grammar

import (
	"cmp"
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

	onHosts model.Catalogue
	// first maps a text to the command that printed it first. Later commands with the same text link to that command.
	first map[string]string
}

// Markdown returns the text of docs/reference/commands.md: an introduction, a table of contents, and a section for each command.
// Only commands have headings of the third level, because the record of a release takes its list of commands from them.
func Markdown(c model.Catalogue) string {
	r := &reference{onHosts: c.For(model.HostsCluster), first: map[string]string{}}
	common := "| flag | meaning |\n|---|---|\n"
	for _, f := range model.CommonFlags {
		common += tableRow(flagWords(f), f.Help)
	}
	r.WriteString(strings.Replace(referenceIntro, "{common flags}", common, 1) + "\n## Contents\n")
	groups := Overview(c)
	for _, g := range groups {
		fmt.Fprintf(&r.Builder, "\n**%s**\n\n| command | what it does | effect | on plain hosts |\n|---|---|---|---|\n", g.Title)
		for _, line := range g.Commands {
			op, _ := c.Find(line.Name)
			fmt.Fprintf(&r.Builder, "| %s | %s | %s | %s |\n", linkTo(op.Name), cell(op.Summary), plainEffect(op), hostsCell(op))
		}
	}
	for _, g := range groups {
		if g.Title == string(model.TopicHelp) {
			g.Title = "Get help" // A heading "Help" would take the anchor of the command `help`.
		}
		fmt.Fprintf(&r.Builder, "\n## %s\n", g.Title)
		for _, line := range g.Commands {
			op, _ := c.Find(line.Name)
			r.command(op)
		}
	}
	return r.String()
}

// command writes the section of one command.
func (r *reference) command(op model.Operation) {
	fmt.Fprintf(&r.Builder, "\n### %s\n\n    %s\n", op.Name, Usage(op))
	about := prose.Capitalized(op.Summary) + "."
	if op.Alias != "" {
		about += " The short form is `" + op.Alias + "`."
	}
	r.paragraphs(about + "\nExample: `" + op.Example + "`")
	r.arguments(op)
	r.paragraphs(r.once(op, op.Detail, "The notes on %s also apply to this command."))
	facts := "- **Effect:** " + effectSentences(op) + "\n- **Approval:** " + approvalSentences(op) + "\n- **Clusters:** " + r.kinds(op)
	if op.Proof != "" {
		proof := "The run succeeds if " + strings.ReplaceAll(op.Proof, "\n", " ")
		facts += "\n- **Proof:** " + r.once(op, proof, "alsbot makes the same checks as for %s.")
	}
	r.paragraphs(facts)
}

// arguments writes the table of a command's arguments and flags. A group of flags has one row.
func (r *reference) arguments(op model.Operation) {
	var rows []string
	for _, p := range op.Params {
		rows = append(rows, tableRow(p.Name, p.Help))
	}
	members := map[string][]string{}
	for _, f := range op.Flags {
		members[f.Group] = append(members[f.Group], "`--"+f.Name+"`")
	}
	for _, f := range op.Flags {
		if f.Group != "" {
			all := f.Help + ". The flags are " + strings.Join(members[f.Group], ", ")
			rows = append(rows, tableRow("--"+f.Group, r.once(op, all, "the same flags as for %s")))
		} else if !f.Common {
			rows = append(rows, tableRow(flagWords(f), f.Help))
		}
	}
	if len(rows) > 0 {
		r.WriteString("\n| argument or flag | meaning |\n|---|---|\n" + strings.Join(slices.Compact(rows), ""))
	}
}

// once returns a text, or a sentence with a link if an earlier command has printed the same text.
func (r *reference) once(op model.Operation, text, sentence string) string {
	r.first[text] = cmp.Or(r.first[text], op.Name)
	if text == "" || r.first[text] == op.Name {
		return text
	}
	return fmt.Sprintf(sentence, linkTo(r.first[text]))
}

// paragraphs writes each line of a text as a paragraph. Lines that begin with a hyphen form a list.
func (r *reference) paragraphs(text string) {
	inList := false
	for paragraph := range strings.Lines(text) {
		item := strings.HasPrefix(paragraph, "- ")
		indent := ""
		if !item || !inList {
			r.WriteString("\n")
		}
		inList = item
		if item {
			indent = "  "
		}
		words := strings.Fields(paragraph)
		line := words[0]
		for _, word := range words[1:] {
			if len(line+" "+word) > pageWidth {
				r.WriteString(line + "\n")
				line = indent + word
			} else {
				line += " " + word
			}
		}
		r.WriteString(line + "\n")
	}
}

// kinds says which kinds of cluster have a command, and how the command differs on plain hosts.
func (r *reference) kinds(op model.Operation) string {
	switch {
	case op.HostsCommand != "":
		return "It works on ALS clusters. On plain hosts, the same words run " + linkTo(op.HostsCommand) + "."
	case !op.AvailableOn(model.HostsCluster):
		return "It works only on ALS clusters."
	case !op.AvailableOn(model.ALSCluster):
		return "It works only on plain hosts."
	}
	text := "It works on ALS clusters and on plain hosts."
	there, ok := r.onHosts.Find(op.Name)
	if ok && there.Summary != op.Summary {
		text += " On plain hosts, use `" + Usage(there) + "` to " + there.Summary + "."
	} else if ok && Usage(there) != Usage(op) {
		text += " On plain hosts, the usage is `" + Usage(there) + "`."
	}
	return text
}

func hostsCell(op model.Operation) string {
	if op.HostsCommand != "" {
		return "runs `" + op.HostsCommand + "`"
	}
	if op.AvailableOn(model.HostsCluster) {
		return "yes"
	}
	return "no"
}

func plainEffect(op model.Operation) model.Effect {
	return op.Effect(model.Request{Operation: op.Name})
}

func effectWith(op model.Operation, flag string) model.Effect {
	return op.Effect(model.Request{Operation: op.Name, Flags: map[string][]string{flag: {""}}})
}

// effectSentences explains a command's effect, and the flags that change it.
func effectSentences(op model.Operation) string {
	text := map[model.Effect]string{
		model.Read:    "The command only reads (`read`).",
		model.Change:  "The command changes something, and restarts nothing (`change`).",
		model.Restart: "The command can stop or restart services (`restart`).",
		model.Destroy: "The command can destroy data (`destroy`).",
	}[plainEffect(op)]
	if op.Builtin && plainEffect(op) == model.Change {
		text = "The command changes alsbot's own records or runs (`change`)."
	}
	for _, f := range op.Flags {
		if with := effectWith(op, f.Name); with != plainEffect(op) {
			text += fmt.Sprintf(" With `--%s`, the effect is `%s`.", f.Name, with)
		}
	}
	return text
}

// approvalSentences says whether a command needs approval under the default config.
func approvalSentences(op model.Operation) string {
	byDefault := func(e model.Effect) bool { return e == model.Restart || e == model.Destroy }
	text := "By default, it needs no approval."
	switch {
	case op.Guarded:
		return "It needs approval, whatever the config says."
	// A Scratch operation runs only on a cluster that holds nothing of value.
	case op.Scratch, plainEffect(op) == model.Read:
		return "It needs no approval."
	case op.Builtin:
		return "The command itself needs no approval."
	case byDefault(plainEffect(op)):
		text = "By default, another person has to approve it."
	}
	for _, f := range op.Flags {
		if f.Name == op.GuardedWith {
			text += " With `--" + f.Name + "`, it needs approval whatever the config says."
		} else if byDefault(plainEffect(op)) && !byDefault(effectWith(op, f.Name)) {
			text += " With `--" + f.Name + "`, it needs no approval by default."
		}
	}
	return text
}

func linkTo(command string) string {
	return "[" + command + "](#" + strings.ReplaceAll(command, " ", "-") + ")"
}

func tableRow(typed, meaning string) string { return "| `" + typed + "` | " + cell(meaning) + " |\n" }

func cell(s string) string { return strings.ReplaceAll(s, "|", `\|`) }
