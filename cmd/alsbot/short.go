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

// This file contains the short form, in which the bot's commands work without `do`. Unlike `do`, it asks before a restart or
// a replacement of data that nobody else has to approve.

// shortForm is the name of the hidden subcommand to which main passes the commands in the short form.
const shortForm = "short-form"

// everydayCommands are the commands of the bot that `alsbot --help` lists, besides `backup`.
var everydayCommands = []struct{ use, short, example string }{
	{"status", "show how the servers are", "  alsbot status\n  alsbot status --node web1"},
	{"patch", "install the security updates, or the patches of ALS",
		"  alsbot patch --dry-run\n  alsbot patch --node web1\n  alsbot os status"},
	{"restore", "get a file, a database or an ALS cluster back from a backup",
		"  alsbot restore latest --file /srv/shop/index.html\n  alsbot restore latest --of shop --beside"},
	{"backups", "list the backups", "  alsbot backups"},
	{"find", "find a file in the backups, and its older versions", "  alsbot find invoice\n  alsbot find 2026 .pdf --node web1"},
	{"logs", "show the log of a service or a role", "  alsbot logs nginx --node web1"},
	{"restart", "restart a service or a role", "  alsbot restart nginx --node web1"},
	{"undo", "show the command that takes the last update or restore back", "  alsbot undo"},
	{"mute", "silence a known problem for some time", "  alsbot mute web1 --for 14d\n  alsbot unmute web1"},
}

// shortCommands returns the subcommands that pass a command to the bot without `do`. Each of everydayCommands, such as `alsbot status`,
// gets one that the help lists. A hidden subcommand takes all other commands of the bot.
func (c *cli) shortCommands() []*cobra.Command {
	hidden := c.short(shortForm+" COMMAND", "run a command of the bot", "  alsbot status")
	hidden.Hidden = true

	commands := []*cobra.Command{hidden}
	for _, command := range everydayCommands {
		commands = append(commands, c.short(command.use, command.short, command.example))
	}
	return commands
}

// shortFlags are the flags of the short form itself.
type shortFlags struct{ yes, dryRun, wait, asJSON, verbose bool }

// short returns a subcommand that passes its words to the bot, as in `alsbot logs nginx`. Its own name is the first of those words, except
// for the hidden subcommand shortForm, which takes any command of the bot.
func (c *cli) short(use, summary, example string) *cobra.Command {
	var flags shortFlags
	cmd := &cobra.Command{Use: use, Short: summary, Example: example, DisableFlagParsing: true, ValidArgsFunction: c.completeCommand}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Name() != shortForm {
			args = append([]string{cmd.Name()}, args...)
		}
		words, err := parseOwnFlags(cmd, args)
		if err != nil {
			return cmd.FlagErrorFunc()(cmd, err)
		}
		return c.runShort(cmd, words, flags)
	}

	cmd.Flags().BoolVarP(&flags.yes, "yes", "y", false, "answer yes to the question before a restart or a replacement of data")
	cmd.Flags().BoolVar(&flags.dryRun, "dry-run", false, "only show what the command would do")
	cmd.Flags().BoolP("help", "h", false, "show this help")
	runFlags(cmd, &flags.wait, &flags.asJSON, &flags.verbose)
	return cmd
}

// withShortForm rewrites alsbot's arguments so that a command for the bot works without `do`. For example, `os status` becomes
// `short-form os status`, which a hidden subcommand takes. Other arguments stay as they are. commands returns the bot's commands for the
// value of --config. It is called only if the words fit no subcommand.
func withShortForm(root *cobra.Command, args []string, commands func(config string) model.Catalogue) []string {
	// For a completion, the shell puts cobra's hidden command first, and the word that is being typed last.
	isCompletion := len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd)
	start := 0
	if isCompletion {
		start = 1
	}

	words, configPath := withoutCommonFlags(args[start:])
	if isCompletion && len(words) < 2 {
		return args // The first word is still being typed.
	}
	if !isShortForm(root, words, func() model.Catalogue { return commands(configPath) }) {
		return args
	}
	if isCompletion && mayBecomeSubcommand(root, words) {
		return args
	}
	return slices.Insert(slices.Clone(args), start, shortForm)
}

