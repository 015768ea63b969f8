// Command alsbot is a Slack bot and scheduler that patches and backs up servers and ALS
// clusters. See README.md.
//
// charmbracelet/x/ansi measures and cuts text for a terminal. wrap.go wraps lines itself, because that library also breaks at hyphens and
// inside commands. Keep go-runewidth at 0.0.31 or later: 0.0.27 fills a large table at every start.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs"
	"alsbot/store"
)

// These are the exit statuses, besides 0 and, for any other error, 1.
const (
	exitConfig  = 2 // the config or the command line is wrong
	exitHeld    = 3 // another alsbot has the store
	exitDamaged = 4 // the store's file is damaged, has moved, or is from a newer program
)

func main() {
	// alsbot checks the store's file in a child process. If this process is that child, it ends here.
	store.CheckMain()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	c := &cli{}
	root := c.root()
	root.SetArgs(withShortForm(root, os.Args[1:], commandsOf))
	err := root.ExecuteContext(ctx)
	stop()
	if err == nil {
		return
	}

	if !errors.As(err, new(exitError)) { // An exitError has already been printed.
		printError(os.Stderr, c.advisor(), err, asksJSON(os.Args[1:]))
	}

	os.Exit(status(err))
}

// status returns the exit status for an error.
func status(err error) int {
	var bad *config.Error
	var usage usageError
	var coded exitError
	switch {
	case errors.As(err, &coded):
		return int(coded)
	case errors.As(err, &bad), errors.As(err, &usage):
		return exitConfig
	case errors.Is(err, store.ErrHeld):
		return exitHeld
	case errors.Is(err, store.ErrDamaged), errors.Is(err, store.ErrMoved), errors.Is(err, store.ErrNewer), errors.Is(err, store.ErrReplaced):
		return exitDamaged
	}

	return 1
}

// usageError wraps an error in the command line or the config.
type usageError struct{ error }

func (u usageError) Unwrap() error { return u.error }

// exitError ends the program with a status and prints nothing: everything has
// been printed already.
type exitError int

func (c exitError) Error() string { return fmt.Sprintf("exit status %d", int(c)) }

// systemConfig is the path that deploy/alsbot.service uses. With it, the
// commands that messages name work in any directory of the alsbot host.
const systemConfig = firstconfig.ConfigFile

// localConfig is the config of the working directory.
const localConfig = "config.yaml"

// where chooses between the config of the working directory and that of the system. It prefers one that is seen to exist. If the
// system's directory is closed to this user, it chooses that config, so that the error is about the permission.
func where(local, system string) string {
	if _, err := os.Stat(local); err == nil {
		return local
	}
	if _, err := os.Stat(system); err == nil || errors.Is(err, os.ErrPermission) {
		return system
	}
	return local
}

// cli holds what the subcommands share.
type cli struct{ completer }

// configFile is the file that --config names.
type configFile struct{ path string }

// root returns the command `alsbot` with all its subcommands.
func (c *cli) root() *cobra.Command {
	root := &cobra.Command{
		Use:   "alsbot",
		Short: "patch and back up Debian or Ubuntu hosts and ALS clusters",
		Long: "alsbot patches and backs up Debian or Ubuntu hosts and ALS (Stackato) clusters, from Slack and on schedules.\n" +
			"Every command of Slack works here too, such as `alsbot os status`. `alsbot help all` lists them.\n" +
			"Before a restart or a replacement of data, alsbot asks you, unless a colleague has to approve.\n" +
			"\n" +
			"docs/command-line.md explains the exit statuses, shell completion and --json.",
		Example: `  alsbot setup web1 db1         # set up the service
  alsbot status                 # how are the servers?
  alsbot patch --dry-run        # what would a patch do?
  alsbot restore latest --file /etc/nginx/nginx.conf --node web1`,
		Version:           fmt.Sprintf("%s, store schema %d", app.Version(), app.Schema()),
		ValidArgsFunction: c.completeVerb,
		SilenceUsage:      true,
		SilenceErrors:     true,
	}
	root.PersistentFlags().StringVar(&c.path, "config", where(localConfig, systemConfig),
		"the configuration `file`: ./config.yaml if it exists, or else "+systemConfig)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return usageError{advised{err, "For help, run `" + cmd.CommandPath() + " --help`"}}
	})
	root.AddCommand(c.init(), c.serve(), c.check(), c.trust(), c.do(), c.runs(), c.output(), c.backup(), c.audit(), c.changes(),
		c.daily(), c.problems(), c.snapshot(), c.recover(), c.reconcile(), c.nagios(), c.doctor(), c.manifest(), c.procedures(), c.reload(),
		c.setup(), c.setupAsRoot(), c.replicas(), c.store(), demo(), version())
	root.AddCommand(c.shortCommands()...)
	root.SetVersionTemplate("alsbot {{.Version}}\n")
	family(root)
	answerUsage(root)
	inOneVoice(root)
	inGroups(root)
	return root
}

