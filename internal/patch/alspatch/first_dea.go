package alspatch

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/state"
	"alsbot/internal/nodescript"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// With --first, one DEA gets the patches before all other nodes, which follow only once it is healthy again.

const (
	flagFirst     = "first"
	factInstances = "running instances of apps"
	// appsTimeout is how long apps may take to run again.
	appsTimeout = 5 * time.Minute
)

var (
	firstFlag = model.Flag{Name: flagFirst, Label: "One DEA first",
		Help: "patch one DEA first, and continue when its roles and the apps are back"}

	stepFirst      = model.StepID{Key: "patch-first", Label: "patch one DEA first"}
	probeInstances = model.StepID{Key: "instances", Label: "count the running instances of apps"}
)

var countInstances = nodescript.Load("als/instances.sh")

// instanceProbes returns probes that count app instances on all DEAs, because the apps of a DEA that restarts may come back on
// another.
func instanceProbes(c model.Cluster) (steps []model.Step) {
	for _, n := range c.NodesWith("dea") {
		steps = append(steps, probeInstances.Probe(c.StepNode(n.IP), countInstances.Command()).Tolerated())
	}
	return steps
}

// instances adds up the app instances that instanceProbes found.
func instances(c model.Cluster, rs model.Results) (n int, err error) {
	for _, s := range instanceProbes(c) {
		r, _ := rs.Of(probeInstances, s.Node)
		some, err := strconv.Atoi(model.KeyValues(r.Output)["instances"])
		if err != nil {
			return 0, errors.New("the apps on " + model.NodeName(s.Node) + " can't be counted")
		}
		n += some
	}
	return n, nil
}

// withFirstDEA puts the step for one DEA before a plan's own.
func withFirstDEA(r model.Request, c model.Cluster, p model.Plan, rs model.Results, patches []kato.Patch) (model.Plan, error) {
	if f, unhealthy := unhealthyPatchedDEA(c, rs, patches); unhealthy {
		p.Findings = append(p.Findings, f)
		p.Steps = nil
		return p, nil
	}

	i := slices.IndexFunc(p.Roles, func(on model.RoleOnNode) bool {
		n, _ := c.Node(on.Node)
		return slices.Contains(n.Roles, "dea") && c.StepNode(on.Node) != model.Core
	})

	leaveOut := model.Advise("Leave out --first.")
	switch {
	case r.Has(model.FlagNode) || r.Has(probe.FlagOnlyThis) || r.Has(probe.FlagNoRestart):
		return p, model.Refuse(leaveOut, "--first chooses a node itself, and restarts its roles")
	case i < 0 || len(model.NodesOf(p.Roles)) < 2:
		return p, model.Refuse(leaveOut, "no DEA can go first: this restarts %s", prose.TextOrNone(model.RoleWords(p.Roles)))
	}

	n, err := instances(c, rs)
	if err != nil {
		p.Findings.Add(model.Finding{Level: model.Stop, Text: err.Error(), Nodes: model.Cluster{Nodes: c.NodesWith("dea")}.NodeNames(),
			Fix: model.Advise("Let the login user run %s there, or leave out --first.", model.Typed("sudo -n docker ps"))})
	}

	p.Note(factInstances, strconv.Itoa(n))
	dea := p.Roles[i].Node
	// Every version of kato can patch the node on which it runs.
	r.Flags = map[string][]string{model.FlagNode: {dea}, probe.FlagOnlyThis: {""}}
	var steps []model.Step
	for _, s := range patchSteps(stepFirst, dea, r, c, p, pendingOn(c, kato.PatchList{Patches: patches}, dea)) {
		steps = append(steps, roll.Bare(dea, s))
	}

	for _, s := range p.Steps { // kato itself goes through the other nodes, so they share one turn.
		steps = append(steps, roll.Bare("the other nodes", s))
	}

	p.Steps = steps
	p.Facts = append(p.Facts, model.Fact{Key: impact.FactFirstDEA, Name: "first", Value: dea})
	p.Between = slices.Concat(instanceProbes(c), patchNodesProbe(c, probe.PatchNodesAfterID),
		[]model.Step{patchesProbe(r, c, probe.PatchesAfterID)})
	p.Patience = appsTimeout
	return p, nil
}

