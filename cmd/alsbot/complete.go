package main

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/text/prose"
	"alsbot/jobs"
	"alsbot/jobs/builtin"
	"alsbot/jobs/reply"
)

// completeWait is how long a person who pressed Tab waits for the bot.
const completeWait = 2 * time.Second

// completer answers a shell's Tab with what the config and the running bot know.
type completer struct{ configFile }

// suggestFunc returns the known values of a kind, as suggestions for completion.
type suggestFunc func(model.ValueKind, model.Named) []grammar.Suggestion

// vocabulary returns what shell completion offers: all commands, and a function that suggests names, such as those of a cluster's hosts.
// cluster may be "" if there is only one. The names come from the running bot, and no cluster is contacted. A completion can't show
// errors, so without a bot the names come from the config, and without a config there are none.
func (c *completer) vocabulary(ctx context.Context, cluster string) (model.Catalogue, suggestFunc) {
	cfg, err := c.loadWithoutSecrets()
	if err != nil {
		return builtin.Operations, func(model.ValueKind, model.Named) []grammar.Suggestion { return nil }
	}

	commands, _ := jobs.Commands(cfg) // A procedure with a mistake is left out.
	if cl, ok := cfg.Cluster(cluster); ok && cl.IsHosts() {
		commands = commands.For(model.HostsCluster)
	} else if ok {
		commands = commands.For(model.ALSCluster)
	}

	names := knownNames(ctx, cfg, cluster)
	return commands, func(kind model.ValueKind, named model.Named) (suggestions []grammar.Suggestion) {
		// NamesCluster stands for a cluster or a group of clusters. namesOneCluster allows no group.
		if named == model.NamesCluster || named == namesOneCluster {
			for _, cl := range cfg.Clusters {
				suggestions = append(suggestions, grammar.Suggestion{Text: cl.Name, Help: "cluster"})
			}
		}
		if named == model.NamesCluster {
			suggestions = append(suggestions, groupSuggestions(cfg)...)
		}

		for _, choice := range names.Choices(kind, named) {
			// A label may begin with its value, which the shell shows anyway.
			help := strings.TrimLeft(strings.TrimPrefix(choice.Label, choice.Value), ",: ")
			suggestions = append(suggestions, grammar.Suggestion{Text: choice.Value, Help: help})
		}
		return suggestions
	}
}

// knownNames asks the running bot for the names that shell completion offers for a cluster, such as its hosts and schedules.
// Without an answer, it returns the names in the config.
func knownNames(ctx context.Context, cfg *config.Config, cluster string) reply.Names {
	ctx, cancel := context.WithTimeout(ctx, completeWait)
	defer cancel()

	var names reply.Names
	path := "/known?" + url.Values{"cluster": {cluster}}.Encode()
	if err := newBotClient(cfg.Admin.Socket).decode(ctx, http.MethodGet, path, nil, &names); err != nil {
		return namesInConfig(cfg, cluster)
	}

	if names.Nodes == nil { // The bot hasn't asked the cluster for its nodes yet.
		names.Nodes = namesInConfig(cfg, cluster).Nodes
	}
	return names
}

// namesInConfig returns the schedules and nodes that the config names. If cluster isn't "", it returns only that cluster's nodes.
func namesInConfig(cfg *config.Config, cluster string) reply.Names {
	names := reply.Names{Named: map[model.Named][]reply.Choice{}}
	for _, s := range cfg.SchedulesAsWritten() {
		names.Named[model.NamesSchedule] = append(names.Named[model.NamesSchedule], reply.Choice{Value: s.Name, Label: s.Command})
	}

	for _, cl := range cfg.Clusters {
		if cluster != "" && cl.Name != cluster {
			continue
		}
		for _, h := range cl.Hosts {
			names.AddHost(h.Name, h.Roles)
		}
		for ip := range cl.Addresses {
			names.Nodes = append(names.Nodes, reply.Choice{Value: ip, Label: "node of " + cl.Name})
		}
	}

	return names
}

