package alspatch

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// This file chooses the patches that a request is about, and finds the roles and nodes that they affect.

// patchLists are the two lists that decide which patches a request is about.
type patchLists struct {
	now kato.PatchList // The default list, which usually has only the missing patches.
	all kato.PatchList // The list with the installed patches too; empty if it could not be read.
}

// choosePatches returns the patches that a request is about. If there is
// nothing to do, or it cannot be done (stop), the plan says why.
func choosePatches(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) (patches []kato.Patch, stop bool) {
	lists, ok := readPatchLists(r, c, rs, p)
	if !ok {
		return nil, true
	}

	target := patchTarget(r, c)
	candidates := pendingOn(c, lists.now, target)
	if r.Operation != opInstallName {
		candidates = installedOn(lists.all, lists.now, target)
	}

	// With --like, the patches that an earlier run has installed take the place of a name.
	if c.Like != nil {
		return chooseProved(p, c, lists, candidates, target)
	}

	name := r.Arg(0)
	if name == "" {
		if len(candidates) == 0 {
			explainNoPatches(r, p, c, rs, lists)
		}
		return candidates, false
	}

	if i := slices.IndexFunc(candidates, func(pt kato.Patch) bool { return pt.Name == name }); i >= 0 {
		return candidates[i : i+1], false
	}

	explainNotCandidate(p, name, lists, r, c, rs)
	return nil, true
}

// readPatchLists reads the lists that the request needs. If one of them cannot
// be read, ok is false and the plan has a finding.
func readPatchLists(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) (lists patchLists, ok bool) {
	now, err := locatedPatches(c, rs, probe.PatchesID, probe.PatchNodesID)
	if err != nil {
		p.Findings.Add(model.FindingOf(model.Stop, err))
		return lists, false
	}

	if m := now.Mismatch(); m != "" {
		p.Findings.Warn(m+"; alsbot uses the list", model.Advice{})
	}

	// Not every version of kato lists patches by node.
	where, _ := probe.ReadPatches(c, rs, probe.PatchNodesID)
	for _, pt := range where.Pending() {
		if _, listed := now.Find(pt.Name); pt.Nodes && !listed {
			now.Patches = append(now.Patches, pt)
		}
	}

	all, err := locatedPatches(c, rs, probe.AllPatchesID, probe.PatchNodesID)
	_, waiting := now.Find(r.Arg(0))
	needsAll := r.Operation != opInstallName || c.Like != nil || r.Arg(0) != "" && !waiting
	if err != nil && needsAll {
		p.Findings.Add(model.FindingOf(model.Stop, err))
		return lists, false
	}

	return patchLists{now: now, all: all}, true
}

// explainNoPatches notes in the plan that there is no patch to install or revert, and whether other nodes have one.
func explainNoPatches(r model.Request, p *model.Plan, c model.Cluster, rs model.Results, lists patchLists) {
	target := patchTarget(r, c)
	state := "missing"
	elsewhere := lists.now.Pending()
	if r.Operation != opInstallName {
		state = "installed"
		elsewhere = installedOn(lists.all, lists.now, "")
	}

	p.Nothing = "no patch is " + state
	if target != "" {
		p.Nothing += " on " + model.NodeName(target)
		if len(elsewhere) > 0 {
			p.Nothing += "; on other nodes " + prose.CountIs(len(elsewhere), "patch") + ": " + prose.List(patchNames(elsewhere))
		}
	}
}

// explainNotCandidate notes in the plan why the named patch cannot be installed, reinstalled or reverted.
func explainNotCandidate(p *model.Plan, name string, lists patchLists, r model.Request, c model.Cluster, rs model.Results) {
	_, waiting := lists.now.Find(name)
	known, listed := lists.find(name)
	switch {
	case !listed:
		p.Findings.Add(unknownPatch(name, append(patchNames(lists.now.Patches), patchNames(lists.all.Patches)...)))
	case r.Operation == opInstallName:
		p.Nothing = notMissing(c, known, patchTarget(r, c), waiting)
	case r.Operation == opRevertName:
		p.Nothing = notInstalledWords(known, patchTarget(r, c))
	default:
		p.Findings.Stop(notInstalledWords(known, patchTarget(r, c))+", so it can't be installed again",
			model.Advise("Type %s.", installAgain(r, c)).NeedingOtherWords())
	}
}

// find looks a patch up in both lists, and prefers the entry that names its nodes.
func (l patchLists) find(name string) (kato.Patch, bool) {
	now, ok := l.now.Find(name)
	if all, listed := l.all.Find(name); listed && (!ok || !now.Nodes) {
		return all, true
	}
	return now, ok
}

// notMissing says why a patch that kato lists is not missing on the target node, or on any node if target is "".
// waiting is true if the patch is in the list of waiting patches. p.Nodes is true if kato tells on which nodes the patch is.
func notMissing(c model.Cluster, p kato.Patch, target string, waiting bool) string {
	switch {
	case p.Nodes && len(p.InstalledOn)+len(p.MissingOn) == 0 &&
		slices.ContainsFunc(p.Roles, func(role string) bool { return len(c.NodesWith(role)) > 0 }):
		return "kato lists " + p.Name + " for no node, although some have its roles (" + prose.ListOrNone(p.Roles) + ")"
	case p.Nodes && len(p.InstalledOn)+len(p.MissingOn) == 0:
		return p.Name + " is meant for no node of the cluster: none has its roles (" + prose.ListOrNone(p.Roles) + ")"
	case target == "" || !waiting && !p.Nodes && judge.AppliesTo(c, p, target):
		return p.Name + " is installed already"
	case slices.Contains(p.InstalledOn, target):
		return p.Name + " is installed on " + model.NodeName(target) + " already" + missingWords(p, target)
	}

	said := p.Name + " is not meant for " + model.NodeName(target)
	if len(p.Roles) > 0 && !judge.AppliesTo(c, p, target) {
		said += ", which has none of its roles (" + prose.List(p.Roles) + ")"
	}
	return said + missingWords(p, target)
}

