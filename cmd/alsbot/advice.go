package main

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/text/shell"
	"alsbot/jobs/builtin"
)

// advisor prints texts that suggest commands. On a terminal, each such command gets a line of its own, which can be pasted into
// the shell. A pipe gets the text unchanged.
type advisor struct {
	// config is the file that another call of alsbot must name with --config. It is "" if that call finds the file itself.
	config string
	// needsSudo is true if the person has reached the service through sudo.
	needsSudo bool
	// commands returns the commands of the bot. If it is nil, only the built-in ones are known.
	commands func() model.Catalogue
}

func (c *cli) advisor() advisor {
	if c.path == where(localConfig, systemConfig) {
		return advisor{needsSudo: c.path == systemConfig && os.Getenv("SUDO_USER") != ""}
	}
	return advisor{config: c.path}
}

// say prints a text for which only the back-ticks tell what is a command.
func (a advisor) say(out io.Writer, text string) { a.advise(out, model.Advice{Text: text}) }

func (a advisor) advise(out io.Writer, advice model.Advice) {
	s := screenOf(out)
	if !s.terminal {
		show(out, advice.Text)
		return
	}
	line(out, a.layOut(s, advice))
}

// throughCommand matches a text up to the end of the first sentence that has back-ticks.
var throughCommand = regexp.MustCompile("(?s)^[^`]*`[^`\n]+`(?:[^`\n]|`[^`\n]+`)*?(?:[.?;](?: +|\n|$)|\n|$)")

// layOut returns an advice for a terminal. A command that ends a sentence moves to the next line. A command for the bot from the
// middle of a sentence stays, and is repeated below the sentence in the form that the shell needs.
func (a advisor) layOut(s screen, advice model.Advice) string {
	var lines []string
	pending := "" // pending has the sentences that aren't in lines yet.
	rest := s.plain(advice.Text)
	for part := throughCommand.FindString(rest); part != ""; part = throughCommand.FindString(rest) {
		rest = rest[len(part):]
		text, commands := a.takeCommands(part, advice)
		pending += text
		if len(commands) == 0 {
			continue
		}

		lines = append(lines, s.paragraphs(strings.TrimRight(pending, " \n")))
		pending = ""
		for _, command := range commands {
			lines = append(lines, rowIndent+s.styled(bold, s.plain(command)))
		}
	}

	return strings.Join(append(lines, s.paragraphs(pending+rest)), "\n")
}

// takeCommands returns a text that ends with a sentence with back-ticks, and the commands that belong below that sentence.
func (a advisor) takeCommands(text string, advice model.Advice) (remaining string, commands []string) {
	spans := inTicks.FindAllStringSubmatchIndex(text, -1)
	if at := spans[0]; len(spans) == 1 && strings.Trim(text[at[1]:], ".?; \n") == "" {
		command := text[at[2]:at[3]]
		known := a.isForBot(command) || strings.HasPrefix(command, "alsbot ") || slices.Contains(advice.Commands, command)
		if lead := strings.TrimRight(text[:at[0]], ",: \n"); known && lead != "" {
			return lead + ":", []string{a.forShell(command)}
		}
	}

	for _, at := range spans {
		if command := text[at[2]:at[3]]; a.isForBot(command) && slices.Contains(advice.Commands, command) {
			commands = append(commands, a.forShell(command))
		}
	}

	return text, commands
}

// isForBot reports whether a command begins with the name of one of the bot's commands, and isn't only its synopsis.
func (a advisor) isForBot(command string) bool {
	return !synopsis.MatchString(command) && slices.ContainsFunc(a.catalogue(), func(op model.Operation) bool {
		return strings.HasPrefix(command+" ", op.Name+" ") || (op.Alias != "" && strings.HasPrefix(command+" ", op.Alias+" "))
	})
}

// withExample returns the help of a command. On a terminal, its example is in the form that the shell needs.
func (a advisor) withExample(out io.Writer, help string) string {
	before, rest, _ := strings.Cut(help, "\n"+grammar.ExampleLabel)
	example, after, found := strings.Cut(rest, "\n")
	if !found || !isTerminal(out) {
		return help
	}
	return before + "\n" + grammar.ExampleLabel + a.forShell(example) + "\n" + after
}

// forShell returns a command as it is typed into the shell from which alsbot was called. A command for a node stays as it is.
func (a advisor) forShell(command string) string {
	program := "alsbot "
	if a.needsSudo && !strings.HasPrefix(command, "alsbot setup") && !strings.HasPrefix(command, "alsbot init") {
		program = "sudo alsbot "
	}
	if a.config != "" && !strings.Contains(command, "--config") {
		program += "--config " + shell.Quote(a.config) + " "
	}

	if quoted, ok := strings.CutPrefix(command, `alsbot do "`); ok && strings.HasSuffix(quoted, `"`) {
		command = strings.TrimSuffix(quoted, `"`)
	} else if words, ok := strings.CutPrefix(command, "alsbot do "); ok && a.hasShortForm(words) {
		return program + words
	} else if subcommand, ok := strings.CutPrefix(command, "alsbot "); ok {
		return program + subcommand
	} else if !a.isForBot(command) {
		return command
	}

	if shell.Join(strings.Fields(command)...) != command {
		command = shell.Quote(command)
	}
	if !a.hasShortForm(command) {
		program += "do "
	}

	return program + command
}

// hasShortForm reports whether a command for the bot means the same without `do`. The command is quoted as for a shell.
func (a advisor) hasShortForm(command string) bool {
	words := strings.Fields(strings.Trim(command, `'"`))
	return !isAboutRoles(words) && isShortForm(subcommands(), words, a.catalogue)
}

// subcommands is only searched, and never run.
var subcommands func() *cobra.Command

func init() { subcommands = sync.OnceValue(new(cli).root) }

func (a advisor) catalogue() model.Catalogue {
	if a.commands == nil {
		return builtin.Operations
	}
	return slices.Concat(builtin.Operations, a.commands())
}