// completeCommand completes the next word of a command for the bot, after `alsbot do` or in the short form without `do`.
// last is the word being typed.
func (c *completer) completeCommand(cmd *cobra.Command, args []string, last string) ([]string, cobra.ShellCompDirective) {
	typed, err := parseOwnFlags(cmd, args)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	// shellPrefix is the beginning of the word that the shell keeps, so the completions must not repeat it.
	// Bash takes @ for the end of a word, and other shells don't.
	shellPrefix := ""
	if n := len(typed) - 1; n >= 0 && typed[n] == "@" {
		typed = typed[:n]
		last = "@" + last
		shellPrefix = "@"
	}

	if flag, _, ok := strings.Cut(last, "="); ok && strings.HasPrefix(flag, "--") {
		shellPrefix = flag + "=" // The shells put the flag back in front of the completion.
	}

	cluster := ""
	for _, word := range typed {
		if name, ok := strings.CutPrefix(word, "@"); ok {
			cluster = name
		}
	}

	commands, suggest := c.vocabulary(cmd.Context(), cluster)
	suggestions := grammar.CompleteWord(typed, last, commands, suggest)

	// In the short form, `patch` may also stand for `patch install`.
	startsWithPatch := len(typed) > 0 && typed[0] == "patch"
	if cmd.Name() == shortForm && startsWithPatch {
		const isDry = false
		typed = strings.Fields(expandShortForm(strings.Join(typed, " "), commands, isDry))
		suggestions = append(suggestions, grammar.CompleteWord(typed, last, commands, suggest)...)
	}

	var out []string
	for _, s := range suggestions {
		out = append(out, cobra.CompletionWithDesc(strings.TrimPrefix(s.Text, shellPrefix), s.Help))
	}

	return prose.Unique(out), cobra.ShellCompDirectiveNoFileComp
}

// completeNames returns a function that completes the only argument of a command with the names of one kind, such as clusters or the
// IDs of runs. It puts prefix, such as "@", before each name.
func (c *completer) completeNames(named model.Named, prefix string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, last string) (out []string, _ cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}

		_, suggest := c.vocabulary(cmd.Context(), "")
		for _, s := range suggest(model.KindName, named) {
			if strings.HasPrefix(prefix+s.Text, last) {
				out = append(out, cobra.CompletionWithDesc(prefix+s.Text, s.Help))
			}
		}
		return out, cobra.ShellCompDirectiveNoFileComp
	}
}

// clusterFlag adds --cluster to a command that takes a cluster or a group.
func (c *completer) clusterFlag(cmd *cobra.Command, cluster *string, usage string) {
	c.completedClusterFlag(cmd, cluster, usage, model.NamesCluster)
}

// oneClusterFlag adds --cluster to a command that takes no group.
func (c *completer) oneClusterFlag(cmd *cobra.Command, cluster *string, usage string) {
	c.completedClusterFlag(cmd, cluster, usage, namesOneCluster)
}

// completedClusterFlag adds --cluster to a command. offered says which names the shell offers for its value.
func (c *completer) completedClusterFlag(cmd *cobra.Command, cluster *string, usage string, offered model.Named) {
	cmd.Flags().StringVar(cluster, "cluster", "", usage)

	// Registering fails only for an unknown flag.
	complete := c.completeNames(offered, "")
	_ = cmd.RegisterFlagCompletionFunc("cluster", func(cmd *cobra.Command, _ []string, last string) ([]string, cobra.ShellCompDirective) {
		return complete(cmd, nil, last)
	})
}

// completeVerb completes the first word after `alsbot` with the bot's commands, which work there without `do`. It leaves out alsbot's own
// subcommands, which cobra adds itself.
func (c *completer) completeVerb(cmd *cobra.Command, args []string, last string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	commands, suggest := c.vocabulary(cmd.Context(), "")
	var out []string
	for _, s := range grammar.CompleteWord(nil, last, commands, suggest) {
		if subcommand(cmd, s.Text) == nil {
			out = append(out, cobra.CompletionWithDesc(s.Text, s.Help))
		}
	}

	return out, cobra.ShellCompDirectiveNoFileComp
}
