package main

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/internal/model"
	"alsbot/internal/present/runjson"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/builtin"
)

// output returns `alsbot output`, which prints all that a run's commands printed on the nodes. With --json, it describes the run's steps
// instead.
func (c *cli) output() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use: "output RUN", Short: "print a run's whole output; on a terminal, control characters are escaped", Args: cobra.ExactArgs(1),
		Example: `  alsbot output k3v9t2m4qd | less
  alsbot output k3v9t2m4qd --json   # its steps and their exit statuses`,
		ValidArgsFunction: c.completeNames(model.NamesRun, ""),
		RunE: func(cmd *cobra.Command, args []string) error {
			client, err := c.client()
			if err != nil {
				return err
			}

			if !asJSON {
				const noMark = "" // Nothing is put before the lines, because alsbot prints none of its own here.
				return printOutput(cmd.Context(), client, args[0], cmd.OutOrStdout(), noMark)
			}

			r, err := client.readRun(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return printJSON(cmd.OutOrStdout(), stepOutputsOf(r))
		},
	}

	jsonFlag(cmd, &asJSON)
	return cmd
}

// stepOutput describes the output of a run's step, without the output itself.
type stepOutput struct {
	Step  string    `json:"step"`
	Node  string    `json:"node"`
	Exit  *int      `json:"exit"`  // Exit is null if the step has no exit status.
	Bytes int64     `json:"bytes"` // Bytes is the size of the output.
	Ended time.Time `json:"ended,omitzero"`
}

// stepOutputsOf describes the output of each step of a run. The result is never nil, so its JSON is always an array.
func stepOutputsOf(r runs.Run) []stepOutput {
	steps := []stepOutput{}
	for _, s := range r.Steps {
		steps = append(steps, stepOutput{Step: s.Step.Name, Node: s.Step.Node, Exit: s.Exit, Bytes: s.Size, Ended: s.Ended})
	}
	return steps
}

// runs returns `alsbot runs`, which lists the last runs. A run is the record of one requested command, such as a patch or a backup.
func (c *cli) runs() *cobra.Command {
	var limit int
	var cluster, by, since string
	var asJSON bool
	cmd := &cobra.Command{
		Use: "runs [STATE]", Short: "list the last runs", Args: cobra.MaximumNArgs(1), ValidArgs: builtin.RunStates,
		Long: "List the last runs. On a terminal, the changes come first, and then the last reads and routine backups.\n" +
			"With a filter, in a pipe and with --json, the newest run comes first.",
		Example: `  alsbot runs failed --by schedules --since Monday --cluster prod
  alsbot runs --json -n 100 | jq -r '.[] | select(.state == "failed") | .id'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}

			var listedRuns []runs.Run
			query := url.Values{
				"n":       {fmt.Sprint(limit)},
				"cluster": {strings.TrimPrefix(cluster, "@")},
				"state":   args,
				"by":      {strings.TrimPrefix(by, "@")},
				"since":   {since},
				"brief":   {""},
			}
			// Programs rely on the newest run coming first.
			isFiltered := len(args) > 0 || by != "" || since != ""
			isForPerson := isTerminal(cmd.OutOrStdout()) && !asJSON
			if isForPerson && !isFiltered {
				query.Set(builtin.FlagChangesFirst, "")
			}
			if err := newBotClient(cfg.Admin.Socket).decode(cmd.Context(), http.MethodGet, "/runs?"+query.Encode(), nil, &listedRuns); err != nil {
				return err
			}

			// The name is checked only now, because a cluster that was removed from the config may still have runs.
			namesCluster := cluster != "" && !isGroup(cfg, cluster)
			if len(listedRuns) == 0 && namesCluster {
				if _, err := app.ClusterNamed(cfg, cluster); err != nil {
					return err
				}
			}

			if asJSON {
				records := []runjson.Run{}
				for _, r := range listedRuns {
					records = append(records, runjson.Of(r))
				}
				return printJSON(cmd.OutOrStdout(), records)
			}

			if len(listedRuns) == 0 {
				text := "no run matches"
				if !isFiltered {
					text = "there are no runs yet"
				}
				show(cmd.ErrOrStderr(), text)
				return nil
			}

			return table(cmd.OutOrStdout(), rowsOfRuns(listedRuns, isTerminal(cmd.OutOrStdout()), time.Now()))
		},
	}

	cmd.Flags().IntVarP(&limit, "number", "n", 20, "the number of runs to list")
	cmd.Flags().StringVar(&by, "by", "", "only runs requested by a person, me, schedules, or the schedule with this name")
	cmd.Flags().StringVar(&since, "since", "", "only runs that were active since this time: yesterday, Monday, 2h")
	c.clusterFlag(cmd, &cluster, "only this cluster or group")
	jsonFlag(cmd, &asJSON)
	return cmd
}

// rowsOfRuns returns a row for each run. A terminal gets a header and short cells, so that the commands fit into 80 columns.
func rowsOfRuns(listedRuns []runs.Run, forTerminal bool, now time.Time) (rows [][]string) {
	if forTerminal {
		rows = [][]string{{"RUN", "STATE", "AGE", "BY", "COMMAND"}}
	}

	for _, r := range listedRuns {
		state, asked := string(r.State), r.Asked.Format(time.RFC3339)
		by := r.By.Name()
		if forTerminal {
			state, asked = runview.Of(r).State, prose.Age(now, r.Asked)
		}
		// For a person who typed the command on this host, the bare account name is enough.
		if forTerminal && r.By.Source == runs.FromLocal {
			by = r.By.ID
		}
		rows = append(rows, []string{r.ID, state, asked, by, r.Text})
	}
	return rows
}
