package main

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/app/setup"
	"alsbot/app/setup/dialog"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/service"
	"alsbot/internal/config"
)

// setup returns `alsbot setup`, a dialog that sets up alsbot as a service for some hosts, or changes that setup later.
// This function only connects the flags and the terminal to the package setup.
func (c *cli) setup() *cobra.Command {
	var opts initOptions
	var installsAll bool
	showOnStdout := func(text string) { show(os.Stdout, text) }
	s := setup.Setup{Dialog: &dialog.Dialog{In: os.Stdin, Out: os.Stdout, Show: showOnStdout}}

	cmd := &cobra.Command{
		Use: "setup [HOST…]", Short: "set up the service, or change its hosts and settings", Args: cobra.ArbitraryArgs,
		Long: "Set up alsbot as a service for the hosts that you reach with ssh. Run this as yourself: it calls sudo when it needs to.\n" +
			"It looks at the hosts, asks a few questions, and shows its plan before it changes anything.\n" +
			"A later call adds the hosts that you name and their new data, and changes what your flags say.\n" +
			"It edits the config in place, so your own lines and comments stay. docs/reference/setup.md has the details.",
		Example: `  alsbot setup web1 web2 db1
  alsbot setup localhost    # for one server, on which alsbot runs too
  alsbot setup --patch 'Tue 03:00'
  alsbot setup --remove web2
  alsbot setup web1 db1 --no-slack --copies /srv/copies --yes
  alsbot setup --als helion@10.0.0.10`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if cmd.Flags().Changed("config") && c.path != systemConfig {
				return usageError{advisedError{errors.New("setup writes only " + systemConfig), "For another file, use `alsbot init`"}}
			}

			draft := &firstconfig.Draft{}
			namesHosts := len(args) > 0 || opts.inventory != "" || opts.core != ""
			if namesHosts {
				if s.Wanted, err = opts.wanted(cmd, draft, args); err != nil {
					return usageError{err}
				}
			}

			s.Resolve = func(wanted []firstconfig.Wanted) (*firstconfig.Draft, error) {
				return draft, opts.resolve(cmd, draft, wanted, &firstconfig.SSH{ConfigFile: opts.sshConfig, IsForOneLogin: true})
			}
			// s.All stays nil without the flag, so that --all=false differs from no choice.
			if cmd.Flags().Changed("all") {
				s.All = &installsAll
			}

			s.Cluster = strings.TrimPrefix(opts.name, "@")
			err = s.Run(cmd.Context())
			return endOfSetup(cmd.ErrOrStderr(), err, s.HasBegun)
		},
	}

	opts.addFlags(cmd, "production")
	flags := cmd.Flags()
	flags.StringVar(&s.Copies, "copies", "", "keep copies of the backups in this `directory`, or in s3://BUCKET/PREFIX")
	flags.StringVar(&s.Patch, "patch", "", "patch at this `time`: a cron line, 'Thu 03:00', or never")
	flags.StringVar(&s.UpdateStacks, "update-stacks", "", "update the images of Compose stacks at this `time`, as for --patch")
	flags.StringSliceVar(&s.Staging, "staging", nil, "these `hosts` try each update first, and get no backups")
	flags.StringSliceVar(&s.Ignore, "ignore", nil, "these `names` of paths, databases or containers need no backup")
	flags.StringSliceVar(&s.Paths, "paths", nil, "also back up these `[HOST:]PATH`s, such as /home")
	flags.StringVar(&s.Zone, "zone", "", "the time `zone` of the schedules, if not that of this machine")
	flags.BoolVar(&s.NoSlack, "no-slack", false, "work without Slack, and without approvals")
	flags.BoolVar(&s.Slack, "slack", false, "connect Slack, also after an earlier --no-slack")
	flags.StringVar(&s.Mail, "mail", "", "send failures and the daily report to this `address`")
	flags.StringVar(&s.SMTP, "smtp", "", "send mail through this `[LOGIN@]HOST:PORT`, if not localhost:25")
	flags.StringVar(&s.MailFrom, "mail-from", "", "send mail from this `address`, if not your own")
	flags.BoolVar(&installsAll, "all", false, "patch with all updates, also those of vendors. --all=false goes back to security updates")
	flags.StringVar(&s.Ping, "ping", "", "let the backup's schedule ping the monitor at this `URL`. With -, setup asks for it")
	flags.StringVar(&s.Restic, "restic", "", "back up large trees with restic, into the repository at this `ADDRESS`")
	flags.BoolVar(&s.Encrypt, "encrypt", false, "encrypt new copies and snapshots, as the first call does by default")
	flags.BoolVar(&s.NoEncrypt, "no-encrypt", false, "write copies and snapshots without encryption")
	flags.BoolVar(&s.KeysSaved, "keys-saved", false, "confirm that the file with alsbot's keys is on another machine")
	flags.BoolVar(&s.NewKey, "new-key", false, "replace the service's SSH key on all hosts")
	flags.StringSliceVar(&s.Remove, "remove", nil, "retire these `hosts`, with commas between them. Their backups stay")
	flags.BoolVar(&s.AcceptsHostKeys, "accept-host-keys", false, "trust the keys of the hosts that your ssh doesn't know yet")
	flags.BoolVar(&s.TakesDefaults, "yes", false, "take the default of each question, and confirm the plan")
	return cmd
}

