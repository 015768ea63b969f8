package main

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"
)

// reload tells the running bot to take up a changed config.
func (c *cli) reload() *cobra.Command {
	return &cobra.Command{
		Use: "reload", Short: "make the running bot reload its config", Args: cobra.NoArgs,
		Example: "  alsbot check && alsbot reload",
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := c.local()
			if err != nil {
				return err
			}
			var mistakes string
			err = l.decode(cmd.Context(), http.MethodPost, "/reload", nil, &mistakes)
			if said := (advised{}); errors.Is(err, errNotRunning) && errors.As(err, &said) {
				said.next += ". If it runs and you have changed admin.socket, restart it"
				return said
			}
			if err != nil {
				return err
			}
			if mistakes != "" {
				return usageError{errors.New(mistakes)}
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), "alsbot reloads its config. Runs continue.")
			return err
		},
	}
}
