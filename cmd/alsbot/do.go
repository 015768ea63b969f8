package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/internal/config"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/present/changes"
	"alsbot/internal/present/runjson"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/builtin"
	"alsbot/jobs/reply"
)

// do requests a command and, if it becomes a run, follows the run to its end.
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
		DisableFlagParsing: true, // the command has flags of its own
		ValidArgsFunction:  c.completeCommand,
		RunE: func(cmd *cobra.Command, args []string) error {
			words, err := ownFlags(cmd, args)
			if err != nil {
				return cmd.FlagErrorFunc()(cmd, err)
			}
			if help, err := cmd.Flags().GetBool("help"); help || err != nil {
				return errors.Join(err, cmd.Help())
			}
			if len(words) == 0 {
				return wrongUsage(cmd, nil)
			}

			l, err := c.local()
			if err != nil {
				return err
			}

			l.verbose = verbose
			return c.giveCommand(cmd, l, grammar.Join(words), wait, asJSON)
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

// ownFlags parses the flags of do itself, wherever they are, and returns the words
// of the command, which has others.
func ownFlags(cmd *cobra.Command, args []string) (words []string, err error) {
	cmd.InitDefaultHelpFlag() // This call also merges the root's flags.
	var own []string
	for i := 0; i < len(args); i++ {
		name, _, valued := strings.Cut(args[i], "=")
		flag := cmd.Flags().Lookup(strings.TrimPrefix(name, "--"))
		asksHelp := name == "--help" || name == "-h"
		switch {
		case args[i] == "--":
			return append(words, args[i+1:]...), cmd.Flags().Parse(own)
		case asksHelp && len(words) == 0, args[i] == "-y" && cmd.Flags().ShorthandLookup("y") != nil:
			own = append(own, args[i])
		case asksHelp, flag == nil, !strings.HasPrefix(name, "--"):
			words = append(words, args[i])
		case valued || flag.NoOptDefVal != "": // The next word is not this flag's value.
			own = append(own, args[i])
		default:
			own = append(own, args[i:min(i+2, len(args))]...)
			i++
		}
	}

	return words, cmd.Flags().Parse(own)
}

// done is what do prints with --json.
type done struct {
	Answer string       `json:"answer"`
	Report string       `json:"report,omitempty"`
	Table  [][]string   `json:"table,omitempty"`
	Run    *runjson.Run `json:"run,omitempty"`
}

// giveCommand sends a command to the bot, and prints what follows from it.
func (c *cli) giveCommand(cmd *cobra.Command, l *local, text string, wait, asJSON bool) error {
	var ans reply.Answer
	question := map[string]string{"Key": rand.Text(), "Text": text}
	if err := l.decode(cmd.Context(), http.MethodPost, "/ask", question, &ans); err != nil {
		return err
	}
	return c.printAnswered(cmd, l, text, ans, wait, asJSON)
}

// printAnswered prints what follows from the bot's answer to a command.
func (c *cli) printAnswered(cmd *cobra.Command, l *local, text string, ans reply.Answer, wait, asJSON bool) error {
	switch {
	// The bot answers the command `changes` with only its request, and the list is fetched separately.
	case ans.Changes != nil && asJSON:
		return c.printChanges(cmd, *ans.Changes, changes.Report.WriteJSON)
	case ans.Changes != nil:
		return c.printChanges(cmd, *ans.Changes, changesTable)
	}
	return l.printAnswer(cmd, text, ans, wait, asJSON)
}

// printAnswer prints the answer to a command. With wait, it follows the command's run to its end.
func (l *local) printAnswer(cmd *cobra.Command, text string, ans reply.Answer, wait, asJSON bool) error {
	ctx := cmd.Context()
	out := cmd.OutOrStdout()
	said := strings.Join(append([]string{ans.Text}, ans.Channels...), " ")
	if ans.Bad && asJSON {
		why := cmp.Or(ans.Why, said) // Only a refusal has its cause apart from its advice.
		return advised{errors.New(why), cmp.Or(ans.Next, "To see all commands, run `alsbot do help`")}
	}

	if asJSON {
		out = io.Discard
	}
	if ans.Run != "" && ans.Small != "" && !asJSON { // It says how a guess was read.
		show(cmd.ErrOrStderr(), ans.Small)
	}

	var end error
	if ans.Run != "" && wait && !ans.Bad {
		accepted := said
		if grammar.ReasonNote(text, builtin.Operations) != "" { // The command is ambiguous, so even a quick run shows how it was read.
			show(out, said)
			accepted = ""
		}
		end = follow(ctx, l, ans.Run, accepted, out, cmd.ErrOrStderr())
	} else {
		l.showAnswer(out, said, ans, grammar.NamedCluster(text))
	}

	if ans.Bad {
		return exitError(1)
	}

	// With --json, a run that ended with a bad exit status is still printed.
	couldNotFollow := end != nil && !errors.As(end, new(exitError))
	if !asJSON || couldNotFollow {
		return end
	}

	d := done{Answer: said, Report: ans.Pre, Table: ans.Table}
	if ans.Run != "" {
		var r runs.Run
		if err := l.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(ans.Run)+"?brief", nil, &r); err != nil {
			return err
		}
		d.Run = new(runjson.Of(r))
	}

	return errors.Join(end, printJSON(cmd.OutOrStdout(), d))
}

// showAnswer prints an answer that is complete. A terminal gets its times in the zone of a cluster.
func (l *local) showAnswer(out io.Writer, said string, ans reply.Answer, cluster string) {
	if isTerminal(out) && l.cfg != nil {
		zone := zoneOf(l.cfg, cluster)
		if len(ans.Screen) > 0 {
			showScreen(out, l.advisor, ans.Screen, zone)
			return
		}

		said = prose.InZone(said, zone)
		before, rows, after := prose.CutTable(ans.Pre+"\n", ans.Table)
		ans.Table = nil
		for _, row := range rows {
			row = slices.Clone(row)
			for i := range row {
				row[i] = prose.InZone(row[i], zone)
			}
			ans.Table = append(ans.Table, row)
		}

		ans.Pre = prose.InZone(before, zone) + prose.Table(ans.Table) + prose.InZone(after, zone)
	}

	l.advisor.say(out, said)
	showReport(out, l.advisor.withExample(out, ans.Pre), ans.Table)
	if s := screenOf(out); s.terminal && ans.Bad {
		for _, b := range ans.Buttons {
			line(out, rowIndent+s.styled(bold, s.plain(l.advisor.forShell(b.Command))))
		}
	}
}

// zoneOf returns the zone of a cluster. For any other name, it returns the zone that all clusters have, or else UTC.
func zoneOf(cfg *config.Config, cluster string) string {
	if c, known := cfg.Cluster(cluster); known {
		return c.Zone
	}
	if len(cfg.Clusters) == 0 || slices.ContainsFunc(cfg.Clusters, func(c config.Cluster) bool { return c.Zone != cfg.Clusters[0].Zone }) {
		return "UTC"
	}
	return cfg.Clusters[0].Zone
}

func jsonFlag(cmd *cobra.Command, asJSON *bool) {
	cmd.Flags().BoolVar(asJSON, "json", false, "print JSON; docs/reference/json.md lists the fields")
}

// wrongUsage is the error of a command with too many or too few words.
func wrongUsage(cmd *cobra.Command, args []string) error {
	given := "got nothing"
	if len(args) > 0 {
		given = fmt.Sprintf("got %q", args)
	}
	return usageError{advised{fmt.Errorf("usage: %s; %s", cmd.UseLine(), given), "For help, run `" + cmd.CommandPath() + " --help`"}}
}
