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

// skipDead returns the choice without those hosts. A skipped host doesn't use the budget, so a dead host is skipped only in a plan
// that approvers have yet to see. It stays skipped in the later plans of its run, even if it is back.
func (choice Choice) skipDead(c model.Cluster, rs model.Results) Choice {
	dead := without(only(c.NodeNames(), rs.Unreached()), c.HostChanges.Added)
	var fewer Choice
	switch {
	case IsBound(c) && c.Later:
		for _, why := range []turn.Absence{turn.Down, turn.LastOfRole} {
			choice = choice.skip(c, c.Planned.Roll.SkippedAs(why), why)
		}
		fewer = choice
	case c.AskedAhead && c.Planned == nil:
		fewer = choice.skip(c, dead, turn.Down)
	case len(c.HostChanges.Muted) > 0:
		dead, fewer = c.HostChanges.Muted, choice
	default:
		return choice
	}

	last := only(without(fewer.Nodes, choice.named), lastOfRoles(c, rs, dead))
	fewer = fewer.skip(c, last, turn.LastOfRole)
	if len(without(fewer.Nodes, dead)) == 0 && len(c.HostChanges.Muted) == 0 {
		return choice
	}
	return fewer
}

// skip returns the choice with some further skipped hosts.
func (choice Choice) skip(c model.Cluster, hosts []string, why turn.Absence) Choice {
	hosts = without(only(c.NodeNames(), hosts), choice.skipped)
	reasons := map[string]turn.Absence{}
	for _, host := range hosts {
		reasons[host] = why
	}
	choice.skipped = slices.Concat(choice.skipped, hosts)
	return choice.leaveOut(c, reasons)
}

// leaveOut returns the choice without some hosts. A host that was left out before keeps its reason.
func (choice Choice) leaveOut(c model.Cluster, reasons map[string]turn.Absence) Choice {
	if len(reasons) == 0 {
		return choice
	}
	hosts := slices.Collect(maps.Keys(reasons))
	choice.LeftOut = only(c.NodeNames(), slices.Concat(choice.LeftOut, only(choice.Nodes, hosts)))
	choice.Nodes = without(choice.Nodes, hosts)
	all := maps.Clone(reasons)
	maps.Copy(all, choice.absences)
	choice.absences = all
	return choice
}

// lastOfRoles returns each host that is the only one to work in a role of a dead host. It returns no host at which a run has stopped,
// because a turn may be its repair.
func lastOfRoles(c model.Cluster, rs model.Results, dead []string) (last []string) {
	out := slices.Concat(dead, FailedHosts(c, rs), Drained(c))
	for _, role := range rolesOf(c) {
		hosts := model.Cluster{Nodes: c.NodesWith(role)}.NodeNames()
		if working := without(hosts, out); len(working) == 1 && len(only(hosts, dead)) > 0 {
			last = append(last, working[0])
		}
	}
	return slices.DeleteFunc(last, func(host string) bool { return machine.Record{Items: leftItems(c, host)}.IsOut() })
}

// WarnOfDeadFirst makes the dead hosts that a plan skips the first warning of its request.
func WarnOfDeadFirst(p *model.Plan) {
	dead := p.Roll.SkippedAs(turn.Down)
	if len(dead) == 0 || len(p.Steps) == 0 {
		return
	}

	if i := slices.IndexFunc(p.Findings, func(f model.Finding) bool { return f.Key == findingLeftOut }); i >= 0 {
		p.Findings = slices.Concat(p.Findings[i:i+1], p.Findings[:i], p.Findings[i+1:])
	}
	if others := only(without(dead, p.Roll.LeftOut), p.Unreached); len(others) > 0 { // The request has no work for these hosts.
		p.Findings = slices.Insert(p.Findings, 0, model.Finding{Level: model.Warn, Key: "roll-down", Subjects: others, Volatile: true,
			Text: nodeList(others) + " " + prose.IsOrAre(len(others)) + " unreachable. The roll goes on anyway"})
	}
}

// OfferSkipOfDead is OfferSkip for hosts that don't answer. It also skips the last working hosts of their roles. A request that names
// such a host keeps it, unless it names a dead host too: its author has then expected that host to work.
func OfferSkipOfDead(r model.Request, c model.Cluster, rs model.Results, dead []string) model.Advice {
	choice, _ := Choose(r, c) // OfferSkip offers nothing for a wrong choice.
	last := only(choice.Nodes, lastOfRoles(c, rs, dead))
	if len(only(choice.named, dead)) == 0 {
		last = without(last, choice.named)
	}
	return OfferSkip(r, c, slices.Concat(dead, last))
}
