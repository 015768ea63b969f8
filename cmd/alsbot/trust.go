package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/app/trust"
	"alsbot/executor"
)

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

			hasAdded := false
			note := func(t trust.Addition) error {
				err := noteTrust(cmd.Context(), cfg, t)
				hasAdded = err == nil && t.Failed == ""
				return err
			}

			p := startProgress(cmd.ErrOrStderr(), "asking the nodes")
			defer p.end()

			out := io.Writer(shown{p.above(cmd.OutOrStdout())})
			keys := []map[string]string{}
			each := func(k executor.HostKeyOf) {
				_, _ = fmt.Fprintf(out, "%-9s  %-22s  %-20s  %s\n", k.Standing, k.Addr, k.Type, k.Fingerprint)
				key := map[string]string{"standing": string(k.Standing), "address": k.Addr, "type": k.Type, "fingerprint": k.Fingerprint}
				if k.Note != "" {
					_, _ = fmt.Fprintf(out, "%-9s  %s\n", "", k.Note)
					key["note"] = k.Note
				}
				keys = append(keys, key)
			}

			if !asJSON {
				return app.Trust(cmd.Context(), cfg, args[0], yes, note, each, out)
			}

			out = io.Discard
			err = app.Trust(cmd.Context(), cfg, args[0], yes, note, each, out)
			if err != nil && !hasAdded {
				return err
			}
			return errors.Join(err, printJSON(cmd.OutOrStdout(), keys))
		},
	}

	jsonFlag(cmd, &asJSON)
	cmd.Flags().BoolVar(&yes, "yes", false, "add the keys; first compare the fingerprints with the nodes' consoles")
	return cmd
}
