package als

import (
	"slices"
	"strings"
)

// Hooks are a team's own commands before and after an operation, as alsbot's
// config defines them, such as the dump of a database that kato's export leaves
// out. They are steps of the plan, so approvers see them and the digest covers
// them.

// Hook adds tasks to an operation.
type Hook struct {
	Before []Task
	After  []Task // they run in any case
	// Stops is true if the failure of a task is the run's. A task before the
	// operation then keeps the operation from running.
	Stops bool
}

const hookKey = "hook-"

// HooksSurvey reports whether hooks need the cluster's list of nodes.
func HooksSurvey(hooks []Hook) bool {
	return slices.ContainsFunc(hooks, func(h Hook) bool { return survey(h.Before, h.After) })
}

// withHooks returns a plan with the steps of hooks around its own. Where there is
// nothing to do, or the plan is stopped, there is none for them either.
func withHooks(p Plan, c Cluster, hooks []Hook) (Plan, error) {
	if len(p.Steps) == 0 {
		return p, nil
	}
	values := placeholders{"{RUN}": {c.Run}, "{CLUSTER}": {c.Name}}
	var before, after []Step
	for _, h := range hooks {
		first, err := hookSteps(c, "before", h.Before, h, values)
		if err != nil {
			return p, err
		}
		last, err := hookSteps(c, "after", h.After, h, values)
		if err != nil {
			return p, err
		}
		for i := range last {
			last[i].Always = true
		}
		before, after = append(before, first...), append(after, last...)
	}
	p.Steps = slices.Concat(before, p.Steps, after)
	p.Facts = append(p.Facts, onFailure(slices.Concat(before, after))...)
	return p, nil
}

// onFailure says what the failure of hooks does. A hook that only warned would let a
// command run that was approved behind one that stops it.
func onFailure(hooks []Step) []Fact {
	var stop, warn []string
	for _, s := range hooks {
		if s.Produces != "" {
			continue
		}
		if s.Tolerate {
			warn = append(warn, s.Name)
		} else {
			stop = append(stop, s.Name)
		}
	}
	var facts []Fact
	for _, f := range []Fact{{"hooks-stop", "fail the run", strings.Join(unique(stop), ", ")},
		{"hooks-warn", "only warn", strings.Join(unique(warn), ", ")}} {
		if f.Value != "" {
			facts = append(facts, f)
		}
	}
	return facts
}

func isHook(key string) bool { return strings.HasPrefix(key, hookKey) }

// OfHook reports whether a step is a hook's, and not the command's own.
func (s Step) OfHook() bool { return isHook(s.Key) }

// withoutHooks returns the plan that an operation has made, which is the one that it
// can judge.
func (p Plan) withoutHooks() Plan {
	p.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(s Step) bool { return isHook(s.Key) })
	return p
}

func (rs Results) withoutHooks() Results {
	return slices.DeleteFunc(slices.Clone(rs), func(r Result) bool { return isHook(r.Key) })
}

// FollowsHooks reports whether a step is the plan's first after the hooks before the
// operation.
func (p Plan) FollowsHooks(step int) bool {
	return step > 0 && isHook(p.Steps[step-1].Key) && !isHook(p.Steps[step].Key)
}

func hookSteps(c Cluster, when string, tasks []Task, h Hook, values placeholders) ([]Step, error) {
	steps, err := tasksOn(c, hookKey+when, tasks, values)
	for i := range steps {
		steps[i].Name = "hook " + steps[i].Name
		steps[i].Tolerate = steps[i].Tolerate || !h.Stops
	}
	return steps, err
}

// noteHooks adds to a verdict's account what has become of the hooks. The operation's own judge knows nothing of them.
func (v *Verdict) noteHooks(p Plan, rs Results) {
	for _, s := range p.Steps {
		if !isHook(s.Key) {
			continue
		}
		r, ran := rs.Find(s.Key, s.Node)
		f, failed := whyFailed(r, expectationOf(s))
		if !failed || !ran && !s.Always { // A hook that didn't run follows one that has failed.
			continue
		}
		told := strings.TrimPrefix(f.Text, "hook ")
		switch {
		case s.Tolerate, s.Always && v.Outcome != Succeeded:
			v.remark("A hook failed: "+told, Advice{})
		case s.Always:
			v.Outcome, v.Next = Failed, ReadOutput
			v.account.wrong, v.account.touched = []string{"A hook failed: " + told}, []string{v.account.result}
		default:
			v.Outcome, v.Next, v.Report = Failed, ReadOutput, ""
			v.account = account{wrong: []string{"The command itself didn't run, because a hook failed: " + told}}
		}
	}
}
