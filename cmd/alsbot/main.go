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
	"io"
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

// These are the exit statuses, besides 0 for success and 1 for any other error.
const (
	exitConfig  = 2 // The config or the command line is wrong.
	exitHeld    = 3 // Another alsbot uses the store.
	exitDamaged = 4 // The store's file is damaged, was moved, or is from a newer program.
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

	if !errors.As(err, new(exitError)) { // For an exitError, everything was printed already.
		printError(os.Stderr, c.advisor(), err, asksJSON(os.Args[1:]))
	}

	os.Exit(exitStatus(err))
}

// exitStatus returns the exit status for an error.
func exitStatus(err error) int {
	if status, ok := errors.AsType[exitError](err); ok {
		return int(status)
	}

	switch {
	case errors.As(err, new(*config.Error)), errors.As(err, new(usageError)):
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

// exitError ends the program with an exit status. No message is printed for it, because everything was printed already.
type exitError int

func (e exitError) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// systemConfig is the path that deploy/alsbot.service uses. With it, the
// commands that messages name work in any directory of the alsbot host.
const systemConfig = firstconfig.ConfigFile

// localConfig is the config of the working directory.
const localConfig = "config.yaml"

// chooseConfig chooses between the config of the working directory and that of the system. It prefers a config that exists, the local
// one first. If this user may not read the system's directory, it chooses that config, so that the error is about the permission.
func chooseConfig(local, system string) string {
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
			"docs/reference/command-line.md explains the exit statuses, shell completion and --json.",
		Example: `  alsbot setup web1 db1         # set up the service
  alsbot status                 # how are the servers?
  alsbot patch --dry-run        # what would a patch do?
  alsbot restore latest --file /etc/nginx/nginx.conf --node web1`,
		Version:           fmt.Sprintf("%s, store schema %d", app.Version(), app.Schema()),
		ValidArgsFunction: c.completeVerb,
		SilenceUsage:      true,
		SilenceErrors:     true,
	}

	root.PersistentFlags().StringVar(&c.path, "config", chooseConfig(localConfig, systemConfig),
		"the configuration `file`: ./config.yaml if it exists, or else "+systemConfig)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return usageError{advisedError{err, "For help, run `" + cmd.CommandPath() + " --help`"}}
	})

	root.AddCommand(
		c.init(), c.serve(), c.check(), c.trust(), c.do(), c.runs(), c.output(), c.backup(), c.audit(), c.changes(),
		c.daily(), c.problems(), c.snapshot(), c.recover(), c.reconcile(), c.nagios(), c.doctor(), c.manifest(),
		c.procedures(), c.reload(), c.setup(), c.setupAsRoot(), c.replicas(), c.store(), demo(), version(),
	)
	root.AddCommand(c.shortCommands()...)

	root.SetVersionTemplate("alsbot {{.Version}}\n")
	requireSubcommand(root)
	showUsageOnWrongArgs(root)
	rewordCobraCommands(root)
	sortIntoHelpGroups(root)
	return root
}

// rewordCobraCommands gives the commands that cobra adds, help and completion, texts in alsbot's style.
func rewordCobraCommands(root *cobra.Command) {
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

// requireSubcommand sets up a command that does nothing by itself. Without arguments, the command shows its help. With an unknown
// word, it suggests a subcommand.
func requireSubcommand(cmd *cobra.Command) {
	cmd.SuggestionsMinimumDistance = 2
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}

		next := fmt.Sprintf("To see all, run `%s --help`", cmd.CommandPath())
		if similar := cmd.SuggestionsFor(args[0]); len(similar) > 0 {
			next = fmt.Sprintf("Did you mean `%s %s`? %s", cmd.CommandPath(), similar[0], next)
		}
		return usageError{advisedError{fmt.Errorf("there is no command %q", args[0]), next}}
	}

	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.DisableFlagsInUseLine = true
}

// showUsageOnWrongArgs makes cmd and all commands below it answer too many or too few arguments with their usage. A command without
// a validator, such as the Nagios plugin, checks its arguments itself.
func showUsageOnWrongArgs(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		showUsageOnWrongArgs(sub)
	}

	validate := cmd.Args
	if cmd.HasSubCommands() || validate == nil {
		return
	}

	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if err := validate(cmd, args); err != nil {
			return wrongUsage(cmd, args)
		}
		return nil
	}
}

// load reads the config with its secrets, and checks the commands in it.
func (c *configFile) load() (*config.Config, error) {
	return c.loadWith(func(path string, environ []string) (*config.Config, error) {
		cfg, err := config.Load(path, environ, jobs.CheckCommands)
		if err != nil {
			return nil, err
		}
		cfg.Seal()
		return cfg, nil
	})
}

// loadWithoutSecrets reads the config for the commands that use no secrets. People who type commands on the alsbot host usually
// don't have the secrets.
func (c *configFile) loadWithoutSecrets() (*config.Config, error) {
	return c.loadWith(func(path string, environ []string) (*config.Config, error) {
		return config.LoadWithoutSecrets(path, environ)
	})
}

