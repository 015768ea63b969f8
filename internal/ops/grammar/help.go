package grammar

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// Usage returns the usage line of an operation: its words, arguments and
// flags.
func Usage(op model.Operation) string {
	parts := []string{op.Name}
	for _, p := range op.Params {
		part := p.Name
		if p.Many {
			part += "…"
		}
		if p.Optional {
			part = "[" + part + "]"
		}
		parts = append(parts, part)
	}

	for _, f := range op.Flags {
		part := flagWords(f)
		if !f.Required {
			part = "[" + part + "]"
		}
		if f.Group != "" {
			part = "[--" + f.Group + " …]"
		}

		// The flags that every change takes are left out, and a group of flags is shown once.
		if !f.Common && !slices.Contains(parts, part) {
			parts = append(parts, part)
		}
	}

	return strings.Join(parts, " ")
}

// flagWords returns a flag as the usage line shows it, such as "--all" or "--node HOST".
func flagWords(f model.Flag) string {
	// A flag without a Kind is a switch, which takes no value.
	if f.Kind == "" {
		return "--" + f.Name
	}
	return "--" + f.Name + " " + placeholder(f.Kind)
}

// placeholder returns the word that stands for a value of a kind in a usage line.
func placeholder(k model.ValueKind) string {
	switch k {
	case model.KindIP:
		return "IP"
	case model.KindHost:
		return "HOST"
	case model.KindHosts:
		return "HOSTS"
	case model.KindRole:
		return "ROLE"
	case model.KindPath:
		return "DIR"
	case model.KindArchive, model.KindFile:
		return "FILE"
	case model.KindVersion:
		return "V"
	case model.KindPerson:
		return "PERSON"
	case model.KindTime:
		return "TIME"
	case model.KindCluster:
		return "CLUSTER"
	case model.KindDuration:
		return "DURATION"
	case model.KindRun:
		return "RUN"
	case model.KindSeconds:
		return "SECONDS"
	default:
		return "NAME"
	}
}

// Help returns the help for a topic as plain text. For "", it lists all commands. For a command, it gives the details. For a first
// word or a family, it lists the commands that belong to it. For an unknown topic, the error is a *model.Refusal.
func Help(c model.Catalogue, topic string) (string, error) {
	topic = strings.TrimPrefix(strings.ToLower(strings.Join(strings.Fields(topic), " ")), "kato ")
	if topic == "" || AsksForAll(c, topic) {
		return overview(c), nil
	}
	if op, ok := c.Find(topic); ok {
		return describe(op), nil
	}
	// On plain hosts, another name may stand for a command, such as `patch install` for `os patch`.
	if op, ok := Meant(c, topic); ok && c.IsForHosts() {
		return describe(op), nil
	}
	if op, ok := findByAlias(c, topic); ok {
		return describe(op), nil
	}

	var b strings.Builder
	for _, op := range c {
		if verb, _, _ := strings.Cut(op.Name, " "); verb == topic || strings.ToLower(op.Family) == topic {
			fmt.Fprintf(&b, "%s\n    %s (%s)\n", Usage(op), op.Summary, op.Effect(model.Request{Operation: op.Name}))
		}
	}

	if b.Len() > 0 {
		return b.String(), nil
	}

	advice := suggestHelp(c, topic).Or(model.Advise("To see all commands, type %s.", model.Typed("help")))
	return "", model.Refuse(advice, "there is no command %q", topic)
}

// ExampleLabel begins the line of a command's help that has an example to copy.
const ExampleLabel = "Example: "

// wrapList breaks a comma-separated list into lines of at most width bytes. It never breaks within an item.
func wrapList(list string, width int) []string {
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
func describe(op model.Operation) string {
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

	isGroupShown := map[string]bool{}
	for _, f := range op.Flags {
		// Flags that belong to a group are described together, in the place of the group's first flag.
		switch {
		case f.Group == "":
			fmt.Fprintf(&b, "  %-20s %s\n", flagWords(f), f.Help)
		case !isGroupShown[f.Group]:
			isGroupShown[f.Group] = true
			b.WriteString(describeFlagGroup(op, f))
		}
	}

	fmt.Fprintf(&b, "\n%s%s\n", ExampleLabel, op.Example)
	if op.Detail != "" {
		b.WriteString("\n" + op.Detail + "\n")
	}
	if op.Proof != "" {
		b.WriteString("\nProof: the run succeeds if " + op.Proof + "\n")
	}

	return b.String()
}

// describeFlagGroup returns the help for a group of an operation's flags: the help text of the group's first flag, and then the names
// of all flags in the group.
func describeFlagGroup(op model.Operation, first model.Flag) string {
	var names []string
	for _, f := range op.Flags {
		if f.Group == first.Group {
			names = append(names, "--"+f.Name)
		}
	}

	const width = 90
	var b strings.Builder
	fmt.Fprintf(&b, "  %s: %s\n", first.Group, first.Help)
	for _, line := range wrapList(strings.Join(names, ", "), width) {
		b.WriteString("      " + line + "\n")
	}

	return b.String()
}

// effects says for a command's help what the operation does to a cluster, such as "read" or "restart". For each flag that changes this
// effect, it adds ", or EFFECT with --FLAG".
func effects(op model.Operation) string {
	plain := plainEffect(op)
	out := string(plain)
	for _, f := range op.Flags {
		if with := effectWith(op, f.Name); with != plain {
			out += fmt.Sprintf(", or %s with --%s", with, f.Name)
		}
	}
	return out
}
