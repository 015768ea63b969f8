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
	"alsbot/jobs"
	"alsbot/runs"
)

// daily prints the daily report. With --json it prints the facts behind it, for
// programs.
func (c *cli) daily() *cobra.Command {
	var asJSON bool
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
			ctx := cmd.Context()
			out := cmd.OutOrStdout()
			var ans jobs.Answer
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
	jsonFlag(cmd, &asJSON)
	return cmd
}