// mayBecomeSubcommand reports whether the second of two words, which the shell is completing, may become a subcommand of the first.
// An example is `backup c`, which may become `backup cat`. A cluster or a flag can't.
func mayBecomeSubcommand(root *cobra.Command, words []string) bool {
	if len(words) != 2 || !hasSubcommands(root, words[0]) {
		return false
	}
	return !strings.HasPrefix(words[1], "@") && !strings.HasPrefix(words[1], "-")
}

// withoutCommonFlags returns the arguments that show which command is meant, and the value of --config. It drops --config anywhere, and
// --yes, -y and --dry-run before the first word.
func withoutCommonFlags(args []string) (words []string, configPath string) {
	for i := 0; i < len(args); i++ {
		value, isConfigWithValue := strings.CutPrefix(args[i], "--config=")
		isShortFormFlag := slices.Contains([]string{"--yes", "-y", "--dry-run"}, args[i])

		switch {
		case isConfigWithValue:
			configPath = value
		case args[i] == "--config" && i+1 < len(args):
			i++
			configPath = args[i]
		case isShortFormFlag && len(words) == 0:
			continue
		default:
			words = append(words, args[i])
		}
	}

	return words, configPath
}

// subcommand returns the direct subcommand of root with this name, or nil.
func subcommand(root *cobra.Command, name string) *cobra.Command {
	for _, cmd := range root.Commands() {
		if cmd.Name() == name {
			return cmd
		}
	}
	return nil
}

// hasSubcommands reports whether name is a subcommand of root that has subcommands itself.
func hasSubcommands(root *cobra.Command, name string) bool {
	cmd := subcommand(root, name)
	return cmd != nil && cmd.HasSubCommands()
}

// isShortForm reports whether the words after `alsbot` are a command for the bot, such as `os status`, and not for one of alsbot's own
// subcommands. Where both have the same name, the subcommand keeps all words that it accepts. For example, `runs` is the subcommand,
// but `runs @prod` goes to the bot.
func isShortForm(root *cobra.Command, words []string, commands func() model.Catalogue) bool {
	if len(words) == 0 || strings.HasPrefix(words[0], "-") {
		return false
	}

	name, _, isQuoted := strings.Cut(words[0], " ")
	if isQuoted { // A subcommand is never quoted together with its arguments.
		return beginsCommand(commands(), name)
	}

	sub := subcommand(root, name)
	if sub == nil {
		if beginsCommand(commands(), name) {
			return true
		}
		// A mistyped word goes to the bot, unless it resembles a subcommand.
		return len(root.SuggestionsFor(name)) == 0 && grammar.MayMean(strings.Join(words, " "), commands())
	}
	// Subcommands such as `status` parse no flags, because they only pass their words on. The hidden one needn't be inserted twice.
	if sub.DisableFlagParsing {
		return passesWordsToBot(sub) && name != shortForm
	}

	rest := words[1:]
	switch name {
	case "help":
		return asksHelpOfBot(root, rest)
	case "backup", "audit":
		return namesNoSubcommand(sub, rest)
	case "runs", "problems", "version", "output":
		return hasClusterArgument(rest)
	}
	return false
}

// passesWordsToBot reports whether a subcommand belongs to the short form. Those turn off cobra's parsing of flags. `do` and `nagios`
// never belong to it.
func passesWordsToBot(sub *cobra.Command) bool {
	return sub.DisableFlagParsing && sub.Name() != "do" && sub.Name() != "nagios"
}

// asksHelpOfBot reports whether the arguments of `alsbot help` name a command of the bot, and not one of alsbot's own subcommands.
func asksHelpOfBot(root *cobra.Command, args []string) bool {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return false
	}
	sub := subcommand(root, args[0])
	return sub == nil || passesWordsToBot(sub)
}

