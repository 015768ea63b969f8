// Package configured converts the procedures, steps and sources of the config to the types that operations use.
package configured

import (
	"cmp"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/procedure"
)

// Procedure converts a procedure of the config to the type that operations use.
func Procedure(p config.Procedure) procedure.Procedure {
	out := procedure.Procedure{Name: p.Name, Summary: p.Summary, Effect: model.Effect(p.Effect), Clusters: p.Clusters, Who: p.Who,
		Parallel: p.Parallel, Roll: p.Roll}
	for _, param := range p.Params {
		out.Params = append(out.Params, parameter(param))
	}

	for _, c := range p.Checks {
		out.Checks = append(out.Checks, model.Task{
			Name: c.Name, On: c.On, Run: c.Run, Limit: c.Limit, Expect: model.Expect{Exit: c.Expect.Exit, Match: c.Expect.Match},
			Level: model.Level(c.Level), Why: c.Why, Fix: c.Mend,
		})
	}

	for _, s := range p.Steps {
		out.Steps = append(out.Steps, Task(s, p.SecretOf(s)))
	}

	for _, v := range p.Verify {
		out.Verify = append(out.Verify, model.Task{Name: v.Name, On: v.On, Run: v.Run, Limit: v.Limit,
			Expect: model.Expect{Exit: v.Expect.Exit, Match: v.Expect.Match}, Patience: v.Patience})
	}

	return out
}

// parameter converts a procedure's parameter of the config to the type that operations use. A parameter with `values` takes one of
// those names, and a parameter with `files` takes the ID of a backup.
func parameter(p config.Param) model.Param {
	out := model.Param{Name: p.Name, Kind: model.ValueKind(p.Kind), OneOf: p.Values, Pattern: p.Pattern, Files: p.Files, Help: p.Help}
	if len(p.Values) > 0 {
		out.Kind = model.KindName
	}
	if p.Files != "" {
		out.Kind = model.KindName
		out.Names = model.NamesBackup
		out.Help = cmp.Or(p.Help, "the ID of a backup, as `backups` shows it")
	}
	return out
}

// Task converts a step of the config to the type that operations use. secret is the path of the step's secret in the config.
func Task(s config.Step, secret string) model.Task {
	return model.Task{Name: s.Name, On: s.On, Run: s.Run, Limit: s.Limit, Always: s.Always, Tolerate: s.Tolerate, Secret: secret,
		Produces: s.Produces, Reboots: s.Reboots, Expect: model.Expect{Exit: s.Expect.Exit, Match: s.Expect.Match}, Patience: s.Patience}
}

// Sources converts what a cluster backs up, its backup.sources, to the type that operations use. The paths of a source get sorted, so that
// another order in the config doesn't make later backups count as backups of other data.
func Sources(c config.Cluster) (sources []source.Source) {
	for _, s := range c.Backup.Sources {
		resolved := s.Resolved()
		if resolved.Incremental {
			resolved.Repository = source.WithoutLogin(c.Backup.Restic.Repository)
		}
		sources = append(sources, resolved)
	}
	return sources
}

// HaveSources reports whether at least one of the clusters has backup.sources.
func HaveSources(clusters ...config.Cluster) bool {
	for i := range clusters { // A config.Cluster is too large to copy.
		if len(clusters[i].Backup.Sources) > 0 {
			return true
		}
	}
	return false
}

// Kind returns the kind of a configured cluster.
func Kind(c config.Cluster) model.ClusterKind {
	if c.IsHosts() {
		return model.HostsCluster
	}
	return model.ALSCluster
}
