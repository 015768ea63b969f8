// Package procedure plans and judges lists of commands: the procedures and hooks of the config, and alsbot's built-in procedures.
package procedure

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/text/prose"
)

// Procedures are operations that a team defines in alsbot's config, for the work
// that kato leaves to people: dumps of external databases, certificates, drains.
// They are planned, approved, run and judged as kato's operations are. Their
// commands are lists of arguments from end to end: no shell interprets an argument.

// Procedure is an operation that consists of lists of commands. Most procedures come from the config, which checked their values.
//
// The names and the order of the fields are hashed into Operation.Definition. Changing them voids open requests.
type Procedure struct {
	Name     string
	Summary  string
	Effect   model.Effect
	Clusters []string // Only these clusters have the procedure. An empty list means all.
	Who      []string // Only these Slack IDs may request the procedure. An empty list means everyone.
	Params   []model.Param
	Checks   []model.Task // Checks run before the approval, and only read.
	Steps    []model.Task
	Verify   []model.Task // Verifications run after the steps, and only read.
	// Parallel runs each step of a read on all its nodes at once. If false, it is left out of the JSON, and so of the Definition.
	Parallel bool `json:",omitempty"`
	// Roll runs all steps on one node before the next node begins. If false, it is left out of the Definition.
	Roll bool `json:",omitempty"`

	// The config can't set the remaining fields. They are for alsbot's own procedures.

	// Facts are shown to approvers. Their values may have placeholders.
	Facts []model.Fact `json:",omitempty"`
	// Once is true if there is nothing to do when all verifications are met before the run.
	Once bool `json:",omitempty"`
	// Words returns the values of further placeholders, such as {NODE}. It is called before the checks with nil, and after
	// them with their results. An error refuses the request.
	Words func(model.Request, model.Cluster, model.Results) (model.Placeholders, error) `json:"-"`
}

// definitionDigits is how many digits of a procedure's digest make its Operation.Definition.
const definitionDigits = 12

// Operation returns a procedure of the config as an operation that people can request, with one form for ALS and one for plain hosts.
// If the procedure works host by host (Roll), the form for plain hosts gets the flags that choose the hosts.
func (p Procedure) Operation() model.Operation {
	var hostsFlags []model.Flag
	if p.Roll {
		hostsFlags = model.HostsFlags()
	}

	onALS := p.form(p.Params, nil, helpOnALS)
	onHosts := p.form(p.paramsOnHosts(), hostsFlags, helpOnHosts)
	return model.Both(onALS, onHosts)
}

// helpOnALS returns the help for a parameter that has none in the config.
func helpOnALS(param model.Param) string { return param.Kind.Describe().Text }

// form returns the procedure as an operation for one kind of cluster, with that kind's parameters and flags. defaultHelp describes a
// parameter that has no help in the config.
func (p Procedure) form(params []model.Param, flags []model.Flag, defaultHelp func(model.Param) string) model.Operation {
	op := model.Operation{
		Name: p.Name, Clusters: p.Clusters, Who: p.Who, Family: model.FamilyProcedures, Effect: model.FixedEffect(p.Effect),
		Params: slices.Clone(params), Flags: flags,
		Survey:  p.Roll || needsSurvey(p.Checks, p.Steps, p.Verify),
		Summary: p.Summary, Detail: "alsbot's config defines this command.",
		Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
			if len(p.Clusters) > 0 && !slices.Contains(p.Clusters, c.Name) {
				return nil, model.Refuse(model.Advise("To see the commands that it has, type %s.", model.Typed("help")),
					"@%s has no command `%s`", c.Name, p.Name)
			}
			return p.probes(r, c)
		},
		Plan:       p.plan,
		Definition: model.DigestOf(p)[:definitionDigits],
		// A check with a typed argument may connect to a machine outside the cluster, so even a dry run needs an operator.
		Leaves:       func(model.Request) bool { return p.checksParams() },
		Archives:     slices.ContainsFunc(p.Params, model.Param.TakesBackup),
		Judge:        judgeConfigured,
		ChooseLatest: p.chooseLatest,
	}

	// A procedure that also restarts or destroys does more than take a backup.
	producesFile := slices.ContainsFunc(p.Steps, func(t model.Task) bool { return t.Produces != "" })
	if p.Effect == model.Change && producesFile {
		op.Purpose = model.TakesBackup
	}

	example := []string{p.Name}
	for i, param := range params {
		example = append(example, param.Example())
		if param.Help == "" && len(param.OneOf) > 0 {
			op.Params[i].Help = "one of " + prose.JoinAll(param.OneOf)
		} else if param.Help == "" {
			op.Params[i].Help = defaultHelp(param)
		}
		if param.TakesBackup() {
			op.Params[i].Help = strings.TrimSuffix(op.Params[i].Help, ".") + "; or `latest`"
		}
	}

	op.Example = strings.Join(example, " ")
	if len(p.Clusters) > 0 { // The clusters aren't named, because not everyone may know of them.
		op.Detail += " Not every cluster has it."
	}
	if p.Effect != model.Read && len(p.Verify) > 0 {
		op.Proof = "these commands end as the config expects: " + taskNames(p.Verify) + "."
	}

	return op
}