// endOfSetup prints why setup stopped and whether it changed anything, and returns the exit status as an error. hasBegun is true if
// setup began to make changes.
func endOfSetup(out io.Writer, err error, hasBegun bool) error {
	if err == nil {
		return nil
	}

	status := exitError(1)
	if errors.Is(err, context.Canceled) {
		status, err = service.Interrupted, errors.New("setup was interrupted")
	} else if errors.As(err, new(setup.InputError)) {
		status = exitConfig
	}

	next := "Nothing was changed."
	if hasBegun {
		next = "The setup isn't finished. To do what is left, run the same command again."
	}

	show(out, "\nalsbot: "+err.Error()+"\n"+next)
	return status
}

// setupAsRoot returns the hidden subcommand that `alsbot setup` calls through sudo, for the steps that need root.
func (c *cli) setupAsRoot() *cobra.Command {
	return &cobra.Command{
		Use: service.Subcommand + " STEP", Short: "do one step for setup", Hidden: true, Args: cobra.MinimumNArgs(1),
		Example: "  alsbot setup web1    # calls this command by itself",
		RunE: func(cmd *cobra.Command, args []string) error {
			root := service.Root{Show: func(text string) { show(cmd.OutOrStdout(), text) }, NoteTrust: noteTrust}
			root.Connect = func(cfg *config.Config) service.Bot {
				client := newAnyReleaseClient(cfg.Admin.Socket)
				client.cfg, client.advisor = cfg, c.advisor()
				return startedService{cli: c, cmd: cmd, client: client}
			}

			switch err := root.Do(cmd.Context(), args[0], args[1:]...); {
			case cmd.Context().Err() != nil:
				return exitError(service.Interrupted)
			case errors.Is(err, service.ErrShown):
				return exitError(1)
			default:
				return err
			}
		},
	}
}

// startedService implements service.Bot for the service that setup started. It shows runs as `alsbot do` would.
type startedService struct {
	cli    *cli
	cmd    *cobra.Command
	client *botClient
}

// Ask sends a request without a body to the bot, and reads its JSON into answer.
func (s startedService) Ask(ctx context.Context, method, path string, answer any) error {
	return s.client.decode(ctx, method, path, nil, answer)
}

// Do sends a command to the bot, and follows its run to the end.
func (s startedService) Do(command string) error {
	const wait, asJSON = true, false
	return asShown(s.cli.sendCommand(s.cmd, s.client, command, wait, asJSON))
}

// Follow waits for the end of the run id, and prints its result.
func (s startedService) Follow(ctx context.Context, id string) error {
	return asShown(follow(ctx, s.client, id, "", s.cmd.OutOrStdout(), s.cmd.ErrOrStderr()))
}

// Refresh runs a command without printing anything, and ignores its result.
func (s startedService) Refresh(ctx context.Context, command string) {
	silent := &cobra.Command{}
	silent.SetContext(ctx)
	silent.SetOut(io.Discard)
	silent.SetErr(io.Discard)

	const wait, asJSON = true, false
	_ = s.cli.sendCommand(silent, s.client, command, wait, asJSON) // A host with a problem is no failure of setup.
}

// asShown turns an exit status into service.ErrShown, which means that the failure was already printed.
func asShown(err error) error {
	if errors.As(err, new(exitError)) {
		return service.ErrShown
	}
	return err
}
