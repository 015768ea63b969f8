package judge

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// This file turns the misses of a desired state into sentences: one for each kind of problem, with the names and nodes that it affects.

// missGroup is a group of misses that differ only in names and nodes. Miss is the first of them.
type missGroup struct {
	state.Miss
	names, nodes []string
}

// groupMisses merges the differences between a cluster and its desired state that one sentence can describe, such as the same role that
// is down on three nodes. It returns the groups with the most important first.
func groupMisses(misses []state.Miss) (groups []missGroup) {
	for _, miss := range misses {
		subject := miss.Desired.Subject
		i := slices.IndexFunc(groups, func(g missGroup) bool { return g.fits(miss) })
		if i < 0 {
			i = len(groups)
			groups = append(groups, missGroup{Miss: miss})
		}
		groups[i].names = prose.Unique(append(groups[i].names, subject.Name))
		groups[i].nodes = prose.Unique(append(groups[i].nodes, subject.Node))
	}

	slices.SortStableFunc(groups, func(a, b missGroup) int { return cmp.Compare(a.rank(), b.rank()) })
	return groups
}

// rank orders the groups of problems that a run left, the lowest rank first. A node that doesn't answer comes first, because it explains
// the rest. Then follow outages, other known problems, and last what is unknown.
func (g missGroup) rank() int {
	const (
		rankUnreachable = iota
		rankOutage
		rankOther
		rankUnknown
	)

	shouldRun := g.Desired.Subject.Kind == model.SubjectRole && g.Desired.Value == "running"
	isRoleDown := shouldRun && g.Found.Value != RoleAbsent
	switch {
	case g.silent():
		return rankUnreachable
	// A fact without a value couldn't be read.
	case g.Found.Value == "":
		return rankUnknown
	case isRoleDown, g.Found.Value == katoGone:
		return rankOutage
	}
	return rankOther
}

// fits reports whether one more difference from the desired state can share the group's sentence, such as "dea didn't stop on X and Y".
// A group has either one name or one node, because "A and B on X and Y" would claim all four combinations.
func (g missGroup) fits(miss state.Miss) bool {
	subject := miss.Desired.Subject
	hasSameValues := g.Found.Value == miss.Found.Value && g.Desired.Value == miss.Desired.Value
	if g.Desired.Subject.Kind != subject.Kind || !hasSameValues {
		return false
	}
	if slices.Equal(g.names, []string{subject.Name}) {
		return true
	}

	// Only the sentences about roles and patches can list several names.
	if subject.Kind != model.SubjectRole && subject.Kind != model.SubjectPatch {
		return false
	}
	// If the state is unknown, or the nodes don't answer, any combination of names and nodes may share the sentence.
	isUnknown := g.Found.Value == "" || g.silent()
	return isUnknown || slices.Equal(g.nodes, []string{subject.Node})
}

// silent reports whether the group is about roles on nodes that don't answer.
func (g missGroup) silent() bool {
	isNodeSilent := g.Found.Value == Unreachable || g.Found.Unread == NodeSilent
	return g.Desired.Subject.Kind == model.SubjectRole && isNodeSilent
}

// onNodes returns " on NODES", or "" if the group is about the whole cluster.
func (g missGroup) onNodes() string {
	if g.nodes[0] == "" {
		return ""
	}
	return " on " + prose.UpToThree(g.nodes)
}

// sentence describes a group of similar problems that a run left, as in "router didn't stop on 10.0.0.12".
// Desired is what the plan was to bring about, and Found is what the cluster has instead.
func (g missGroup) sentence(p model.Plan) string {
	switch kind, found := g.Desired.Subject.Kind, g.Found.Value; {
	case g.silent():
		return prose.UpToThree(g.nodes) + " " + prose.IsOrAre(len(g.nodes)) + " unreachable"
	// A fact without a value couldn't be read.
	case found == "":
		return g.describeUnknown(p)
	case kind == model.SubjectRole:
		return g.describeRoles(p)
	case kind == model.SubjectPatch:
		return g.describePatches(p)
	case kind == subjectRestart:
		return g.describeRestart(p)
	case kind == subjectMode:
		return "Maintenance mode is still " + found
	case kind == subjectModeDuring:
		return "Maintenance mode was " + found + " during the run"
	case kind == SubjectVersion && found == katoGone:
		return "kato is gone from " + prose.UpToThree(g.nodes)
	case kind == SubjectVersion:
		return prose.UpToThree(g.nodes) + " " + prose.IsOrAre(len(g.nodes)) + " at " + found + ", not " + describeDesiredVersion(g.Desired)
	case kind == SubjectRoleList:
		return g.describeRoleList(p)
	case kind == SubjectParts:
		return "These parts weren't imported: " + found
	case kind == SubjectApps:
		return "These applications weren't deployed again: " + found
	case kind == SubjectFile, kind == SubjectNothing, kind == SubjectRestored:
		return prose.Capitalized(found)
	case g.names[0] == SubjectArrived:
		return "Not all data has arrived at the new place (" + strings.Fields(found)[0] + " of " + g.Desired.Value + ")"
	case kind == SubjectOldPlace:
		return "The old place is no link to the new one, and holds " + found
	case commandNames[kind] != "" && found == probe.CommandFailed:
		// commandNames has the commands, such as an import, whose effect only kato's own records show.
		return commandNames[kind] + " didn't finish"
	case commandNames[kind] != "":
		return commandNames[kind] + " didn't happen"
	}

	return prose.Capitalized(g.String())
}

