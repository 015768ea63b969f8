package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/internal/config"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/present/changes"
	"alsbot/internal/present/runjson"
	"alsbot/internal/text/prose"
	"alsbot/jobs/builtin"
	"alsbot/jobs/reply"
)

// do returns `alsbot do`, which requests a command and, if that becomes a run, follows the run to its end.
func (c *cli) do() *cobra.Command {
	var wait, asJSON, verbose bool
	cmd := &cobra.Command{
		Use: "do COMMAND", Short: "run any command of the bot without a question, for scripts",
		Long: "Send a command to the running bot, as you would type it in Slack, and wait for its run to end.\n" +
			"This also works while Slack is down. Unlike the short form, it never asks. `alsbot do help` lists the commands.",
		Example: `  alsbot do status @prod
  alsbot do patch install --no-restart --reason "advisory 12" @prod
  alsbot do help export cluster
  alsbot do --json patch status @prod`,
		DisableFlagParsing: true, // The bot's command has flags of its own.
		ValidArgsFunction:  c.completeCommand,
		RunE: func(cmd *cobra.Command, args []string) error {
			words, err := parseOwnFlags(cmd, args)
			if err != nil {
				return cmd.FlagErrorFunc()(cmd, err)
			}

			asksHelp, err := cmd.Flags().GetBool("help")
			if err != nil {
				return err
			}
			if asksHelp {
				return cmd.Help()
			}
			if len(words) == 0 {
				return wrongUsage(cmd, nil)
			}

			client, err := c.client()
			if err != nil {
				return err
			}

			client.verbose = verbose
			return c.sendCommand(cmd, client, grammar.Join(words), wait, asJSON)
		},
	}

	runFlags(cmd, &wait, &asJSON, &verbose)
	return cmd
}

// runFlags adds the flags of a subcommand that follows a run.
func runFlags(cmd *cobra.Command, wait, asJSON, verbose *bool) {
	cmd.Flags().BoolVar(wait, "wait", true, "wait for the run to end; exit with 0 if it succeeded, or 5 if its effect isn't confirmed")
	cmd.Flags().BoolVar(verbose, "verbose", false, "on a terminal, show every host of a roll and all that the nodes have printed")
	jsonFlag(cmd, asJSON)
}

// parseOwnFlags parses the flags that belong to cmd itself, wherever they stand in args. It returns the remaining words, which are
// the command for the bot with its own flags. --help belongs to cmd only if it comes before that command.
func parseOwnFlags(cmd *cobra.Command, args []string) (words []string, err error) {
	cmd.InitDefaultHelpFlag() // This call also merges the root's flags.

	var ownFlags []string
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg == "--" {
			words = append(words, args[i+1:]...)
			break
		}

		name, _, hasValue := strings.Cut(arg, "=")
		flag := cmd.Flags().Lookup(strings.TrimPrefix(name, "--"))
		isOwnLongFlag := flag != nil && strings.HasPrefix(name, "--")
		isOwnYes := arg == "-y" && cmd.Flags().ShorthandLookup("y") != nil
		asksHelp := name == "--help" || name == "-h"

		switch {
		case asksHelp && len(words) == 0, isOwnYes:
			ownFlags = append(ownFlags, arg)
		case asksHelp, !isOwnLongFlag:
			words = append(words, arg)
		case hasValue || flag.NoOptDefVal != "": // The next word is not this flag's value.
			ownFlags = append(ownFlags, arg)
		default:
			ownFlags = append(ownFlags, args[i:min(i+2, len(args))]...)
			i++
		}
	}

	return words, cmd.Flags().Parse(ownFlags)
}

// commandResult is what `alsbot do` prints with --json.
type commandResult struct {
	Answer string       `json:"answer"`
	Report string       `json:"report,omitempty"`
	Table  [][]string   `json:"table,omitempty"`
	Run    *runjson.Run `json:"run,omitempty"`
}

// sendCommand sends a command to the bot, and prints the answer. With wait, it follows the command's run to its end.
func (c *cli) sendCommand(cmd *cobra.Command, client *botClient, text string, wait, asJSON bool) error {
	answer, err := client.submit(cmd.Context(), text)
	if err != nil {
		return err
	}
	return c.printAnswerOrChanges(cmd, client, text, answer, wait, asJSON)
}

// printAnswerOrChanges prints the bot's answer to the command text. For the command `changes`, it prints the list of changes.
func (c *cli) printAnswerOrChanges(cmd *cobra.Command, client *botClient, text string, answer reply.Answer, wait, asJSON bool) error {
	switch {
	// The bot answers the command `changes` with only its request, and the list is fetched separately.
	case answer.Changes != nil && asJSON:
		return c.printChanges(cmd, *answer.Changes, changes.Report.WriteJSON)
	case answer.Changes != nil:
		return c.printChanges(cmd, *answer.Changes, changesTable)
	}
	return client.printAnswer(cmd, text, answer, wait, asJSON)
}