// inOneVoice gives the commands that cobra adds texts in our style.
func inOneVoice(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		switch cmd.Name() {
		case "help":
			cmd.Short = "show help for a command"
			cmd.Example = "  alsbot help audit verify"
		case "completion":
			cmd.Short = "print a shell completion script"
			cmd.Example = `  source <(alsbot completion bash)                                   # this shell; needs bash-completion
  alsbot completion bash >/etc/bash_completion.d/alsbot              # every new shell
  alsbot completion zsh >/usr/local/share/zsh/site-functions/_alsbot
  alsbot completion fish >~/.config/fish/completions/alsbot.fish`
		}
	}
}

// family marks a command that does nothing without a subcommand. Alone it
// shows its help; with an unknown word it suggests a subcommand.
func family(cmd *cobra.Command) {
	cmd.SuggestionsMinimumDistance = 2
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		next := fmt.Sprintf("To see all, run `%s --help`", cmd.CommandPath())
		if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
			next = fmt.Sprintf("Did you mean `%s %s`? %s", cmd.CommandPath(), near[0], next)
		}
		return usageError{advised{fmt.Errorf("there is no command %q", args[0]), next}}
	}

	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.DisableFlagsInUseLine = true
}

// answerUsage makes every command answer too many or too few words with its
// usage. A command that accepts any words, as a Nagios plugin does, checks
// them itself.
func answerUsage(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		answerUsage(sub)
	}

	fits := cmd.Args
	if cmd.HasSubCommands() || fits == nil {
		return
	}

	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if fits(cmd, args) == nil {
			return nil
		}
		return wrongUsage(cmd, args)
	}
}

func (c *configFile) load() (*config.Config, error) {
	return c.loadBy(func(path string, environ []string) (*config.Config, error) {
		cfg, err := config.Load(path, environ, jobs.CheckCommands)
		if err == nil {
			cfg.Seal()
		}
		return cfg, err
	})
}

// loadBare is like load but needs no secrets: people who type commands on the
// alsbot host don't have them, and these commands don't use them.
func (c *configFile) loadBare() (*config.Config, error) {
	return c.loadBy(func(path string, environ []string) (*config.Config, error) {
		return config.LoadWithoutSecrets(path, environ)
	})
}

func (c *configFile) loadBy(load func(string, []string) (*config.Config, error)) (*config.Config, error) {
	// Leave out the variables that are meant for cobra and not for the config.
	environ := slices.DeleteFunc(os.Environ(), func(kv string) bool {
		return strings.HasPrefix(kv, "ALSBOT_ACTIVE_HELP=") || strings.HasPrefix(kv, "ALSBOT_COMPLETION_")
	})
	cfg, err := load(c.path, environ)
	if errors.Is(err, os.ErrPermission) {
		err = advised{err, "It belongs to the bot's own user: run this with sudo, or as that user"}
	}
	if err != nil {
		return nil, usageError{err}
	}

	return cfg, nil
}

func (c *cli) serve() *cobra.Command {
	var how app.Start
	cmd := &cobra.Command{
		Use: "serve", Short: "run the bot until it gets SIGTERM or SIGINT", Args: cobra.NoArgs,
		Example: "  alsbot serve --config /etc/alsbot/config.yaml",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.load()
			if err != nil {
				return err
			}

			out := newLogPipe(os.Stderr)
			defer out.flush()

			log := slog.New(logHandler(out, cfg.Log))
			slog.SetDefault(log) // The logging of libraries must not block on a slow reader either.
			for _, w := range cfg.Warnings {
				log.Warn(w)
			}

			r := &app.Reloader{Load: c.load, Log: log, Running: cfg}
			how.Reload = r.Reload
			how.Changed = func() bool { return r.Changed(cfg) }
			err = r.Run(cmd.Context(), func(ctx context.Context) error {
				defer outlive(r)()

				go r.TakeUpSecrets(ctx, cfg)
				if err := how.StandBy(ctx, cfg, log); ctx.Err() != nil {
					return nil
				} else if err != nil {
					return err
				}

				a, err := app.New(cfg, log, how)
				if err == nil {
					r.Serves(a)
					err = a.Run(ctx)
					log.Info("alsbot has stopped; commands on nodes keep running")
				}

				out.flush()
				return err
			})
			if err == nil {
				return nil
			}

			show(out, "alsbot: "+err.Error())
			return exitError(status(err))
		},
	}

	for _, name := range []string{"accept-restored", "new-store"} { // Existing units and scripts may still pass these flags.
		cmd.Flags().Bool(name, false, "does nothing: every start accepts a restored or a new store")
		if err := cmd.Flags().MarkHidden(name); err != nil {
			panic(err)
		}
	}

	return cmd
}

// outlive keeps two signals from ending the bot until the returned function is called. SIGPIPE comes when the reader of the log is
// gone. SIGHUP comes when the terminal is gone, and reloads the config.
func outlive(r *app.Reloader) (end func()) {
	hup := make(chan os.Signal, 1)
	pipe := make(chan os.Signal, 1)
	signal.Notify(hup, syscall.SIGHUP)
	signal.Notify(pipe, syscall.SIGPIPE) // Child processes would inherit signal.Ignore.
	done := make(chan struct{})
	go func() {
		for {
			select {
			case <-hup:
				_ = r.Reload() // Reload logs its own errors.
			case <-done:
				return
			}
		}
	}()

	return func() { close(done) }
}

