package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"time"

	"github.com/spf13/cobra"

	"alsbot/app"
)

// doctorTimeout is how long `alsbot doctor` waits for each answer of the running bot.
const doctorTimeout = 10 * time.Second

// doctor returns `alsbot doctor`, which writes diagnostics for a bug report into a new file, or to stdout.
func (c *cli) doctor() *cobra.Command {
	var connect bool
	cmd := &cobra.Command{
		Use: "doctor [FILE]", Short: "write a file with diagnostics for a bug report, without secrets",
		Long: "Write a text file that you can attach to a bug report. Run this as the bot's user or as root.\n" +
			"\n" +
			"The file has the versions, the config with its secrets masked, and the results of `alsbot check`.\n" +
			"It also has the running bot's metrics and last errors. If the bot isn't running, doctor reads the store.\n" +
			"doctor runs kato's read-only commands on each core, and adds any output that alsbot doesn't understand.\n" +
			"\n" +
			"Read the file before you share it: it contains your host names, channels and people's Slack IDs.\n" +
			"doctor never overwrites a file. Use - as FILE to write to stdout.",
		Example: "  alsbot doctor\n  alsbot doctor --connect /tmp/report.txt",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file := "alsbot-doctor-" + time.Now().UTC().Format("20060102T150405Z") + ".txt"
			if len(args) == 1 {
				file = args[0]
			}

			if file == "-" {
				show(cmd.OutOrStdout(), c.doctorReport(cmd.Context(), connect))
				return nil
			}

			f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if errors.Is(err, fs.ErrExist) {
				return usageError{fmt.Errorf("%s exists: name another file", file)}
			}
			if err != nil {
				return fmt.Errorf("writing the report: %w", err)
			}

			_, err = io.WriteString(f, c.doctorReport(cmd.Context(), connect))
			if err := errors.Join(err, f.Close()); err != nil {
				return fmt.Errorf("writing the report: %w", err)
			}

			show(cmd.OutOrStdout(), file+" has the report. Secrets are masked, names are not: read it before you share it")
			return nil
		},
	}

	cmd.Flags().BoolVar(&connect, "connect", false, "also check access, response times and clocks of Slack and every node")
	return cmd
}

// doctorReport returns the report of `alsbot doctor`. If the config can't be read, the report says so.
func (c *cli) doctorReport(ctx context.Context, connect bool) string {
	cfg, configErr := c.loadWithoutSecrets()

	askBot := func(ctx context.Context, path string) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, doctorTimeout)
		defer cancel()

		body, err := newAnyReleaseClient(cfg.Admin.Socket).ask(ctx, http.MethodGet, path, nil)
		if err != nil {
			return "", err
		}
		defer body.Close()

		text, err := io.ReadAll(body)
		return string(text), err
	}

	return app.Doctor(ctx, app.DoctorInput{Config: cfg, Unread: configErr, Ask: askBot}, connect)
}
