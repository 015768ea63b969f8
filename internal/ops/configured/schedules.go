package configured

import (
	"fmt"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/span"
)

// Schedule is a schedule with its parsed command.
type Schedule struct {
	config.Schedule
	Request model.Request
}

// Hosts returns the plain hosts that the schedule works on. A schedule that names an unknown host works on none.
func (s Schedule) Hosts(in config.Cluster) []string {
	c := model.Cluster{Kind: model.HostsCluster}
	for _, h := range in.Hosts {
		c.Nodes = append(c.Nodes, kato.Node{IP: h.Name, Roles: h.Roles})
	}
	choice, _ := roll.Choose(s.Request, c)
	return choice.Nodes
}

// Schedules returns the schedules of a cluster that run one of some built-in operations.
func Schedules(cfg *config.Config, c config.Cluster, operations ...string) (found []Schedule) {
	var catalogue model.Catalogue
	for _, name := range operations {
		replaces := func(p config.Procedure) bool {
			return p.Name == name && (len(p.Clusters) == 0 || slices.Contains(p.Clusters, c.Name))
		}
		if !slices.ContainsFunc(cfg.Procedures, replaces) {
			catalogue = append(catalogue, ops.Lookup(Kind(c), name))
		}
	}

	for i := range cfg.Schedules {
		if s := &cfg.Schedules[i]; s.Cluster == c.Name {
			if r, err := grammar.Parse(s.Command, catalogue); err == nil && !r.Dry && slices.Contains(operations, r.Operation) {
				r.Cluster = c.Name
				found = append(found, Schedule{*s, r})
			}
		}
	}

	return found
}

// PatchSchedule returns a schedule that installs whatever waits on all machines of a cluster. Without one, the result has no name.
// Reads offer that schedule, because the bare command would install what the team's routine hasn't tested.
func PatchSchedule(cfg *config.Config, c config.Cluster) Schedule {
	name := "patch install"
	if c.IsHosts() {
		name = "os patch"
	}
	for _, s := range Schedules(cfg, c, name) {
		if len(s.Request.Args) == 0 && !s.Request.Has(model.FlagNode) {
			return s
		}
	}
	return Schedule{}
}

// MissingBackupSchedule returns the advice for a cluster with sources that no schedule backs up. For any other cluster, it is empty.
func MissingBackupSchedule(cfg *config.Config, c config.Cluster) model.Advice {
	if !HaveSources(c) || len(Schedules(cfg, c, archives.TakeSources)) > 0 {
		return model.Advice{}
	}
	line := fmt.Sprintf(`{name: backup-%s, cluster: %q, cron: "0 3 * * *", command: %s}`, c.Name, c.Name, archives.TakeSources)
	return model.Advise("No schedule backs up @%s. Add `%s` to schedules.", c.Name, line)
}

// IsStaging reports whether a cluster has no backups, and a schedule names it in --tested-on.
func IsStaging(cfg *config.Config, c config.Cluster) bool {
	isBackedUp := HaveSources(c) || len(Schedules(cfg, c, "export cluster")) > 0
	return !isBackedUp && slices.ContainsFunc(cfg.Clusters, func(other config.Cluster) bool {
		return slices.ContainsFunc(Schedules(cfg, other, "os patch", "patch install"), func(s Schedule) bool {
			tester, _ := cfg.Cluster(s.Request.Flag(model.FlagTestedOn))
			return tester.Name == c.Name
		})
	})
}

// Stages returns the stage of each cluster. Its Test has only the terms of the first schedule of `os patch` with --tested-on.
func Stages(cfg *config.Config) map[string]model.Stage {
	stages := map[string]model.Stage{}
	for _, c := range cfg.Clusters {
		all := Schedules(cfg, c, "os patch")
		i := slices.IndexFunc(all, func(s Schedule) bool { return s.Request.Has(model.FlagTestedOn) })
		if i < 0 {
			continue
		}

		r := all[i].Request
		staging, _ := cfg.Cluster(r.Flag(model.FlagTestedOn))
		own, other := stages[c.Name], stages[staging.Name]
		own.Test = &model.Tested{On: staging.Name, WithUntestable: r.Has(model.FlagWithUntestable)}
		own.Test.For, _ = span.ParseDuration(r.Flag(model.FlagTestedFor)) // Without the flag, any time will do.
		if len(all) == 1 {                                                // Otherwise another schedule may do the rest.
			own.Limits = r.FlagsAmong(model.FlagNode, model.FlagSkip, "no-reboot")
		}

		other.IsStaging = true
		stages[staging.Name], stages[c.Name] = other, own
	}

	return stages
}
