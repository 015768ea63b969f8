package main

import (
	"crypto/rand"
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
	"alsbot/jobs/reply"
)

// daily prints the daily report. With --json it prints the facts behind it, for
// programs.
func (c *cli) daily() *cobra.Command {
	var asJSON, verbose bool
	cmd := &cobra.Command{
		Use: "daily [@CLUSTER|@GROUP]", Short: "print the daily report", Args: cobra.MaximumNArgs(1),
		Example: `  alsbot daily
  alsbot daily @prod --json | jq '.clusters[].backup'`,
		ValidArgsFunction: c.completeNames(model.NamesCluster, "@"),
		RunE: func(cmd *cobra.Command, args []string) error {
			l, err := c.local()
			if err != nil {
				return err
			}

			l.verbose = verbose
			ctx := cmd.Context()
			out := cmd.OutOrStdout()
			var ans reply.Answer
			q := map[string]string{"Key": rand.Text(), "Text": strings.Join(append([]string{"daily"}, args...), " ")}
			if err := l.decode(ctx, http.MethodPost, "/ask", q, &ans); err != nil {
				return err
			}
			if ans.Bad || ans.Run == "" {
				return advised{errors.New(strings.TrimSuffix(ans.Text, ". "+ans.Next)), ans.Next}
			}

			const noAnswer = "" // The bot's answer to the command isn't printed, only the report.
			if !asJSON {
				return follow(ctx, l, ans.Run, noAnswer, out, cmd.ErrOrStderr())
			}
			if err := follow(ctx, l, ans.Run, noAnswer, io.Discard, cmd.ErrOrStderr()); err != nil {
				return err
			}

			var r runs.Run
			if err := l.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(ans.Run), nil, &r); err != nil {
				return err
			}

			e := json.NewEncoder(out)
			e.SetIndent("", "  ")
			return e.Encode(r.Verdict.Data.Night)
		},
	}

	cmd.Flags().BoolVar(&verbose, "verbose", false, "on a terminal, show the details, as a pipe gets them")
	jsonFlag(cmd, &asJSON)
	return cmd
}

// hasSections reports whether a run's result is a daily report with a title and sections.
func hasSections(r runs.Run) bool {
	return r.Verdict != nil && len(r.Verdict.Lines) > 0 && r.Verdict.Lines[0].Opens
}

// showSections lays out the daily report on a terminal as Slack does, with a command to paste in the place of each button.
func showSections(out io.Writer, a advisor, r runs.Run) {
	s := screenOf(out)
	var paragraphs []string
	for _, paragraph := range runview.Paragraphs(r.Verdict.Lines) {
		var lines []string
		for _, l := range paragraph {
			text := s.words(wrap(s.oneLine(runview.Plain(l)), s.columns, len(rowIndent)))
			lines = append(lines, strings.Replace(text, l.Head, s.styled(bold, l.Head), 1))
		}
		if command := paragraph[0].Do; command != "" {
			lines = append(lines, rowIndent+s.styled(bold, s.plain(a.forShell(string(command)))))
		}
		paragraphs = append(paragraphs, strings.Join(lines, "\n"))
	}

	small := append(runview.SmallPrint(r.Verdict.Lines), "--verbose shows the details")
	line(out, strings.Join(append(paragraphs, s.styled(faint, s.plain(strings.Join(small, " · ")))), "\n\n"))
}
