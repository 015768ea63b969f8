package jobs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/patch/roll"
	"alsbot/internal/present/audience"
	"alsbot/internal/text/prose"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/promotion"
	"alsbot/jobs/reach"
)

// scheduleProblem says why an entry of the config's schedules can't run. A cluster of a group that lacks the command is left out
// with a warning, so that a new cluster doesn't stop the backups of the others.
func scheduleProblem(cfg *config.Config, all model.Catalogue, entry config.Schedule) error {
	members := cfg.Expand(entry)
	if !members[0].IsMember() {
		return commandProblem(cfg, all, members[0])
	}

	req, err := grammar.ParseForAnyKind(entry.Command, all)
	if err != nil {
		return err
	}

	isMember := func(cluster string) bool {
		return slices.ContainsFunc(members, func(s config.Schedule) bool { return s.Cluster == cluster })
	}
	var lacking []config.Schedule

	for _, s := range members {
		c, _ := cfg.Cluster(s.Cluster)
		op, has := grammar.Meant(policy.CommandsOn(cfg, all, c.Name), req.Operation)
		if !has || planner.RequireOperation(op, c) != nil || planner.MeansRoles(cfg, op.Name, c, isMember) {
			lacking = append(lacking, s)
			continue
		}

		if op.Effect(req) == model.Destroy && !req.Dry {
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
		lacks := "command `" + req.Operation + "`"
		if model.ActionOf(req.Operation).Roles == model.RestartsRoles {
			lacks = "ALS roles"
		}
		cfg.LeaveOut(s, "which has no "+lacks+": to end this warning, name a group without it")
	}

	return nil
}

// commandProblem says why a schedule's command can't run on its cluster.
func commandProblem(cfg *config.Config, all model.Catalogue, s config.Schedule) error {
	r, err := policy.ScheduledRun(cfg, all, s)
	c, _ := cfg.Cluster(s.Cluster)
	if c.IsHosts() {
		if err := unknownHosts(r.Request, c); err != nil {
			return err
		}
	}

	rules := policy.Rules{Config: cfg, Commands: all}
	if err == nil && rules.OperationOf(r.Request).Scratch && !policy.IsScratch(cfg, s.Cluster) {
		return fmt.Errorf("%q wipes the cluster, and %s isn't a scratch cluster: set `scratch: true` for it, or remove the schedule",
			s.Command, s.Cluster)
	}
	if err != nil {
		return err
	}

	err = cmp.Or(promotion.Finder{Config: cfg}.TestedProblem(r.Request), rules.AskProblem(s, r))
	if err == nil && promotion.IsTested(r.Request) {
		warnOfHiddenTests(cfg, s, r.Request.Flag(model.FlagTestedOn))
	}
	return err
}

// warnOfHiddenTests warns if a schedule's messages name a cluster that some of their readers may not see.
func warnOfHiddenTests(cfg *config.Config, s config.Schedule, testedOn string) {
	own, _ := cfg.Cluster(s.Cluster)
	other, _ := cfg.Cluster(testedOn)
	if audience.OfChannel(cfg, own.Channel).MaySee(other.Name) || audience.OfCluster(cfg, own.Name).MaySee(other.Name) {
		return
	}

	text := fmt.Sprintf("schedule %s: the readers of @%s may not see @%s, which its --tested-on names. "+
		"Its messages show that name, but not why an update is untested: add those people to access.viewer of %[3]s",
		s.Name, own.Name, other.Name)
	if !slices.Contains(cfg.Warnings, text) {
		cfg.Warnings = append(cfg.Warnings, text)
	}
}

// unknownHosts says why the --node and --skip of a request choose no hosts of a cluster.
func unknownHosts(req model.Request, c config.Cluster) error {
	for _, flag := range []string{model.FlagNode, model.FlagSkip} {
		for word := range strings.SplitSeq(req.Flag(flag), ",") {
			if _, known := c.Host(word); !known && word != "" && !strings.HasPrefix(word, model.RolePrefix) {
				return fmt.Errorf("@%s has no host %s: write one of %s", c.Name, word, prose.List(c.HostNames()))
			}
		}
	}
	_, err := roll.Choose(req, model.Cluster{Name: c.Name, Kind: model.HostsCluster, Nodes: reach.Hosts(c)})
	return err
}
