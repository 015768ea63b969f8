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

// This file warns about a config with which nobody can approve a repair, or nobody is notified of a failure.

// checkApproversAndAlerts warns about work that nobody can approve or that needs no approval, and about failures that nobody would see.
func (c *checker) checkApproversAndAlerts(cfg *config.Config) {
	for _, w := range approvalWarnings(cfg) {
		c.report("warn", "approval", "%s", w)
	}

	approvalIsOff := !cfg.AnyApproval() && len(cfg.Approval.Effects) == 0
	hasSlackApprovers := cfg.HasSlack() && len(cfg.Access.Approver) > 0
	if approvalIsOff && hasSlackApprovers {
		c.report("warn", "approval", "approval.effects is empty, so every operator in Slack can patch and restore without approval. "+
			"If it is left from the time without Slack, remove it")
	}

	if names := unmonitoredSchedules(cfg); len(names) > 0 {
		fix := "Add a target to `notify` that gets the event `failed`, such as " +
			"`notify: [{name: mail, url: \"smtp://localhost:25/?from=alsbot@example.com&to=you@example.com\"}]`"
		if cfg.HasSlack() {
			fix = "Set `channel` for the cluster or the schedule"
		}
		c.report("warn", "notify", "Nobody is notified if schedule %s fails. %s", joinWithOr(names), fix)
	}
}

// unmonitoredSchedules returns the names of the schedules whose failures reach no channel, daily report, monitor or notify target.
func unmonitoredSchedules(cfg *config.Config) (names []string) {
	for _, s := range cfg.Schedules {
		cl, _ := cfg.Cluster(s.Cluster)
		// A daily report needs no further notice, and Ping is the URL of an outside monitor.
		hasChannel := cfg.HasSlack() && (s.Channel != "" || cl.Channel != "")
		hasNotifyTarget := len(cfg.Notified("failed", s.Cluster)) > 0
		isMonitored := hasChannel || s.Daily() || s.Ping != "" || hasNotifyTarget
		if !isMonitored {
			names = append(names, s.Name)
		}
	}
	return prose.Unique(names)
}

// approvalWarnings returns warnings about the work, such as a restart, that needs approval although nobody can give it. That includes
// the schedules with `ask`, which request approval before each run. Clusters with the same cause and the same fix share a warning.
func approvalWarnings(cfg *config.Config) (warnings []string) {
	type approvalProblem struct{ lead, why, fix string }
	var problems []approvalProblem
	clusters := map[approvalProblem][]string{}
	for _, cl := range cfg.Clusters {
		// why is "" unless it is certain that nobody can approve requests on this cluster.
		why, fix := configured.Unapprovable(cfg, cl)
		guarded := guardedWork(cfg.ApprovalOf(cl.Name), cl)
		asking := askingWithoutApprover(cfg, cl)
		hasUnapprovableWork := why != "" && len(guarded) > 0
		if !hasUnapprovableWork && len(asking) == 0 {
			continue
		}

		p := approvalProblem{lead: "Nobody can approve " + joinWithOr(guarded), why: why, fix: fix.Text}
		if len(asking) > 0 {
			work := append([]string{"a request of `ask`"}, guarded...)
			p.lead = willFail(asking) + ": nobody can approve " + joinWithOr(work)
			p.fix += " Without approvers, also remove `ask`."
		}

		if clusters[p] == nil {
			problems = append(problems, p)
		}
		clusters[p] = append(clusters[p], "@"+cl.Name)
	}

	for _, p := range problems {
		warnings = append(warnings, fmt.Sprintf("%s on %s, because %s. %s", p.lead, prose.List(clusters[p]), p.why, p.fix))
	}

	return warnings
}

// guardedWork returns examples, such as "a restart", of the work that needs approval on a cluster. It leaves out the work that people
// may start without approval in an emergency, with --break-glass.
func guardedWork(rules config.Approval, cl config.Cluster) (work []string) {
	examples := map[model.Effect][]string{
		model.Read: {"a read"}, model.Change: {"a backup by hand"}, model.Restart: {"a restart"}, model.Destroy: {"a restore"},
	}
	if cl.IsHosts() {
		examples[model.Restart] = []string{"an undo", "a restart"}
	}

	for _, effect := range model.Effects {
		needsApproval := slices.Contains(rules.Effects, string(effect))
		allowsBreakGlass := slices.Contains(rules.BreakGlass, string(effect))
		if needsApproval && !allowsBreakGlass {
			work = append(work, examples[effect]...)
		}
	}

	return work
}

// askingWithoutApprover returns the names of a cluster's schedules that use `ask` to request approval before each run. It returns nil
// if the cluster has an approver.
func askingWithoutApprover(cfg *config.Config, cl config.Cluster) (names []string) {
	if len(cl.AccessOf(cfg.Access).Approver) > 0 {
		return nil
	}

	for _, s := range cfg.Schedules {
		if s.Ask > 0 && s.Cluster == cl.Name {
			names = append(names, s.Name)
		}
	}
	return names
}

// joinWithOr joins words as in "a, b or c".
func joinWithOr(words []string) string {
	if last := len(words) - 1; last > 0 {
		return strings.Join(words[:last], ", ") + " or " + words[last]
	}
	return strings.Join(words, "")
}
