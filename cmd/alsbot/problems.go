package main

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/internal/present/problem"
)

func (c *cli) problems() *cobra.Command {
	var cluster string
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "problems",
		Short:   "list all that is wrong or waits, as the running bot knows it",
		Example: "  alsbot problems\n  alsbot problems --cluster prod --json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := c.local()
			if err != nil {
				return err
			}
			if !asJSON {
				text := "problems"
				if cluster != "" {
					text += " @" + strings.TrimPrefix(cluster, "@")
				}
				return c.giveCommand(cmd, l, text, true, false)
			}
			all, err := l.problems(cmd.Context(), cluster)
			if err != nil {
				return err
			}
			return printJSON(cmd.OutOrStdout(), all)
		},
	}
	c.oneClusterFlag(cmd, &cluster, "only the problems of the cluster with this `name`")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

// problems asks the bot for the problems of a cluster, or for all.
func (l *local) problems(ctx context.Context, cluster string) (all []problem.Entry, err error) {
	err = l.decode(ctx, http.MethodGet, "/problems?cluster="+url.QueryEscape(strings.TrimPrefix(cluster, "@")), nil, &all)
	return all, err
}

// checkHealth is the check of Nagios that follows the list of problems.
const checkHealth = "health"

// health makes that check. Without a cluster, it covers all clusters and alsbot itself.
func (c *cli) health(ctx context.Context, cluster, socket string) finding {
	if socket == "" {
		cfg, err := c.loadBare()
		if err != nil {
			return finding{state: nagiosUnknown, text: err.Error()}
		}
		socket = cfg.Admin.Socket
	}
	all, err := newLocal(socket).problems(ctx, cluster)
	if err != nil {
		return finding{state: nagiosUnknown, text: err.Error()}
	}
	return healthFinding(all)
}

// healthFinding names the worst problems, and those that are known. all has the most urgent first.
func healthFinding(all []problem.Entry) finding {
	count := map[problem.Level]int{}
	var clauses []string
	for _, e := range all {
		level := e.AsLevel()
		count[level]++
		if level <= problem.Unknown || level == problem.Known && e.Follows == "" {
			clauses = append(clauses, e.Where()+": "+e.Sentence())
		}
	}
	f := finding{text: strings.TrimSpace(problem.Headline(all).Text + " " + problem.Some(clauses)),
		perf: fmt.Sprintf("urgent=%d;;0;0 needs_you=%d;0;;0 known=%d;;;0", count[problem.Urgent], count[problem.NeedsYou], count[problem.Known])}
	switch {
	case count[problem.Urgent] > 0:
		f.state = nagiosCritical
	case count[problem.NeedsYou] > 0:
		f.state = nagiosWarning
	case count[problem.Unknown] > 0:
		f.state = nagiosUnknown
	}
	return f
}
