package jobs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/als"
	"alsbot/config"
)

// Commands returns everything that can be asked for with a config: Operations,
// and the config's procedures. The problems are procedures whose name is taken,
// and hooks that are around nothing.
func Commands(cfg *config.Config) (all als.Catalogue, bad []config.Problem) {
	all = slices.Clone(Operations)
	wrong := func(path, format string, args ...any) {
		bad = append(bad, config.Problem{Path: path, Text: fmt.Sprintf(format, args...)})
	}
	for i, p := range cfg.Procedures {
		all = slices.DeleteFunc(all, func(op als.Operation) bool {
			return op.Overridable && overlapping(als.Catalogue{op}, p.Name) != ""
		})
		for j, op := range all { // every alias gives way, like an overridable command
			if verb, _, _ := strings.Cut(p.Name, " "); verb == op.Alias {
				all[j].Alias = ""
			}
		}
		if taken := overlapping(all, p.Name); taken != "" {
			wrong(fmt.Sprintf("procedures[%d].name", i), "%q is taken by the command `%s`: use another name", p.Name, taken)
			continue
		}
		all = append(all, procedure(p).Operation().WithCommonFlags())
	}
	for i, h := range cfg.Hooks {
		op, ok := all.Find(h.Around)
		hook := fmt.Sprintf("hooks[%d]", i)
		switch {
		case !ok:
			wrong(hook+".around", "there is no command %q: write one without its arguments, such as export cluster", h.Around)
		case op.Builtin || op.Effect(als.Request{Operation: op.Name}) == als.Read:
			wrong(hook+".around", "`%s` changes nothing on a cluster, so it can't have hooks", h.Around)
		case op.Automatic &&
			slices.ContainsFunc(slices.Concat(h.Before, h.After), func(s config.Step) bool { return s.Produces != "" }):
			wrong(hook, "`%s` copies and removes backups, so its hooks can't produce any", h.Around)
		case namedSecret(&config.Config{Hooks: []config.Hook{h}}, h.Around) && op.Automatic:
			wrong(hook, "alsbot starts `%s` after an export without approval, so its hooks can send a secret only to the core", h.Around)
		}
	}
	return all, bad
}

// overlapping returns a command that a name would hide, or that would hide it:
// the parser takes the longest name that the words begin with.
func overlapping(all als.Catalogue, name string) string {
	for _, op := range all {
		if strings.HasPrefix(op.Name+" ", name+" ") || strings.HasPrefix(name+" ", op.Name+" ") {
			return op.Name
		}
	}
	return ""
}

func procedure(p config.Procedure) als.Procedure {
	out := als.Procedure{Name: p.Name, Summary: p.Summary, Effect: als.Effect(p.Effect), Clusters: p.Clusters, Who: p.Who}
	for _, param := range p.Params {
		out.Params = append(out.Params, parameter(param))
	}
	for _, c := range p.Checks {
		out.Checks = append(out.Checks, als.Task{
			Name: c.Name, On: c.On, Run: c.Run, Limit: c.Limit, Expect: als.Expect{Exit: c.Expect.Exit, Match: c.Expect.Match},
			Level: als.Level(c.Level), Why: c.Why, Fix: c.Mend,
		})
	}
	for _, s := range p.Steps {
		out.Steps = append(out.Steps, task(s, p.SecretOf(s)))
	}
	for _, v := range p.Verify {
		out.Verify = append(out.Verify, als.Task{Name: v.Name, On: v.On, Run: v.Run, Limit: v.Limit,
			Expect: als.Expect{Exit: v.Expect.Exit, Match: v.Expect.Match}, Patience: v.Patience})
	}
	return out
}

func parameter(p config.Param) als.Param {
	out := als.Param{Name: p.Name, Kind: als.Kind(p.Kind), OneOf: p.Values, Pattern: p.Pattern, Files: p.Files, Help: p.Help}
	if len(p.Values) > 0 {
		out.Kind = als.KindName
	}
	if p.Files != "" {
		out.Kind, out.Names, out.Help = als.KindName, als.NamesBackup, cmp.Or(p.Help, "the ID of a backup, as `backups` shows it")
	}
	return out
}

// sendsBackup reports whether a procedure may bring a backup to another node than the core. As with
// `backups put --node`, an approver has to see where the backup goes.
func sendsBackup(cfg *config.Config, operation string) bool {
	return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool {
		return p.Name == operation && slices.ContainsFunc(p.Params, func(param config.Param) bool { return param.Files != "" }) &&
			slices.ContainsFunc(p.Steps, func(s config.Step) bool { return s.On != als.Core })
	})
}

func task(s config.Step, secret string) als.Task {
	return als.Task{Name: s.Name, On: s.On, Run: s.Run, Limit: s.Limit, Always: s.Always, Tolerate: s.Tolerate, Secret: secret,
		Produces: s.Produces}
}

// hooksOf returns the config's hooks around an operation.
func hooksOf(cfg *config.Config, operation string) []als.Hook {
	var out []als.Hook
	for _, h := range cfg.Hooks {
		if h.Around != operation {
			continue
		}
		hook := als.Hook{Stops: h.OnFailure == config.HookStops}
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
