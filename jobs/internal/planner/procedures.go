package planner

import (
	"cmp"
	"slices"

	"alsbot/config"
	"alsbot/internal/model"
	"alsbot/internal/planning/procedure"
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
		out.Steps = append(out.Steps, task(s, p.SecretOf(s)))
	}
	for _, v := range p.Verify {
		out.Verify = append(out.Verify, model.Task{Name: v.Name, On: v.On, Run: v.Run, Limit: v.Limit,
			Expect: model.Expect{Exit: v.Expect.Exit, Match: v.Expect.Match}, Patience: v.Patience})
	}
	return out
}

func parameter(p config.Param) model.Param {
	out := model.Param{Name: p.Name, Kind: model.Kind(p.Kind), OneOf: p.Values, Pattern: p.Pattern, Files: p.Files, Help: p.Help}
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

func task(s config.Step, secret string) model.Task {
	return model.Task{Name: s.Name, On: s.On, Run: s.Run, Limit: s.Limit, Always: s.Always, Tolerate: s.Tolerate, Secret: secret,
		Produces: s.Produces, Reboots: s.Reboots, Expect: model.Expect{Exit: s.Expect.Exit, Match: s.Expect.Match}, Patience: s.Patience}
}

// HookApplies reports whether a hook is meant for a cluster. `restart` means roles on ALS and a service on plain hosts, so a hook
// around it that reaches an ALS cluster is only for ALS.
func HookApplies(cfg *config.Config, h config.Hook, c config.Cluster) bool {
	return h.AppliesTo(c.Name) && !MeansRoles(cfg, h.Around, c, h.AppliesTo)
}

// MeansRoles reports whether a cluster of plain hosts is no target of an operation on roles, because ALS clusters are meant too.
func MeansRoles(cfg *config.Config, operation string, c config.Cluster, isMeant func(cluster string) bool) bool {
	isALS := func(other config.Cluster) bool { return !other.IsHosts() && isMeant(other.Name) }
	return c.IsHosts() && model.Lookup(operation).RoleAction != "" && slices.ContainsFunc(cfg.Clusters, isALS)
}

// hooksOf returns the config's hooks around an operation.
func hooksOf(cfg *config.Config, operation, cluster string) []model.Hook {
	var out []model.Hook
	c, _ := cfg.Cluster(cluster)
	for _, h := range cfg.Hooks {
		if h.Around != operation || !HookApplies(cfg, h, c) {
			continue
		}
		hook := model.Hook{Stops: h.OnFailure == config.HookStops}
		for _, s := range h.Before {
			hook.Before = append(hook.Before, task(s, h.SecretOf(s)))
		}
		for _, s := range h.After {
			hook.After = append(hook.After, task(s, h.SecretOf(s)))
		}
		out = append(out, hook)
	}
	return out
}
