package configured

import (
	"fmt"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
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
func (s Schedule) Hosts(cluster config.Cluster) []string {
	c := model.Cluster{Kind: model.HostsCluster}
	for _, h := range cluster.Hosts {
		c.Nodes = append(c.Nodes, kato.Node{IP: h.Name, Roles: h.Roles})
	}
	choice, _ := roll.Choose(s.Request, c)
	return choice.Nodes
}

// Schedules returns the schedules of a cluster that run one of the named built-in operations, such as "os patch". It leaves out schedules
// that are dry runs (`plan os patch`). It also leaves out an operation if the team's procedure of the same name replaces it on the cluster.
func Schedules(cfg *config.Config, c config.Cluster, operations ...string) (schedules []Schedule) {
	var catalogue model.Catalogue
	for _, name := range operations {
		if !IsReplaced(cfg, c, name) {
			catalogue = append(catalogue, ops.Lookup(Kind(c), name))
		}
	}

	for i := range cfg.Schedules {
		s := &cfg.Schedules[i]
		if s.Cluster != c.Name {
			continue
		}

		req, err := grammar.Parse(s.Command, catalogue)
		if err != nil { // The catalogue contains only the named operations, so other commands don't parse.
			continue
		}
		if !req.Dry && slices.Contains(operations, req.Operation) {
			req.Cluster = c.Name
			schedules = append(schedules, Schedule{*s, req})
		}
	}

	return schedules
}

// IsReplaced reports whether one of the team's procedures takes the place of a built-in operation on a cluster.
func IsReplaced(cfg *config.Config, c config.Cluster, operation string) bool {
	return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool {
		return p.Name == operation && (len(p.Clusters) == 0 || slices.Contains(p.Clusters, c.Name))
	})
}

// StackSources returns the entries of backup.sources that back up Compose stacks on at least one of some hosts of a cluster.
func StackSources(c config.Cluster, hosts ...string) (sources []source.Source) {
	for _, s := range Sources(c) {
		appliesTo := func(h config.Host) bool { return slices.Contains(hosts, h.Name) && s.IsOn(h.Name, h.Roles) }
		if s.Kind == source.Compose && slices.ContainsFunc(c.Hosts, appliesTo) {
			sources = append(sources, s)
		}
	}
	return sources
}

// PatchSchedule returns the first schedule that installs the pending patches or updates on all machines of a cluster, or the zero Schedule.
// Answers such as that of `os status` offer to run this schedule instead of a bare `os patch`. The schedule may install only what was
// tested on staging, while the bare command would install untested updates too.
func PatchSchedule(cfg *config.Config, c config.Cluster) Schedule {
	name := "patch install"
	if c.IsHosts() {
		name = "os patch"
	}
	for _, s := range Schedules(cfg, c, name) {
		// Arguments would limit the run to some packages or patches, and --node to some machines.
		if len(s.Request.Args) == 0 && !s.Request.Has(model.FlagNode) {
			return s
		}
	}
	return Schedule{}
}

// MissingBackupSchedule returns the advice for a cluster with sources that no schedule backs up. For any other cluster, it is empty.
func MissingBackupSchedule(cfg *config.Config, c config.Cluster) model.Advice {
	takesAllData := func(s Schedule) bool { return !archives.IsSelective(s.Request) }
	if !HaveSources(c) || slices.ContainsFunc(Schedules(cfg, c, archives.TakeSources), takesAllData) {
		return model.Advice{}
	}
	line := fmt.Sprintf(`{name: backup-%s, cluster: %q, cron: "0 3 * * *", command: %s}`, c.Name, c.Name, archives.TakeSources)
	return model.Advise("No schedule backs up @%s. Add `%s` to schedules.", c.Name, line)
}

// IsStaging reports whether a cluster only serves to test updates for another cluster. That is so if it has no backups, and a schedule
// that installs updates names it in --tested-on.
func IsStaging(cfg *config.Config, c config.Cluster) bool {
	isBackedUp := HaveSources(c) || len(Schedules(cfg, c, "export cluster")) > 0
	if isBackedUp {
		return false
	}

	for _, other := range cfg.Clusters {
		for _, s := range Schedules(cfg, other, "os patch", "patch install", "stacks update") {
			staging, _ := cfg.Cluster(s.Request.Flag(model.FlagTestedOn))
			if staging.Name == c.Name {
				return true
			}
		}
	}

	return false
}

// Stages returns, by the name of a cluster, whether updates are tested on it for others, and where its own updates are tested first.
// For example, a schedule `os patch --tested-on staging` of prod marks staging with IsStaging, and gives prod a Test.
// Only a cluster's first such schedule counts. Stage.Test contains only the flags of that schedule, and no results.
func Stages(cfg *config.Config) map[string]model.Stage {
	stages := map[string]model.Stage{}
	for _, c := range cfg.Clusters {
		schedules := Schedules(cfg, c, "os patch")
		i := slices.IndexFunc(schedules, func(s Schedule) bool { return s.Request.Has(model.FlagTestedOn) })
		if i < 0 {
			continue
		}

		req := schedules[i].Request
		staging, _ := cfg.Cluster(req.Flag(model.FlagTestedOn))

		stage := stages[c.Name]
		stage.Test = &model.Tested{On: staging.Name, WithUntestable: req.Has(model.FlagWithUntestable)}
		stage.Test.For, _ = span.ParseDuration(req.Flag(model.FlagTestedFor)) // Without the flag, any duration is enough.

		// Note which hosts or reboots the schedule leaves out. With several schedules, another schedule may do what these flags leave out.
		if len(schedules) == 1 {
			stage.Limits = req.FlagsAmong(model.FlagNode, model.FlagSkip, "no-reboot")
		}

		stagingStage := stages[staging.Name]
		stagingStage.IsStaging = true
		stages[staging.Name] = stagingStage
		stages[c.Name] = stage
	}

	return stages
}

// UpdateSchedule returns the first schedule that updates all stacks of a cluster, or the zero value.
func UpdateSchedule(cfg *config.Config, c config.Cluster) Schedule {
	for _, s := range Schedules(cfg, c, "stacks update") {
		if len(s.Request.Args) == 0 {
			return s
		}
	}
	return Schedule{}
}
