package main

import (
	"bufio"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/app/recovery"
	"alsbot/internal/text/prose"
)

func (c *cli) recover() *cobra.Command {
	var o recovery.Options
	var yes bool
	cmd := &cobra.Command{
		Use: "recover", Short: "bring alsbot back on a new machine, from its config and its keys", Args: cobra.NoArgs,
		Long: "Bring alsbot back on a new machine, from its config and its keys. Stop alsbot first.\n" +
			"The command shows what it has found, and asks whether the old alsbot is off. Then it restores the newest snapshot,\n" +
			"adopts the backups in the locations and on the nodes, and takes over the nodes.\n" +
			"It never replaces a store that has runs. If you run it again, it does what is left. See docs/recovery.md.",
		Example: "  alsbot recover\n  alsbot recover --yes --snapshot /backup/alsbot.db",
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if o.Config, err = c.load(); err != nil {
				return err
			}

			if strings.Contains(o.Snapshot, "/") && !strings.HasPrefix(o.Snapshot, "s3://") {
				if o.Snapshot, err = filepath.Abs(o.Snapshot); err != nil {
					return err
				}
			}

			p := working(cmd.ErrOrStderr(), "recovering")
			defer func() { p.end() }()

			o.Say = func(line string) { show(p.above(cmd.OutOrStdout()), line) }
			o.Table = func(rows [][]string) { showRaw(p.above(cmd.OutOrStdout()), prose.Table(rows)) }
			o.Progress = func(step string, done, all int) {
				if all > 0 {
					step += fmt.Sprintf(", %d of %d", done, all)
				}
				p.at(step, 0)
			}

			o.Confirm = func() error {
				if yes {
					return nil
				}
				p.end()
				defer func() { p = working(cmd.ErrOrStderr(), "recovering") }()
				return askWhetherOff(cmd)
			}
			if err = recovery.Run(cmd.Context(), o); errors.Is(err, recovery.ErrUnfinished) {
				return exitError(1)
			}

			return err
		},
	}

	cmd.Flags().BoolVar(&yes, "yes", false, "don't ask whether the old alsbot is off")
	cmd.Flags().StringVar(&o.Snapshot, "snapshot", "",
		"the `name` or path of the snapshot to restore, or none; default: the newest sound one")
	cmd.Flags().StringArrayVar(&o.Installations, "installation", nil, "the `name` of the lost installation, if there are several")
	cmd.Flags().BoolVar(&o.Verify, "verify", false, "also read every adopted file in full, so that retention applies to it")
	return cmd
}

// askWhetherOff returns an error unless the person says that the old alsbot is off.
func askWhetherOff(cmd *cobra.Command) error {
	show(cmd.OutOrStdout(), "Is the old alsbot off, and does it stay off? To go on, type yes.")
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n') // The end of the input is no yes.
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()

	select {
	case word := <-answer:
		if word == "yes" || word == "y" {
			return nil
		}
	case <-cmd.Context().Done():
	}

	return advised{errors.New("nothing was changed"), "When the old alsbot is off, run this again, and type yes or add --yes"}
}
