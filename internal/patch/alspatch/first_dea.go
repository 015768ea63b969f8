package alspatch

import (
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
func instances(c model.Cluster, rs model.Results) (total int, err error) {
	for _, step := range instanceProbes(c) {
		result, _ := rs.Of(probeInstances, step.Node)
		count, err := strconv.Atoi(model.KeyValues(result.Output)["instances"])
		if err != nil {
			return 0, errors.New("the apps on " + model.NodeName(step.Node) + " can't be counted")
		}
		total += count
	}
	return total, nil
}

// withFirstDEA changes the plan of an installation for --first: one DEA, a node that runs apps, gets the patches before all other nodes.
// It refuses if no DEA can go first. It stops the plan if the apps can't be counted, or if a DEA that already has a patch is unhealthy.
func withFirstDEA(r model.Request, c model.Cluster, p model.Plan, rs model.Results, patches []kato.Patch) (model.Plan, error) {
	if finding, unhealthy := unhealthyPatchedDEA(c, rs, patches); unhealthy {
		p.Findings = append(p.Findings, finding)
		p.Steps = nil
		return p, nil
	}

	leaveOut := model.Advise("Leave out --first.")
	hasConflictingFlag := r.Has(model.FlagNode) || r.Has(probe.FlagOnlyThis) || r.Has(probe.FlagNoRestart)
	if hasConflictingFlag {
		return p, model.Refuse(leaveOut, "--first chooses a node itself, and restarts its roles")
	}

	dea, found := firstDEA(c, p.Roles)
	if !found || len(model.NodesOf(p.Roles)) < 2 {
		return p, model.Refuse(leaveOut, "no DEA can go first: this restarts %s", prose.TextOrNone(model.RoleWords(p.Roles)))
	}

	count, err := instances(c, rs)
	if err != nil {
		p.Findings.Add(model.Finding{Level: model.Stop, Text: err.Error(), Nodes: model.Cluster{Nodes: c.NodesWith("dea")}.NodeNames(),
			Fix: model.Advise("Let the login user run %s there, or leave out --first.", model.Typed("sudo -n docker ps"))})
	}
	p.Note(factInstances, strconv.Itoa(count))

	// Every version of kato can patch the node on which it runs.
	r.Flags = map[string][]string{model.FlagNode: {dea}, probe.FlagOnlyThis: {""}}
	missingOnDEA := patchesMissingOnNode(c, kato.PatchList{Patches: patches}, dea)
	var steps []model.Step
	for _, step := range patchSteps(stepFirst, dea, r, c, p, missingOnDEA) {
		steps = append(steps, roll.Bare(dea, step))
	}
	for _, step := range p.Steps { // kato itself goes through the other nodes, so they count as one node of the roll.
		steps = append(steps, roll.Bare("the other nodes", step))
	}

	p.Steps = steps
	p.Facts = append(p.Facts, model.Fact{Key: impact.FactFirstDEA, Name: "first", Value: dea})
	// These probes run between the steps, to show whether the first DEA is healthy and the apps are back.
	p.Between = slices.Concat(instanceProbes(c), patchNodesProbe(c, probe.PatchNodesAfterID),
		[]model.Step{patchesProbe(r, c, probe.PatchesAfterID)})
	p.Patience = appsTimeout
	return p, nil
}

// firstDEA returns the first node among those of some roles that is a DEA, and isn't the core.
func firstDEA(c model.Cluster, roles []model.RoleOnNode) (ip string, found bool) {
	for _, role := range roles {
		node, _ := c.Node(role.Node)
		if slices.Contains(node.Roles, "dea") && c.StepNode(role.Node) != model.Core {
			return role.Node, true
		}
	}
	return "", false
}

// checkFirstDEA decides whether the other nodes may be patched, after --first patched one DEA, which is a node that runs apps.
// It says why not, or returns "". waits is true if waiting may help. after is the step that patched the DEA. That DEA must have the
// patches and be healthy, and the apps must be back. A state that can't be read counts as unhealthy.
func checkFirstDEA(c model.Cluster, p model.Plan, after model.Step, rs model.Results) (why string, waits bool) {
	result, _ := rs.Of(stepFirst, "")
	if complaint := kato.Complaint(result.Output); complaint != "" {
		return complaint, false
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		return err.Error(), true
	}
	instancesNow, err := instances(c, rs)
	if err != nil {
		return err.Error(), true
	}

	// Only the present state counts: there is no earlier state to compare with, and no step has failed.
	const stepFailed = false
	desired := desiredAfterPatch(model.Request{}, p.PatchNames(), after.Node, nil)
	judgment := state.Judge(nil, judge.ReadState(c, rs, judge.ReadingAfter, desired), desired, stepFailed)
	// Only a patch that is proven to be missing stops the run, because ALS 1.0 doesn't list patches by node.
	if judgment.Outcome() == state.Failed {
		return judgment.Missing(), false
	}

	var rolesOfDEA []model.RoleOnNode
	for _, role := range p.Roles {
		if role.Node == after.Node {
			rolesOfDEA = append(rolesOfDEA, role)
		}
	}
	// Waiting helps only if all these roles are still changing their state (moving), and none is down.
	down, moving := probe.NotRunning(status, rolesOfDEA)
	if len(down)+len(moving) > 0 {
		return prose.List(append(down, moving...)), len(down) == 0
	}

	instancesBefore, _ := strconv.Atoi(p.Noted(factInstances))
	if instancesNow < instancesBefore {
		return fmt.Sprintf("only %d of %d instances of apps are back", instancesNow, instancesBefore), true
	}
	return "", false
}

// stoppedAtFirst reports whether a run with --first ended after its first DEA, before it began to patch the other nodes.
// first is the result of the step that patched that DEA.
func stoppedAtFirst(rs model.Results) (first model.Result, stopped bool) {
	first, ran := lastCall(rs, stepFirst)
	others, hasResult := lastCall(rs, stepPatch)
	othersBegan := hasResult && !others.NotBegun
	return first, ran && !othersBegan
}

// haltedAtFirst adds to the wording of a verdict that a run with --first stopped after the one DEA that it patched first, if it did.
// The advice is then to revert that DEA, and never to patch the other nodes.
func haltedAtFirst(wording *judge.Wording, c model.Cluster, p model.Plan, rs model.Results) {
	first, stopped := stoppedAtFirst(rs)
	if !stopped {
		return
	}

	wording.Halted = "Stopped at the first DEA, " + first.Node
	wording.Touched = "The other nodes weren't touched"
	// The roles of the untouched nodes are no part of the failure, so the verdict ignores their state.
	for _, role := range p.Roles {
		if role.Node != first.Node {
			wording.Moot = append(wording.Moot, role.Subject())
		}
	}

	names := p.PatchNames()
	stateOfDEA := judge.ReadState(c, rs, judge.ReadingAfter, desiredAfterPatch(model.Request{}, names, first.Node, nil))
	var reverts []model.Typed
	for _, name := range names {
		if stateOfDEA[judge.PatchOn(name, first.Node)].Value != judge.PatchMissing {
			reverts = append(reverts, c.Command(opRevertName, name, "--node", first.Node))
		}
	}

	logs := probe.LogsCommand(c, model.RoleOnNode{Role: "dea", Node: first.Node})
	switch {
	case len(reverts) == 0: // No patch reached the DEA.
		wording.Again = model.ReadOutput
		katoSucceeded := first.Exit == 0 && kato.Complaint(first.Output) == ""
		if katoSucceeded && first.Cause == cause.Held { // The check after kato's command stopped the run.
			wording.DescribesFailedStep = true // This keeps the failed step from being described twice.
			wording.Cause = "kato reported success, but " + prose.UpToThree(names) + " " + prose.IsOrAre(len(names)) + " missing there"
		}
	case c.Generation == model.ALS10: // ALS 1.0 has no revert.
		wording.Again = model.OfferTo("see why", logs)
	default:
		wording.Again = model.OfferTo("go back", reverts...).And(model.OfferTo("see why", logs))
	}
}

// unhealthyPatchedDEA returns a finding that stops the plan if a DEA that already has one of the patches isn't healthy. The patch may be
// the cause, and would then bring down the next DEA too.
func unhealthyPatchedDEA(c model.Cluster, rs model.Results, patches []kato.Patch) (model.Finding, bool) {
	status, _ := probe.ReadStatus(c, rs, probe.RolesID)
	if len(status) == 0 { // Without a status, no DEA is known to be unhealthy.
		return model.Finding{}, false
	}

	for _, node := range c.NodesWith("dea") {
		down, moving := probe.NotRunning(status, []model.RoleOnNode{{Role: "dea", Node: node.IP}})
		problems := slices.Concat(down, moving)
		if len(problems) == 0 {
			continue
		}

		for _, patch := range patches {
			if slices.Contains(patch.InstalledOn, node.IP) {
				return model.Finding{Level: model.Stop,
					Text: problems[0] + ", and has " + patch.Name + " already. No other DEA gets that patch first",
					Fix:  model.OfferTo("go back", c.Command(opRevertName, patch.Name, "--node", node.IP))}, true
			}
		}
	}

	return model.Finding{}, false
}
