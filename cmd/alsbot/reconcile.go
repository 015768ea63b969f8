package main

import (
	"cmp"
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

// reconcile returns `alsbot reconcile`, which compares the commands on the nodes with the store. See docs/reference/operating.md.
func (c *cli) reconcile() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use: "reconcile", Short: "after you restore a snapshot, list the commands on nodes that the store doesn't know", Args: cobra.NoArgs,
		Example: "  alsbot reconcile",
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := c.client()
			if err != nil {
				return err
			}

			var result housekeeping.Reconciled
			p := startProgress(cmd.ErrOrStderr(), "asking every node")
			err = client.decode(cmd.Context(), http.MethodGet, "/reconcile", nil, &result)
			p.end()
			if err != nil {
				return err
			}

			if !asJSON {
				return printReconciled(cmd.OutOrStdout(), result)
			}

			// With --json, the exit status is the same.
			status := printReconciled(io.Discard, result)
			return errors.Join(status, printJSON(cmd.OutOrStdout(), result))
		},
	}

	jsonFlag(cmd, &asJSON)
	return cmd
}

// printReconciled prints the result of `alsbot reconcile`, which compares the commands that alsbot ran on the nodes with the store.
// Found contains those that don't match. It returns the exit status 1 unless every node was asked, and the store knows every command.
func printReconciled(out io.Writer, result housekeeping.Reconciled) error {
	showAskedNodes(out, result)

	if len(result.Found) > 0 {
		if err := showUnknownCommands(out, result); err != nil {
			return err
		}
	} else if len(result.Nodes) > 0 {
		show(out, fmt.Sprintf("all %d commands on %d nodes are known", result.Known, len(result.Nodes)))
	}

	// The list is complete if every node answered (none is Silent), and every cluster listed its nodes (none is Unnamed).
	isComplete := len(result.Silent) == 0 && len(result.Unnamed) == 0
	if !isComplete {
		show(out, "This list is incomplete. To see why, run `alsbot check --connect`. Fix that, then run `alsbot reconcile` again")
	}

	if len(result.Found) > 0 || !isComplete {
		return exitError(1)
	}
	return nil
}

// showAskedNodes prints which nodes answered, and which didn't.
func showAskedNodes(out io.Writer, result housekeeping.Reconciled) {
	// Each of these sentences is about a cluster that didn't list its nodes, and so may have more than were asked.
	for _, sentence := range result.Unnamed {
		show(out, sentence)
	}

	tried := len(result.Nodes) + len(result.Silent)
	if len(result.Nodes) == 0 {
		show(out, fmt.Sprintf("none of %d nodes answered", tried))
	} else {
		show(out, fmt.Sprintf("asked %d of %d nodes: %s", len(result.Nodes), tried, strings.Join(result.Nodes, ", ")))
	}

	for _, reason := range result.Silent {
		show(out, "no answer: "+reason)
	}
}

// showUnknownCommands prints a table of the commands on nodes that don't match the store, and what a person can do about them.
func showUnknownCommands(out io.Writer, result housekeeping.Reconciled) error {
	rows := [][]string{{"NODE", "ID", "THERE", "SINCE", "EXIT", "BYTES", "STORE", "COMMAND"}}
	for _, command := range result.Found {
		since := "?"
		if !command.At.IsZero() {
			since = command.At.Format("2006-01-02 15:04 MST")
		}
		exit := "-"
		if command.State == executor.Finished {
			exit = strconv.Itoa(command.Status)
		}
		size := strconv.FormatInt(command.Size, 10)
		// The text is "" if the node no longer has the command line.
		text := cmp.Or(command.Command, "(cleaned)")
		rows = append(rows, []string{command.Node, command.ID, string(command.State), since, exit, size, command.Store, text})
	}
	if err := table(out, rows); err != nil {
		return err
	}

	show(out, fmt.Sprintf("%d of %d commands on %d nodes don't match the store. alsbot reran none of them and won't",
		len(result.Found), len(result.Found)+result.Known, len(result.Nodes)))
	show(out, "Next: check each cluster (`alsbot do \"status @CLUSTER\"`). For the outcome of a run that the store doesn't know, "+
		"see its message in Slack: search for its ID, without the dash and what follows")
	show(out, "`backups` doesn't list archives that such runs exported. They may still be on their nodes: look in the backup directory")
	return nil
}
