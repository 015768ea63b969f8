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
	// needsSudo is true if the person reached the service through sudo.
	needsSudo bool
	// commands returns the commands of the bot. If it is nil, only the built-in commands are known.
	commands func() model.Catalogue
}

// advisor returns an advisor whose commands reach the same config as this call of alsbot.
func (c *cli) advisor() advisor {
	if c.path == chooseConfig(localConfig, systemConfig) {
		return advisor{needsSudo: c.path == systemConfig && os.Getenv("SUDO_USER") != ""}
	}
	return advisor{config: c.path}
}

// showText prints a text in which only back-ticks mark the commands.
func (a advisor) showText(out io.Writer, text string) { a.showAdvice(out, model.Advice{Text: text}) }

// showAdvice prints an advice. On a terminal, its commands get lines of their own.
func (a advisor) showAdvice(out io.Writer, advice model.Advice) {
	s := screenOf(out)
	if !s.terminal {
		show(out, advice.Text)
		return
	}
	printLine(out, a.layOut(s, advice))
}

// upToCommandSentence matches a text up to the end of the first sentence that contains back-ticks.
var upToCommandSentence = regexp.MustCompile("(?s)^[^`]*`[^`\n]+`(?:[^`\n]|`[^`\n]+`)*?(?:[.?;](?: +|\n|$)|\n|$)")

// layOut formats an advice, such as "To see more, run `logs nginx`.", so that its commands can be pasted from a terminal. A command that
// ends a sentence moves to the next line. A command for the bot in the middle of a sentence stays there, and is repeated below the
// sentence in the form that the shell needs.
func (a advisor) layOut(s screen, advice model.Advice) string {
	var lines []string
	pending := "" // pending contains the sentences that aren't in lines yet.
	rest := s.plain(advice.Text)
	for {
		part := upToCommandSentence.FindString(rest)
		if part == "" {
			break
		}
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

	lines = append(lines, s.paragraphs(pending+rest))
	return strings.Join(lines, "\n")
}

// takeCommands finds the commands to print on lines of their own below a sentence, and returns them in the form for the shell.
// The last sentence of text must contain back-ticks. If it ends with its only command, that command is cut from the remaining text.
// For example, "Run `logs nginx`." gives "Run:" and "alsbot logs nginx".
func (a advisor) takeCommands(text string, advice model.Advice) (remaining string, commands []string) {
	// In each span, 0 and 1 enclose a command with its back-ticks, and 2 and 3 the command alone.
	spans := inTicks.FindAllStringSubmatchIndex(text, -1)
	first := spans[0]
	endsWithOnlyCommand := len(spans) == 1 && strings.Trim(text[first[1]:], ".?; \n") == ""
	if endsWithOnlyCommand {
		command := text[first[2]:first[3]]
		isCommand := a.isForBot(command) || strings.HasPrefix(command, "alsbot ") || slices.Contains(advice.Commands, command)
		lead := strings.TrimRight(text[:first[0]], ",: \n")
		if isCommand && lead != "" {
			return lead + ":", []string{a.forShell(command)}
		}
	}

	for _, span := range spans {
		command := text[span[2]:span[3]]
		if a.isForBot(command) && slices.Contains(advice.Commands, command) {
			commands = append(commands, a.forShell(command))
		}
	}
	return text, commands
}

// isForBot reports whether a command begins with the name of one of the bot's commands. A synopsis, such as `x [--flag]`, doesn't count.
func (a advisor) isForBot(command string) bool {
	if synopsis.MatchString(command) {
		return false
	}

	beginsWith := func(name string) bool { return strings.HasPrefix(command+" ", name+" ") }
	for _, op := range a.catalogue() {
		beginsWithAlias := op.Alias != "" && beginsWith(op.Alias)
		if beginsWith(op.Name) || beginsWithAlias {
			return true
		}
	}
	return false
}

// withExample returns the help of a command. If out is a terminal, the help's example is rewritten for the shell.
func (a advisor) withExample(out io.Writer, help string) string {
	before, rest, _ := strings.Cut(help, "\n"+grammar.ExampleLabel)
	example, after, hasExample := strings.Cut(rest, "\n")
	if !hasExample || !isTerminal(out) {
		return help
	}
	return before + "\n" + grammar.ExampleLabel + a.forShell(example) + "\n" + after
}

// forShell returns a command as it must be typed into the shell from which alsbot was called. For example, the bot's command
// `logs nginx` becomes `alsbot logs nginx`. It gets `do` after `alsbot` only if it would mean something else without.
// A command for a node stays as it is.
func (a advisor) forShell(command string) string {
	program := a.programFor(command)
	quoted, startsQuoted := strings.CutPrefix(command, `alsbot do "`)
	words, isDo := strings.CutPrefix(command, "alsbot do ")
	arguments, callsAlsbot := strings.CutPrefix(command, "alsbot ")

	switch {
	case startsQuoted && strings.HasSuffix(quoted, `"`):
		command = strings.TrimSuffix(quoted, `"`)
	case isDo && a.hasShortForm(words):
		return program + words
	case callsAlsbot:
		return program + arguments
	case !a.isForBot(command):
		return command
	}

	// What is left is a command for the bot, as it is typed in Slack.
	needsQuotes := shell.Join(strings.Fields(command)...) != command
	if needsQuotes {
		command = shell.Quote(command)
	}
	if !a.hasShortForm(command) {
		program += "do "
	}
	return program + command
}

// toPaste returns a command in the form for the shell, in bold letters if the screen has them.
func (a advisor) toPaste(s screen, command string) string {
	return s.styled(bold, s.plain(a.forShell(command)))
}

// programFor returns the words that call alsbot for a command, with sudo and --config where they are needed. They end with a blank.
func (a advisor) programFor(command string) string {
	program := "alsbot "
	runsAsPerson := strings.HasPrefix(command, "alsbot setup") || strings.HasPrefix(command, "alsbot init")
	if a.needsSudo && !runsAsPerson {
		program = "sudo alsbot "
	}
	if a.config != "" && !strings.Contains(command, "--config") {
		program += "--config " + shell.Quote(a.config) + " "
	}
	return program
}

// hasShortForm reports whether a command for the bot means the same without `do`. The command may be quoted for a shell.
func (a advisor) hasShortForm(command string) bool {
	words := strings.Fields(strings.Trim(command, `'"`))
	return !isAboutRoles(words) && isShortForm(subcommands(), words, a.catalogue)
}

// subcommands returns a root command that is only searched, and never run. It is set in init to avoid an initialization cycle.
var subcommands func() *cobra.Command

func init() { subcommands = sync.OnceValue(new(cli).root) }

// catalogue returns the built-in commands and, if they are known, the other commands of the bot.
func (a advisor) catalogue() model.Catalogue {
	if a.commands == nil {
		return builtin.Operations
	}
	return slices.Concat(builtin.Operations, a.commands())
}