// checksParams reports whether the command of a check contains an argument that the requester typed.
func (p Procedure) checksParams() bool {
	for _, check := range p.Checks {
		for _, param := range p.Params {
			if taskUses(check, "{"+param.Name+"}") {
				return true
			}
		}
	}
	return false
}

// taskUses reports whether a task's command contains a placeholder.
func taskUses(t model.Task, placeholder string) bool {
	return strings.Contains(strings.Join(t.Run, " "), placeholder)
}

func taskNames(tasks []model.Task) string {
	var names []string
	for _, t := range tasks {
		names = append(names, t.Name)
	}
	return prose.JoinAll(names)
}

// needsSurvey reports whether any task needs the cluster's list of nodes, because it runs somewhere else than on the core.
func needsSurvey(lists ...[]model.Task) bool {
	return slices.ContainsFunc(slices.Concat(lists...), func(t model.Task) bool { return t.On != model.Core })
}

// probes returns the read-only commands that must run before the procedure can be planned, each once. They are the procedure's checks,
// the commands that look for the backup that it takes, and the health checks for a procedure that works node by node.
func (p Procedure) probes(r model.Request, c model.Cluster) ([]model.Step, error) {
	values, err := p.placeholders(r, c, nil)
	if err != nil {
		return nil, err
	}

	file, err := p.neededFile(r, c, values)
	if err != nil {
		return nil, err
	}

	choice, err := p.choose(r, c, nil)
	if err != nil {
		return nil, err
	}

	tasks := p.Checks
	if p.Once { // The verifications run beforehand too, to find out whether anything is left to do.
		tasks = slices.Concat(tasks, p.Verify)
	}

	needs, err := p.needs(tasks, c, values, choice)
	if err != nil {
		return nil, err
	}

	probes := append(precheck.Probes(c, needs), file.probes()...)
	if p.Roll {
		probes = append(probes, roll.Checks(c)...)
	}

	return probes, nil
}

// needs turns tasks, such as a procedure's checks, into preconditions of its plan, one for each node of each task. choice contains the
// hosts of a procedure that works host by host. A host that is left out there, as by --skip, gets no precondition.
func (p Procedure) needs(tasks []model.Task, c model.Cluster, values model.Placeholders, choice roll.Choice) ([]precheck.Need, error) {
	var needs []precheck.Need
	isConcerned := p.checkedNodeFilter(c, values, choice)
	for _, t := range tasks {
		steps, err := p.steps("check", []model.Task{t}, c, values)
		if err != nil {
			return nil, err
		}
		for _, s := range steps {
			if isConcerned(s.Node) {
				needs = append(needs, precheck.CommandNeed(s, t.Level, t.Why, t.Fix))
			}
		}
	}

	return needs, nil
}

// alreadyDone says why a procedure has nothing to do, such as "quotas are on, and set in the boot script", or returns "". It applies only
// to a procedure with Once, whose verifications also run beforehand. If all of them pass already, the result contains their names.
func (p Procedure) alreadyDone(r model.Request, c model.Cluster, rs model.Results) string {
	if !p.Once {
		return ""
	}

	values, _ := p.placeholders(r, c, nil) // The probes were made without results too, so this gives the same steps.
	needs, err := p.needs(p.Verify, c, values, roll.Choice{})
	if err != nil { // The rest of the planning reports the error.
		return ""
	}

	findings, met := precheck.Evaluate(c, needs, rs)
	if len(findings) > 0 {
		return ""
	}
	return strings.Join(met, ", and ")
}

