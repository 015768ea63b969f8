package main

import (
	"strings"

	"github.com/spf13/cobra"
)

// helpGroups has the subcommands in the order of `alsbot --help`.
var helpGroups = []struct{ title, names string }{
	{"Every day:", "status patch backup restore backups problems logs restart"},
	{"What has happened:", "daily runs output changes audit"},
	{"Set up:", "setup check reload trust init manifest procedures demo completion"},
	{"Run the service:", "serve doctor snapshot recover reconcile replicas store"},
	{"For scripts and monitoring:", "do nagios version help"},
}

// The setting is global, so it is made once for all commands.
func init() { cobra.EnableCommandSorting = false }

// inGroups sorts the subcommands into helpGroups.
func inGroups(root *cobra.Command) {
	for _, g := range helpGroups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
		for _, name := range strings.Fields(g.names) {
			cmd := subcommand(root, name)
			cmd.GroupID = g.title
			root.RemoveCommand(cmd)
			root.AddCommand(cmd)
		}
	}
}
