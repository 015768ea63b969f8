package app

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/prose"
)

// This file warns of a config with which nobody can approve a repair, or nobody hears of a failure.

// people reports both.
func (c *checker) people(cfg *config.Config) {
	for _, w := range approvalWarnings(cfg) {
		c.report("warn", "approval", "%s", w)
	}

	if cfg.HasSlack() && !cfg.AnyApproval() && len(cfg.Approval.Effects) == 0 && len(cfg.Access.Approver) > 0 {
		c.report("warn", "approval", "approval.effects is empty, so every operator in Slack can patch and restore without approval. "+
			"If it is left from the time without Slack, remove it")
	}

	if names := unmonitoredSchedules(cfg); len(names) > 0 {
		fix := "Add a target to `notify` that gets the event `failed`, such as " +
			"`notify: [{name: mail, url: \"smtp://localhost:25/?from=alsbot@example.com&to=you@example.com\"}]`"
		if cfg.HasSlack() {
			fix = "Set `channel` for the cluster or the schedule"
		}
		c.report("warn", "notify", "Nobody is notified if schedule %s fails. %s", anyOf(names), fix)
	}
}

// unmonitoredSchedules names the schedules whose failures go to no channel, no notify target and no monitor.
func unmonitoredSchedules(cfg *config.Config) (names []string) {
	for _, s := range cfg.Schedules {
		in, _ := cfg.Cluster(s.Cluster)
		hasChannel := cfg.HasSlack() && (s.Channel != "" || in.Channel != "")
		if !hasChannel && !s.Daily() && s.Ping == "" && len(cfg.Notified("failed", s.Cluster)) == 0 {
			names = append(names, s.Name)
		}
	}
	return prose.Unique(names)
}

// approvalWarnings says what nobody can approve. Clusters with the same cause and the same fix share a warning.
func approvalWarnings(cfg *config.Config) (warnings []string) {
	type problem struct{ lead, why, fix string }
	var problems []problem
	clusters := map[problem][]string{}
	for _, in := range cfg.Clusters {
		why, fix := configured.Unapprovable(cfg, in)
		guarded := guardedWork(cfg.ApprovalOf(in.Name), in)
		p := problem{"Nobody can approve " + anyOf(guarded), why, fix.Text}
		if asking := askingInVain(cfg, in); len(asking) > 0 {
			p.lead = willFail(asking) + ": nobody can approve " + anyOf(append([]string{"a request of `ask`"}, guarded...))
			p.fix += " Without approvers, also remove `ask`."
		} else if why == "" || len(guarded) == 0 {
			continue
		}

		if clusters[p] == nil {
			problems = append(problems, p)
		}

		clusters[p] = append(clusters[p], "@"+in.Name)
	}

	for _, p := range problems {
		warnings = append(warnings, fmt.Sprintf("%s on %s, because %s. %s", p.lead, prose.List(clusters[p]), p.why, p.fix))
	}

	return warnings
}

// guardedWork names the work that needs approval on a cluster, and that --break-glass can't start either.
func guardedWork(rules config.Approval, in config.Cluster) (work []string) {
	examples := map[model.Effect][]string{
		model.Read: {"a read"}, model.Change: {"a backup by hand"}, model.Restart: {"a restart"}, model.Destroy: {"a restore"},
	}
	if in.IsHosts() {
		examples[model.Restart] = []string{"an undo", "a restart"}
	}

	for _, effect := range model.Effects {
		if slices.Contains(rules.Effects, string(effect)) && !slices.Contains(rules.BreakGlass, string(effect)) {
			work = append(work, examples[effect]...)
		}
	}

	return work
}

// askingInVain names the schedules with `ask` of a cluster that has no approver.
func askingInVain(cfg *config.Config, in config.Cluster) (names []string) {
	for _, s := range cfg.Schedules {
		if s.Ask > 0 && s.Cluster == in.Name && len(in.AccessOf(cfg.Access).Approver) == 0 {
			names = append(names, s.Name)
		}
	}
	return names
}

// anyOf joins words as in "a, b or c".
func anyOf(words []string) string {
	if last := len(words) - 1; last > 0 {
		return strings.Join(words[:last], ", ") + " or " + words[last]
	}
	return strings.Join(words, "")
}