// commandNames are the commands whose effect only kato's own records show, as the subject of a sentence.
var commandNames = map[string]string{SubjectImport: "The import", SubjectReinstall: "The reinstall",
	SubjectFetched: "The update of the patch list"}

// describeDesiredVersion returns the desired version, or "a newer version" or "an older version" if no exact one is demanded.
func describeDesiredVersion(desired state.Desired) string {
	switch desired.Relation {
	case state.Above:
		return "a newer version"
	case state.Below:
		return "an older version"
	default:
		return desired.Value
	}
}

// describeUnknown returns the sentence for something that a run was to bring about, and that couldn't be read afterwards.
// An example is "The state of router is unknown".
func (g missGroup) describeUnknown(p model.Plan) string {
	switch kind := g.Desired.Subject.Kind; {
	case kind == model.SubjectRole:
		return "The state of " + prose.UpToThree(g.names) + " is unknown"
	case kind == model.SubjectPatch:
		return "It is unknown whether " + prose.UpToThree(g.names) + " " + prose.IsOrAre(len(g.names)) + " installed" + g.onNodes()
	case kind == subjectRestart:
		return "It is unknown whether " + prose.UpToThree(g.restartedRoles(p)) + " restarted" + g.onNodes()
	case commandNames[kind] != "":
		return "It is unknown whether " + prose.Uncapitalized(commandNames[kind]) + " worked"
	case kind == SubjectVersion:
		return "The " + kind + g.onNodes() + " is unknown"
	case kind == SubjectRoleList:
		return "The " + kind + g.onNodes() + " are unknown"
	}

	return prose.Capitalized(cmp.Or(g.names[0], g.Desired.Subject.Kind)) + " is unknown"
}

// describeRoles returns the sentence for roles that aren't in the desired state after a run, such as "router didn't stop on 10.0.0.12".
func (g missGroup) describeRoles(p model.Plan) string {
	roles := prose.UpToThree(g.names)
	switch found := g.Found.Value; {
	case g.Desired.Value == "stopped":
		return roles + " didn't stop" + g.onNodes()
	case g.Found.Moving:
		return roles + " " + prose.IsOrAre(len(g.names)) + " still " + found + g.onNodes()
	case p.Action().Roles.OnlyStarts():
		return roles + " didn't start" + g.onNodes() + " (" + found + ")"
	case p.Action().Roles == model.RemovesRoles:
		return roles + " " + prose.IsOrAre(len(g.names)) + " " + found + g.onNodes()
	default:
		return roles + " didn't come back" + g.onNodes() + " (" + found + ")"
	}
}

// describePatches returns the sentence for patches that weren't installed, removed or forgotten.
func (g missGroup) describePatches(p model.Plan) string {
	patches := prose.UpToThree(g.names) + " " + prose.IsOrAre(len(g.names))
	switch where := strings.TrimPrefix(g.Found.Value, PatchMissing); {
	case p.Action().Patches == model.ForgetsPatches:
		return patches + " still on record as installed" + g.onNodes()
	// The patch was to be reverted, and the value "missing on NODES" says that only those nodes lost it.
	case g.Desired.Value == PatchMissing && g.Found.Value != PatchInstalled:
		return patches + " removed only" + where
	case g.Desired.Value == PatchMissing:
		return patches + " still installed" + g.onNodes()
	default:
		return patches + " not installed" + g.onNodes() + where
	}
}

// restartedRoles returns the roles that a plan restarts on the nodes that a group of problems is about.
func (g missGroup) restartedRoles(p model.Plan) []string {
	// A group about the whole cluster has the one node "", and includes all roles.
	isWholeCluster := g.nodes[0] == ""
	var onNodes []model.RoleOnNode
	for _, role := range p.Roles {
		if isWholeCluster || slices.Contains(g.nodes, role.Node) {
			onNodes = append(onNodes, role)
		}
	}

	roles, _ := model.GroupByRole(onNodes)
	return roles
}

