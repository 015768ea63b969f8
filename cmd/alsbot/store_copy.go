package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/internal/text/shell"
	"alsbot/store"
)

// store returns `alsbot store`, whose only subcommand copies the store.
func (c *cli) store() *cobra.Command {
	cmd := &cobra.Command{
		Use: "store", Short: "move the store to another engine",
		Example: "  alsbot store copy --from bolt:alsbot.db --to etcd:",
	}
	requireSubcommand(cmd)
	cmd.AddCommand(c.storeCopy())
	return cmd
}

// storeCopy returns `alsbot store copy`, which copies alsbot's store between a local file and etcd, or into another file.
func (c *cli) storeCopy() *cobra.Command {
	var from, to string
	var replace bool
	cmd := &cobra.Command{
		Use: "copy --from STORE --to STORE", Short: "copy all records and output to another store, and verify the copy", Args: cobra.NoArgs,
		Long: "Copy all records and output to another store, and verify the copy. Stop alsbot first.\n" +
			"STORE is bolt:PATH for a file, or etcd: for the etcd in the config.\n" +
			"If the copy is interrupted, run the command again. See docs/reference/replicas.md.",
		Example: `  alsbot store copy --from bolt:/var/lib/alsbot/alsbot.db --to etcd:
  alsbot store copy --from etcd: --to bolt:/var/lib/alsbot/alsbot.db
  alsbot store copy --from bolt:/backup/alsbot.db --to etcd: --replace    # restores a snapshot`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}

			p := startProgress(cmd.ErrOrStderr(), "copying the store")
			copied, err := app.CopyStore(cmd.Context(), cfg, from, to, replace, p)
			p.end()
			if err != nil {
				return fmt.Errorf("copying the store: %w", err)
			}

			return printCopied(cmd.OutOrStdout(), copied, to)
		},
	}

	cmd.Flags().StringVar(&from, "from", "", "the store to copy from")
	cmd.Flags().StringVar(&to, "to", "", "the store to copy to")
	cmd.Flags().BoolVar(&replace, "replace", false, "first delete all records in the --to store")
	return cmd
}

// printCopied prints what was copied into the store to, such as "etcd:", and how to start alsbot with that store.
func printCopied(out io.Writer, copied app.Copied, to string) error {
	records := "all records"
	// The records aren't counted if the target is a file, which is copied as a whole.
	if copied.Records > 0 {
		records = english.Plural(copied.Records, "record", "")
	}

	engine, _, _ := strings.Cut(to, ":")
	next := "Do not start it with the old store again: that store lacks the later runs"
	// If the source was the live store's file, it was renamed, so that no bot starts with it again.
	if copied.Moved != "" {
		next = "The old store is now " + copied.Moved
	}

	_, err := fmt.Fprintf(formattingWriter{out},
		"Copied and compared: %s, and the output of %s (%s).\nSet store.engine to %s, then start alsbot. %s\n",
		records, english.Plural(copied.Outputs, "step", ""), humanize.IBytes(uint64(copied.Bytes)), engine, next)
	return err
}

// restoreAdvice says how to restore the file snapshot as the store at path.
func restoreAdvice(engine, snapshot, path string) string {
	if engine == "etcd" {
		return "stop all replicas and run\n  alsbot store copy --from " + shell.Quote("bolt:"+snapshot) + " --to etcd: --replace"
	}
	return "stop alsbot and run\n  " + store.RestoreCommand(snapshot, path)
}