// printAnswer prints the bot's answer to the command text. With wait, it follows the command's run to its end, and returns the run's
// exit status as an error.
func (client *botClient) printAnswer(cmd *cobra.Command, text string, answer reply.Answer, wait, asJSON bool) error {
	out := cmd.OutOrStdout()
	message := strings.Join(append([]string{answer.Text}, answer.Channels...), " ")
	// Bad means that the bot refused the command.
	if answer.Bad && asJSON {
		why := cmp.Or(answer.Why, message) // Only some refusals have their cause apart from their advice.
		return advisedError{errors.New(why), cmp.Or(answer.Next, "To see all commands, run `alsbot do help`")}
	}

	// A script may poll `run ID`, so only a person or an explicit --wait makes that command follow its run.
	isForPerson := isTerminal(out) && !asJSON
	wantsToFollow := isForPerson || cmd.Flags().Changed("wait")
	if answer.AtWork != "" && wait && wantsToFollow {
		answer = reply.Answer{Run: answer.AtWork}
		message = "Following run " + answer.Run + ". Ctrl-C leaves it running."
	}

	hasRun := answer.Run != ""
	if asJSON {
		out = io.Discard
	} else if hasRun && answer.Small != "" { // The small print says how the bot understood an unclear command.
		show(cmd.ErrOrStderr(), answer.Small)
	}

	if answer.Bad {
		client.showAnswer(out, message, answer, grammar.NamedCluster(text))
		return exitError(1)
	}

	var outcome error
	if hasRun && wait {
		// follow prints accepted, the bot's first answer, only if the run takes a while.
		accepted := message
		if grammar.ReasonNote(text, builtin.Operations) != "" { // The reason lacks quotes, so even a quick run shows how it was read.
			show(out, message)
			accepted = ""
		}
		outcome = follow(cmd.Context(), client, answer.Run, accepted, out, cmd.ErrOrStderr())
	} else {
		client.showAnswer(out, message, answer, grammar.NamedCluster(text))
	}

	// With --json, a run that ended with a bad exit status is still printed.
	couldNotFollow := outcome != nil && !errors.As(outcome, new(exitError))
	if !asJSON || couldNotFollow {
		return outcome
	}

	result := commandResult{Answer: message, Report: answer.Pre, Table: answer.Table}
	if hasRun {
		r, err := client.readRun(cmd.Context(), answer.Run)
		if err != nil {
			return err
		}
		result.Run = new(runjson.Of(r))
	}
	return errors.Join(outcome, printJSON(cmd.OutOrStdout(), result))
}

// showAnswer prints an answer of the bot for which there is no run to follow, such as a help text or a refusal. message is its text.
// A terminal gets the times in the zone of the cluster and, after a refusal (Bad), the commands that Slack offers as buttons.
func (client *botClient) showAnswer(out io.Writer, message string, answer reply.Answer, cluster string) {
	if isTerminal(out) && client.cfg != nil {
		zone := zoneOf(client.cfg, cluster)
		// Screen is a summary in the form of a headline and rows, which replaces the text.
		if len(answer.Screen) > 0 {
			showScreen(out, client.advisor, answer.Screen, zone)
			return
		}
		message = prose.InZone(message, zone)
		answer.Pre, answer.Table = reportInZone(answer.Pre, answer.Table, zone)
	}

	client.advisor.showText(out, message)
	// Pre is preformatted text, such as a table or the help of a command.
	showReport(out, client.advisor.withExample(out, answer.Pre), answer.Table)

	if s := screenOf(out); s.terminal && answer.Bad {
		for _, button := range answer.Buttons {
			printLine(out, rowIndent+client.advisor.toPaste(s, button.Command))
		}
	}
}

// reportInZone converts the times in a report to a zone. rows is the table that the report contains, if any. The table is laid out
// again, because its cells may get another width.
func reportInZone(text string, rows [][]string, zone string) (string, [][]string) {
	before, rows, after := prose.CutTable(text+"\n", rows)

	var converted [][]string
	for _, row := range rows {
		row = slices.Clone(row)
		for i := range row {
			row[i] = prose.InZone(row[i], zone)
		}
		converted = append(converted, row)
	}

	return prose.InZone(before, zone) + prose.Table(converted) + prose.InZone(after, zone), converted
}

// zoneOf returns the zone of a cluster. For any other name, it returns the zone that all clusters share, or else UTC.
func zoneOf(cfg *config.Config, cluster string) string {
	if c, isKnown := cfg.Cluster(cluster); isKnown {
		return c.Zone
	}
	if len(cfg.Clusters) == 0 {
		return "UTC"
	}

	zone := cfg.Clusters[0].Zone
	for _, c := range cfg.Clusters {
		if c.Zone != zone {
			return "UTC"
		}
	}
	return zone
}

func jsonFlag(cmd *cobra.Command, asJSON *bool) {
	cmd.Flags().BoolVar(asJSON, "json", false, "print JSON; docs/reference/json.md lists the fields")
}

// wrongUsage returns the error for a command with too many or too few arguments.
func wrongUsage(cmd *cobra.Command, args []string) error {
	given := "got nothing"
	if len(args) > 0 {
		given = fmt.Sprintf("got %q", args)
	}
	return usageError{advisedError{fmt.Errorf("usage: %s; %s", cmd.UseLine(), given), "For help, run `" + cmd.CommandPath() + " --help`"}}
}
