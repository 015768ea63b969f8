package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/app/trust"
	"alsbot/executor"
	"alsbot/internal/config"
)

// trust returns `alsbot trust`, which shows the SSH host keys of a cluster's nodes and, with --yes, adds them to known_hosts.
func (c *cli) trust() *cobra.Command {
	var yes, asJSON bool
	cmd := &cobra.Command{
		Use: "trust CLUSTER", Short: "show the host keys of a cluster's nodes and, with --yes, add them to known_hosts", Args: cobra.ExactArgs(1),
		Example: `  alsbot trust prod          # compare the fingerprints with the nodes' consoles …
  alsbot trust prod --yes    # … and accept them`,
		ValidArgsFunction: c.completeNames(namesOneCluster, ""),
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}
			return trustKeys(cmd, cfg, args[0], yes, asJSON)
		},
	}

	jsonFlag(cmd, &asJSON)
	cmd.Flags().BoolVar(&yes, "yes", false, "add the keys; first compare the fingerprints with the nodes' consoles")
	return cmd
}

// trustKeys shows the host keys of a cluster, as lines or as JSON. With add, it also adds the unknown keys to known_hosts.
func trustKeys(cmd *cobra.Command, cfg *config.Config, cluster string, add, asJSON bool) error {
	hasAdded := false
	// note records the keys in the audit log. addition.Failed is set if known_hosts couldn't be written.
	note := func(addition trust.Addition) error {
		err := noteTrust(cmd.Context(), cfg, addition)
		hasAdded = err == nil && addition.Failed == ""
		return err
	}

	p := startProgress(cmd.ErrOrStderr(), "asking the nodes")
	defer p.end()

	var out io.Writer = formattingWriter{p.above(cmd.OutOrStdout())}
	if asJSON {
		out = io.Discard
	}

	keys := []map[string]string{}
	onKey := func(k executor.HostKeyOf) {
		_, _ = fmt.Fprintf(out, "%-9s  %-22s  %-20s  %s\n", k.Status, k.Addr, k.Type, k.Fingerprint)
		key := map[string]string{"standing": string(k.Status), "address": k.Addr, "type": k.Type, "fingerprint": k.Fingerprint}
		if k.Note != "" {
			_, _ = fmt.Fprintf(out, "%-9s  %s\n", "", k.Note)
			key["note"] = k.Note
		}
		keys = append(keys, key)
	}

	err := app.Trust(cmd.Context(), cfg, cluster, add, note, onKey, out)
	if !asJSON {
		return err
	}
	if err != nil && !hasAdded {
		return err
	}

	// Keys that were added are listed even after an error.
	return errors.Join(err, printJSON(cmd.OutOrStdout(), keys))
}
