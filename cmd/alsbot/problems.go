package main

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/internal/health/problem"
)

// problems returns `alsbot problems`, which lists what is wrong or waiting, such as an overdue backup. People get the bot's answer to
// its command `problems`. With --json, the entries are fetched as data.
func (c *cli) problems() *cobra.Command {
	var cluster string
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "problems",
		Short:   "list all that is wrong or waits, as the running bot knows it",
		Example: "  alsbot problems\n  alsbot problems --cluster prod --json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := c.client()
			if err != nil {
				return err
			}

			if !asJSON {
				text := "problems"
				if cluster != "" {
					text += " @" + strings.TrimPrefix(cluster, "@")
				}
				const wait = true
				return c.sendCommand(cmd, client, text, wait, asJSON)
			}

			entries, err := client.problems(cmd.Context(), cluster)
			if err != nil {
				return err
			}
			return printJSON(cmd.OutOrStdout(), entries)
		},
	}

	c.oneClusterFlag(cmd, &cluster, "only the problems of the cluster with this `name`")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

// problems asks the bot for the problems of a cluster or, if cluster is "", for all problems.
func (client *botClient) problems(ctx context.Context, cluster string) (entries []problem.Entry, err error) {
	path := "/problems?cluster=" + url.QueryEscape(strings.TrimPrefix(cluster, "@"))
	err = client.decode(ctx, http.MethodGet, path, nil, &entries)
	return entries, err
}
