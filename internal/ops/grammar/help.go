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

		// The flags that every change takes are left out, and a group of flags is shown once.
		if !f.Common && !slices.Contains(parts, w) {
			parts = append(parts, w)
		}
	}

	return strings.Join(parts, " ")
}

func flagWords(f model.Flag) string {
	if f.Kind == "" {
		return "--" + f.Name
	}
	return "--" + f.Name + " " + placeholder(f.Kind)
}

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

// Help returns the help for a topic as plain text: for "" all commands, for a
// command its details, for the first word of several commands all of them. An
// unknown topic is a *Refusal.
func Help(c model.Catalogue, topic string) (string, error) {
	topic = strings.TrimPrefix(strings.ToLower(strings.Join(strings.Fields(topic), " ")), "kato ")
	if topic == "" || AsksForAll(c, topic) {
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
			fmt.Fprintf(&b, "%s\n    %s (%s)\n", Usage(op), op.Summary, op.Effect(model.Request{Operation: op.Name}))
		}
	}

	if b.Len() > 0 {
		return b.String(), nil
	}
	return "", model.Refuse(suggestHelp(c, topic).Or(model.Advise("To see all commands, type %s.", model.Typed("help"))),
		"there is no command %q", topic)
}

// ExampleLabel begins the line of a command's help that has an example to copy.
const ExampleLabel = "Example: "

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
			if g.Group == f.Group {
				names = append(names, "--"+g.Name)
			}
		}

		fmt.Fprintf(&b, "  %s: %s\n", f.Group, f.Help)
		for _, line := range wrap(strings.Join(names, ", "), 90) {
			b.WriteString("      " + line + "\n")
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

// effects names an operation's effect, and the flags that change it.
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