// namesNoSubcommand reports whether the arguments of cmd are meant for the bot, as in `alsbot backup @prod`. There must be arguments
// besides --help, and none may be one of cmd's subcommands, such as `cat`. The first must not resemble a subcommand either.
func namesNoSubcommand(cmd *cobra.Command, args []string) bool {
	var words []string
	for _, arg := range args {
		if subcommand(cmd, arg) != nil {
			return false
		}
		if !isHelpFlag(arg) {
			words = append(words, arg)
		}
	}
	return len(words) > 0 && len(cmd.SuggestionsFor(words[0])) == 0
}

// hasClusterArgument reports whether args contain a @CLUSTER. The first such word doesn't count if it is the value of a flag.
func hasClusterArgument(args []string) bool {
	for i, arg := range args {
		if strings.HasPrefix(arg, "@") {
			return i == 0 || !strings.HasPrefix(args[i-1], "--")
		}
	}
	return false
}

func isHelpFlag(word string) bool { return word == "--help" || word == "-h" }

// beginsCommand reports whether a word is the first word of one of the commands, or an alias or a synonym of a command.
func beginsCommand(commands model.Catalogue, word string) bool {
	// kato is the administration tool of ALS, and people may put its name before a command.
	if word == "kato" {
		return true
	}

	for _, op := range commands {
		isFirstWord := strings.HasPrefix(op.Name+" ", word+" ")
		isSynonym := slices.Contains(strings.Fields(op.Also), word)
		if isFirstWord || op.Alias == word || isSynonym {
			return true
		}
	}
	return false
}

// commandsOf returns the commands of the bot, with the procedures of the config at path if that can be read. If path is "", it uses
// the default config.
func commandsOf(path string) model.Catalogue {
	file := configFile{cmp.Or(path, chooseConfig(localConfig, systemConfig))}
	cfg, err := file.loadWithoutSecrets()
	if err != nil {
		return builtin.Operations
	}

	commands, _ := jobs.Commands(cfg) // A procedure with a mistake is left out.
	return slices.Concat(commands, builtin.Operations)
}

// runShort sends the bot a command that was typed without `do`, such as `alsbot logs nginx`, or shows that command's help.
// It refuses a bare `start`, `stop`, `restart` or `restore`, and says what to type instead.
func (c *cli) runShort(cmd *cobra.Command, words []string, flags shortFlags) error {
	if len(words) == 0 {
		return wrongUsage(cmd, nil)
	}
	if isAboutRoles(words) {
		return usageError{advisedError{fmt.Errorf("`%s` needs a service, a role or a cluster", words[0]),
			fmt.Sprintf("To %[1]s alsbot itself, run `systemctl %[1]s alsbot`", words[0])}}
	}

	if words[0] == "help" || slices.ContainsFunc(words, isHelpFlag) {
		var topic []string
		for _, word := range words {
			if word != "help" && !isHelpFlag(word) {
				topic = append(topic, word)
			}
		}
		return c.showHelp(cmd, topic)
	}

	client, err := c.client()
	if err != nil {
		return err
	}
	if isBareRestore(words) {
		return usageError{advisedError{errors.New("`restore` needs to know what is to come back"),
			restoreModes(client.cfg, grammar.Join(words))}}
	}

	client.verbose = flags.verbose
	return c.propose(cmd, client, expandShortForm(grammar.Join(words), client.advisor.commands(), flags.dryRun), flags)
}

// isBareRestore reports whether the words are `restore` with nothing else than a cluster.
func isBareRestore(words []string) bool {
	if words[0] != "restore" {
		return false
	}
	hasOnlyCluster := len(words) == 2 && strings.HasPrefix(words[1], "@")
	return len(words) == 1 || hasOnlyCluster
}

