package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/changes"
	"alsbot/store"
)

// periods are the words that shell completion offers for a period.
var periods = strings.Fields("last-quarter this-quarter last-month this-month last-week last-year this-year yesterday today")

// changes returns `alsbot changes`, which lists the patches, restarts and other changes of a period, as a table, CSV or JSON.
func (c *cli) changes() *cobra.Command {
	var cluster, since, until string
	var all, byHost, asCSV, asJSON bool
	cmd := &cobra.Command{
		Use: "changes [PERIOD] [@CLUSTER]", Short: "list what was changed in a period, from the audit log", Args: cobra.ArbitraryArgs,
		Long: "List every change that has started, with its patches or packages, requester, approvers, reason and result.\n" +
			"PERIOD is a phrase such as `last quarter`, `this month`, 2026-Q3, November or 2026, or a day. " +
			"The default is the whole audit log.\n" +
			"Dates are in the clusters' time zone, or in UTC if their zones differ. The bot doesn't have to be running.\n" +
			"If the audit log's hash chain is broken, the header says so, and the exit status is 1.",
		Example: `  alsbot changes last quarter @production
  alsbot changes --since 2026-07-01 --until 2026-09-30 --csv >changes.csv
  alsbot changes last month --hosts --csv >packages.csv
  alsbot changes --json | jq -r '.changes[] | select(.broke_glass) | .run'`,
		ValidArgsFunction: c.completeChanges,
		RunE: func(cmd *cobra.Command, args []string) error {
			req, err := changesRequest(args, cluster, since, until, all)
			if err != nil {
				return err
			}

			write := changesTable
			if byHost {
				// A flag without a value is set by a single empty string.
				req.Flags[changes.FlagHosts] = []string{""}
				write = hostsTable
			}

			switch {
			case asCSV && asJSON:
				return usageError{errors.New("--csv and --json are two formats: give one")}
			case asCSV:
				write = changes.Report.WriteCSV
			case asJSON && byHost:
				write = changes.Report.WriteHostsJSON
			case asJSON:
				write = changes.Report.WriteJSON
			}

			return c.printChanges(cmd, req, write)
		},
	}

	cmd.Flags().StringVar(&since, "since", "", `the start of the period: 2026-07-01, "1 Jul 14:00", 30d`)
	cmd.Flags().StringVar(&until, "until", "", "the end of the period; a date includes that whole day")
	cmd.Flags().BoolVar(&all, "all", false, "also list the routine backups that have succeeded")
	cmd.Flags().BoolVar(&byHost, "hosts", false,
		"list each package and image that alsbot has installed on each host, with a package's CVEs and age")
	cmd.Flags().BoolVar(&asCSV, "csv", false, "print CSV for a spreadsheet")
	for _, flag := range []string{"since", "until"} { // Registering fails only for an unknown flag.
		_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(periods, cobra.ShellCompDirectiveNoFileComp))
	}

	c.clusterFlag(cmd, &cluster, "only this cluster or group")
	jsonFlag(cmd, &asJSON)
	return cmd
}

// completeChanges completes the arguments of `alsbot changes`: first a period, and then a cluster.
func (c *completer) completeChanges(cmd *cobra.Command, args []string, last string) ([]string, cobra.ShellCompDirective) {
	switch {
	case len(args) > 0 && args[len(args)-1] == "@": // Bash takes @ for a word of its own.
		return c.completeNames(model.NamesCluster, "")(cmd, nil, last)
	case len(args) > 0 || strings.HasPrefix(last, "@"):
		return c.completeNames(model.NamesCluster, "@")(cmd, nil, last)
	}
	return periods, cobra.ShellCompDirectiveNoFileComp
}

// changesRequest turns the arguments and flags of `alsbot changes` into the request that the same command in Slack would make.
func changesRequest(args []string, cluster, since, until string, withBackups bool) (model.Request, error) {
	req := model.Request{Operation: changes.Command, Cluster: strings.TrimPrefix(cluster, "@"),
		Flags: map[string][]string{changes.FlagSince: {since}, changes.FlagUntil: {until}}}
	if withBackups {
		// A flag without a value is set by a single empty string.
		req.Flags[changes.FlagAll] = []string{""}
	}

	for _, word := range args {
		name, isCluster := strings.CutPrefix(word, "@")
		switch {
		case !isCluster:
			req.Args = append(req.Args, word)
		case req.Cluster != "" || name == "":
			return req, usageError{errors.New("name one cluster or one group, or none for the changes of all")}
		default:
			req.Cluster = name
		}
	}

	return req, nil
}

// printChanges gets the list of changes from the bot or, if no bot runs, from a copy of the store, and prints it with writeReport.
// If the audit log's hash chain is broken, it still prints the list, and then fails.
func (c *cli) printChanges(cmd *cobra.Command, req model.Request, writeReport func(changes.Report, io.Writer) error) error {
	cfg, err := c.loadWithoutSecrets()
	if err != nil {
		return err
	}

	endProgress := startProgress(cmd.ErrOrStderr(), "reading the audit log").end
	defer endProgress()

	printReport := func(report changes.Report) error {
		endProgress()
		if err := writeReport(report, cmd.OutOrStdout()); err != nil {
			return fmt.Errorf("listing the changes: %w. The output is incomplete", err)
		}
		if !report.Header.Verified {
			return advisedError{errors.New("the audit log is not verified: " + report.Header.Problem), "Run `alsbot audit verify`"}
		}
		return nil
	}

	err = changesOfBot(cmd.Context(), cfg, req, printReport)
	if !errors.Is(err, errNotRunning) {
		return err
	}

	if withSecrets, err := c.load(); err == nil { // Without the config's secrets, only what looks like a secret is masked.
		cfg = withSecrets
	}

	openCopy := func() (store.Store, error) { return app.OpenLowMemoryCopy(cfg) }
	return withStore(cfg, openCopy, func(st store.Store) error {
		report, err := app.Changes(cmd.Context(), cfg, st, req)
		if err != nil {
			return err
		}
		return printReport(report)
	})
}

