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

// names returns the known values of a kind, as suggestions for completion.
type names func(model.ValueKind, model.Named) []grammar.Suggestion

// vocabulary returns all commands, and the names that the running bot's store has for a
// cluster, "" for the only one. No cluster is asked. Without a bot the names are
// those in the config, and without a config there are none: a completion has no
// place for errors.
func (c *completer) vocabulary(ctx context.Context, cluster string) (model.Catalogue, names) {
	cfg, err := c.loadBare()
	if err != nil {
		return builtin.Operations, func(model.ValueKind, model.Named) []grammar.Suggestion { return nil }
	}

	commands, _ := jobs.Commands(cfg) // A procedure with a mistake is left out.
	if cl, ok := cfg.Cluster(cluster); ok && cl.IsHosts() {
		commands = commands.For(model.HostsCluster)
	} else if ok {
		commands = commands.For(model.ALSCluster)
	}

	ctx, cancel := context.WithTimeout(ctx, completeWait)
	defer cancel()

	var k reply.Names
	if err := newLocal(cfg.Admin.Socket).decode(ctx, http.MethodGet, "/known?"+url.Values{"cluster": {cluster}}.Encode(), nil, &k); err != nil {
		k = configured(cfg, cluster)
	}
	if k.Nodes == nil { // The bot hasn't surveyed the cluster yet.
		k.Nodes = configured(cfg, cluster).Nodes
	}

	return commands, func(kind model.ValueKind, named model.Named) (out []grammar.Suggestion) {
		if named == model.NamesCluster || named == namesOneCluster {
			for _, cl := range cfg.Clusters {
				out = append(out, grammar.Suggestion{Text: cl.Name, Help: "cluster"})
			}
		}

		if named == model.NamesCluster {
			out = append(out, groupSuggestions(cfg)...)
		}

		for _, choice := range k.Choices(kind, named) {
			out = append(out, grammar.Suggestion{Text: choice.Value, Help: strings.TrimLeft(strings.TrimPrefix(choice.Label, choice.Value), ",: ")})
		}

		return out
	}
}

// configured returns the schedules and nodes that the config names. If cluster isn't "", it returns only that cluster's nodes.
func configured(cfg *config.Config, cluster string) reply.Names {
	k := reply.Names{Named: map[model.Named][]reply.Choice{}}
	for _, s := range cfg.SchedulesAsWritten() {
		k.Named[model.NamesSchedule] = append(k.Named[model.NamesSchedule], reply.Choice{Value: s.Name, Label: s.Command})
	}

	for _, cl := range cfg.Clusters {
		if cluster != "" && cl.Name != cluster {
			continue
		}
		for _, h := range cl.Hosts {
			k.AddHost(h.Name, h.Roles)
		}
		for ip := range cl.Addresses {
			k.Nodes = append(k.Nodes, reply.Choice{Value: ip, Label: "node of " + cl.Name})
		}
	}

	return k
}

// completeCommand completes the next word of a command for do, or for the short form.
func (c *completer) completeCommand(cmd *cobra.Command, args []string, last string) ([]string, cobra.ShellCompDirective) {
	typed, err := ownFlags(cmd, args)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	// Bash takes @ for the end of a word, and other shells don't.
	before := ""
	if n := len(typed) - 1; n >= 0 && typed[n] == "@" {
		typed = typed[:n]
		last = "@" + last
		before = "@"
	}

	if flag, _, ok := strings.Cut(last, "="); ok && strings.HasPrefix(flag, "--") {
		before = flag + "=" // The shells put the flag back in front of the completion.
	}

	cluster := ""
	for _, word := range typed {
		if name, ok := strings.CutPrefix(word, "@"); ok {
			cluster = name
		}
	}

	commands, there := c.vocabulary(cmd.Context(), cluster)
	suggestions := grammar.CompleteWord(typed, last, commands, there)
	if cmd.Name() == shortForm && len(typed) > 0 && typed[0] == "patch" {
		typed = strings.Fields(inFull(strings.Join(typed, " "), commands, false))
		suggestions = append(suggestions, grammar.CompleteWord(typed, last, commands, there)...)
	}

	var out []string
	for _, s := range suggestions {
		out = append(out, cobra.CompletionWithDesc(strings.TrimPrefix(s.Text, before), s.Help))
	}

	return prose.Unique(out), cobra.ShellCompDirectiveNoFileComp
}

// completeNames completes the one argument of a command with names; before stands
// in front of each.
func (c *completer) completeNames(named model.Named, before string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, last string) (out []string, _ cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		_, there := c.vocabulary(cmd.Context(), "")
		for _, s := range there(model.KindName, named) {
			if strings.HasPrefix(before+s.Text, last) {
				out = append(out, cobra.CompletionWithDesc(before+s.Text, s.Help))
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

func (c *completer) completedClusterFlag(cmd *cobra.Command, cluster *string, usage string, offered model.Named) {
	cmd.Flags().StringVar(cluster, "cluster", "", usage)
	complete := c.completeNames(offered, "")
	_ = cmd.RegisterFlagCompletionFunc("cluster", func(cmd *cobra.Command, _ []string, last string) ([]string, cobra.ShellCompDirective) {
		return complete(cmd, nil, last)
	}) // Registering fails only for an unknown flag.
}

// completeVerb completes the first word of the short form. cobra adds the subcommands.
func (c *completer) completeVerb(cmd *cobra.Command, args []string, last string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	commands, there := c.vocabulary(cmd.Context(), "")
	var out []string
	for _, s := range grammar.CompleteWord(nil, last, commands, there) {
		if subcommand(cmd, s.Text) == nil {
			out = append(out, cobra.CompletionWithDesc(s.Text, s.Help))
		}
	}

	return out, cobra.ShellCompDirectiveNoFileComp
}
