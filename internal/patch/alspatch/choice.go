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
	waiting kato.PatchList // The default list, which usually contains only the missing patches.
	all     kato.PatchList // The list with the installed patches too; empty if it could not be read.
}

// choosePatches returns the ALS patches that a request installs, reinstalls or reverts. If there is nothing to do, or if the request
// can't be carried out, it writes the reason into the plan. stop is true if the caller must not plan any further.
func choosePatches(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) (patches []kato.Patch, stop bool) {
	lists, ok := readPatchLists(r, c, rs, p)
	if !ok {
		return nil, true
	}

	target := patchTarget(r, c)
	candidates := patchesMissingOnNode(c, lists.waiting, target)
	if r.Operation != opInstallName {
		candidates = patchesInstalledOnNode(lists.all, lists.waiting, target)
	}

	// With --like, the patches that an earlier run installed take the place of a name.
	if c.Like != nil {
		return chooseProved(p, c, lists, candidates, target)
	}

	name := r.Arg(0)
	// Without a name, the request is about all candidates.
	if name == "" {
		if len(candidates) == 0 {
			explainNoPatches(r, p, c, rs, lists)
		}
		return candidates, false
	}

	for i, patch := range candidates {
		if patch.Name == name {
			return candidates[i : i+1], false
		}
	}

	explainNotCandidate(p, name, lists, r, c, rs)
	return nil, true
}

// readPatchLists reads kato's lists of patches from the results: the waiting patches, which are still missing somewhere, and all patches.
// If a list that the request needs can't be read, ok is false, and the plan gets a finding that stops it.
func readPatchLists(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) (lists patchLists, ok bool) {
	waiting, err := locatedPatches(c, rs, probe.PatchesID, probe.PatchNodesID)
	if err != nil {
		p.Findings.Add(model.FindingOf(model.Stop, err))
		return lists, false
	}

	// kato's own count of patches differs from its list.
	if mismatch := waiting.Mismatch(); mismatch != "" {
		p.Findings.Warn(mismatch+"; alsbot uses the list", model.Advice{})
	}

	// Add the patches that only the list by node shows as missing somewhere. Not every version of kato has that list.
	byNode, _ := probe.ReadPatches(c, rs, probe.PatchNodesID)
	for _, patch := range byNode.Pending() {
		// Nodes is true if kato reports on which nodes the patch is.
		if _, listed := waiting.Find(patch.Name); patch.Nodes && !listed {
			waiting.Patches = append(waiting.Patches, patch)
		}
	}

	// Only a plain installation of waiting patches can do without the list of all patches.
	_, isWaiting := waiting.Find(r.Arg(0))
	namesOtherPatch := r.Arg(0) != "" && !isWaiting
	needsAll := r.Operation != opInstallName || c.Like != nil || namesOtherPatch
	all, err := locatedPatches(c, rs, probe.AllPatchesID, probe.PatchNodesID)
	if err != nil && needsAll {
		p.Findings.Add(model.FindingOf(model.Stop, err))
		return lists, false
	}

	return patchLists{waiting: waiting, all: all}, true
}

// explainNoPatches notes in the plan that there is no patch to install or revert, and whether other nodes have one.
func explainNoPatches(r model.Request, p *model.Plan, c model.Cluster, rs model.Results, lists patchLists) {
	target := patchTarget(r, c)
	condition := "missing"
	elsewhere := lists.waiting.Pending()
	if r.Operation != opInstallName {
		condition = "installed"
		elsewhere = patchesInstalledOnNode(lists.all, lists.waiting, "")
	}

	p.Nothing = "no patch is " + condition
	// The request is for one node.
	if target != "" {
		p.Nothing += " on " + model.NodeName(target)
		if len(elsewhere) > 0 {
			p.Nothing += "; on other nodes " + prose.CountIs(len(elsewhere), "patch") + ": " + prose.List(patchNames(elsewhere))
		}
	}
}

// explainNotCandidate notes in the plan why the named patch cannot be installed, reinstalled or reverted.
func explainNotCandidate(p *model.Plan, name string, lists patchLists, r model.Request, c model.Cluster, rs model.Results) {
	_, isWaiting := lists.waiting.Find(name)
	known, listed := lists.find(name)
	switch {
	case !listed:
		p.Findings.Add(unknownPatch(name, append(patchNames(lists.waiting.Patches), patchNames(lists.all.Patches)...)))
	case r.Operation == opInstallName:
		p.Nothing = notMissing(c, known, patchTarget(r, c), isWaiting)
	case r.Operation == opRevertName:
		p.Nothing = notInstalledWords(known, patchTarget(r, c))
	default:
		p.Findings.Stop(notInstalledWords(known, patchTarget(r, c))+", so it can't be installed again",
			model.Advise("Type %s.", installAgain(r, c)).NeedingOtherWords())
	}
}

