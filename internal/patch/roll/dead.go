package roll

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file lets a run for later skip hosts by itself, as --skip would: dead hosts, and the last working hosts of their roles.

// skipDead returns the choice without the hosts that don't answer. If a dead host leaves only one working host in a role, it skips that
// host too. It applies to runs that are planned ahead of their start, and to dead hosts that a person has muted.
//
// A skipped host doesn't count against roll.max_unavailable. So a dead host that isn't muted is skipped only in a plan that approvers
// have yet to see. The host stays skipped when the run is planned again, even if it is back.
func (choice Choice) skipDead(c model.Cluster, rs model.Results) Choice {
	dead := without(only(c.NodeNames(), rs.Unreached()), c.HostChanges.Added)
	hasMuted := len(c.HostChanges.Muted) > 0
	var reduced Choice
	switch {
	case IsBound(c) && c.Later: // The run was planned ahead, and is now planned again. Skip what its earlier plan skipped.
		for _, why := range []turn.Absence{turn.Down, turn.LastOfRole} {
			choice = choice.skip(c, c.Planned.Roll.SkippedAs(why), why)
		}
		reduced = choice
	case c.AskedAhead && c.Planned == nil: // This is the first plan of a schedule that asks for approval.
		reduced = choice.skip(c, dead, turn.Down)
	case hasMuted: // Choose already skips the muted hosts.
		dead = c.HostChanges.Muted
		reduced = choice
	default:
		return choice
	}

	// A host that --node names keeps its turn, even as the last working host of a role.
	last := only(without(reduced.Nodes, choice.named), lastOfRoles(c, rs, dead))
	reduced = reduced.skip(c, last, turn.LastOfRole)

	leavesNoLiveHost := len(without(reduced.Nodes, dead)) == 0
	if leavesNoLiveHost && !hasMuted {
		return choice
	}
	return reduced
}

// skip returns a copy of the choice in which some further hosts are skipped for the reason why.
func (choice Choice) skip(c model.Cluster, hosts []string, why turn.Absence) Choice {
	hosts = without(only(c.NodeNames(), hosts), choice.skipped)
	reasons := map[string]turn.Absence{}
	for _, host := range hosts {
		reasons[host] = why
	}
	choice.skipped = slices.Concat(choice.skipped, hosts)
	return choice.leaveOut(c, reasons)
}

// leaveOut returns a copy of the choice in which the hosts that are keys of reasons have moved from Nodes to LeftOut. A host that
// was left out before keeps its earlier reason.
func (choice Choice) leaveOut(c model.Cluster, reasons map[string]turn.Absence) Choice {
	if len(reasons) == 0 {
		return choice
	}

	hosts := slices.Collect(maps.Keys(reasons))
	choice.LeftOut = only(c.NodeNames(), slices.Concat(choice.LeftOut, only(choice.Nodes, hosts)))
	choice.Nodes = without(choice.Nodes, hosts)

	absences := maps.Clone(reasons)
	maps.Copy(absences, choice.absences)
	choice.absences = absences
	return choice
}

// lastOfRoles returns each host that is the only working host in a role of a dead host, such as db2 while db1 is dead.
// It returns no host at which an earlier run stopped, because the roll's work may be the repair of such a host.
func lastOfRoles(c model.Cluster, rs model.Results, dead []string) (last []string) {
	out := slices.Concat(dead, FailedHosts(c, rs), Drained(c))
	for _, role := range rolesOf(c) {
		hosts := model.Cluster{Nodes: c.NodesWith(role)}.NodeNames()
		working := without(hosts, out)
		hasDeadHost := len(only(hosts, dead)) > 0
		if hasDeadHost && len(working) == 1 {
			last = append(last, working[0])
		}
	}

	isLeftOutOfService := func(host string) bool { return machine.Record{Items: leftItems(c, host)}.IsOut() }
	return slices.DeleteFunc(last, isLeftOutOfService)
}

// WarnOfDeadFirst puts the warnings about the dead hosts that a plan skips before all its other findings.
func WarnOfDeadFirst(p *model.Plan) {
	dead := p.Roll.SkippedAs(turn.Down)
	if len(dead) == 0 || len(p.Steps) == 0 {
		return
	}

	i := slices.IndexFunc(p.Findings, func(f model.Finding) bool { return f.Key == findingLeftOut })
	if i >= 0 { // Move the warning about the hosts that are left out to the front.
		p.Findings = slices.Concat(p.Findings[i:i+1], p.Findings[:i], p.Findings[i+1:])
	}

	// That warning doesn't name the dead hosts for which the request has no work.
	others := only(without(dead, p.Roll.LeftOut), p.Unreached)
	if len(others) > 0 {
		p.Findings = slices.Insert(p.Findings, 0, model.Finding{Level: model.Warn, Key: "roll-down", Subjects: others, Volatile: true,
			Text: nodeList(others) + " " + prose.IsOrAre(len(others)) + " unreachable. The roll goes on anyway"})
	}
}

// OfferSkipOfDead offers the same request with --skip for some hosts that don't answer. It also skips the last working hosts of their
// roles, such as db2 while db1 is dead. Such a host isn't skipped if --node names it, unless --node names a dead host too.
// The author of the request then expected the dead host to work.
func OfferSkipOfDead(r model.Request, c model.Cluster, rs model.Results, dead []string) model.Advice {
	choice, _ := Choose(r, c) // OfferSkip offers nothing for a wrong choice.
	last := only(choice.Nodes, lastOfRoles(c, rs, dead))
	if len(only(choice.named, dead)) == 0 {
		last = without(last, choice.named)
	}
	return OfferSkip(r, c, slices.Concat(dead, last))
}
