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

// Commands returns all commands of a config: builtin.Operations and the config's procedures. It reports procedures whose name is taken,
// and hooks that can't be used. A config with only plain hosts gets only their commands.
func Commands(cfg *config.Config) (commands model.Catalogue, mistakes []config.Mistake) {
	commands = slices.Clone(builtin.Operations)
	if !configured.HaveSources(cfg.Clusters...) {
		commands = commands.WithoutSources()
	}

	for i, procedure := range cfg.Procedures {
		op := asOperation(cfg, procedure)
		commands = withoutOverridden(commands, op)
		if taken := conflictingCommand(commands, op); taken != "" {
			mistakes = append(mistakes, config.Mistake{Path: fmt.Sprintf("procedures[%d].name", i),
				Text: fmt.Sprintf("%q is taken by the command `%s`: use another name", procedure.Name, taken)})
			continue
		}
		commands = append(commands, op)
	}

	if cfg.OnlyHosts() {
		commands = commands.For(model.HostsCluster)
	}

	for i, hook := range cfg.Hooks {
		if key, text := hookProblem(cfg, commands, hook); text != "" {
			mistakes = append(mistakes, config.Mistake{Path: fmt.Sprintf("hooks[%d]%s", i, key), Text: text})
		}
	}

	return commands, mistakes
}

// asOperation turns a procedure, a command that the config defines, into an operation of those clusters on which it can run.
func asOperation(cfg *config.Config, procedure config.Procedure) model.Operation {
	op := configured.Procedure(procedure).Operation().WithCommonFlags()
	if !cfg.HasHosts() {
		return op
	}

	var fitting []string
	onALS := false
	onHosts := false
	for _, cluster := range cfg.Clusters {
		isListed := len(procedure.Clusters) == 0 || slices.Contains(procedure.Clusters, cluster.Name)
		// Misfit is the reason why the procedure can't run there.
		if isListed && procedure.Misfit(cluster) == "" {
			fitting = append(fitting, cluster.Name)
			onALS = onALS || !cluster.IsHosts()
			onHosts = onHosts || cluster.IsHosts()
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

// withoutOverridden makes room for a procedure, a command that the config defines. It removes alsbot's own commands whose names conflict
// with it, if they are marked as overridable. It also removes the aliases that equal the procedure's first word. It changes its argument.
func withoutOverridden(commands model.Catalogue, procedure model.Operation) model.Catalogue {
	commands = slices.DeleteFunc(commands, func(op model.Operation) bool { return op.Overridable && namesConflict(op, procedure) })
	verb, _, _ := strings.Cut(procedure.Name, " ")
	for i, op := range commands {
		if verb == op.Alias {
			commands[i].Alias = ""
		}
	}
	return commands
}

// hookProblem says why a hook of the config can't be used, and which of its keys is wrong. A hook runs steps before and after the command
// that its key `around` names. The text is "" for a usable hook.
func hookProblem(cfg *config.Config, commands model.Catalogue, hook config.Hook) (key, text string) {
	op, exists := commands.Find(hook.Around)
	if !exists {
		return ".around", describeUnknownCommand(commands, hook.Around)
	}
	if op.Builtin || op.Effect(model.Request{Operation: op.Name}) == model.Read {
		return ".around", fmt.Sprintf("`%s` changes nothing on a cluster, so it can't have hooks", hook.Around)
	}

	// alsbot starts an Automatic operation by itself, to manage the backups that other runs made.
	producesFile := slices.ContainsFunc(slices.Concat(hook.Before, hook.After), func(step config.Step) bool { return step.Produces != "" })
	if op.Automatic && producesFile {
		return "", fmt.Sprintf("`%s` copies and removes backups, so its hooks can't produce any", hook.Around)
	}

	for _, cluster := range cfg.Clusters {
		hasCommand := planner.RequireOperation(op, cluster) == nil
		if !hasCommand && slices.Contains(hook.Clusters, cluster.Name) {
			return ".clusters", fmt.Sprintf("@%s has no command `%s`, so the hook would never run there: remove it from the list",
				cluster.Name, op.Name)
		}
		if !hasCommand || !planner.HookApplies(cfg, hook, cluster) {
			continue
		}

		if misfit := hook.Misfit(cluster); misfit != "" {
			return "", misfit + ". If the hook is for other clusters, list them under `clusters`"
		}
		isAutomaticOnALS := op.Automatic && !cluster.IsHosts()
		if isAutomaticOnALS && policy.SendsSecret(&config.Config{Hooks: []config.Hook{hook}}, hook.Around) {
			return "", fmt.Sprintf("alsbot starts `%s` after an export without approval, so its hooks can send a secret only to the core",
				hook.Around)
		}
	}

	return "", ""
}

// describeUnknownCommand says what to write in place of a hook's `around`, whose value isn't the name of a command.
func describeUnknownCommand(commands model.Catalogue, name string) string {
	if !commands.IsForHosts() {
		return fmt.Sprintf("there is no command %q: write one without its arguments, such as export cluster", name)
	}
	if meant, isSynonym := grammar.Meant(commands, name); isSynonym {
		return fmt.Sprintf("%q is another name for `%s`: write that", name, meant.Name)
	}
	return fmt.Sprintf("there is no command %q: write one without its arguments, such as os patch", name)
}

// conflictingCommand returns the name of the first command whose name conflicts with a procedure's, or "".
func conflictingCommand(commands model.Catalogue, procedure model.Operation) string {
	for _, op := range commands {
		if namesConflict(op, procedure) {
			return op.Name
		}
	}
	return ""
}

// namesConflict reports whether alsbot's command op would hide a procedure from the config, or be hidden by it. That can happen because the
// parser takes the longest name that the typed words begin with. A procedure for plain hosts may begin like a command that they don't have,
// as `stop nginx` does.
func namesConflict(op, procedure model.Operation) bool {
	// A config for plain hosts may have a procedure such as `nodes check` or `restart nginx` from before they had those commands.
	cameLaterOnHosts := op.NeedsSources || op.Name == "nodes" || op.Name == "restart"
	isFreeOnHosts := !op.AvailableOn(model.HostsCluster) || cameLaterOnHosts
	if procedure.Kinds == model.OnHosts && isFreeOnHosts && op.Name != procedure.Name {
		return false
	}
	return strings.HasPrefix(op.Name+" ", procedure.Name+" ") || strings.HasPrefix(procedure.Name+" ", op.Name+" ")
}

// CheckCommands returns the mistakes in a config that only the list of commands reveals: procedures whose name is taken, unusable hooks,
// and commands that can't be scheduled. It also changes cfg: each valid schedule gets the default of one_at_a_time.
func CheckCommands(cfg *config.Config) []config.Mistake {
	commands, mistakes := Commands(cfg)
	for i, entry := range cfg.Schedules {
		if err := scheduleProblem(cfg, commands, entry); err != nil {
			mistakes = append(mistakes, config.Mistake{Path: fmt.Sprintf("schedules[%d].command", i), Text: err.Error()})
			continue
		}
		cfg.Schedules[i] = withDefaultOrder(cfg, commands, entry)
	}
	return mistakes
}
