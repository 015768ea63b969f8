package main

import (
	"github.com/spf13/cobra"

	"alsbot/app/proceduretrial"
)

// procedures returns `alsbot procedures`, which tests the commands that the config defines.
func (c *cli) procedures() *cobra.Command {
	root := &cobra.Command{Use: "procedures", Short: "test the procedures (your own commands) in the config",
		Example: "  alsbot procedures test trials.yaml"}
	root.AddCommand(&cobra.Command{
		Use: "test FILE", Short: "test procedures against sample output from FILE, without running anything", Args: cobra.ExactArgs(1),
		Example: "  alsbot procedures test trials.yaml",
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}

			passed, err := proceduretrial.Run(cfg, args[0], cmd.OutOrStdout())
			if err != nil {
				return err
			}
			if !passed {
				return exitError(1)
			}
			return nil
		},
	})

	requireSubcommand(root)
	return root
}
