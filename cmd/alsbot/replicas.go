package main

import (
	"time"

	"github.com/spf13/cobra"

	"alsbot/app"
)

// replicas returns `alsbot replicas`, which lists the alsbot processes that share a store in etcd, and shows which one is active.
func (c *cli) replicas() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use: "replicas", Short: "list alsbot's replicas, and show which one is active", Args: cobra.NoArgs,
		Long: "List alsbot's replicas, and show which one is active. The list comes from etcd, so this works on every host,\n" +
			"even if no replica is running. See docs/reference/replicas.md.",
		Example: `  alsbot replicas
  alsbot replicas --json | jq -r '.[] | select(.serves) | .host'`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}

			replicas, err := app.Replicas(cmd.Context(), cfg)
			if err != nil {
				return err
			}
			if asJSON {
				return printJSON(cmd.OutOrStdout(), replicas)
			}

			if len(replicas) == 0 {
				show(cmd.ErrOrStderr(), "no replica is running")
				return nil
			}

			// A terminal gets a header. A pipe gets none, so its cells say what they contain.
			var rows [][]string
			versionLabel, sinceLabel := "version ", "since "
			if isTerminal(cmd.OutOrStdout()) {
				rows = [][]string{{"HOST", "ROLE", "VERSION", "SINCE"}}
				versionLabel, sinceLabel = "", ""
			}

			for _, r := range replicas {
				role := "stands by"
				if r.Serves {
					role = "serves"
				}
				rows = append(rows, []string{r.Host, role, versionLabel + r.Version, sinceLabel + r.Since.Format(time.RFC3339)})
			}

			return table(cmd.OutOrStdout(), rows)
		},
	}

	jsonFlag(cmd, &asJSON)
	return cmd
}
