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

// recover returns `alsbot recover`, which brings alsbot back after its machine was lost. It restores a snapshot of the store, records the
// backups that it finds, and takes over the nodes.
func (c *cli) recover() *cobra.Command {
	var opts recovery.Options
	var yes bool
	cmd := &cobra.Command{
		Use: "recover", Short: "bring alsbot back on a new machine, from its config and its keys", Args: cobra.NoArgs,
		Long: "Bring alsbot back on a new machine, from its config and its keys. Stop alsbot first.\n" +
			"The command shows what it has found, and asks whether the old alsbot is off. Then it restores the newest snapshot,\n" +
			"adopts the backups in the locations and on the nodes, and takes over the nodes.\n" +
			"It never replaces a store that has runs. If you run it again, it does what is left. See docs/guide/way-back.md.",
		Example: "  alsbot recover\n  alsbot recover --yes --snapshot /backup/alsbot.db",
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if opts.Config, err = c.load(); err != nil {
				return err
			}

			isLocalPath := strings.Contains(opts.Snapshot, "/") && !strings.HasPrefix(opts.Snapshot, "s3://")
			if isLocalPath {
				if opts.Snapshot, err = filepath.Abs(opts.Snapshot); err != nil {
					return err
				}
			}

			return runRecovery(cmd, opts, yes)
		},
	}

	cmd.Flags().BoolVar(&yes, "yes", false, "don't ask whether the old alsbot is off")
	cmd.Flags().StringVar(&opts.Snapshot, "snapshot", "",
		"the `name` or path of the snapshot to restore, or none; default: the newest sound one")
	cmd.Flags().StringArrayVar(&opts.Installations, "installation", nil, "the `name` of the lost installation, if there are several")
	cmd.Flags().BoolVar(&opts.Verify, "verify", false, "also read every adopted file in full, so that retention applies to it")
	return cmd
}

// runRecovery connects a recovery to the terminal, and runs it. With yes, it doesn't ask whether the old alsbot is off.
func runRecovery(cmd *cobra.Command, opts recovery.Options, yes bool) error {
	// The question ends the progress and starts a new one, so every function below uses the current value of p.
	p := startProgress(cmd.ErrOrStderr(), "recovering")
	defer func() { p.end() }()

	opts.Say = func(line string) { show(p.above(cmd.OutOrStdout()), line) }
	opts.Table = func(rows [][]string) { showRaw(p.above(cmd.OutOrStdout()), prose.Table(rows)) }
	opts.Progress = func(step string, done, total int) {
		if total > 0 {
			step += fmt.Sprintf(", %d of %d", done, total)
		}
		p.setStep(step, 0)
	}
	opts.Confirm = func() error {
		if yes {
			return nil
		}
		p.end()
		defer func() { p = startProgress(cmd.ErrOrStderr(), "recovering") }()
		return askWhetherOff(cmd)
	}

	err := recovery.Run(cmd.Context(), opts)
	if errors.Is(err, recovery.ErrUnfinished) { // The recovery already printed what is left to do.
		return exitError(1)
	}
	return err
}

// askWhetherOff returns an error unless the person says that the old alsbot is off.
func askWhetherOff(cmd *cobra.Command) error {
	show(cmd.OutOrStdout(), "Is the old alsbot off, and does it stay off? To go on, type yes.")
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n') // The end of the input doesn't count as yes.
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()

	select {
	case word := <-answer:
		if word == "yes" || word == "y" {
			return nil
		}
	case <-cmd.Context().Done():
	}

	return advisedError{errors.New("nothing was changed"), "When the old alsbot is off, run this again, and type yes or add --yes"}
}
