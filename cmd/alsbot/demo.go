package main

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"
)

// demo returns `alsbot demo`, which replaces this process by the program alsdemo beside it. That keeps the simulators out of alsbot.
func demo() *cobra.Command {
	var listen string
	cmd := &cobra.Command{
		Use: "demo", Short: "try alsbot in a browser, on a simulated cluster and workspace", Args: cobra.NoArgs,
		Example: "  alsbot demo --listen 127.0.0.1:8081",
		RunE: func(*cobra.Command, []string) error {
			self, err := os.Executable()
			if err != nil {
				return fmt.Errorf("looking for alsdemo: %w", err)
			}

			program := filepath.Join(filepath.Dir(self), "alsdemo")
			err = syscall.Exec(program, []string{program, "--listen", listen}, os.Environ()) // Exec returns only after an error.
			return advisedError{fmt.Errorf("starting %s: %w", program, err), "Every package brings it. In a clone, run `make demo`"}
		},
	}

	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:8080", "serve the page at this loopback `HOST:PORT`")
	return cmd
}
