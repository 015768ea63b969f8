package jobs

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs/internal/builtin"
	"alsbot/jobs/internal/planner"
	"alsbot/jobs/internal/policy"
)

// Commands returns all commands of a config: Operations and the config's procedures. It reports procedures whose name is taken, and
// hooks that can't be used.
func Commands(cfg *config.Config) (all als.Catalogue, bad []config.Problem) {
	all = slices.Clone(builtin.Operations)
	wrong := func(path, format string, args ...any) {
		bad = append(bad, config.Problem{Path: path, Text: fmt.Sprintf(format, args...)})
	}
	for i, p := range cfg.Procedures {
		all = slices.DeleteFunc(all, func(op als.Operation) bool {
			return op.Overridable && overlapping(als.Catalogue{op}, p.Name) != ""
		})
		for j, op := range all { // A procedure also wins over an alias of the same name.
			if verb, _, _ := strings.Cut(p.Name, " "); verb == op.Alias {
				all[j].Alias = ""
			}
		}
		if taken := overlapping(all, p.Name); taken != "" {
			wrong(fmt.Sprintf("procedures[%d].name", i), "%q is taken by the command `%s`: use another name", p.Name, taken)
			continue
		}
		all = append(all, planner.Procedure(p).Operation().WithCommonFlags())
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
		case policy.SendsSecret(&config.Config{Hooks: []config.Hook{h}}, h.Around) && op.Automatic:
			wrong(hook, "alsbot starts `%s` after an export without approval, so its hooks can send a secret only to the core", h.Around)
		}
	}
	return all, bad
}

// overlapping returns a command that would hide a new name or be hidden by it, or "". The parser takes the longest name that the
// typed words begin with.
func overlapping(all als.Catalogue, name string) string {
	for _, op := range all {
		if strings.HasPrefix(op.Name+" ", name+" ") || strings.HasPrefix(name+" ", op.Name+" ") {
			return op.Name
		}
	}
	return ""
}

// CheckCommands returns the problems of a config that only the catalogue reveals: those of Commands, and schedules whose command
// can't be scheduled.
func CheckCommands(cfg *config.Config) []config.Problem {
	all, bad := Commands(cfg)
	for i, s := range cfg.Schedules {
		r, err := policy.ScheduledRun(all, s)
		if op, _ := all.Find(r.Request.Operation); err == nil && op.Scratch && !policy.IsScratch(cfg, s.Cluster) {
			err = fmt.Errorf("%q wipes the cluster, and %s isn't a scratch cluster: set `scratch: true` for it, or remove the schedule",
				s.Command, s.Cluster)
		}
		if err != nil {
			bad = append(bad, config.Problem{Path: fmt.Sprintf("schedules[%d].command", i), Text: err.Error()})
		}
	}
	return bad
}
