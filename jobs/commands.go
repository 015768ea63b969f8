package jobs

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/builtin"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
)

// Commands returns all commands of a config: Operations and the config's procedures. It reports procedures whose name is taken, and
// hooks that can't be used. A config with only plain hosts gets only their commands.
func Commands(cfg *config.Config) (all model.Catalogue, bad []config.Mistake) {
	all = slices.Clone(builtin.Operations)
	if !configured.HaveSources(cfg.Clusters...) {
		all = all.WithoutSources()
	}

	for i, p := range cfg.Procedures {
		own := asOperation(cfg, p)
		all = withoutOverridden(all, own)
		if taken := rival(all, own); taken != "" {
			bad = append(bad, config.Mistake{Path: fmt.Sprintf("procedures[%d].name", i),
				Text: fmt.Sprintf("%q is taken by the command `%s`: use another name", p.Name, taken)})
			continue
		}
		all = append(all, own)
	}

	if cfg.OnlyHosts() {
		all = all.For(model.HostsCluster)
	}

	for i, h := range cfg.Hooks {
		if key, text := hookProblem(cfg, all, h); text != "" {
			bad = append(bad, config.Mistake{Path: fmt.Sprintf("hooks[%d]%s", i, key), Text: text})
		}
	}

	return all, bad
}

// asOperation returns a procedure as an operation of those clusters on which it can run.
func asOperation(cfg *config.Config, p config.Procedure) model.Operation {
	op := configured.Procedure(p).Operation().WithCommonFlags()
	if !cfg.HasHosts() {
		return op
	}

	var fitting []string
	onALS := false
	onHosts := false
	for _, c := range cfg.Clusters {
		if (len(p.Clusters) == 0 || slices.Contains(p.Clusters, c.Name)) && p.Misfit(c) == "" {
			fitting = append(fitting, c.Name)
			onALS = onALS || !c.IsHosts()
			onHosts = onHosts || c.IsHosts()
		}
	}

	if len(fitting) < len(cfg.Clusters) {
		op.Clusters = fitting
	}

	switch {
	case onALS && !onHosts:
		op.Kinds = model.OnALS
	case onHosts && !onALS:
		op = op.OnKind(model.HostsCluster)
	}

	return op
}

// withoutOverridden removes the commands and aliases over which a procedure wins.
func withoutOverridden(all model.Catalogue, procedure model.Operation) model.Catalogue {
	all = slices.DeleteFunc(all, func(op model.Operation) bool { return op.Overridable && rival(model.Catalogue{op}, procedure) != "" })
	verb, _, _ := strings.Cut(procedure.Name, " ")
	for i, op := range all {
		if verb == op.Alias {
			all[i].Alias = ""
		}
	}
	return all
}

// hookProblem says why a hook can't be used, and which of its keys is wrong. The text is "" for a usable hook.
func hookProblem(cfg *config.Config, all model.Catalogue, h config.Hook) (key, text string) {
	op, ok := all.Find(h.Around)
	switch meant, known := grammar.Meant(all, h.Around); {
	case !ok && known && all.IsForHosts():
		return ".around", fmt.Sprintf("%q is another name for `%s`: write that", h.Around, meant.Name)
	case !ok && all.IsForHosts():
		return ".around", fmt.Sprintf("there is no command %q: write one without its arguments, such as os patch", h.Around)
	case !ok:
		return ".around", fmt.Sprintf("there is no command %q: write one without its arguments, such as export cluster", h.Around)
	case op.Builtin || op.Effect(model.Request{Operation: op.Name}) == model.Read:
		return ".around", fmt.Sprintf("`%s` changes nothing on a cluster, so it can't have hooks", h.Around)
	// alsbot starts an Automatic operation by itself, to look after the backups that other runs have made.
	case op.Automatic && slices.ContainsFunc(slices.Concat(h.Before, h.After), func(s config.Step) bool { return s.Produces != "" }):
		return "", fmt.Sprintf("`%s` copies and removes backups, so its hooks can't produce any", h.Around)
	}

	for _, c := range cfg.Clusters {
		switch has := planner.RequireOperation(op, c) == nil; {
		case !has && slices.Contains(h.Clusters, c.Name):
			return ".clusters", fmt.Sprintf("@%s has no command `%s`, so the hook would never run there: remove it from the list",
				c.Name, op.Name)
		case !has || !planner.HookApplies(cfg, h, c):
		case h.Misfit(c) != "":
			return "", h.Misfit(c) + ". If the hook is for other clusters, list them under `clusters`"
		case op.Automatic && !c.IsHosts() && policy.SendsSecret(&config.Config{Hooks: []config.Hook{h}}, h.Around):
			return "", fmt.Sprintf("alsbot starts `%s` after an export without approval, so its hooks can send a secret only to the core",
				h.Around)
		}
	}

	return "", ""
}

// rival returns a command that would hide a procedure or be hidden by it, or "". The parser takes the longest name that the typed
// words begin with. A procedure for plain hosts may begin like a command that they don't have, as `stop nginx` does.
func rival(all model.Catalogue, procedure model.Operation) string {
	name := procedure.Name
	for _, op := range all {
		// A config for plain hosts may have a procedure such as `nodes check` or `restart nginx` from before they had those commands.
		free := !op.AvailableOn(model.HostsCluster) || op.NeedsSources || op.Name == "nodes" || op.Name == "restart"
		apart := procedure.Kinds == model.OnHosts && free && op.Name != name
		if !apart && (strings.HasPrefix(op.Name+" ", name+" ") || strings.HasPrefix(name+" ", op.Name+" ")) {
			return op.Name
		}
	}
	return ""
}

// CheckCommands returns the problems of a config that only the catalogue reveals: those of Commands, and schedules whose command
// can't be scheduled.
func CheckCommands(cfg *config.Config) []config.Mistake {
	all, bad := Commands(cfg)
	for i, s := range cfg.Schedules {
		if err := scheduleProblem(cfg, all, s); err != nil {
			bad = append(bad, config.Mistake{Path: fmt.Sprintf("schedules[%d].command", i), Text: err.Error()})
			continue
		}
		cfg.Schedules[i] = withDefaultOrder(cfg, all, s)
	}
	return bad
}
