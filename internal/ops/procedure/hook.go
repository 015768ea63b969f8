package procedure

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/prose"
)

// Hooks are a team's own commands before and after an operation, as alsbot's
// config defines them, such as the dump of a database that kato's export leaves
// out. They are steps of the plan, so approvers see them and the digest covers
// them.

// HooksSurvey reports whether hooks need the cluster's list of nodes.
func HooksSurvey(hooks []model.Hook) bool {
	return slices.ContainsFunc(hooks, func(h model.Hook) bool { return needsSurvey(h.Before, h.After) })
}

// WithHooks returns the plan with the steps of hooks around its own. Hooks are the team's own commands that the config runs before and
// after an operation, such as the dump of a database. A plan without steps gets no hooks.
func WithHooks(p model.Plan, c model.Cluster, hooks []model.Hook) (model.Plan, error) {
	if len(p.Steps) == 0 {
		return p, nil
	}

	values := model.Placeholders{"{RUN}": {c.Run}, "{CLUSTER}": {c.Name}}
	var before, after []model.Step
	for _, h := range hooks {
		stepsBefore, err := hookSteps(c, "before", h.Before, h, values)
		if err != nil {
			return p, err
		}

		stepsAfter, err := hookSteps(c, "after", h.After, h, values)
		if err != nil {
			return p, err
		}

		for i := range stepsAfter {
			// The hooks after an operation run even if the operation failed.
			stepsAfter[i].Always = true
		}

		before = append(before, stepsBefore...)
		after = append(after, stepsAfter...)
	}

	p.Steps = slices.Concat(before, p.Steps, after)
	p.Facts = append(p.Facts, hookFailureFacts(slices.Concat(before, after))...)
	return p, nil
}

// hookFailureFacts tells approvers which hooks fail the run if they fail, and which only cause a warning. Hooks are the team's own commands
// before and after an operation. An approval covers the plan's facts, so a later change of the config can't weaken a hook unnoticed.
func hookFailureFacts(hooks []model.Step) []model.Fact {
	var stop, warn []string
	for _, s := range hooks {
		// alsbot added this step to read the file that a hook produces. The step itself is no hook.
		if s.Produces != "" {
			continue
		}
		if s.Tolerate {
			warn = append(warn, s.Name)
		} else {
			stop = append(stop, s.Name)
		}
	}

	var facts []model.Fact
	if names := strings.Join(prose.Unique(stop), ", "); names != "" {
		facts = append(facts, model.Fact{Key: "hooks-stop", Name: "fail the run", Value: names})
	}
	if names := strings.Join(prose.Unique(warn), ", "); names != "" {
		facts = append(facts, model.Fact{Key: "hooks-warn", Name: "only warn", Value: names})
	}

	return facts
}

// PlanWithoutHooks returns the plan as the operation made it, for the operation's Judge.
func PlanWithoutHooks(p model.Plan) model.Plan {
	p.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(s model.Step) bool { return model.IsHookKey(s.Key) })
	return p
}

// ResultsWithoutHooks returns the results of the operation's own steps, for the operation's Judge.
func ResultsWithoutHooks(rs model.Results) model.Results {
	isFromHook := func(r model.Result) bool { return model.IsHookKey(r.Key) }
	if !slices.ContainsFunc(rs, isFromHook) { // Avoid a copy, because the results of a large roll take megabytes.
		return slices.Clip(rs)
	}
	return slices.DeleteFunc(slices.Clone(rs), isFromHook)
}

// hookSteps returns the steps of a hook's tasks. when is "before" or "after". Their failure is tolerated unless the hook stops the run.
func hookSteps(c model.Cluster, when string, tasks []model.Task, h model.Hook, values model.Placeholders) ([]model.Step, error) {
	steps, err := tasksOn(c, model.HookPrefix+when, tasks, values)
	if err != nil {
		return nil, err
	}

	for i := range steps {
		steps[i].Name = hookPrefix + steps[i].Name
		steps[i].Tolerate = steps[i].Tolerate || !h.Stops
	}

	return steps, nil
}

// NoteHooks adds the failures of hooks, the team's own commands before and after an operation, to a verdict. The operation's own judge
// doesn't see hooks. A hook whose failure isn't tolerated fails the run.
func NoteHooks(v *model.Verdict, p model.Plan, rs model.Results) {
	for _, s := range p.Steps {
		if !model.IsHookKey(s.Key) {
			continue
		}

		res, ran := rs.Find(s.Key, s.Node)
		s.Name = ConfiguredName(s)
		f, failed := failure.Why(res, failure.ExpectationOf(s))
		isAfterOperation := s.Always
		wasSkipped := !ran && !isAfterOperation // An earlier hook failed, and that hook is reported.
		if !failed || wasSkipped {
			continue
		}

		// A hook after the operation fails only a run that succeeded so far.
		followsBadOutcome := isAfterOperation && v.Outcome != model.Succeeded
		switch {
		case s.Tolerate || followsBadOutcome:
			v.AddRemark("A hook failed: "+f.Text, model.Advice{})
		case isAfterOperation:
			v.Outcome = model.Failed
			v.Next = model.ReadOutput
			v.Account.Wrong = []string{"A hook failed: " + f.Text}
			// What the operation itself achieved is still reported.
			v.Account.Touched = []string{v.Account.Result}
		// A hook before the operation failed, so the operation never began.
		default:
			v.Outcome = model.Failed
			v.Next = model.ReadOutput
			v.Report = ""
			v.Account = model.VerdictContent{Wrong: []string{"The command itself didn't run, because a hook failed: " + f.Text}}
		}
	}
}

// hookPrefix begins the name of a hook's step. Stored plans contain it, so it must never change.
const hookPrefix = "hook "

// ConfiguredName returns the name that the config gives to a step.
func ConfiguredName(s model.Step) string { return strings.TrimPrefix(s.Name, hookPrefix) }