// restoreModes returns advice with the command for each kind of restore, as the form in Slack offers them. The kinds that replace
// nothing come first. If the typed command names a cluster, the advice is only for that cluster.
func restoreModes(cfg *config.Config, typed string) string {
	clusters, suffix := cfg.Clusters, ""
	if named, isNamed := cfg.Cluster(grammar.NamedCluster(typed)); isNamed {
		clusters, suffix = []config.Cluster{named}, " @"+named.Name
	}

	var modes []string
	add := func(purpose, command string) { modes = append(modes, purpose+", run `alsbot "+command+suffix+"`") }
	if slices.ContainsFunc(clusters, config.Cluster.IsHosts) {
		add("To find a file and its versions", "backups find NAME")
		add("For one file or folder", "restore latest --file PATH")
		add("To load a database beside the live one", "restore latest --of NAME --beside")
		add("To replace a database", "restore latest --of NAME")
	}

	isALS := func(c config.Cluster) bool { return !c.IsHosts() }
	if slices.ContainsFunc(clusters, isALS) {
		add("To replace all data of an ALS cluster", "restore latest")
	}

	add("To list the backups", "backups")
	return strings.Join(modes, ". ")
}

// isAboutRoles reports whether a command is a bare start, stop or restart. To the bot, that means all roles of an ALS cluster, but on
// the command line people probably mean alsbot's own service.
func isAboutRoles(words []string) bool {
	return len(words) == 1 && slices.Contains([]string{"start", "stop", "restart"}, words[0])
}

// expandShortForm turns a command that was typed without `do` into the text for the bot. A bare `patch` becomes `patch install`, which
// plain hosts take for `os patch`. With isDry, `plan` is put in front, so that the bot only shows what it would do.
func expandShortForm(text string, commands model.Catalogue, isDry bool) string {
	if isBarePatch(strings.Fields(text), commands) {
		text = strings.Replace(text, "patch", "patch install", 1)
	}
	if isDry && !strings.HasPrefix(text, "plan ") {
		return "plan " + text
	}
	return text
}

// isBarePatch reports whether the words begin with `patch`, but name no command that begins with it, such as `patch status`.
// A mistyped second word counts as naming the command.
func isBarePatch(words []string, commands model.Catalogue) bool {
	if len(words) == 0 || words[0] != "patch" {
		return false
	}

	for _, op := range slices.Concat(commands, builtin.Operations) {
		name := strings.Fields(op.Name)
		if name[0] != "patch" {
			continue
		}
		if len(name) == 1 { // A command is itself called `patch`.
			return false
		}
		if len(words) > 1 && len(prose.Nearest(words[1], name[1:2])) > 0 {
			return false
		}
	}
	return true
}

// showHelp explains the command of the bot that the words name. The bot needn't be running.
func (c *cli) showHelp(cmd *cobra.Command, words []string) error {
	commands := c.commandsForHelp(words)

	const isDry = false
	topic := expandShortForm(grammar.Join(words), commands, isDry)
	if req, err := grammar.Parse(topic+" --help", commands); err == nil && len(req.Args) > 0 {
		topic = strings.Join(req.Args, " ") // The parser found the command's name among the words.
	}

	text, err := grammar.Help(commands, topic)
	if err != nil {
		// The topic may be a built-in command that commands lacks.
		text, _ = grammar.Help(builtin.Operations, topic)
		if text == "" {
			return usageError{err}
		}
	}

	out := cmd.OutOrStdout()
	showRaw(out, c.advisor().withExample(out, text)+"\nFlags of the command line:\n"+cmd.LocalFlags().FlagUsages())
	return nil
}

// commandsForHelp returns the bot's commands for a help text. They differ between plain hosts and ALS, so it takes the kind of the cluster
// that the words name. If they name none, it prefers plain hosts, unless the config has no such hosts.
func (c *cli) commandsForHelp(words []string) model.Catalogue {
	cfg, err := c.loadWithoutSecrets()
	if err != nil {
		return builtin.Operations.For(model.HostsCluster)
	}

	commands, _ := jobs.Commands(cfg) // A procedure with a mistake is left out.
	isForHosts := cfg.HasHosts()
	if named, isNamed := cfg.Cluster(grammar.NamedCluster(grammar.Join(words))); isNamed {
		isForHosts = named.IsHosts()
	}
	if isForHosts {
		return commands.For(model.HostsCluster)
	}
	return commands
}
