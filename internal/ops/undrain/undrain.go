// Package undrain contains the operation that puts a drained node back in service.
package undrain

import (
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/roll"
)

// Undrain is `undrain`. It ends the turn of a node that a roll left drained.
var Undrain = model.Both(operation("node", "10.0.0.12", model.KindIP), operation("host", "web1", model.KindHost))

// operation returns `undrain` for a kind of cluster. noun is what that kind calls a machine, example is the name of such a machine,
// and kind is the form of that name.
func operation(noun, example string, kind model.ValueKind) model.Operation {
	return model.Operation{
		Name: "undrain", Family: "operating system", Effect: model.FixedEffect(model.Change),
		Survey: true, Overridable: true, Resumes: true,
		Summary: "put a drained " + noun + " back in service, if it is healthy",
		Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 67, Text: "put a drained " + noun + " back in service"},
		Detail: "A roll that fails leaves its node drained. This command checks the node's health, and then runs the steps of roll.undrain.\n" +
			"It doesn't finish the change that has failed. To do both, use `retry`.",
		Proof:   "the node passes its checks, and the undrain steps have succeeded.",
		Example: "undrain " + example + " @prod",
		Asks:    "Put {what} back in service on {@}",
		Params:  []model.Param{{Name: strings.ToUpper(noun), Kind: kind, Help: "the drained " + noun}},
		// The node's record already says that it is still drained.
		LeavesPartialChange: func(model.Step) bool { return false },
		Checks:              checks,
		Plan:                plan,
		Judge:               judge,
	}
}

// nodeOf returns the node that a request names, under the name that it has in the list of nodes.
func nodeOf(r model.Request, c model.Cluster) string { return c.CanonicalName(r.Args[0]) }

// checks returns the probes that show whether the requested node is healthy. It refuses an unknown node.
func checks(r model.Request, c model.Cluster) ([]model.Step, error) {
	node := nodeOf(r, c)
	if err := c.RequireListedNode(node); err != nil {
		return nil, err
	}
	return roll.ChecksOf(c, node), nil
}

// plan plans `undrain`, which puts a node back in service that a run drained and left so. It uses the team's steps from roll.undrain.
// The plan is stopped if the node is unhealthy, or if a run of another cluster drained it and this cluster can't undrain it.
func plan(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	node := nodeOf(r, c)
	if err := c.RequireListedNode(node); err != nil {
		return p, err
	}

	name := model.NodeName(node)
	// Somebody may have drained the node without alsbot, so the sentence is only about what alsbot did.
	if !c.History.Machines[c.StepNode(node)].Has(machine.Drained) {
		p.Nothing = "no run has left " + name + " drained"
		return p, nil
	}

	if finding, elsewhere := roll.DrainedElsewhere(c, node); elsewhere && !roll.CanUndrain(c, node) {
		finding.Level = model.Stop
		p.Findings.Add(finding)
		return p, nil
	}

	if finding, unhealthy := roll.Unhealthy(c, node, rs); unhealthy {
		finding.Text += ". It stays drained"
		finding.Fix = finding.Fix.Or(model.Advise("Repair %s first.", name)).And(model.Advise("Then type %s.", c.Command("undrain", node)))
		p.Findings.Add(finding)
		return p, nil
	}

	roll.PlanReturn(&p, c, node)
	p.Brief = model.Brief{What: name, Risk: name + " passes its checks, and gets requests again."}
	for _, s := range unfinished(c, node) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "undrain-unfinished", Volatile: true, Text: s.Text, Fix: s.Advice})
	}

	return p, nil
}

// unfinished describes the changes that began on a node and didn't finish, such as a failed update. It leaves out those that somebody
// acknowledged, or that a run is still working on.
func unfinished(c model.Cluster, node string) []openitem.Statement {
	open := openitem.List{Cluster: c.Name, Hosts: c.IsHosts(), Items: c.History.Open}
	needsPerson := func(item machine.ShownItem) bool {
		return item.Kind == machine.Unfinished && !item.Acknowledged && !item.AtWork
	}

	changes := open.Of(c.StepNode(node)).Where(needsPerson)
	// The node has just passed its checks, so Passed drops the advice to roll an update back.
	return changes.Passed().Statements()
}

// judge says whether `undrain` put the node back in service. After a success, it remarks on a drain by another cluster, and on changes that
// didn't finish on the node.
func judge(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	node := nodeOf(r, c)
	// A step failed or didn't run, and Conclude explains that.
	if _, stopped := roll.StoppedAt(p, rs); stopped {
		return roll.Conclude(model.Verdict{}, c, p, rs)
	}

	v := model.Verdict{Outcome: model.Succeeded, Account: model.VerdictContent{Result: model.NodeName(node) + " is back in service"}}
	if finding, elsewhere := roll.DrainedElsewhere(c, node); elsewhere {
		v.AddRemark(finding.Text, finding.Fix)
	}

	for _, s := range unfinished(c, node) {
		v.AddRemark(s.Sentence(), s.Advice)
	}

	return v.WithSummary()
}