// missingWords says where a patch is missing, as the end of a sentence.
func missingWords(p kato.Patch, target string) string {
	switch {
	case !p.Nodes:
		return "; kato does not tell on which nodes it is missing"
	case len(p.MissingOn) > 0:
		return "; it is missing on " + prose.List(p.MissingOn)
	case slices.Contains(p.InstalledOn, target):
		return ""
	}
	return "; it is missing nowhere"
}

// notInstalledWords says that a patch is not installed on the target node, or on any node if target is "". It adds where it is.
func notInstalledWords(p kato.Patch, target string) string {
	said := p.Name + " is not installed"
	if target == "" {
		return said
	}
	said += " on " + model.NodeName(target)
	if len(p.InstalledOn) > 0 {
		said += "; it is installed on " + prose.List(p.InstalledOn)
	}
	return said
}

func unknownPatch(name string, have []string) model.Finding {
	slices.Sort(have)
	have = slices.Compact(have)
	fix := model.Advice{Text: prose.DidYouMean(name, have)}.And(model.Advise("Choose from kato's list: %s.", prose.ListOrNone(have)))
	return model.Finding{Level: model.Stop, Text: "there is no patch " + name, Fix: fix.NeedingOtherWords()}
}

// locatedPatches reads a list of patches. If the list does not tell the nodes,
// they are taken from the JSON, as long as it can be read and does not
// contradict the list.
func locatedPatches(c model.Cluster, rs model.Results, list, where model.StepID) (kato.PatchList, error) {
	l, err := probe.ReadPatches(c, rs, list)
	if err != nil {
		return l, err
	}
	nodes, err := probe.ReadPatches(c, rs, where)
	if err != nil {
		return l, nil //nolint:nilerr // only the list is required
	}
	return withNodes(l, nodes), nil
}

// withNodes adds the nodes that a second list names to the patches of a list.
func withNodes(l, nodes kato.PatchList) kato.PatchList {
	for i, p := range l.Patches {
		// Nodes is true of an entry that names its nodes. The JSON is used only where it has the patch as still missing somewhere.
		if known, ok := nodes.Find(p.Name); ok && !p.Nodes && known.Nodes && known.Pending() {
			l.Patches[i].Nodes = true
			l.Patches[i].InstalledOn = known.InstalledOn
			l.Patches[i].MissingOn = known.MissingOn
		}
	}
	return l
}

// pendingOn returns the patches that the target node still needs, or any node if target is "". If kato doesn't list patches by
// node, the patch's roles decide.
func pendingOn(c model.Cluster, l kato.PatchList, target string) []kato.Patch {
	var out []kato.Patch
	for _, p := range l.Pending() {
		if target == "" || p.PendingOn(target) && (p.Nodes || judge.AppliesTo(c, p, target)) {
			out = append(out, p)
		}
	}
	return out
}

// installedOn returns the patches that the target node has, or any node if target is "". If kato doesn't list patches by node,
// these are the patches that are in the list of all patches, and not in the list of waiting ones.
func installedOn(all, now kato.PatchList, target string) []kato.Patch {
	var out []kato.Patch
	for _, p := range all.Patches {
		_, waiting := now.Find(p.Name)
		switch {
		case p.Nodes && target != "" && slices.Contains(p.InstalledOn, target),
			p.Nodes && target == "" && len(p.InstalledOn) > 0,
			!p.Nodes && !waiting:
			out = append(out, p)
		}
	}

	return out
}

// affectedRoles returns the roles that the patches restart, node by node.
func affectedRoles(r model.Request, c model.Cluster, s kato.Status, patches []kato.Patch) []model.RoleOnNode {
	target := patchTarget(r, c)
	var out []model.RoleOnNode
	for _, p := range patches {
		nodes := p.MissingOn
		if r.Operation != opInstallName {
			nodes = p.InstalledOn
		}

		for _, role := range p.Roles {
			for _, ip := range c.NodesWithRole(s, role) {
				pair := model.RoleOnNode{Role: role, Node: ip}
				// If kato doesn't tell on which nodes the patch is, every node with the role counts.
				if (target == "" || target == ip) && (!p.Nodes || slices.Contains(nodes, ip)) && !slices.Contains(out, pair) {
					out = append(out, pair)
				}
			}
		}
	}

	slices.SortFunc(out, func(a, b model.RoleOnNode) int {
		if n := strings.Compare(a.Role, b.Role); n != 0 {
			return n
		}
		return kato.ByIP(a.Node, b.Node)
	})

	return out
}

// patchedNodes names the nodes that change: those that have a patch if installed is true, and otherwise those that lack it.
// If kato doesn't tell on which nodes a patch is, the patch's roles decide.
func patchedNodes(c model.Cluster, patches []kato.Patch, target string, installed bool) string {
	if target != "" {
		return model.NodeName(target)
	}

	var out []string
	for _, p := range patches {
		nodes := p.MissingOn
		if installed {
			nodes = p.InstalledOn
		}

		if !p.Nodes {
			nodes = nil
			for _, role := range p.Roles {
				for _, n := range c.NodesWith(role) {
					nodes = append(nodes, n.IP)
				}
			}
		}

		out = append(out, nodes...)
	}

	slices.SortFunc(out, kato.ByIP)
	out = slices.Compact(out)
	if len(out) == 0 {
		return "as kato decides"
	}
	return strings.Join(out, ", ")
}
