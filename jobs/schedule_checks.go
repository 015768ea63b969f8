package jobs

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs/internal/planner"
	"alsbot/jobs/internal/policy"
)

// scheduleProblem says why an entry of the config's schedules can't run. One that names a group must be able to run on each member.
func scheduleProblem(cfg *config.Config, all als.Catalogue, entry config.Schedule) error {
	for _, s := range cfg.Expand(entry) {
		if s.IsMember() {
			if err := memberProblem(cfg, all, s); err != nil {
				return err
			}
		}
		if err := commandProblem(cfg, all, s); err != nil {
			return err
		}
	}
	return nil
}

// memberProblem says why one cluster of a group keeps the group's schedule from running.
func memberProblem(cfg *config.Config, all als.Catalogue, s config.Schedule) error {
	req, err := als.ParseForAnyKind(s.Command, all)
	if err != nil {
		return err
	}
	c, _ := cfg.Cluster(s.Cluster)
	op, has := als.Meant(policy.CommandsOn(cfg, all, c.Name), req.Operation)
	switch {
	case !has || planner.RequireOperation(op, c) != nil:
		return fmt.Errorf("@%s belongs to @%s, and has no command `%s`: name a group without it", c.Name, s.Group, req.Operation)
	case op.Effect(req) == als.Destroy && !req.Dry:
		return fmt.Errorf("%q can destroy data, so it takes no group", s.Command)
	}
	return nil
}

// commandProblem says why a schedule's command can't run on its cluster.
func commandProblem(cfg *config.Config, all als.Catalogue, s config.Schedule) error {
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
	return err == nil && r.Effect == als.Restart && !r.Request.Dry
}
