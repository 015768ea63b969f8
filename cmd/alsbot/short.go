package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/text/prose"
	"alsbot/jobs"
	"alsbot/jobs/builtin"
)

// This file has the short form, in which the bot's commands work without `do`. Unlike `do`, it asks before a restart or a replacement
// of data that nobody else has to approve.

// shortForm is the hidden subcommand to which main hands those commands.
const shortForm = "short-form"

// everyDay has the commands of the bot that `alsbot --help` lists, besides `backup`.
var everyDay = []struct{ use, short, example string }{
	{"status", "show how the servers are", "  alsbot status\n  alsbot status --node web1"},
	{"patch", "install the security updates, or the patches of ALS", "  alsbot patch --dry-run\n  alsbot patch --node web1\n  alsbot os status"},
	{"restore", "get a file, a database or an ALS cluster back from a backup",
		"  alsbot restore latest --file /srv/shop/index.html\n  alsbot restore latest --of shop --beside"},
	{"backups", "list the backups", "  alsbot backups"},
	{"logs", "show the log of a service or a role", "  alsbot logs nginx --node web1"},
	{"restart", "restart a service or a role", "  alsbot restart nginx --node web1"},
}

// shortCommands returns the hidden subcommand, and one for each of everyDay.
func (c *cli) shortCommands() []*cobra.Command {
	all := []*cobra.Command{c.short(shortForm+" COMMAND", "run a command of the bot", "  alsbot status")}
	all[0].Hidden = true
	for _, one := range everyDay {
		all = append(all, c.short(one.use, one.short, one.example))
	}
	return all
}

// shortFlags are the flags of the short form itself.
type shortFlags struct{ yes, dryRun, wait, asJSON, verbose bool }

func (c *cli) short(use, summary, example string) *cobra.Command {
	var f shortFlags
	cmd := &cobra.Command{Use: use, Short: summary, Example: example, DisableFlagParsing: true, ValidArgsFunction: c.completeCommand}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Name() != shortForm {
			args = append([]string{cmd.Name()}, args...)
		}
		words, err := parseOwnFlags(cmd, args)
		if err != nil {
			return cmd.FlagErrorFunc()(cmd, err)
		}
		return c.runShort(cmd, words, f)
	}

	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, "answer yes to the question before a restart or a replacement of data")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "only show what the command would do")
	cmd.Flags().BoolP("help", "h", false, "show this help")
	runFlags(cmd, &f.wait, &f.asJSON, &f.verbose)
	return cmd
}

// withShortForm returns the arguments of alsbot, with the hidden subcommand before a command of the bot. commands is called only if the
// words are none of a subcommand.
func withShortForm(root *cobra.Command, args []string, commands func(config string) model.Catalogue) []string {
	at := 0
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		at = 1
	}

	words, config := withoutCommonFlags(args[at:])
	if at == 1 && len(words) < 2 || !isShortForm(root, words, func() model.Catalogue { return commands(config) }) {
		return args
	}
	if at == 1 && isFamily(root, words[0]) && len(words) == 2 && !strings.HasPrefix(words[1], "@") && !strings.HasPrefix(words[1], "-") {
		return args // The word that is being completed may become a subcommand.
	}
	return slices.Insert(slices.Clone(args), at, shortForm)
}

// withoutCommonFlags returns the words that tell which command is meant, and the value of --config.
func withoutCommonFlags(args []string) (words []string, config string) {
	for i := 0; i < len(args); i++ {
		switch value, isConfig := strings.CutPrefix(args[i], "--config="); {
		case isConfig:
			config = value
		case args[i] == "--config" && i+1 < len(args):
			i++
			config = args[i]
		case len(words) == 0 && slices.Contains([]string{"--yes", "-y", "--dry-run"}, args[i]):
		default:
			words = append(words, args[i])
		}
	}

	return words, config
}

func subcommand(root *cobra.Command, name string) *cobra.Command {
	if i := slices.IndexFunc(root.Commands(), func(cmd *cobra.Command) bool { return cmd.Name() == name }); i >= 0 {
		return root.Commands()[i]
	}
	return nil
}

func isFamily(root *cobra.Command, name string) bool {
	cmd := subcommand(root, name)
	return cmd != nil && cmd.HasSubCommands()
}

// isShortForm reports whether some words are a command for the bot. A subcommand keeps all words that it accepts.
func isShortForm(root *cobra.Command, words []string, commands func() model.Catalogue) bool {
	if len(words) == 0 || strings.HasPrefix(words[0], "-") {
		return false
	}

	name, _, _ := strings.Cut(words[0], " ")
	rest := words[1:]
	switch own := subcommand(root, name); {
	case name != words[0]: // A subcommand is never quoted together with its arguments.
		return begins(commands(), name)
	case own == nil:
		return begins(commands(), name) || len(root.SuggestionsFor(name)) == 0 && grammar.MayMean(strings.Join(words, " "), commands())
	case own.DisableFlagParsing:
		return name != "do" && name != shortForm && name != "nagios"
	case name == "help":
		return len(rest) > 0 && !strings.HasPrefix(rest[0], "-") && (subcommand(root, rest[0]) == nil || subcommand(root, rest[0]).DisableFlagParsing &&
			rest[0] != "do" && rest[0] != "nagios")
	case name == "backup" || name == "audit":
		others := slices.DeleteFunc(slices.Clone(rest), func(word string) bool { return word == "--help" || word == "-h" })
		return len(others) > 0 && !slices.ContainsFunc(others, func(word string) bool { return subcommand(own, word) != nil }) &&
			len(own.SuggestionsFor(others[0])) == 0
	case name == "runs" || name == "problems" || name == "version" || name == "output":
		isCluster := func(word string) bool { return strings.HasPrefix(word, "@") }
		i := slices.IndexFunc(rest, isCluster)
		return i == 0 || i > 0 && !strings.HasPrefix(rest[i-1], "--")
	}

	return false
}