// loadWith reads the config with load, which gets the file's path and the environment. Every error is a usageError.
func (c *configFile) loadWith(load func(string, []string) (*config.Config, error)) (*config.Config, error) {
	// Leave out the variables that are meant for cobra and not for the config.
	environ := slices.DeleteFunc(os.Environ(), func(kv string) bool {
		return strings.HasPrefix(kv, "ALSBOT_ACTIVE_HELP=") || strings.HasPrefix(kv, "ALSBOT_COMPLETION_")
	})

	cfg, err := load(c.path, environ)
	if errors.Is(err, os.ErrPermission) {
		err = advisedError{err, "It belongs to the bot's own user: run this with sudo, or as that user"}
	}
	if err != nil {
		return nil, usageError{err}
	}

	return cfg, nil
}

// serve returns `alsbot serve`, which runs the bot as a service.
func (c *cli) serve() *cobra.Command {
	cmd := &cobra.Command{
		Use: "serve", Short: "run the bot until it gets SIGTERM or SIGINT", Args: cobra.NoArgs,
		Example: "  alsbot serve --config /etc/alsbot/config.yaml",
		RunE:    func(cmd *cobra.Command, _ []string) error { return c.runServe(cmd.Context()) },
	}

	for _, name := range []string{"accept-restored", "new-store"} { // Existing units and scripts may still pass these flags.
		cmd.Flags().Bool(name, false, "does nothing: every start accepts a restored or a new store")
		if err := cmd.Flags().MarkHidden(name); err != nil {
			panic(err)
		}
	}

	return cmd
}

// runServe runs the bot until ctx ends. A reload replaces the process. Errors after the config was read go into the log.
func (c *cli) runServe(ctx context.Context) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}

	out := newLogPipe(os.Stderr)
	defer out.flush()

	log := slog.New(logHandler(out, cfg.Log))
	slog.SetDefault(log) // The logging of libraries must not block on a slow reader either.
	for _, warning := range cfg.Warnings {
		log.Warn(warning)
	}

	reloader := &app.Reloader{Load: c.load, Log: log, Running: cfg}
	err = reloader.Run(ctx, func(ctx context.Context) error { return runBot(ctx, cfg, reloader, log, out) })
	if err != nil {
		show(out, "alsbot: "+err.Error())
		return exitError(exitStatus(err))
	}
	return nil
}

// runBot runs the bot until ctx ends. If several replicas share a store in etcd, it first waits until this process is the active one.
// out is the pipe behind log.
func runBot(ctx context.Context, cfg *config.Config, reloader *app.Reloader, log *slog.Logger, out *logPipe) error {
	stopReloadingOnSignal := catchSignals(reloader)
	defer stopReloadingOnSignal()
	go reloader.WatchSecrets(ctx, cfg)

	start := app.Start{
		Reload:  reloader.Reload,
		Changed: func() bool { return reloader.Changed(cfg) },
	}
	err := start.StandBy(ctx, cfg, log)
	if ctx.Err() != nil { // A stop or a reload during the standby is no failure.
		return nil
	}
	if err != nil {
		return err
	}

	// A reload replaces the process, so the caller's flush wouldn't run.
	defer out.flush()

	bot, err := app.New(cfg, log, start)
	if err != nil {
		return err
	}
	reloader.Serves(bot)

	err = bot.Run(ctx)
	log.Info("alsbot has stopped; commands on nodes keep running")
	return err
}

// catchSignals keeps two signals from ending the bot. SIGPIPE comes when the reader of the log is gone, and is ignored. SIGHUP comes
// when the terminal is gone, and reloads the config until end is called.
func catchSignals(r *app.Reloader) (end func()) {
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

// checkOptions are the flags of `alsbot check`.
type checkOptions struct{ connect, notify, verbose, asJSON bool }

// check returns `alsbot check`, which reports what is right and wrong with the config.
func (c *cli) check() *cobra.Command {
	var opts checkOptions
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
			return runChecks(cmd, cfg, opts)
		},
	}

	cmd.Flags().BoolVar(&opts.connect, "connect", false, "also check the Slack app's scopes and channels, and log in to every node")
	cmd.Flags().BoolVar(&opts.verbose, "verbose", false, "with --connect, also list the checks that passed")
	cmd.Flags().BoolVar(&opts.notify, "notify", false, "also send a test message to every target in the config's notify section")
	jsonFlag(cmd, &opts.asJSON)
	return cmd
}

