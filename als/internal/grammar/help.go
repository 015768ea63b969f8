package grammar

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/als/internal/kernel"
	"alsbot/als/internal/prose"
)

// Usage returns the usage line of an operation: its words, arguments and
// flags.
func Usage(op kernel.Operation) string {
	parts := []string{op.Name}
	for _, p := range op.Params {
		w := p.Name
		if p.Many {
			w += "…"
		}
		if p.Optional {
			w = "[" + w + "]"
		}
		parts = append(parts, w)
	}
	for _, f := range op.Flags {
		w := flagWords(f)
		if !f.Required {
			w = "[" + w + "]"
		}
		if f.Group != "" {
			w = "[--" + f.Group + " …]"
		}
		if !f.Common && !slices.Contains(parts, w) {
			parts = append(parts, w)
		}
	}
	return strings.Join(parts, " ")
}

func flagWords(f kernel.Flag) string {
	if f.Kind == "" {
		return "--" + f.Name
	}
	return "--" + f.Name + " " + placeholder(f.Kind)
}

func placeholder(k kernel.Kind) string {
	switch k {
	case kernel.KindIP:
		return "IP"
	case kernel.KindHost:
		return "HOST"
	case kernel.KindRole:
		return "ROLE"
	case kernel.KindPath:
		return "DIR"
	case kernel.KindArchive, kernel.KindFile:
		return "FILE"
	case kernel.KindVersion:
		return "V"
	case kernel.KindPerson:
		return "PERSON"
	case kernel.KindTime:
		return "TIME"
	case kernel.KindRun:
		return "RUN"
	case kernel.KindSeconds:
		return "SECONDS"
	default:
		return "NAME"
	}
}

// Help returns the help for a topic as plain text: for "" all commands, for a
// command its details, for the first word of several commands all of them. An
// unknown topic is a *Refusal.
func Help(c kernel.Catalogue, topic string) (string, error) {
	topic = strings.TrimPrefix(strings.ToLower(strings.Join(strings.Fields(topic), " ")), "kato ")
	if topic == "" {
		return overview(c), nil
	}
	if op, ok := c.Find(topic); ok {
		return describe(op), nil
	}
	if op, ok := Meant(c, topic); ok && c.IsForHosts() {
		return describe(op), nil
	}
	if op, ok := aliased(c, topic); ok {
		return describe(op), nil
	}
	var b strings.Builder
	for _, op := range c {
		if verb, _, _ := strings.Cut(op.Name, " "); verb == topic || strings.ToLower(op.Family) == topic {
			fmt.Fprintf(&b, "%s\n    %s (%s)\n", Usage(op), op.Summary, op.Effect(kernel.Request{Operation: op.Name}))
		}
	}
	if b.Len() > 0 {
		return b.String(), nil
	}
	return "", kernel.Refuse(suggestHelp(c, topic).Or(kernel.Advise("To see all commands, type %s.", kernel.Typed("help"))),
		"there is no command %q", topic)
}

// families returns the families in the order in which they first appear.
func families(c kernel.Catalogue) []string {
	var out []string
	for _, op := range c {
		if !slices.Contains(out, op.Family) {
			out = append(out, op.Family)
		}
	}
	return out
}

// wrap breaks a list into lines, after commas.
func wrap(list string, width int) []string {
	var lines []string
	line := ""
	for _, item := range strings.SplitAfter(list, ", ") {
		if line != "" && len(line)+len(strings.TrimSpace(item)) > width {
			lines = append(lines, strings.TrimSpace(line))
			line = ""
		}
		line += item
	}
	if line == "" {
		return lines
	}
	return append(lines, line)
}

