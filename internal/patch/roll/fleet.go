package roll

import (
	"fmt"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file makes the Fleet of a plan, and simulates the roll on it before anybody is asked for approval.

// FleetOf builds, from a plan, the state from which Fleet.Next chooses the next node to work on. The nodes with work are waiting, in
// the order of the plan, and the other nodes follow. All nodes count as healthy until RecordHealth says otherwise.
func FleetOf(c model.Cluster, p model.Plan) Fleet {
	roles := map[string][]string{}
	if c.IsHosts() { // On ALS, all other nodes have to be healthy, so roles decide nothing.
		for _, n := range c.Nodes {
			roles[n.Name()] = prose.Unique(slices.Clone(n.Roles))
		}
	}

	named := setOf(p.Roll.Named)
	skipped := setOf(slices.Concat(p.Roll.Skipped, p.Roll.HostChanges.All()))
	// A host that still lacks a service after an earlier run is out of service, like a drained host.
	drained := setOf(slices.Concat(p.Roll.Drained, p.Roll.Lacking))
	trials := untriedVersionsByNode(p)
	listed := map[string]bool{}
	fleet := Fleet{Budget: p.Roll.AtOnce(), Assumed: p.Roll.Assumed, Rescues: p.Roll.Rescues}
	// add completes a host from the plan and adds it to the fleet, unless the fleet already lists it.
	add := func(host Host) {
		node := host.Name
		if listed[node] {
			return
		}
		listed[node] = true

		host.Roles = roles[node]
		host.Untried = trials[node]
		host.OnlyIfHealthy = undrains(c, node) && !slices.Contains(p.Roll.Ailing, node)
		host.First = slices.Contains(p.Roll.First, node)
		host.Needed = slices.Contains(p.Roll.Needed, node)
		host.Elsewhere = slices.Contains(p.Roll.Elsewhere, node)
		host.Alone = slices.Contains(p.Roll.Alone, node)
		host.Named = named[node]
		host.Skipped = skipped[node]
		host.New = slices.Contains(p.Roll.HostChanges.Added, node)
		host.Drained = drained[node]
		fleet.Hosts = append(fleet.Hosts, host)
	}

	for i := range p.Steps {
		if part := p.Steps[i].Turn; part.Node != "" {
			// The first step of a turn decides: only a turn with work begins with the check of the other nodes.
			add(Host{Name: part.Node, Stage: Waiting, Returns: part.Phase != turn.Others})
		}
	}

	for _, node := range Order(c) {
		add(Host{Name: node, Stage: NoTurn})
	}

	return fleet
}

// untriedVersionsByNode returns what a roll puts to the test on each node, so that two nodes don't risk the same untested change at once.
// The entries are "NAME=VERSION" for each new version, and also "boot with NAME=VERSION" if the node may reboot.
// A node that gets no packages activates code that was installed earlier, so all such nodes share the entry "earlier updates".
func untriedVersionsByNode(p model.Plan) map[string][]string {
	if p.Roll.Rescues { // The plan only brings broken hosts back.
		return nil
	}
	if p.Updates == nil {
		return p.Roll.Trials
	}

	mayReboot := map[string]bool{}
	for i := range p.Steps {
		if step := &p.Steps[i]; step.Reboots {
			mayReboot[step.Turn.Node] = true
		}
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

// RecordHealth records the health of the nodes that were checked. A node that is at work keeps its state, because it is down on purpose.
func (f Fleet) RecordHealth(checked map[string]Health) {
	for i := range f.Hosts {
		h := &f.Hosts[i]
		if health, known := checked[h.Name]; known && h.Stage != AtWork {
			h.Unhealthy = health.Why != ""
			h.Silent = health.Silent
		}
	}
}

// Finish records that the roll's work on f.Hosts[host] is complete, so that the node is healthy and in service. The new versions that
// the node got are now known to work, so it removes them from the Untried list of every host.
func (f Fleet) Finish(host int) {
	h := &f.Hosts[host]
	if tried := setOf(h.Untried); len(tried) > 0 {
		isTried := func(trial string) bool { return tried[trial] }
		for i := range f.Hosts {
			f.Hosts[i].Untried = slices.DeleteFunc(slices.Clone(f.Hosts[i].Untried), isTried) // Hosts share their lists.
		}
	}

	h.Stage = Finished
	h.Drained = false
	h.Unhealthy = false
	h.Silent = false
}

// Blocker says, as a clause, why a decision of Next stops the roll, as in "web2 is still drained".
// checked contains the last known health of the nodes.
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

	if d.Reason == BudgetUsedUp && f.Budget > 1 {
		if used := f.count().used; used >= f.Budget {
			text += fmt.Sprintf(". %d hosts are out of service, and roll.max_unavailable allows %d", used, f.Budget)
		}
	}

	return text
}

// simulate plays the roll of a plan through, on the assumption that all turns succeed. If the roll couldn't get through with the
// present health of the nodes, which is in checked, it adds a finding that stops the plan. Otherwise it adds the roll's warnings.
// It also sets p.Roll.Assumed.
func simulate(p *model.Plan, c model.Cluster, checked map[string]Health) {
	fleet := FleetOf(c, *p)
	fleet.RecordHealth(checked)
	for _, host := range fleet.Hosts {
		if host.Stage != Waiting || !host.Unhealthy {
			continue
		}

		// The roll can't repair a node that it only puts back in service (Returns), or on which the same work already failed.
		failedThere := stoppedAt(c, host.Name) != "" && !mayRepair(*p, host.Name)
		staysUnhealthy := host.Returns || host.isUnfit() || failedThere
		if staysUnhealthy {
			health := checked[host.Name]
			p.Findings.Add(unhealthyFinding(c, host.Name, health.clause(host.Name), health.Fix))
			return
		}
	}

	warnings, outByRole := roleWarnings(fleet)
	warnings = append(warnings, unhealthyWarnings(c, fleet)...)
	p.Roll.Assumed = outByRole
	// The run has an earlier plan, which this version of alsbot made.
	if IsBound(c) && !c.Renewed { // Keep the numbers that approvers were warned of.
		p.Roll.Assumed = c.Planned.Roll.Assumed
	}
	fleet.Assumed = p.Roll.Assumed

	for next := fleet.Next(); next.Reason != Complete; next = fleet.Next() {
		switch next.Reason {
		case MayGo:
			fleet.Finish(next.Host)
		case TooFew: // The roll decides at the host's turn, because the other hosts may be back by then.
			fleet.Hosts[next.Host].Stage = NoTurn
		case LastOfARole:
			host := fleet.Hosts[next.Host].Name
			p.Findings.Add(model.Finding{Level: model.Stop, Key: "roll-last", Subjects: []string{host}, Text: fleet.Blocker(next, checked),
				Fix: model.Advise("Repair the other hosts of that role first, or add %s to --skip. To take it out anyway, type %s.",
					host, c.Command(p.Roll.Command, "--node", host))})
			return
		default:
			cause := fleet.Hosts[next.Cause].Name
			p.Findings.Add(unhealthyFinding(c, cause, fleet.Blocker(next, checked), checked[cause].Fix))
			return
		}
	}

	p.Findings.Add(warnings...)
}

// unhealthyFinding returns the finding that stops a plan because of a node that is out of service. text says what is wrong.
// If fix is empty, the finding asks for a repair of the node.
func unhealthyFinding(c model.Cluster, node, text string, fix model.Advice) model.Finding {
	if run := stoppedAt(c, node); run != "" {
		text += ". Run " + run + " stopped there"
	}

	repair := fix.Or(model.Advise("Repair %s first.", model.NodeName(node)))
	fix = repair.And(model.Advise("Then type %s.", model.Typed("retry "+c.Run)))
	return model.Finding{Level: model.Stop, Key: FindingUnhealthy, Subjects: []string{node}, Text: text, Fix: fix}
}

// roleWarnings warns of each role, such as web, that would have fewer than half of its hosts in service while the roll works on one.
// outByRole says how many hosts of each such role are already out of service.
func roleWarnings(f Fleet) (warnings []model.Finding, outByRole map[string]int) {
	f.Hosts = slices.Clone(f.Hosts)
	for i := range f.Hosts {
		if h := &f.Hosts[i]; h.Stage == Waiting && h.Drained { // A drained host is back before any other host leaves service.
			f.Finish(i)
		}
	}

	roles := f.count().roles
	outByRole = map[string]int{}
	for _, host := range f.Hosts {
		// Only a host that is in service, and that the roll has yet to work on, takes anything away from its roles.
		if host.Stage != Waiting || host.isOut() || host.Elsewhere {
			continue
		}

		for _, name := range host.Roles {
			role := roles[name]
			if _, warned := outByRole[name]; warned || role.keepsHalf() {
				continue
			}

			outByRole[name] = role.out
			if role.hasOneLeft() {
				warnings = append(warnings, model.Finding{Level: model.Warn, Key: "roll-last", Subjects: []string{host.Name},
					Text: fmt.Sprintf("%s is the last working host with the role %s. No host has that role during its turn", host.Name,
						name)})
				continue
			}

			warnings = append(warnings, model.Finding{Level: model.Warn, Key: turn.KeyMinority, Subjects: []string{name},
				Text: fmt.Sprintf("During a turn, %d of the %d hosts with the role %s are out of service", role.out+1, role.hosts, name)})
		}
	}

	return warnings, outByRole
}

// unhealthyWarnings returns a warning about the nodes that answer but fail their checks. It is for a plan that these nodes don't stop.
func unhealthyWarnings(c model.Cluster, f Fleet) []model.Finding {
	var names []string
	for _, h := range f.Hosts {
		failsChecks := h.Unhealthy && !h.Silent
		isAlreadyKnown := h.Skipped || isFailedHost(c, h.Name)
		if failsChecks && !isAlreadyKnown {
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