// runChecks runs the checks of `alsbot check`, prints their results, and returns the exit status as an error.
func runChecks(cmd *cobra.Command, cfg *config.Config, opts checkOptions) error {
	ctx := cmd.Context()
	p := startCheckProgress(cmd.OutOrStdout(), cmd.ErrOrStderr(), opts.asJSON)
	defer p.end()
	printer := &checkPrinter{out: p.above(cmd.OutOrStdout()), opts: opts, hasSlack: cfg.HasSlack()}

	configPassed := app.CheckWithProgress(ctx, cfg, opts.connect, printer.add, p.setNodes)
	// This detects a cluster that was renamed in the config, so that its records would stay behind under the old name.
	namesPassed := app.CheckNames(cfg, coresOnRecord(ctx, cfg, opts.connect), printer.add)
	passed := configPassed && namesPassed
	if opts.notify && !app.CheckNotify(ctx, cfg, printer.add) {
		passed = false
	}
	if err := printer.finish(passed); err != nil {
		return err
	}

	if hasBrokenSchedules := len(cfg.Broken) > 0; hasBrokenSchedules {
		return exitError(exitConfig)
	}
	if !passed {
		return exitError(1)
	}
	return nil
}

// checkPrinter prints the results of `alsbot check` in the form that its flags ask for.
type checkPrinter struct {
	out      io.Writer
	opts     checkOptions
	hasSlack bool

	results []app.Checked // results collects the results for --json.
	hidden  int           // hidden counts the checks that passed and weren't printed.
}

// add prints one result. With --connect and without --verbose, most checks that passed are only counted.
func (p *checkPrinter) add(c app.Checked) {
	isQuietSuccess := c.Result == "ok" && !p.opts.verbose
	// The note that alsbot runs without Slack is never hidden.
	saysNoSlack := c.What == "slack" && !p.hasSlack

	switch {
	case p.opts.asJSON:
		p.results = append(p.results, c)
	case isQuietSuccess && strings.HasSuffix(c.What, app.KatoAnswers):
		// The check of which answers of kato alsbot understands is shown even if it passed.
		show(p.out, c.What+": "+c.Text)
	case isQuietSuccess && p.opts.connect && !saysNoSlack:
		p.hidden++
	default:
		printCheck := app.PrintChecks(wrappingWriter{p.out})
		printCheck(c)
	}
}

// finish prints the JSON, or else a last line about what wasn't shown or wasn't checked. passed is true if no check is bad.
func (p *checkPrinter) finish(passed bool) error {
	switch {
	case p.opts.asJSON:
		return printJSON(p.out, checkReport{Good: passed, Checks: p.results})
	case p.hidden > 0:
		show(p.out, fmt.Sprintf("%d checks passed. To list them, add --verbose.", p.hidden))
	case !p.opts.connect && !p.hasSlack:
		show(p.out, "The nodes weren't checked. To check them, run `alsbot check --connect`.")
	case !p.opts.connect:
		show(p.out, "Slack and the nodes weren't checked. To check them, run `alsbot check --connect`.")
	}
	return nil
}

// coresTimeout is how long the check waits for the running bot to name the recorded cores.
const coresTimeout = 5 * time.Second

// coresOnRecord returns, by cluster name, the recorded addresses and host keys by which alsbot recognizes a renamed cluster. They come
// from the running bot or its store, and are nil if neither can be read. etcd is asked only with connect.
func coresOnRecord(ctx context.Context, cfg *config.Config, connect bool) (cores map[string][]string) {
	askCtx, cancel := context.WithTimeout(ctx, coresTimeout)
	defer cancel()
	if err := newBotClient(cfg.Admin.Socket).decode(askCtx, http.MethodGet, "/cores", nil, &cores); err == nil {
		return cores
	}

	// The check of the store reports the errors of reading it.
	if cfg.Store.Engine == "bolt" {
		cores, _ = runs.CoresAt(ctx, cfg.Store.Path)
	} else if connect {
		cores, _ = app.CoresInEtcd(ctx, cfg)
	}
	return cores
}

// checkReport is what `alsbot check` prints with --json.
type checkReport struct {
	Good   bool          `json:"good"` // Good is true if no check is bad.
	Checks []app.Checked `json:"checks"`
}

// manifest returns `alsbot manifest`, which prints the settings from which a person creates the Slack app.
func (c *cli) manifest() *cobra.Command {
	return &cobra.Command{
		Use: "manifest", Short: "print the manifest of the Slack app", Args: cobra.NoArgs,
		Example: "  alsbot manifest --config /etc/alsbot/config.yaml",
		RunE: func(cmd *cobra.Command, _ []string) error {
			path := c.path
			isDefaultSystemConfig := path == systemConfig && !cmd.Flags().Changed("config")
			if _, err := os.Stat(path); errors.Is(err, os.ErrPermission) && isDefaultSystemConfig {
				show(cmd.ErrOrStderr(), "This is the manifest for the default settings, because you have no permission to read "+path+".")
				path = localConfig // This file is missing, and a missing file stands for the defaults.
			}

			manifest, err := app.Manifest(path, os.Environ())
			if err != nil {
				return err
			}

			_, err = cmd.OutOrStdout().Write(manifest)
			return err
		},
	}
}

// version returns `alsbot version`.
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
