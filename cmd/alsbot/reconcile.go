package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/executor"
	"alsbot/jobs/housekeeping"
)

// reconcile compares the nodes with the store; see docs/reference/operating.md.
func (c *cli) reconcile() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use: "reconcile", Short: "after you restore a snapshot, list the commands on nodes that the store doesn't know", Args: cobra.NoArgs,
		Example: "  alsbot reconcile",
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := c.local()
			if err != nil {
				return err
			}

			var found housekeeping.Reconciled
			p := working(cmd.ErrOrStderr(), "asking every node")
			err = l.decode(cmd.Context(), http.MethodGet, "/reconcile", nil, &found)
			p.end()
			if err != nil {
				return err
			}
			if !asJSON {
				return reconciled(cmd.OutOrStdout(), found)
			}

			end := reconciled(io.Discard, found)
			return errors.Join(end, printJSON(cmd.OutOrStdout(), found))
		},
	}

	jsonFlag(cmd, &asJSON)
	return cmd
}

// reconciled prints the result. It exits with 1 unless everything is known.
func reconciled(out io.Writer, found housekeeping.Reconciled) error {
	// Each of these sentences is about a cluster that didn't list its nodes, and so may have more than were asked.
	for _, s := range found.Unnamed {
		show(out, s)
	}

	tried := len(found.Nodes) + len(found.Silent)
	if len(found.Nodes) == 0 {
		show(out, fmt.Sprintf("none of %d nodes answered", tried))
	} else {
		show(out, fmt.Sprintf("asked %d of %d nodes: %s", len(found.Nodes), tried, strings.Join(found.Nodes, ", ")))
	}

	for _, s := range found.Silent {
		show(out, "no answer: "+s)
	}

	if len(found.Found) > 0 {
		rows := [][]string{{"NODE", "ID", "THERE", "SINCE", "EXIT", "BYTES", "STORE", "COMMAND"}}
		for _, f := range found.Found {
			exit := "-"
			what := f.Command
			since := "?"
			if !f.At.IsZero() {
				since = f.At.Format("2006-01-02 15:04 MST")
			}
			if f.State == executor.Finished {
				exit = strconv.Itoa(f.Status)
			}
			if what == "" {
				what = "(cleaned)"
			}

			rows = append(rows, []string{f.Node, f.ID, string(f.State), since, exit, strconv.FormatInt(f.Size, 10), f.Store, what})
		}

		if err := table(out, rows); err != nil {
			return err
		}

		show(out, fmt.Sprintf("%d of %d commands on %d nodes don't match the store. alsbot reran none of them and won't", len(found.Found), len(found.Found)+found.Known, len(found.Nodes)))
		advise(out, found)
		again(out, found)
		return exitError(1)
	}

	if len(found.Nodes) > 0 {
		show(out, fmt.Sprintf("all %d commands on %d nodes are known", found.Known, len(found.Nodes)))
	}
	if again(out, found) {
		return exitError(1)
	}
	return nil
}

// again prints advice if the list is incomplete, and reports whether it is.
func again(out io.Writer, found housekeeping.Reconciled) bool {
	// The list is complete if every node has answered and every cluster has listed its nodes.
	if len(found.Silent)+len(found.Unnamed) == 0 {
		return false
	}
	show(out, "This list is incomplete. To see why, run `alsbot check --connect`. Fix that, then run `alsbot reconcile` again")
	return true
}

// advise prints what a person can do about the result.
func advise(out io.Writer, found housekeeping.Reconciled) {
	show(out, "Next: check each cluster (`alsbot do \"status @CLUSTER\"`). For the outcome of a run that the store doesn't know, "+
		"see its message in Slack: search for its ID, without the dash and what follows")
	show(out, "`backups` doesn't list archives that such runs exported. They may still be on their nodes: look in the backup directory")
}
