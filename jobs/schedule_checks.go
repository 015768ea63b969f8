package jobs

import (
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
// with a warning in cfg, so that a new cluster doesn't stop the backups of the others.
func scheduleProblem(cfg *config.Config, commands model.Catalogue, entry config.Schedule) error {
	// A schedule on a group becomes one schedule, a member, for each cluster.
	members := cfg.Expand(entry)
	// The entry isn't split by cluster.
	if !members[0].IsMember() {
		return commandProblem(cfg, commands, members[0])
	}

	req, err := grammar.ParseForAnyKind(entry.Command, commands)
	if err != nil {
		return err
	}

	isMember := func(cluster string) bool {
		return slices.ContainsFunc(members, func(member config.Schedule) bool { return member.Cluster == cluster })
	}

	var lacking []config.Schedule
	for _, member := range members {
		cluster, _ := cfg.Cluster(member.Cluster)
		op, isKnown := grammar.Meant(policy.CommandsOn(cfg, commands, cluster.Name), req.Operation)
		hasCommand := isKnown && planner.RequireOperation(op, cluster) == nil
		// In a group with an ALS cluster, `restart` means the roles of ALS, so plain hosts lack that command.
		if !hasCommand || planner.MeansRoles(cfg, op.Name, cluster, isMember) {
			lacking = append(lacking, member)
			continue
		}

		if op.Effect(req) == model.Destroy && !req.Dry {
			return fmt.Errorf("%q can destroy data, so it takes no group", member.Command)
		}
		if err := commandProblem(cfg, commands, member); err != nil {
			return err
		}
	}

	if len(lacking) == len(members) {
		return fmt.Errorf("no cluster of @%s has the command `%s`: name another group", entry.Cluster, req.Operation)
	}

	missing := "command `" + req.Operation + "`"
	if model.ActionOf(req.Operation).Roles == model.RestartsRoles {
		missing = "ALS roles"
	}
	for _, member := range lacking {
		cfg.LeaveOut(member, "which has no "+missing+": to end this warning, name a group without it")
	}

	return nil
}

// commandProblem says why a schedule's command can't run on its cluster. For a valid command, it may add a warning to cfg.
func commandProblem(cfg *config.Config, commands model.Catalogue, sched config.Schedule) error {
	r, err := policy.ScheduledRun(cfg, commands, sched)
	if err != nil {
		return err
	}

	if cluster, _ := cfg.Cluster(sched.Cluster); cluster.IsHosts() {
		if err := unknownHosts(r.Request, cluster); err != nil {
			return err
		}
	}

	rules := policy.Rules{Config: cfg, Commands: commands}
	if rules.OperationOf(r.Request).Scratch && !policy.IsScratch(cfg, sched.Cluster) {
		return fmt.Errorf("%q wipes the cluster, and %s isn't a scratch cluster: set `scratch: true` for it, or remove the schedule",
			sched.Command, sched.Cluster)
	}
	if err := (promotion.Finder{Config: cfg}).TestedProblem(r.Request); err != nil {
		return err
	}
	if err := rules.AskProblem(sched, r); err != nil {
		return err
	}

	if promotion.IsTested(r.Request) {
		warnOfHiddenTests(cfg, sched, r.Request.Flag(model.FlagTestedOn))
	}
	return nil
}

// warnOfHiddenTests checks a schedule with --tested-on, which installs only the updates that already run on the cluster testedOn.
// It adds a warning to cfg if some readers of the schedule's messages may not see that cluster.
func warnOfHiddenTests(cfg *config.Config, sched config.Schedule, testedOn string) {
	scheduled, _ := cfg.Cluster(sched.Cluster)
	testCluster, _ := cfg.Cluster(testedOn)
	isVisibleInChannel := audience.OfChannel(cfg, scheduled.Channel).MaySee(testCluster.Name)
	if isVisibleInChannel || audience.OfCluster(cfg, scheduled.Name).MaySee(testCluster.Name) {
		return
	}

	text := fmt.Sprintf("schedule %s: the readers of @%s may not see @%s, which its --tested-on names. "+
		"Its messages show that name, but not why an update is untested: add those people to access.viewer of %[3]s",
		sched.Name, scheduled.Name, testCluster.Name)
	if !slices.Contains(cfg.Warnings, text) {
		cfg.Warnings = append(cfg.Warnings, text)
	}
}

// unknownHosts returns an error if the --node or --skip of a request names an unknown host of a cluster, or if they choose no host.
func unknownHosts(req model.Request, cluster config.Cluster) error {
	for _, flag := range []string{model.FlagNode, model.FlagSkip} {
		for word := range strings.SplitSeq(req.Flag(flag), ",") {
			isHostName := word != "" && !strings.HasPrefix(word, model.RolePrefix)
			if _, isKnown := cluster.Host(word); isHostName && !isKnown {
				return fmt.Errorf("@%s has no host %s: write one of %s", cluster.Name, word, prose.List(cluster.HostNames()))
			}
		}
	}

	_, err := roll.Choose(req, model.Cluster{Name: cluster.Name, Kind: model.HostsCluster, Nodes: reach.Hosts(cluster)})
	return err
}
