package jobs

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/config"
	"alsbot/internal/grammar"
	"alsbot/internal/kernel"
	"alsbot/jobs/internal/planner"
	"alsbot/jobs/internal/policy"
)

// scheduleProblem says why an entry of the config's schedules can't run. A cluster of a group that lacks the command is left out
// with a warning, so that a new cluster doesn't stop the backups of the others.
func scheduleProblem(cfg *config.Config, all kernel.Catalogue, entry config.Schedule) error {
	members := cfg.Expand(entry)
	if !members[0].IsMember() {
		return commandProblem(cfg, all, members[0])
	}
	req, err := grammar.ParseForAnyKind(entry.Command, all)
	if err != nil {
		return err
	}
	var lacking []config.Schedule
	for _, s := range members {
		c, _ := cfg.Cluster(s.Cluster)
		op, has := grammar.Meant(policy.CommandsOn(cfg, all, c.Name), req.Operation)
		if !has || planner.RequireOperation(op, c) != nil {
			lacking = append(lacking, s)
			continue
		}
		if op.Effect(req) == kernel.Destroy && !req.Dry {
			return fmt.Errorf("%q can destroy data, so it takes no group", s.Command)
		}
		if err := commandProblem(cfg, all, s); err != nil {
			return err
		}
	}
	if len(lacking) == len(members) {
		return fmt.Errorf("no cluster of @%s has the command `%s`: name another group", entry.Cluster, req.Operation)
	}
	for _, s := range lacking {
		cfg.LeaveOut(s, fmt.Sprintf("which has no command `%s`: to end this warning, name a group without it", req.Operation))
	}
	return nil
}

// commandProblem says why a schedule's command can't run on its cluster.
func commandProblem(cfg *config.Config, all kernel.Catalogue, s config.Schedule) error {
	r, err := policy.ScheduledRun(cfg, all, s)
	c, _ := cfg.Cluster(s.Cluster)
	if node := r.Request.Flag("node"); c.IsHosts() && node != "" && !slices.Contains(c.HostNames(), node) {
		return fmt.Errorf("@%s has no host %s: write one of %s", c.Name, node, strings.Join(c.HostNames(), ", "))
	}
	if op, _ := all.Find(r.Request.Operation); err == nil && op.Scratch && !policy.IsScratch(cfg, s.Cluster) {
		return fmt.Errorf("%q wipes the cluster, and %s isn't a scratch cluster: set `scratch: true` for it, or remove the schedule",
			s.Command, s.Cluster)
	}
	return err
}

// Restarts reports whether the runs of a schedule restart something.
func Restarts(cfg *config.Config, s config.Schedule) bool {
	all, _ := Commands(cfg) // Loading the config has reported the mistakes.
	r, err := policy.ScheduledRun(cfg, all, s)
	return err == nil && r.Effect == kernel.Restart && !r.Request.Dry
}