// plan returns the plan for a request to run the procedure: the findings of its checks, and its steps. If the procedure takes a backup,
// further steps may copy that file to the node first, and remove it afterwards. Plan.Nothing says why there is nothing to do, if so.
func (p Procedure) plan(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	plan := model.NewPlan(r, p.Effect)
	plan.Nothing = p.alreadyDone(r, c, rs)
	if plan.Nothing != "" {
		return plan, nil
	}

	values, err := p.placeholders(r, c, rs)
	if err != nil {
		return plan, err
	}

	if r.Definition != "" { // This hash of the config's procedure also covers how the steps are judged, so the approval must include it.
		plan.Facts = []model.Fact{{Key: "definition", Name: "definition", Value: r.Definition}}
	}

	for _, f := range p.Facts {
		f.Value = strings.Join(values.Expand(f.Value), ", ")
		if f.Value != "" {
			plan.Facts = append(plan.Facts, f)
		}
	}

	choice, err := p.choose(r, c, rs)
	if err != nil {
		return plan, err
	}
	if err := p.addCheckResults(&plan, c, values, rs, choice); err != nil {
		return plan, err
	}

	file, err := p.neededFile(r, c, values)
	if err != nil {
		return plan, err
	}

	values, before, after := file.provide(&plan, c, values, rs)
	if _, stopped := plan.Stopped(); stopped {
		return plan, nil
	}

	plan, err = p.withSteps(plan, c, values, choice)
	if err != nil {
		return plan, err
	}

	// The procedure runs all its steps on one node before the next node begins.
	if p.Roll {
		plan = asRoll(plan, c, rs, choice)
		if plan.Nothing != "" {
			return plan, nil
		}
	}

	// A command for several clusters runs on them one after the other, and changes a shared machine only once.
	// Covered contains the machines on which it already ran through an earlier cluster.
	if !p.Roll && len(c.Covered) > 0 {
		plan.Steps = slices.DeleteFunc(plan.Steps, func(s model.Step) bool { return c.Covers(s.Node) })
		plan.Facts = append(plan.Facts, c.CoveredFact())
		if len(plan.Steps) == 0 {
			plan.Nothing = c.AllCovered()
			return plan, nil
		}
	}

	plan.Steps = slices.Concat(before, plan.Steps, after)
	return plan, nil
}

// withSteps returns the plan with the procedure's steps and verifications added. A host that choice leaves out, as by --skip, gets no
// verification. The run succeeds if each verification ends as expected, and may repeat them for as long as the most patient one allows.
// A procedure that changes something tells approvers how long it took last time. One that only reads is safe to repeat, and may run on
// several hosts at once.
func (p Procedure) withSteps(plan model.Plan, c model.Cluster, values model.Placeholders, choice roll.Choice) (model.Plan, error) {
	var err error
	plan.Steps, err = p.steps("step", p.Steps, c, values)
	if err != nil {
		return plan, err
	}

	plan.Verify, err = p.steps("verify", p.Verify, c, values)
	if err != nil {
		return plan, err
	}

	isConcerned := p.checkedNodeFilter(c, values, choice)
	plan.Verify = slices.DeleteFunc(plan.Verify, func(s model.Step) bool { return !isConcerned(s.Node) })
	for _, t := range p.Verify {
		plan.Patience = max(plan.Patience, t.Patience)
	}

	for _, s := range plan.Verify {
		plan.Desired = append(plan.Desired, desiredOf(s))
	}

	if p.Effect != model.Read {
		plan.Notes = append(plan.Notes, plan.DurationNote(c)...)
		return plan, nil
	}

	for i := range plan.Steps {
		plan.Steps[i].Repeatable = true
		plan.Steps[i].Parallel = p.Parallel
		plan.Steps[i].Tolerate = plan.Steps[i].Tolerate || c.IsHosts() // One dead host must not keep the others from being read.
	}

	return plan, nil
}

// addCheckResults adds a finding to the plan for each check that failed, and one note that names the checks that passed.
func (p Procedure) addCheckResults(plan *model.Plan, c model.Cluster, values model.Placeholders, rs model.Results,
	choice roll.Choice) error {
	needs, err := p.needs(p.Checks, c, values, choice)
	if err != nil {
		return err
	}

	findings, met := precheck.Evaluate(c, needs, rs)
	plan.Findings = append(plan.Findings, findings...)
	if len(met) > 0 {
		plan.Notes = append(plan.Notes, "Checked: "+prose.JoinAll(met)+".")
	}

	return nil
}

// desiredOf returns the desired state of a procedure's verification: its command ends as expected.
func desiredOf(s model.Step) state.Desired {
	return state.Desired{Subject: state.Subject{Kind: s.Name, Node: model.NodeName(s.Node)}, Value: asExpected}
}