// find returns a patch from one of the two lists. It prefers the entry in the list of waiting patches if that entry names its nodes.
func (l patchLists) find(name string) (kato.Patch, bool) {
	waiting, isWaiting := l.waiting.Find(name)
	if isWaiting && waiting.Nodes {
		return waiting, true
	}
	if patch, listed := l.all.Find(name); listed {
		return patch, true
	}
	return waiting, isWaiting
}

// notMissing says why a patch that kato lists is not missing on the target node, or on any node if target is "".
// isWaiting is true if the patch is in the list of waiting patches. patch.Nodes is true if kato reports on which nodes the patch is.
func notMissing(c model.Cluster, patch kato.Patch, target string, isWaiting bool) string {
	isForNoNode := patch.Nodes && len(patch.InstalledOn) == 0 && len(patch.MissingOn) == 0
	if isForNoNode {
		someNodeHasRole := slices.ContainsFunc(patch.Roles, func(role string) bool { return len(c.NodesWith(role)) > 0 })
		if someNodeHasRole {
			return "kato lists " + patch.Name + " for no node, although some have its roles (" + prose.ListOrNone(patch.Roles) + ")"
		}
		return patch.Name + " is meant for no node of the cluster: none has its roles (" + prose.ListOrNone(patch.Roles) + ")"
	}

	// Without nodes in the list, a patch that isn't waiting is installed on all nodes with its roles.
	isInstalledEverywhere := !patch.Nodes && !isWaiting
	appliesToTarget := judge.AppliesTo(c, patch, target)
	switch {
	case target == "", isInstalledEverywhere && appliesToTarget:
		return patch.Name + " is installed already"
	case slices.Contains(patch.InstalledOn, target):
		return patch.Name + " is installed on " + model.NodeName(target) + " already" + missingWords(patch, target)
	}

	text := patch.Name + " is not meant for " + model.NodeName(target)
	if len(patch.Roles) > 0 && !appliesToTarget {
		text += ", which has none of its roles (" + prose.List(patch.Roles) + ")"
	}
	return text + missingWords(patch, target)
}

// missingWords says where a patch is missing, as the end of a sentence.
func missingWords(patch kato.Patch, target string) string {
	switch {
	// kato doesn't report on which nodes the patch is.
	case !patch.Nodes:
		return "; kato does not tell on which nodes it is missing"
	case len(patch.MissingOn) > 0:
		return "; it is missing on " + prose.List(patch.MissingOn)
	case slices.Contains(patch.InstalledOn, target):
		return ""
	}
	return "; it is missing nowhere"
}

// notInstalledWords says that a patch is not installed on the target node, or on any node if target is "". It adds the other nodes
// that have the patch.
func notInstalledWords(patch kato.Patch, target string) string {
	text := patch.Name + " is not installed"
	if target == "" {
		return text
	}

	text += " on " + model.NodeName(target)
	if len(patch.InstalledOn) > 0 {
		text += "; it is installed on " + prose.List(patch.InstalledOn)
	}
	return text
}

// unknownPatch returns the finding that stops a plan for a name that kato doesn't list. It suggests the known names, which it sorts.
func unknownPatch(name string, known []string) model.Finding {
	slices.Sort(known)
	known = slices.Compact(known)
	fix := model.Advice{Text: prose.DidYouMean(name, known)}.And(model.Advise("Choose from kato's list: %s.", prose.ListOrNone(known)))
	return model.Finding{Level: model.Stop, Text: "there is no patch " + name, Fix: fix.NeedingOtherWords()}
}

// locatedPatches reads the list of patches from the probe listID. If that list doesn't name the nodes of its patches, they are taken
// from the JSON of the probe nodesID, as long as the JSON can be read and doesn't contradict the list.
func locatedPatches(c model.Cluster, rs model.Results, listID, nodesID model.StepID) (kato.PatchList, error) {
	list, err := probe.ReadPatches(c, rs, listID)
	if err != nil {
		return list, err
	}

	byNode, err := probe.ReadPatches(c, rs, nodesID)
	if err != nil {
		return list, nil //nolint:nilerr // only the list is required
	}
	return withNodes(list, byNode), nil
}