func (c *cli) check() *cobra.Command {
	var connect, targets, verbose, asJSON bool
	cmd := &cobra.Command{
		Use: "check", Short: "check the config and, with --connect, Slack and every node", Args: cobra.NoArgs,
		Example: `  alsbot check
  alsbot check --connect
  alsbot check --connect --json | jq -r '.checks[] | select(.result != "ok") | .text'`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.load()
			if err != nil {
				return err
			}

			p := checking(cmd.OutOrStdout(), cmd.ErrOrStderr(), asJSON)
			defer p.end()

			var found []app.Checked
			passed := 0
			line := app.PrintChecks(wrapped{p.above(cmd.OutOrStdout())})
			tell := func(c app.Checked) {
				switch {
				case asJSON:
					found = append(found, c)
				// The check of which answers of kato alsbot understands is shown even if it has passed.
				case c.Result == "ok" && !verbose && strings.HasSuffix(c.What, app.KatoAnswers):
					show(p.above(cmd.OutOrStdout()), c.What+": "+c.Text)
				case c.Result == "ok" && connect && !verbose && (c.What != "slack" || cfg.HasSlack()):
					passed++
				default:
					line(c)
				}
			}

			good := app.CheckWithProgress(cmd.Context(), cfg, connect, tell, p.atNodes)
			good = app.CheckNames(cfg, coresOnRecord(cmd.Context(), cfg, connect), tell) && good
			if targets {
				good = app.CheckNotify(cmd.Context(), cfg, tell) && good
			}

			switch {
			case asJSON:
				err = printJSON(p.above(cmd.OutOrStdout()), checks{good, found})
			case passed > 0:
				show(p.above(cmd.OutOrStdout()), fmt.Sprintf("%d checks passed. To list them, add --verbose.", passed))
			case !connect && !cfg.HasSlack():
				show(p.above(cmd.OutOrStdout()), "The nodes weren't checked. To check them, run `alsbot check --connect`.")
			case !connect:
				show(p.above(cmd.OutOrStdout()), "Slack and the nodes weren't checked. To check them, run `alsbot check --connect`.")
			}

			hasBrokenSchedules := len(cfg.Broken) > 0
			if err == nil && hasBrokenSchedules {
				return exitError(exitConfig)
			}
			if err == nil && !good {
				return exitError(1)
			}
			return err
		},
	}

	cmd.Flags().BoolVar(&connect, "connect", false, "also check the Slack app's scopes and channels, and log in to every node")
	cmd.Flags().BoolVar(&verbose, "verbose", false, "with --connect, also list the checks that passed")
	cmd.Flags().BoolVar(&targets, "notify", false, "also send a test message to every target in the config's notify section")
	jsonFlag(cmd, &asJSON)
	return cmd
}

// answerTime is how long the check waits for the running bot.
const answerTime = 5 * time.Second

// coresOnRecord returns the result of runs.Cores, from the running bot or its store. It returns nil if neither can be read.
// etcd is asked only with connect.
func coresOnRecord(ctx context.Context, cfg *config.Config, connect bool) (cores map[string][]string) {
	asking, stop := context.WithTimeout(ctx, answerTime)
	defer stop()
	err := newLocal(cfg.Admin.Socket).decode(asking, http.MethodGet, "/cores", nil, &cores)
	if err != nil && cfg.Store.Engine == "bolt" {
		cores, _ = runs.CoresAt(ctx, cfg.Store.Path) // The check of the store reports the error.
	} else if err != nil && connect {
		cores, _ = app.CoresInEtcd(ctx, cfg)
	}
	return cores
}

// checks is what check prints with --json.
type checks struct {
	Good   bool          `json:"good"` // Good is true if no check is bad.
	Checks []app.Checked `json:"checks"`
}

func (c *cli) manifest() *cobra.Command {
	return &cobra.Command{
		Use: "manifest", Short: "print the manifest of the Slack app", Args: cobra.NoArgs,
		Example: "  alsbot manifest --config /etc/alsbot/config.yaml",
		RunE: func(cmd *cobra.Command, _ []string) error {
			path := c.path
			_, err := os.Stat(path)
			if errors.Is(err, os.ErrPermission) && path == systemConfig && !cmd.Flags().Changed("config") {
				show(cmd.ErrOrStderr(), "This is the manifest for the default settings, because you have no permission to read "+path+".")
				path = localConfig // This file is missing, and a missing file stands for the defaults.
			}

			m, err := app.Manifest(path, os.Environ())
			if err != nil {
				return err
			}

			_, err = cmd.OutOrStdout().Write(m)
			return err
		},
	}
}

func version() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use: "version", Short: "print alsbot's version and the schema version of its store", Args: cobra.NoArgs,
		Example: "  alsbot version --json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if asJSON {
				return printJSON(cmd.OutOrStdout(), map[string]any{"version": app.Version(), "schema": app.Schema()})
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "alsbot %s, store schema %d\n", app.Version(), app.Schema())
			return err
		},
	}

	jsonFlag(cmd, &asJSON)
	return cmd
}