// describeRestart returns the sentence for a restart that failed or didn't happen.
func (g missGroup) describeRestart(p model.Plan) string {
	// The value may name the roles that kept their processes.
	if roles, namesRoles := strings.CutPrefix(g.Found.Value, probe.NotRestarted+" for "); namesRoles {
		return roles + " didn't restart: " + probe.NotRestarted
	}

	roles := prose.UpToThree(g.restartedRoles(p))
	switch g.Found.Value {
	case probe.CommandFailed:
		return "The restart of " + roles + " failed" + g.onNodes()
	case probe.NotRestarted:
		return roles + " didn't restart" + g.onNodes() + ": " + probe.NotRestarted
	}
	return roles + " didn't restart" + g.onNodes()
}

// describeRoleList returns the sentence for a node that lacks a desired role, or has a role that it shouldn't have.
func (g missGroup) describeRoleList(p model.Plan) string {
	nodes := prose.UpToThree(g.nodes)
	actual := strings.Split(g.Found.Value, ", ")
	desired := strings.Split(g.Desired.Value, ", ")
	if lacking := rolesWithout(desired, actual); len(lacking) > 0 {
		return nodes + " doesn't have the role " + prose.UpToThree(lacking)
	}

	surplus := rolesWithout(actual, desired)
	if p.Action().Roles == model.RemovesRoles {
		return nodes + " still has the role " + prose.UpToThree(surplus)
	}
	return nodes + " has the role " + prose.UpToThree(surplus)
}

// rolesWithout returns the roles that aren't in excluded.
func rolesWithout(roles, excluded []string) (rest []string) {
	for _, role := range roles {
		if !slices.Contains(excluded, role) {
			rest = append(rest, role)
		}
	}
	return rest
}

// describeMisses returns a sentence for each group of problems that a run left, unless another group explains it. For example, a role that
// is down explains the failed restart on its node. untouched contains the nodes on which a restart never began.
// whyUnknown says why the first unknown fact couldn't be read. The groups must be in the order of groupMisses.
func describeMisses(groups []missGroup, p model.Plan) (wrong, untouched []string, whyUnknown string) {
	hasWrongRoleList := slices.ContainsFunc(groups, missGroup.isRoleList)
	var reportedNodes []string // These are the nodes whose problem an earlier group already explains.

	for _, g := range groups {
		if g.isRestartNotBegun() {
			untouched = append(untouched, g.nodes...)
			continue
		}
		if g.isExplainedBy(reportedNodes) {
			continue
		}

		isUnknown := g.Found.Value == "" && !g.silent()
		switch kind := g.Desired.Subject.Kind; {
		case kind == model.SubjectRole && !isUnknown:
			reportedNodes = append(reportedNodes, g.nodes...)
		case kind == SubjectVersion:
			// A wrong version explains the misses about the whole cluster, whose node is "".
			reportedNodes = append(reportedNodes, "")
		}

		// If a role wasn't added or removed, that is reported, and the role's state needs no sentence of its own.
		if g.followsRoleList() && hasWrongRoleList {
			continue
		}

		wrong = append(wrong, g.sentence(p))
		if isUnknown {
			whyUnknown = cmp.Or(whyUnknown, g.Found.Unread)
		}
	}

	return wrong, untouched, prose.Capitalized(whyUnknown)
}

// isRestartNotBegun reports whether the group is about particular nodes on which a restart never began.
func (g missGroup) isRestartNotBegun() bool {
	isRestartOnNodes := g.Desired.Subject.Kind == subjectRestart && g.nodes[0] != ""
	return isRestartOnNodes && g.Found.Value == probe.NotBegun
}

// isExplainedBy reports whether a group of problems is about a restart or an upgrade, and only on nodes with an already reported problem.
// A further sentence would add nothing then: a role that is down already explains the failed restart on its node.
func (g missGroup) isExplainedBy(reportedNodes []string) bool {
	consequences := []string{subjectRestart, SubjectVersion, SubjectVersions, SubjectUpgrading}
	if !slices.Contains(consequences, g.Desired.Subject.Kind) {
		return false
	}

	for _, node := range g.nodes {
		if !slices.Contains(reportedNodes, node) {
			return false
		}
	}
	return true
}

// isRoleList reports whether the group is about which roles a node has, and not about their state.
func (g missGroup) isRoleList() bool { return g.Desired.Subject.Kind == SubjectRoleList }

// followsRoleList reports whether a role may be in the wrong state only because a run failed to add it to its node, or to remove it.
func (g missGroup) followsRoleList() bool {
	notAdded := g.Found.Value == RoleAbsent
	notRemoved := g.Desired.Value == "stopped" && g.Found.Value == "running"
	return g.Desired.Subject.Kind == model.SubjectRole && (notAdded || notRemoved)
}
