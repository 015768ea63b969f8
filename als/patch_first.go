package als

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// With --first, one DEA gets the patches before all other nodes, which follow only if it is well again.

const (
	flagFirst     = "first"
	factFirst     = "first-node"
	factInstances = "running instances of apps"
	// appsPatience is how long apps may take to run again.
	appsPatience = 5 * time.Minute
)

var (
	firstFlag = Flag{Name: flagFirst, Label: "One DEA first", Help: "patch one DEA first, and go on once its roles run and the apps are back"}

	stepFirst      = stepID{"patch-first", "patch one DEA first"}
	probeInstances = stepID{"instances", "count the running instances of apps"}
)

// countInstances prints how many containers run on a DEA. Each instance of an app is one, and kato doesn't list them.
const countInstances = `ids=$(docker ps -q 2>/dev/null || sudo -n docker ps -q) || exit; set -- $ids; echo "instances=$#"`

// instanceProbes ask all DEAs: the apps of one that restarts may come back on another.
func instanceProbes(c Cluster) (steps []Step) {
	for _, n := range c.NodesWith("dea") {
		steps = append(steps, probeInstances.probe(c.at(n.IP), script(countInstances, "alsbot-instances")).tolerated())
	}
	return steps
}

func instances(c Cluster, rs Results) (n int, err error) {
	for _, s := range instanceProbes(c) {
		r, _ := rs.find(probeInstances, s.Node)
		some, err := strconv.Atoi(keyValues(r.Output)["instances"])
		if err != nil {
			return 0, errors.New("the apps on " + nodeWords(s.Node) + " can't be counted")
		}
		n += some
	}
	return n, nil
}

// withFirstDEA puts the step for one DEA before a plan's own.
func withFirstDEA(r Request, c Cluster, p Plan, rs Results, patches []kato.Patch) (Plan, error) {
	if f, unwell := unwellWithPatch(c, rs, patches); unwell {
		p.Findings, p.Steps = append(p.Findings, f), nil
		return p, nil
	}
	i := slices.IndexFunc(p.Roles, func(on roleOn) bool {
		n, _ := c.Node(on.Node)
		return slices.Contains(n.Roles, "dea") && c.at(on.Node) != Core
	})
	leaveOut := Advise("Leave out --first.")
	switch {
	case r.Has(flagNode) || r.Has(flagOnlyThis) || r.Has(flagNoRestart):
		return p, refuse(leaveOut, "--first chooses a node itself, and restarts its roles")
	case i < 0 || len(nodesOf(p.Roles)) < 2:
		return p, refuse(leaveOut, "no DEA can go first: this restarts %s", orNoneText(pairWords(p.Roles)))
	}
	n, err := instances(c, rs)
	if err != nil {
		p.Findings.stop(err.Error(), Advise("Let the login user run %s there, or leave out --first.", Typed("sudo -n docker ps")))
	}
	p.note(factInstances, strconv.Itoa(n))
	dea := p.Roles[i].Node
	r.Flags = map[string][]string{flagNode: {dea}, flagOnlyThis: {""}} // which every kato can do
	p.Steps = slices.Insert(p.Steps, 0, stepFirst.on(dea, patchArgv(r, c)))
	p.Facts = append(p.Facts, Fact{factFirst, "first", dea})
	p.Between = slices.Concat(instanceProbes(c), patchNodesProbe(c, probePatchNodesAfter), []Step{patchesProbe(r, c, probePatchesAfter)})
	p.Patience = appsPatience
	return p, nil
}

// firstHolds keeps the patches from the other nodes until the first DEA has them and is well. What can't be read isn't.
func firstHolds(c Cluster, p Plan, after Step, rs Results) (why string, waits bool) {
	r, _ := rs.find(stepFirst, "")
	if said := kato.Complaint(r.Output); said != "" {
		return said, false
	}
	status, unread := c.status(rs, probeRoles)
	down, moving := notRunning(status, slices.DeleteFunc(slices.Clone(p.Roles), func(on roleOn) bool { return on.Node != after.Node }))
	wants := patchWants(Request{}, p.patches(), after.Node, nil)
	missing := state.Judge(nil, c.read(rs, readingAfter, wants), wants, false)
	had, _ := strconv.Atoi(p.noted(factInstances))
	switch has, uncounted := instances(c, rs); {
	case unread != nil || uncounted != nil:
		return cmp.Or(unread, uncounted).Error(), true
	case missing.Outcome() == state.Failed: // ALS 1.0 doesn't tell it by node
		return missing.Missing(), false
	case len(down)+len(moving) > 0:
		return list(append(down, moving...)), len(down) == 0
	case has < had:
		return fmt.Sprintf("only %d of %d instances of apps are back", has, had), true
	}
	return "", false
}

// stoppedAtFirst returns the result of the first DEA's step, and whether the patches went no further.
func stoppedAtFirst(rs Results) (first Result, stopped bool) {
	first, ran := rs.find(stepFirst, "")
	rest, wentOn := rs.find(stepPatch, "")
	return first, ran && (!wentOn || rest.NotBegun)
}

// haltedAtFirst adds to an ending that the patches went no further than one DEA. The next step is then the way back for
// that DEA, and never to patch the others.
func haltedAtFirst(end *ending, c Cluster, p Plan, rs Results) {
	first, stopped := stoppedAtFirst(rs)
	if !stopped {
		return
	}
	end.halted, end.touched = "Stopped at the first DEA, "+first.Node, "The other nodes weren't touched"
	for _, on := range p.Roles {
		if on.Node != first.Node {
			end.moot = append(end.moot, on.subject())
		}
	}
	logs := logsOf(c, roleOn{"dea", first.Node})
	there := c.read(rs, readingAfter, patchWants(Request{}, p.patches(), first.Node, nil))
	var back []Typed
	for _, name := range p.patches() {
		if there[patchOn(name, first.Node)].Value != patchGone {
			back = append(back, c.command(opRevertName, name, "--node", first.Node))
		}
	}
	end.again = Advise("To go back, type %s. To see why, type %s.", back, logs).offering(append(back, logs)...)
	switch {
	case len(back) == 0:
		end.again = ReadOutput
		if first.Exit == 0 && strings.Contains(first.Trouble, " is "+patchGone) {
			end.told, end.cause = true, "kato reported success, but "+upToThree(p.patches())+" "+be(len(p.patches()))+" missing there"
		}
	case c.Generation == ALS10: // ALS 1.0 has no revert.
		end.again = offer("To see why, type %s.", logs)
	}
}

// unwellWithPatch returns a finding that stops if a DEA that has one of the patches isn't healthy. The patch may be the cause,
// and would then bring down the next DEA too.
func unwellWithPatch(c Cluster, rs Results, patches []kato.Patch) (Finding, bool) {
	status, _ := c.status(rs, probeRoles)
	for _, n := range c.NodesWith("dea") {
		for _, pt := range patches {
			down, moving := notRunning(status, []roleOn{{"dea", n.IP}})
			if unwell := append(down, moving...); slices.Contains(pt.InstalledOn, n.IP) && len(status) > 0 && len(unwell) > 0 {
				return Finding{Level: Stop, Text: unwell[0] + ", and has " + pt.Name + " already. No other DEA gets that patch first",
					Fix: offer("To go back, type %s.", c.command(opRevertName, pt.Name, "--node", n.IP))}, true
			}
		}
	}
	return Finding{}, false
}
