package roll

import (
	"fmt"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file makes the Fleet of a plan, and tries the roll out on it before anybody is asked.

// FleetOf returns the state of a guarded roll before its first turn. All nodes count as healthy until See says otherwise.
func FleetOf(c model.Cluster, p model.Plan) Fleet {
	roles := map[string][]string{}
	if c.IsHosts() { // On ALS, all other nodes have to be healthy, so roles decide nothing.
		for _, n := range c.Nodes {
			roles[n.Name()] = prose.Unique(slices.Clone(n.Roles))
		}
	}

	named := setOf(p.Roll.Named)
	skipped := setOf(slices.Concat(p.Roll.Skipped, p.Roll.HostChanges.All()))
	drained := setOf(slices.Concat(p.Roll.Drained, p.Roll.Lacking))
	trials := trialsOf(p)
	listed := map[string]bool{}
	f := Fleet{Budget: p.Roll.AtOnce(), Assumed: p.Roll.Assumed, Rescues: p.Roll.Rescues}
	add := func(node string, stage TurnStage, returns bool) {
		if listed[node] {
			return
		}
		listed[node] = true
		f.Hosts = append(f.Hosts, Host{Name: node, Roles: roles[node], Stage: stage, Returns: returns,
			Alone: slices.Contains(p.Roll.Alone, node), Named: named[node], Skipped: skipped[node], Drained: drained[node],
			OnlyWell: undrains(c, node) && !slices.Contains(p.Roll.Ailing, node), Needed: slices.Contains(p.Roll.Needed, node),
			Elsewhere: slices.Contains(p.Roll.Elsewhere, node), First: slices.Contains(p.Roll.First, node), Untried: trials[node],
			New: slices.Contains(p.Roll.HostChanges.Added, node)})
	}

	for i := range p.Steps {
		if part := p.Steps[i].Turn; part.Node != "" { // Only a turn with work begins with the check of the other nodes.
			add(part.Node, Waiting, part.Phase != turn.Others)
		}
	}

	for _, node := range Order(c) {
		add(node, NoTurn, false)
	}

	return f
}

// trialsOf returns what the turn of each node puts to the test: its versions, and a boot with each of them. A turn without
// packages brings code to life that was installed earlier, so all those turns share one trial.
func trialsOf(p model.Plan) map[string][]string {
	if p.Updates == nil || p.Roll.Rescues {
		return nil
	}

	mayReboot := map[string]bool{}
	for i := range p.Steps {
		mayReboot[p.Steps[i].Turn.Node] = mayReboot[p.Steps[i].Turn.Node] || p.Steps[i].Reboots
	}

	trials := map[string][]string{}
	for _, group := range p.Updates.Groups {
		var versions []string
		for _, i := range group.Packages {
			versions = append(versions, p.Updates.Packages[i].Name+"="+p.Updates.Packages[i].New)
		}

		if len(versions) == 0 {
			versions = []string{"earlier updates"}
		}

		withBoots := slices.Clone(versions)
		for _, version := range versions {
			withBoots = append(withBoots, "boot with "+version)
		}

		for _, node := range group.Nodes {
			trials[node] = versions
			if mayReboot[node] {
				trials[node] = withBoots
			}
		}
	}

	return trials
}

// See notes the health of the nodes that were checked. A node that is at work keeps its state, because it is down on purpose.
func (f Fleet) See(checked map[string]Health) {
	for i := range f.Hosts {
		h := &f.Hosts[i]
		if health, known := checked[h.Name]; known && h.Stage != AtWork {
			h.Unhealthy = health.Why != ""
			h.Silent = health.Silent
		}
	}
}

// Finish notes that a node's turn is complete. The node is healthy and in service, and has survived its trials.
func (f Fleet) Finish(host int) {
	h := &f.Hosts[host]
	if survived := setOf(h.Untried); len(survived) > 0 {
		for i := range f.Hosts {
			f.Hosts[i].Untried = slices.DeleteFunc(slices.Clone(f.Hosts[i].Untried), func(trial string) bool { return survived[trial] })
		}
	}
	h.Stage = Finished
	h.Drained = false
	h.Unhealthy = false
	h.Silent = false
}

// Blocker says, as a clause, why a decision stops the roll. checked has the last health of the nodes.
func (f Fleet) Blocker(d Decision, checked map[string]Health) string {
	if d.Reason == LastOfARole {
		return fmt.Sprintf("%s is the last working host with the role %s", f.Hosts[d.Host].Name, d.Role)
	}
	if d.Reason == TooFew {
		return fmt.Sprintf("without %s, fewer than half of the hosts with the role %s would be in service", f.Hosts[d.Host].Name, d.Role)
	}

	cause := f.Hosts[d.Cause]
	text := model.NodeName(cause.Name) + " is still drained"
	if cause.Unhealthy {
		text = checked[cause.Name].clause(cause.Name)
	}
	if d.Reason == BudgetUsedUp && f.Budget > 1 && f.count().used >= f.Budget {
		text += fmt.Sprintf(". %d hosts are out of service, and roll.max_unavailable allows %d", f.count().used, f.Budget)
	}

	return text
}

// tryOut adds the findings of a roll whose turns all succeed. It stops a plan that couldn't get through with the nodes as they are.
func tryOut(p *model.Plan, c model.Cluster, checked map[string]Health) {
	f := FleetOf(c, *p)
	f.See(checked)
	for _, h := range f.Hosts {
		// A turn can't heal a node if it has no work, or if the same work has already failed there.
		failedThere := stoppedAt(c, h.Name) != "" && !mayRepair(*p, h.Name)
		if h.Stage == Waiting && h.Unhealthy && (h.Returns || h.isUnfit() || failedThere) {
			p.Findings.Add(unhealthyFinding(c, h.Name, checked[h.Name].clause(h.Name), checked[h.Name].Fix))
			return
		}
	}

	warnings := unhealthyWarnings(c, f)
	ofRoles, out := roleWarnings(f)
	p.Roll.Assumed = out
	if IsBound(c) && !c.Renewed {
		p.Roll.Assumed = c.Planned.Roll.Assumed
	}

	f.Assumed = p.Roll.Assumed
	warnings = append(ofRoles, warnings...)
	for d := f.Next(); d.Reason != Complete; d = f.Next() {
		switch d.Reason {
		case MayGo:
			f.Finish(d.Host)
		case TooFew: // The roll decides at the host's turn, because the others may be back by then.
			f.Hosts[d.Host].Stage = NoTurn
		case LastOfARole:
			host := f.Hosts[d.Host].Name
			p.Findings.Add(model.Finding{Level: model.Stop, Key: "roll-last", Subjects: []string{host}, Text: f.Blocker(d, checked),
				Fix: model.Advise("Repair the other hosts of that role first, or add %s to --skip. To take it out anyway, type %s.",
					host, c.Command(p.Roll.Command, "--node", host))})
			return
		default:
			cause := f.Hosts[d.Cause].Name
			p.Findings.Add(unhealthyFinding(c, cause, f.Blocker(d, checked), checked[cause].Fix))
			return
		}
	}

	p.Findings.Add(warnings...)
}

// unhealthyFinding returns the finding that stops a plan because of a node that is out of service.
func unhealthyFinding(c model.Cluster, node, text string, fix model.Advice) model.Finding {
	if run := stoppedAt(c, node); run != "" {
		text += ". Run " + run + " stopped there"
	}
	fix = fix.Or(model.Advise("Repair %s first.", model.NodeName(node))).And(model.Advise("Then type %s.", model.Typed("retry "+c.Run)))
	return model.Finding{Level: model.Stop, Key: FindingUnhealthy, Subjects: []string{node}, Text: text, Fix: fix}
}

// roleWarnings warns of each role of which a turn would leave fewer than half of the hosts in service. It also says how many hosts of
// each such role are out already.
func roleWarnings(f Fleet) (found []model.Finding, out map[string]int) {
	f.Hosts = slices.Clone(f.Hosts)
	for i := range f.Hosts {
		if h := &f.Hosts[i]; h.Stage == Waiting && h.Drained { // It is back before any other host leaves service.
			f.Finish(i)
		}
	}

	roles := f.count().roles
	out = map[string]int{}
	for _, h := range f.Hosts {
		if h.Stage != Waiting || h.isOut() || h.Elsewhere {
			continue
		}

		for _, name := range h.Roles {
			role := roles[name]
			if _, warned := out[name]; warned || role.keepsHalf() {
				continue
			}

			out[name] = role.out
			if role.hasOneLeft() {
				found = append(found, model.Finding{Level: model.Warn, Key: "roll-last", Subjects: []string{h.Name},
					Text: fmt.Sprintf("%s is the last working host with the role %s. No host has that role during its turn", h.Name, name)})
				continue
			}

			found = append(found, model.Finding{Level: model.Warn, Key: turn.KeyMinority, Subjects: []string{name},
				Text: fmt.Sprintf("During a turn, %d of the %d hosts with the role %s are out of service", role.out+1, role.hosts, name)})
		}
	}

	return found, out
}

// unhealthyWarnings warns of the nodes that answer and fail their checks, and that don't stop the roll.
func unhealthyWarnings(c model.Cluster, f Fleet) (found []model.Finding) {
	var names []string
	for _, h := range f.Hosts {
		if h.Unhealthy && !h.Silent && !h.Skipped && !isFailedHost(c, h.Name) {
			names = append(names, h.Name)
		}
	}

	if len(names) == 0 {
		return nil
	}
	return []model.Finding{{Level: model.Warn, Key: findingUnhealthyBefore, Subjects: names, Volatile: true,
		Text: nodeList(names) + " " + prose.IsOrAre(len(names)) + " already unhealthy"}}
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}
