package main

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
)

// daily returns `alsbot daily`, which prints the daily report. With --json, it prints the facts behind the report, for programs.
func (c *cli) daily() *cobra.Command {
	var asJSON, verbose bool
	cmd := &cobra.Command{
		Use: "daily [@CLUSTER|@GROUP]", Short: "print the daily report", Args: cobra.MaximumNArgs(1),
		Example: `  alsbot daily
  alsbot daily @prod --json | jq '.clusters[].backup'`,
		ValidArgsFunction: c.completeNames(model.NamesCluster, "@"),
		RunE: func(cmd *cobra.Command, args []string) error {
			client, err := c.client()
			if err != nil {
				return err
			}

			client.verbose = verbose
			return printDaily(cmd, client, args, asJSON)
		},
	}

	cmd.Flags().BoolVar(&verbose, "verbose", false, "on a terminal, show the details, as a pipe gets them")
	jsonFlag(cmd, &asJSON)
	return cmd
}

// printDaily has the bot make the daily report for the cluster or group in args, and prints it.
func printDaily(cmd *cobra.Command, client *botClient, args []string, asJSON bool) error {
	ctx := cmd.Context()
	out := cmd.OutOrStdout()

	answer, err := client.submit(ctx, strings.Join(append([]string{"daily"}, args...), " "))
	if err != nil {
		return err
	}
	// The bot refused the command, or started no run. Its text may end with the advice, which the error adds again.
	if answer.Bad || answer.Run == "" {
		return advisedError{errors.New(strings.TrimSuffix(answer.Text, ". "+answer.Next)), answer.Next}
	}

	const noAnswer = "" // The bot's answer to the command isn't printed, only the report.
	if !asJSON {
		return follow(ctx, client, answer.Run, noAnswer, out, cmd.ErrOrStderr())
	}
	if err := follow(ctx, client, answer.Run, noAnswer, io.Discard, cmd.ErrOrStderr()); err != nil {
		return err
	}

	var r runs.Run
	if err := client.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(answer.Run), nil, &r); err != nil {
		return err
	}

	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	// Night contains the facts behind the daily report.
	return encoder.Encode(r.Verdict.Data.Night)
}

// hasSections reports whether a run's result is a daily report with a title and sections.
func hasSections(r runs.Run) bool {
	return r.Verdict != nil && len(r.Verdict.Lines) > 0 && r.Verdict.Lines[0].Opens
}

// showSections lays out the daily report on a terminal as Slack does. Instead of each button, it prints a command to paste.
func showSections(out io.Writer, a advisor, r runs.Run) {
	s := screenOf(out)
	var paragraphs []string
	for _, paragraph := range runview.Paragraphs(r.Verdict.Lines) {
		var lines []string
		for _, item := range paragraph {
			text := wrap(s.oneLine(runview.Plain(item)), s.columns, len(rowIndent))
			withBoldHead := strings.Replace(s.formatSentence(text), item.Head, s.styled(bold, item.Head), 1)
			lines = append(lines, withBoldHead)
		}
		// Do is the command that the paragraph's button would run in Slack.
		if command := paragraph[0].Do; command != "" {
			lines = append(lines, rowIndent+a.toPaste(s, string(command)))
		}
		paragraphs = append(paragraphs, strings.Join(lines, "\n"))
	}

	smallPrint := append(runview.SmallPrint(r.Verdict.Lines), "--verbose shows the details")
	paragraphs = append(paragraphs, s.styled(faint, s.plain(strings.Join(smallPrint, " · "))))
	printLine(out, strings.Join(paragraphs, "\n\n"))
}