// begins reports whether a word is the first of a command, or another word for one.
func begins(commands model.Catalogue, word string) bool {
	return word == "kato" || slices.ContainsFunc(commands, func(op model.Operation) bool {
		return strings.HasPrefix(op.Name+" ", word+" ") || op.Alias == word || slices.Contains(strings.Fields(op.Also), word)
	})
}

// commandsOf returns the commands of the bot, with the procedures of a config if that can be read.
func commandsOf(path string) model.Catalogue {
	file := configFile{cmp.Or(path, chooseConfig(localConfig, systemConfig))}
	cfg, err := file.loadWithoutSecrets()
	if err != nil {
		return builtin.Operations
	}
	own, _ := jobs.Commands(cfg) // A procedure with a mistake is left out.
	return slices.Concat(own, builtin.Operations)
}

// runShort gives the bot a command in the short form.
func (c *cli) runShort(cmd *cobra.Command, words []string, f shortFlags) error {
	if len(words) == 0 {
		return wrongUsage(cmd, nil)
	}
	if isAboutRoles(words) {
		return usageError{advised{fmt.Errorf("`%s` needs a service, a role or a cluster", words[0]),
			fmt.Sprintf("To %[1]s alsbot itself, run `systemctl %[1]s alsbot`", words[0])}}
	}

	asksHelp := func(word string) bool { return word == "--help" || word == "-h" }
	if words[0] == "help" || slices.ContainsFunc(words, asksHelp) {
		return c.showHelp(cmd, slices.DeleteFunc(slices.Clone(words), func(word string) bool { return asksHelp(word) || word == "help" }))
	}

	l, err := c.local()
	if err != nil {
		return err
	}
	if words[0] == "restore" && (len(words) == 1 || len(words) == 2 && strings.HasPrefix(words[1], "@")) {
		return usageError{advised{errors.New("`restore` needs to know what is to come back"), restoreModes(l.cfg, grammar.Join(words))}}
	}

	l.verbose = f.verbose
	return c.propose(cmd, l, inFull(grammar.Join(words), l.advisor.commands(), f.dryRun), f)
}

// restoreModes is what the form of Slack asks first. The ways that replace nothing come first.
func restoreModes(cfg *config.Config, typed string) string {
	clusters, where := cfg.Clusters, ""
	if named, isNamed := cfg.Cluster(grammar.NamedCluster(typed)); isNamed {
		clusters, where = []config.Cluster{named}, " @"+named.Name
	}

	var ways []string
	add := func(purpose, command string) { ways = append(ways, purpose+", run `alsbot "+command+where+"`") }
	if slices.ContainsFunc(clusters, config.Cluster.IsHosts) {
		add("For one file or folder", "restore latest --file PATH")
		add("To load a database beside the live one", "restore latest --of NAME --beside")
		add("To replace a database", "restore latest --of NAME")
	}

	if slices.ContainsFunc(clusters, func(c config.Cluster) bool { return !c.IsHosts() }) {
		add("To replace all data of an ALS cluster", "restore latest")
	}

	add("To list the backups", "backups")
	return strings.Join(ways, ". ")
}

// isAboutRoles reports whether a command means all roles of an ALS cluster, although people type it for alsbot's own service.
func isAboutRoles(words []string) bool {
	return len(words) == 1 && slices.Contains([]string{"start", "stop", "restart"}, words[0])
}

// inFull returns a command as the bot reads it. `patch` is `patch install`, which plain hosts take for `os patch`.
func inFull(text string, commands model.Catalogue, isDry bool) string {
	words := strings.Fields(text)
	isLonger := func(op model.Operation) bool {
		name := strings.Fields(op.Name)
		return name[0] == "patch" && (len(name) == 1 || len(words) > 1 && len(prose.Nearest(words[1], name[1:2])) > 0)
	}

	if len(words) > 0 && words[0] == "patch" && !slices.ContainsFunc(slices.Concat(commands, builtin.Operations), isLonger) {
		text = strings.Replace(text, "patch", "patch install", 1)
	}
	if isDry && !strings.HasPrefix(text, "plan ") {
		return "plan " + text
	}
	return text
}

// showHelp explains a command of the bot, which needn't be running. Without a config, it explains the command for plain hosts.
func (c *cli) showHelp(cmd *cobra.Command, words []string) error {
	commands := builtin.Operations.For(model.HostsCluster)
	if cfg, err := c.loadWithoutSecrets(); err == nil {
		commands, _ = jobs.Commands(cfg) // A procedure with a mistake is left out.
		named, isNamed := cfg.Cluster(grammar.NamedCluster(grammar.Join(words)))
		if isNamed && named.IsHosts() || !isNamed && cfg.HasHosts() {
			commands = commands.For(model.HostsCluster)
		}
	}

	topic := inFull(grammar.Join(words), commands, false)
	if req, err := grammar.Parse(topic+" --help", commands); err == nil && len(req.Args) > 0 {
		topic = strings.Join(req.Args, " ")
	}

	text, err := grammar.Help(commands, topic)
	if err != nil {
		if text, _ = grammar.Help(builtin.Operations, topic); text == "" {
			return usageError{err}
		}
	}

	out := cmd.OutOrStdout()
	showRaw(out, c.advisor().withExample(out, text)+"\nFlags of the command line:\n"+cmd.LocalFlags().FlagUsages())
	return nil
}
