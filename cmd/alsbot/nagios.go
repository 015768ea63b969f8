package main

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"alsbot/internal/health/nagios"
	"alsbot/internal/ops/monitor"
)

// nagiosTimeout limits a check. Nagios and NRPE may kill a plugin after 10 s, and then nobody learns why.
const nagiosTimeout = 8 * time.Second

// nagios returns `alsbot nagios`, a Nagios plugin. It prints one line with performance data after a |, and returns the state as its
// exit status. It asks the bot, and contacts no node.
func (c *cli) nagios() *cobra.Command {
	var cluster, socket string
	cmd := &cobra.Command{
		Use:   "nagios CHECK",
		Short: "run a check as a Nagios plugin: " + strings.Join(monitor.NagiosChecks, ", "),
		Long: "Run a check as a Nagios plugin. CHECK is one of " + strings.Join(monitor.NagiosChecks, ", ") + ".\n" +
			"The plugin reports what the bot last saw, and contacts no node. Schedule `patch status` at least daily.\n" +
			"The check health is CRITICAL for an urgent problem, and WARNING for one that needs you. Without --cluster, it covers all clusters.\n" +
			"If you have set watch.every to 0, also schedule `status` at least hourly.\n" +
			"Run the plugin as the bot's user, so that it can open the bot's socket.",
		Example:   "  alsbot nagios backup --cluster prod",
		ValidArgs: monitor.NagiosChecks,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), nagiosTimeout)
			defer cancel()
			return c.runNagiosCheck(ctx, cmd.OutOrStdout(), args, cluster, socket)
		},
	}

	c.oneClusterFlag(cmd, &cluster, "the cluster's `name`; optional if there is only one")
	cmd.Flags().StringVar(&socket, "socket", "", "the running bot's `socket`; with this flag, alsbot needs no config")
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return printFinding(cmd.OutOrStdout(), "", nagios.Finding{State: nagios.Unknown, Text: err.Error()})
	})
	return cmd
}

// printFinding prints a finding's line, and returns its state as the exit status.
func printFinding(out io.Writer, check string, f nagios.Finding) error {
	show(out, f.Line(check))
	if f.State == nagios.OK {
		return nil
	}
	return exitError(f.State)
}

// runNagiosCheck runs the check that args names, prints its line, and returns its state as the exit status. Any error is UNKNOWN,
// except that a missing bot is CRITICAL in the check of alsbot itself.
func (c *cli) runNagiosCheck(ctx context.Context, out io.Writer, args []string, cluster, socket string) error {
	if len(args) != 1 || !slices.Contains(monitor.NagiosChecks, args[0]) {
		usage := "name one check: " + strings.Join(monitor.NagiosChecks, ", ")
		return printFinding(out, "", nagios.Finding{State: nagios.Unknown, Text: usage})
	}

	check := args[0]
	finding, err := c.findingOf(ctx, check, cluster, socket)
	if err != nil {
		finding = nagios.Finding{State: nagios.Unknown, Text: err.Error()}
	}
	if errors.Is(err, errNotRunning) && check == monitor.CheckOwn {
		finding.State = nagios.Critical
	}
	return printFinding(out, check, finding)
}

// findingOf asks the bot for the result of a check. If socket is given, the config isn't read. Nagios's user then needs neither
// the config, which may contain tokens, nor the bot's environment.
func (c *cli) findingOf(ctx context.Context, check, cluster, socket string) (finding nagios.Finding, err error) {
	if socket == "" {
		cfg, err := c.loadWithoutSecrets()
		if err != nil {
			return finding, err
		}
		socket = cfg.Admin.Socket
	}

	query := url.Values{"check": {check}, "cluster": {strings.TrimPrefix(cluster, "@")}}
	err = newBotClient(socket).decode(ctx, http.MethodGet, "/nagios?"+query.Encode(), nil, &finding)
	return finding, err
}