// checkFirstDEA says why the other nodes must not be patched yet, and whether waiting may help. The first DEA must have the patches
// and be healthy. A state that can't be read counts as unhealthy.
func checkFirstDEA(c model.Cluster, p model.Plan, after model.Step, rs model.Results) (why string, waits bool) {
	r, _ := rs.Of(stepFirst, "")
	if said := kato.Complaint(r.Output); said != "" {
		return said, false
	}

	status, unread := probe.ReadStatus(c, rs, probe.RolesID)
	down, moving := probe.NotRunning(status, slices.DeleteFunc(slices.Clone(p.Roles), func(on model.RoleOnNode) bool {
		return on.Node != after.Node
	}))
	desired := desiredAfterPatch(model.Request{}, p.PatchNames(), after.Node, nil)

	// Only the present state counts: there is no earlier state to compare with, and no step has failed.
	missing := state.Judge(nil, judge.ReadState(c, rs, judge.ReadingAfter, desired), desired, false)
	had, _ := strconv.Atoi(p.Noted(factInstances))
	switch has, uncounted := instances(c, rs); {
	case unread != nil || uncounted != nil:
		return cmp.Or(unread, uncounted).Error(), true
	// Only a proven miss stops the run, because ALS 1.0 doesn't list patches by node.
	case missing.Outcome() == state.Failed:
		return missing.Missing(), false
	case len(down)+len(moving) > 0:
		return prose.List(append(down, moving...)), len(down) == 0
	case has < had:
		return fmt.Sprintf("only %d of %d instances of apps are back", has, had), true
	}

	return "", false
}

// stoppedAtFirst returns the result of the first DEA's step, and whether the patches went no further.
func stoppedAtFirst(rs model.Results) (first model.Result, stopped bool) {
	first, ran := lastCall(rs, stepFirst)
	rest, wentOn := lastCall(rs, stepPatch)
	return first, ran && (!wentOn || rest.NotBegun)
}

// haltedAtFirst adds to the wording that the run stopped after the first DEA. The advice is then to revert that DEA, and never to
// patch the others.
func haltedAtFirst(end *judge.Wording, c model.Cluster, p model.Plan, rs model.Results) {
	first, stopped := stoppedAtFirst(rs)
	if !stopped {
		return
	}

	end.Halted = "Stopped at the first DEA, " + first.Node
	end.Touched = "The other nodes weren't touched"
	// The roles of the untouched nodes are no part of the failure, so their misses are moot.
	for _, on := range p.Roles {
		if on.Node != first.Node {
			end.Moot = append(end.Moot, on.Subject())
		}
	}

	logs := probe.LogsCommand(c, model.RoleOnNode{Role: "dea", Node: first.Node})
	there := judge.ReadState(c, rs, judge.ReadingAfter, desiredAfterPatch(model.Request{}, p.PatchNames(), first.Node, nil))
	var back []model.Typed
	for _, name := range p.PatchNames() {
		if there[judge.PatchOn(name, first.Node)].Value != judge.PatchMissing {
			back = append(back, c.Command(opRevertName, name, "--node", first.Node))
		}
	}

	end.Again = model.Advise("To go back, type %s. To see why, type %s.", back, logs).WithOffers(append(back, logs)...)
	switch {
	case len(back) == 0:
		end.Again = model.ReadOutput
		// kato ended well, and the check after it stopped the run. Told keeps the failed step from being described twice.
		if first.Exit == 0 && first.Cause == cause.Held && kato.Complaint(first.Output) == "" {
			names := p.PatchNames()
			end.DescribesFailedStep = true
			end.Cause = "kato reported success, but " + prose.UpToThree(names) + " " + prose.IsOrAre(len(names)) + " missing there"
		}
	case c.Generation == model.ALS10: // ALS 1.0 has no revert.
		end.Again = model.Offer("To see why, type %s.", logs)
	}
}

// unhealthyPatchedDEA stops the plan if a DEA that already has one of the patches isn't healthy. The patch may be the cause, and
// would then bring down the next DEA too.
func unhealthyPatchedDEA(c model.Cluster, rs model.Results, patches []kato.Patch) (model.Finding, bool) {
	status, _ := probe.ReadStatus(c, rs, probe.RolesID)
	for _, n := range c.NodesWith("dea") {
		for _, pt := range patches {
			down, moving := probe.NotRunning(status, []model.RoleOnNode{{Role: "dea", Node: n.IP}})
			if unhealthy := append(down, moving...); slices.Contains(pt.InstalledOn, n.IP) && len(status) > 0 && len(unhealthy) > 0 {
				return model.Finding{Level: model.Stop, Text: unhealthy[0] + ", and has " + pt.Name + " already. No other DEA gets that patch first",
					Fix: model.Offer("To go back, type %s.", c.Command(opRevertName, pt.Name, "--node", n.IP))}, true
			}
		}
	}

	return model.Finding{}, false
}
