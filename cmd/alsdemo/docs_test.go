package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/builtin"
)

// `make generate` writes the table of commands from the catalogue.
func TestCommandsAreDocumented(t *testing.T) {
	have, err := os.ReadFile("../../docs/reference/commands.md")
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != grammar.Markdown(builtin.Operations) {
		t.Error("docs/reference/commands.md is not what the catalogue says: run `make generate`")
	}
}

// sectionsOfCommands cuts the reference in the same way as the record of a release does.
func sectionsOfCommands(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, section := range strings.Split(grammar.Markdown(builtin.Operations), "\n### ")[1:] {
		name, text, _ := strings.Cut(section, "\n")
		if all[name] != "" {
			t.Errorf("%s has two sections", name)
		}
		all[name] = text
	}
	if len(all) != len(builtin.Operations) {
		t.Errorf("%d commands have %d sections", len(builtin.Operations), len(all))
	}
	return all
}

// The record of a release promises each flag that a command's section has, so a section must have all of its own and no others.
func TestEachSectionHasTheFlagsOfItsCommand(t *testing.T) {
	sections := sectionsOfCommands(t)
	flags := regexp.MustCompile(`--[a-z][a-z0-9-]*`)
	for _, entry := range builtin.Operations {
		printed := flags.FindAllString(sections[entry.Name], -1)
		var inHelp []string
		for _, op := range []model.Operation{entry, entry.OnKind(model.HostsCluster)} {
			help, _ := grammar.Help(model.Catalogue{op}, op.Name)
			inHelp = append(inHelp, flags.FindAllString(help, -1)...)
			for _, f := range op.Flags {
				if !f.Common && f.Group == "" && !slices.Contains(printed, "--"+f.Name) {
					t.Errorf("the section of %s lacks --%s", op.Name, f.Name)
				}
			}
		}
		for _, flag := range printed {
			if !slices.Contains(inHelp, flag) {
				t.Errorf("the section of %s has %s, and its help doesn't", entry.Name, flag)
			}
		}
	}
}

func TestTheCommandsOfPlainHostsDoNotMentionKato(t *testing.T) {
	sections := sectionsOfCommands(t)
	for _, op := range builtin.Operations.For(model.HostsCluster) {
		if own, _, _ := strings.Cut(sections[op.Name], "**On ALS"); strings.Contains(own, "kato") {
			t.Errorf("the section of %s mentions kato:%s", op.Name, own)
		}
	}
}

// The reference finds a warning by its first words, so a new wording of the help could drop it unnoticed.
func TestTheReferenceWarnsOfLosses(t *testing.T) {
	sections := sectionsOfCommands(t)
	for name, warning := range map[string]string{
		"backups rehearse": "wipes that cluster's data",
		"backups restore":  "Open connections end",
		"export cluster":   "doesn't include external databases",
		"import cluster":   "deletes the cluster's current data",
		"os undo":          "stays converted",
		"patch revert":     "removes every installed patch",
		"report":           "can contain passwords",
		"stop":             "including applications",
		"upgrade cluster":  "loses custom buildpacks",
	} {
		if !strings.Contains(strings.Join(strings.Fields(sections[name]), " "), warning) {
			t.Errorf("the section of %s lacks %q: see the operation's Cautions", name, warning)
		}
	}
}
