package main

import (
	"strings"

	"github.com/spf13/cobra"
)

// helpGroups lists the subcommands in the order of `alsbot --help`.
var helpGroups = []struct{ title, names string }{
	{"Every day:", "status patch undo backup restore backups find problems mute logs restart"},
	{"What has happened:", "daily runs output changes audit"},
	{"Set up:", "setup check reload trust init manifest procedures demo completion"},
	{"Run the service:", "serve doctor snapshot recover reconcile replicas store"},
	{"For scripts and monitoring:", "do nagios version help"},
}

// cobra's sorting is a global setting, so it is turned off once for all commands.
func init() { cobra.EnableCommandSorting = false }

// sortIntoHelpGroups assigns each subcommand to its group, and orders the subcommands as in helpGroups.
func sortIntoHelpGroups(root *cobra.Command) {
	for _, group := range helpGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, name := range strings.Fields(group.names) {
			cmd := subcommand(root, name)
			cmd.GroupID = group.title
			root.RemoveCommand(cmd) // Adding the command again moves it to the end.
			root.AddCommand(cmd)
		}
	}
}