// withNodes adds the nodes that the list byNode names to those patches of a list that lack them. It changes the list's patches in place.
func withNodes(list, byNode kato.PatchList) kato.PatchList {
	for i, patch := range list.Patches {
		// Nodes is true for an entry that names its nodes.
		located, listed := byNode.Find(patch.Name)
		if patch.Nodes || !listed {
			continue
		}

		// The second list is used only if it shows the patch as still missing somewhere.
		if located.Nodes && located.Pending() {
			list.Patches[i].Nodes = true
			list.Patches[i].InstalledOn = located.InstalledOn
			list.Patches[i].MissingOn = located.MissingOn
		}
	}
	return list
}

// patchesMissingOnNode returns the patches that the target node still needs, or any node if target is "". If kato doesn't list patches by
// node, which patch.Nodes says, the patch's roles decide.
func patchesMissingOnNode(c model.Cluster, list kato.PatchList, target string) []kato.Patch {
	if target == "" {
		return list.Pending()
	}

	var pending []kato.Patch
	for _, patch := range list.Pending() {
		mayBeForTarget := patch.Nodes || judge.AppliesTo(c, patch, target)
		if mayBeForTarget && patch.PendingOn(target) {
			pending = append(pending, patch)
		}
	}
	return pending
}

// patchesInstalledOnNode returns the patches that the target node has, or any node if target is "". If kato doesn't list patches by node,
// which patch.Nodes says, these are the patches that are in the list of all patches, and not in the list of waiting ones.
func patchesInstalledOnNode(all, waiting kato.PatchList, target string) []kato.Patch {
	var installed []kato.Patch
	for _, patch := range all.Patches {
		var isInstalled bool
		switch {
		case !patch.Nodes:
			_, isWaiting := waiting.Find(patch.Name)
			isInstalled = !isWaiting
		case target == "":
			isInstalled = len(patch.InstalledOn) > 0
		default:
			isInstalled = slices.Contains(patch.InstalledOn, target)
		}

		if isInstalled {
			installed = append(installed, patch)
		}
	}

	return installed
}

// affectedRoles returns the roles that the patches restart, each with its node, sorted by role and then by node.
func affectedRoles(r model.Request, c model.Cluster, status kato.Status, patches []kato.Patch) []model.RoleOnNode {
	target := patchTarget(r, c)
	var affected []model.RoleOnNode
	for _, patch := range patches {
		changedNodes := patch.MissingOn
		if r.Operation != opInstallName {
			changedNodes = patch.InstalledOn
		}

		for _, role := range patch.Roles {
			for _, ip := range c.NodesWithRole(status, role) {
				// An empty target stands for all nodes.
				isTarget := target == "" || target == ip
				// If kato doesn't report on which nodes the patch is, every node with the role counts.
				isChanged := !patch.Nodes || slices.Contains(changedNodes, ip)
				pair := model.RoleOnNode{Role: role, Node: ip}
				if isTarget && isChanged && !slices.Contains(affected, pair) {
					affected = append(affected, pair)
				}
			}
		}
	}

	slices.SortFunc(affected, func(a, b model.RoleOnNode) int {
		if order := strings.Compare(a.Role, b.Role); order != 0 {
			return order
		}
		return kato.ByIP(a.Node, b.Node)
	})

	return affected
}

// patchedNodes names the nodes that a patch command changes, for approvers. That is target, if the command is for one node. Otherwise
// they are the nodes that have a patch if installed is true, as for a revert, and else those that lack it.
// If kato doesn't report on which nodes a patch is, which patch.Nodes says, the patch's roles decide.
func patchedNodes(c model.Cluster, patches []kato.Patch, target string, installed bool) string {
	if target != "" {
		return model.NodeName(target)
	}

	var nodes []string
	for _, patch := range patches {
		switch {
		case !patch.Nodes:
			for _, role := range patch.Roles {
				for _, node := range c.NodesWith(role) {
					nodes = append(nodes, node.IP)
				}
			}
		case installed:
			nodes = append(nodes, patch.InstalledOn...)
		default:
			nodes = append(nodes, patch.MissingOn...)
		}
	}

	slices.SortFunc(nodes, kato.ByIP)
	nodes = slices.Compact(nodes)
	if len(nodes) == 0 {
		return "as kato decides"
	}
	return strings.Join(nodes, ", ")
}