// describe returns the help for one command.
func describe(op kernel.Operation) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s.\nEffect: %s\n", Usage(op), prose.Capitalized(op.Summary), effects(op))
	if op.Alias != "" {
		fmt.Fprintf(&b, "Short form: %s\n", op.Alias)
	}
	if len(op.Params)+len(op.Flags) > 0 {
		b.WriteString("\n")
	}
	for _, p := range op.Params {
		fmt.Fprintf(&b, "  %-20s %s\n", p.Name, p.Help)
	}
	groups := map[string]bool{}
	for _, f := range op.Flags {
		if f.Group == "" {
			fmt.Fprintf(&b, "  %-20s %s\n", flagWords(f), f.Help)
			continue
		}
		if groups[f.Group] {
			continue
		}
		groups[f.Group] = true
		var names []string
		for _, g := range op.Flags {
			if g.Group == f.Group && g.Name != "" {
				names = append(names, "--"+g.Name)
			}
		}
		fmt.Fprintf(&b, "  %s: %s\n", f.Group, f.Help)
		for _, line := range wrap(strings.Join(names, ", "), 90) {
			b.WriteString("      " + line + "\n")
		}
	}
	fmt.Fprintf(&b, "\nExample: %s\n", op.Example)
	if op.Detail != "" {
		b.WriteString("\n" + op.Detail + "\n")
	}
	if op.Proof != "" {
		b.WriteString("\nProof: " + op.Proof + "\n")
	}
	return b.String()
}

// effects names an operation's effect, and the flags that change it.
func effects(op kernel.Operation) string {
	plain := op.Effect(kernel.Request{Operation: op.Name})
	out := string(plain)
	for _, f := range op.Flags {
		with := op.Effect(kernel.Request{Operation: op.Name, Flags: map[string][]string{f.Name: {""}}})
		if with != plain {
			out += fmt.Sprintf("; %s with --%s", with, f.Name)
		}
	}
	return out
}

// Markdown returns the text of docs/commands.md: every command of the
// catalogue.
func Markdown(c kernel.Catalogue) string {
	var b strings.Builder
	b.WriteString("# Commands\n\nWritten by `make generate` from the catalogue in `als/`; do not edit.\n\n")
	b.WriteString("The same commands work in Slack, in a schedule's `command:` and on the command line:\n\n")
	b.WriteString("    [verb …] [argument …] [--flag[=value] …] [--reason \"…\"] [@cluster]\n")
	b.WriteString("\nA reason without quotation marks is one word, and the words after it are arguments. " +
		"Names have no wildcards: alsbot refuses `dea*` and `@prod*`.\n")
	b.WriteString("\nEvery command that changes a cluster also takes:\n\n")
	for _, f := range kernel.CommonFlags {
		fmt.Fprintf(&b, "    %-16s %s\n", flagWords(f), f.Help)
	}
	for _, family := range families(c) {
		fmt.Fprintf(&b, "\n## %s\n\n| command | what it does | effect |\n|---|---|---|\n", prose.Capitalized(family))
		for _, op := range c {
			if op.Family == family {
				fmt.Fprintf(&b, "| `%s` | %s | %s |\n", Usage(op), cell(op.Summary), effects(op))
			}
		}
	}
	b.WriteString("\n## In detail\n")
	printed := map[string]string{} // the command that has a text first
	for _, op := range c {
		fmt.Fprintf(&b, "\n### %s\n\n```\n%s```\n", op.Name, describe(withoutRepeats(op, printed)))
	}
	return b.String()
}

// withoutRepeats returns an operation that refers to earlier ones for the texts and groups of flags that it shares with them.
func withoutRepeats(op kernel.Operation, printed map[string]string) kernel.Operation {
	earlier := func(text string) bool {
		printed[text] = cmp.Or(printed[text], op.Name)
		return text != "" && printed[text] != op.Name
	}
	if earlier(op.Detail) {
		op.Detail = "Details: as for `" + printed[op.Detail] + "`."
	}
	if earlier(op.Proof) {
		op.Proof = "as for `" + printed[op.Proof] + "`."
	}
	op.Flags = slices.DeleteFunc(slices.Clone(op.Flags), func(f kernel.Flag) bool { return f.Common })
	for i, f := range op.Flags {
		if earlier(f.Group) {
			op.Flags[i].Name, op.Flags[i].Help = "", "as for `"+printed[f.Group]+"`"
		}
	}
	return op
}

func cell(s string) string { return strings.ReplaceAll(s, "|", `\|`) }