// unknownPath is how a bot answers a request that its version doesn't support.
const unknownPath = "404 page not found"

// changesOfBot asks the running bot for the list of changes, and passes it to printReport while the bot's answer is still open.
func changesOfBot(ctx context.Context, cfg *config.Config, req model.Request, printReport func(changes.Report) error) error {
	body, err := newBotClient(cfg.Admin.Socket).ask(ctx, http.MethodPost, "/changes", req)
	if err != nil && strings.HasPrefix(err.Error(), unknownPath) {
		return advisedError{errors.New("the running alsbot is older than this program, and has no list of changes"),
			"Restart it with this version, or stop it. Then run this again"}
	}
	if err != nil {
		return err
	}
	defer body.Close()

	report, err := changes.ReadJSON(body)
	if err != nil {
		return fmt.Errorf("reading the answer of the running alsbot: %w", err)
	}
	if req.Has(changes.FlagHosts) && !report.Header.ByHost {
		return advisedError{errors.New("the running alsbot is older than this program, and can't list the changes by host"),
			"Restart it with this version, or stop it. Then run this again"}
	}

	return printReport(report)
}

// rowsPerTable is how many changes are aligned with each other. A longer list continues in a new table.
const rowsPerTable = 1000

// longTable prints any number of rows as a series of tables, so that it never keeps more than rowsPerTable rows in memory.
type longTable struct {
	out      io.Writer
	headings []string
	rows     [][]string
}

func (t *longTable) add(cells ...string) error {
	t.rows = append(t.rows, cells)
	if len(t.rows) < rowsPerTable {
		return nil
	}
	return t.flush()
}

// flush prints the collected rows as one table.
func (t *longTable) flush() error {
	if len(t.rows) == 0 {
		return nil
	}

	rows := append([][]string{nil, t.headings}, t.rows...) // The nil row is an empty line before the table.
	t.rows = nil
	return table(t.out, rows)
}

// fewNames makes a cell of a table name only a few hosts or CVEs. CSV and JSON contain all of them.
const fewNames = true

// changesTable prints the header, and the changes in columns. The lists come last, because they can be long.
// No terminal is wide enough for those columns, so it gets a paragraph for each change.
func changesTable(report changes.Report, out io.Writer) error {
	show(out, strings.Join(report.Header.Lines(), "\n"))
	zone := report.Header.Location()
	if s := screenOf(out); s.terminal {
		return report.Rows(func(row changes.Row) error {
			_, err := io.WriteString(out, "\n"+s.change(row, zone))
			return err
		})
	}

	t := longTable{out: out, headings: []string{
		"STARTED", "RUN", "CLUSTER", "RESULT", "REQUESTER", "APPROVERS", "GLASS", "COMMAND", "REASON", "PATCHES OR PACKAGES", "HOSTS",
		"CVES",
	}}

	err := report.Rows(func(row changes.Row) error {
		cells := row.Cells()
		hosts, cves := row.HostsAndCVEs(fewNames)
		started := row.Started.In(zone).Format(minuteLayout)
		return t.add(started, row.Run, cells.Cluster, cells.Result, cells.Requester, cells.Approvers, cells.BrokenGlass, cells.Command,
			cmp.Or(cells.Reason, "-"), cmp.Or(cells.Software, "-"), cmp.Or(hosts, "-"), cmp.Or(cves, "-"))
	})

	return errors.Join(err, t.flush()) // The rows before an error are printed too.
}

// hostsTable prints the header, and each package on each host. A terminal gets the packages of each host below a heading.
func hostsTable(report changes.Report, out io.Writer) error {
	show(out, strings.Join(report.Header.Lines(), "\n"))
	zone := report.Header.Location()
	if s := screenOf(out); s.terminal {
		var previous changes.HostRow
		return report.HostRows(func(row changes.HostRow) error {
			_, err := io.WriteString(out, s.installedPackage(row, previous, zone))
			previous = row
			return err
		})
	}

	t := longTable{out: out, headings: []string{"INSTALLED", "RUN", "CLUSTER", "HOST", "PACKAGE", "OLD", "NEW", "DAYS WAITED", "CVES"}}

	err := report.HostRows(func(row changes.HostRow) error {
		cells := row.Cells(fewNames)
		installed := row.Installed.In(zone).Format(minuteLayout)
		return t.add(installed, row.Run, row.Cluster, cells.Host, row.Package, cmp.Or(cells.Old, "-"), row.New,
			cmp.Or(cells.Days, "-"), cmp.Or(cells.CVEs, "-"))
	})

	return errors.Join(err, t.flush()) // The rows before an error are printed too.
}
