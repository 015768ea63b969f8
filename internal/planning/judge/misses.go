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

// This file turns missed wants into sentences: one for each kind of problem, with the names and nodes that it affects.

// missGroup is a group of misses that differ only in names and nodes.
type missGroup struct {
	state.Miss
	names, nodes []string
}

// groupMisses merges the misses that one sentence can tell, and orders them: what is known comes before what isn't, and a
// node that doesn't answer comes first, since it explains the rest.
func groupMisses(misses []state.Miss) (groups []missGroup) {
	for _, m := range misses {
		about := m.Desired.Subject
		i := slices.IndexFunc(groups, func(g missGroup) bool { return g.takes(m) })
		if i < 0 {
			i = len(groups)
			groups = append(groups, missGroup{Miss: m})
		}
		groups[i].names = prose.Unique(append(groups[i].names, about.Name))
		groups[i].nodes = prose.Unique(append(groups[i].nodes, about.Node))
	}

	rank := func(g missGroup) int {
		switch {
		case g.silent():
			return 0
		// A fact without a value couldn't be read.
		case g.Found.Value == "":
			return 3
		case g.Desired.Subject.Kind == model.SubjectRole && g.Desired.Value == "running" && g.Found.Value != RoleAbsent, g.Found.Value == katoGone:
			return 1
		}
		return 2
	}

	slices.SortStableFunc(groups, func(a, b missGroup) int { return cmp.Compare(rank(a), rank(b)) })
	return groups
}

// takes reports whether a miss fits the group's sentence. A group has either one name or one node, because "A and B on X and Y"
// would claim all four combinations.
func (g missGroup) takes(m state.Miss) bool {
	about := m.Desired.Subject
	if g.Desired.Subject.Kind != about.Kind || g.Found.Value != m.Found.Value || g.Desired.Value != m.Desired.Value {
		return false
	}
	only := func(all []string, one string) bool { return len(all) == 1 && all[0] == one }
	named := about.Kind == model.SubjectRole || about.Kind == model.SubjectPatch
	return only(g.names, about.Name) || named && (only(g.nodes, about.Node) || g.Found.Value == "" || g.silent())
}

// silent reports whether the group is about roles on nodes that don't answer.
func (g missGroup) silent() bool {
	return g.Desired.Subject.Kind == model.SubjectRole && (g.Found.Value == Unreachable || g.Found.Unread == NodeSilent)
}

// on returns " on NODES", or "" for what is about the whole cluster.
func (g missGroup) on() string {
	if g.nodes[0] == "" {
		return ""
	}
	return " on " + prose.UpToThree(g.nodes)
}

// sentence says what is wrong.
func (g missGroup) sentence(p model.Plan) string {
	switch kind, found := g.Desired.Subject.Kind, g.Found.Value; {
	case g.silent():
		return prose.UpToThree(g.nodes) + " " + prose.IsOrAre(len(g.nodes)) + " unreachable"
	// A fact without a value couldn't be read.
	case found == "":
		return g.unknown(p)
	case kind == model.SubjectRole:
		return g.ofRoles(p)
	case kind == model.SubjectPatch:
		return g.ofPatches(p)
	case kind == subjectRestart:
		return g.ofRestart(p)
	case kind == subjectMode:
		return "Maintenance mode is still " + found
	case kind == subjectModeDuring:
		return "Maintenance mode was " + found + " during the run"
	case kind == SubjectVersion && found == katoGone:
		return "kato is gone from " + prose.UpToThree(g.nodes)
	case kind == SubjectVersion:
		return prose.UpToThree(g.nodes) + " " + prose.IsOrAre(len(g.nodes)) + " at " + found + ", not " + wantedVersion(g.Desired)
	case kind == SubjectRoleList:
		return g.ofRoleList(p)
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
		return commandNames[kind] + " didn't finish"
	case commandNames[kind] != "":
		return commandNames[kind] + " didn't happen"
	}

	return prose.Capitalized(g.String())
}

// commandNames are the commands whose effect only kato's own records show, as the subject of a sentence.
var commandNames = map[string]string{SubjectImport: "The import", SubjectReinstall: "The reinstall",
	SubjectFetched: "The update of the patch list"}

func wantedVersion(w state.Desired) string {
	switch w.Relation {
	case state.Above:
		return "a newer version"
	case state.Below:
		return "an older version"
	default:
		return w.Value
	}
}

// unknown describes a fact that couldn't be read.
func (g missGroup) unknown(p model.Plan) string {
	switch kind := g.Desired.Subject.Kind; {
	case kind == model.SubjectRole:
		return "The state of " + prose.UpToThree(g.names) + " is unknown"
	case kind == model.SubjectPatch:
		return "It is unknown whether " + prose.UpToThree(g.names) + " " + prose.IsOrAre(len(g.names)) + " installed" + g.on()
	case kind == subjectRestart:
		return "It is unknown whether " + prose.UpToThree(g.rolesOf(p)) + " restarted" + g.on()
	case commandNames[kind] != "":
		return "It is unknown whether " + prose.Uncapitalized(commandNames[kind]) + " worked"
	case kind == SubjectVersion:
		return "The " + kind + g.on() + " is unknown"
	case kind == SubjectRoleList:
		return "The " + kind + g.on() + " are unknown"
	}

	return prose.Capitalized(cmp.Or(g.names[0], g.Desired.Subject.Kind)) + " is unknown"
}

// ofRoles returns the sentence for roles that aren't in the wanted state.
func (g missGroup) ofRoles(p model.Plan) string {
	roles := prose.UpToThree(g.names)
	switch found := g.Found.Value; {
	case g.Desired.Value == "stopped":
		return roles + " didn't stop" + g.on()
	case g.Found.Moving:
		return roles + " " + prose.IsOrAre(len(g.names)) + " still " + found + g.on()
	case p.Action().Roles.OnlyStarts():
		return roles + " didn't start" + g.on() + " (" + found + ")"
	case p.Action().Roles == model.RemovesRoles:
		return roles + " " + prose.IsOrAre(len(g.names)) + " " + found + g.on()
	default:
		return roles + " didn't come back" + g.on() + " (" + found + ")"
	}
}

// ofPatches returns the sentence for patches that weren't installed, removed or forgotten.
func (g missGroup) ofPatches(p model.Plan) string {
	patches := prose.UpToThree(g.names) + " " + prose.IsOrAre(len(g.names))
	switch where := strings.TrimPrefix(g.Found.Value, PatchMissing); {
	case p.Action().Patches == model.ForgetsPatches:
		return patches + " still on record as installed" + g.on()
	// The patch was to be reverted, and the value "missing on NODES" says that only those nodes have lost it.
	case g.Desired.Value == PatchMissing && g.Found.Value != PatchInstalled:
		return patches + " removed only" + where
	case g.Desired.Value == PatchMissing:
		return patches + " still installed" + g.on()
	default:
		return patches + " not installed" + g.on() + where
	}
}

// rolesOf returns the roles that a plan restarts on the group's nodes.
func (g missGroup) rolesOf(p model.Plan) []string {
	roles, _ := model.GroupByRole(slices.DeleteFunc(slices.Clone(p.Roles), func(on model.RoleOnNode) bool {
		// A group about the whole cluster has the one node "", and keeps all roles.
		return g.nodes[0] != "" && !slices.Contains(g.nodes, on.Node)
	}))
	return roles
}

// ofRestart returns the sentence for a restart that failed or didn't happen.
func (g missGroup) ofRestart(p model.Plan) string {
	if which, named := strings.CutPrefix(g.Found.Value, probe.NotRestarted+" for "); named {
		return which + " didn't restart: " + probe.NotRestarted
	}
	switch g.Found.Value {
	case probe.CommandFailed:
		return "The restart of " + prose.UpToThree(g.rolesOf(p)) + " failed" + g.on()
	case probe.NotRestarted:
		return prose.UpToThree(g.rolesOf(p)) + " didn't restart" + g.on() + ": " + probe.NotRestarted
	}
	return prose.UpToThree(g.rolesOf(p)) + " didn't restart" + g.on()
}

// ofRoleList returns the sentence for a node that lacks a wanted role, or has an unwanted one.
func (g missGroup) ofRoleList(p model.Plan) string {
	has, wanted := strings.Split(g.Found.Value, ", "), strings.Split(g.Desired.Value, ", ")
	without := func(all, some []string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(role string) bool { return slices.Contains(some, role) })
	}
	if lacking := without(wanted, has); len(lacking) > 0 {
		return prose.UpToThree(g.nodes) + " doesn't have the role " + prose.UpToThree(lacking)
	}
	if p.Action().Roles == model.RemovesRoles {
		return prose.UpToThree(g.nodes) + " still has the role " + prose.UpToThree(without(has, wanted))
	}

	return prose.UpToThree(g.nodes) + " has the role " + prose.UpToThree(without(has, wanted))
}

// describeMisses returns a sentence for each group that no other group explains, the nodes on which a restart never began, and the
// reason why the first unknown fact couldn't be read.
func describeMisses(groups []missGroup, p model.Plan) (wrong, untouched []string, cause string) {
	// down collects the nodes whose roles a sentence has already reported.
	var down []string
	for _, g := range groups {
		kind := g.Desired.Subject.Kind
		explained := !slices.ContainsFunc(g.nodes, func(node string) bool { return !slices.Contains(down, node) })
		switch {
		case g.Found.Value == probe.NotBegun && kind == subjectRestart && g.nodes[0] != "":
			untouched = append(untouched, g.nodes...)
			continue
		case explained && (kind == subjectRestart || kind == SubjectVersion || kind == SubjectVersions || kind == SubjectUpgrading):
			continue
		case kind == model.SubjectRole && (g.silent() || g.Found.Value != ""):
			down = append(down, g.nodes...)
		case kind == SubjectVersion:
			down = append(down, "") // A wrong version explains the misses about the whole cluster, whose node is "".
		}

		if g.followsRoleList() && slices.ContainsFunc(groups, missGroup.isRoleList) {
			continue
		}

		wrong = append(wrong, g.sentence(p))
		if g.Found.Value == "" && !g.silent() {
			cause = cmp.Or(cause, g.Found.Unread)
		}
	}

	return wrong, untouched, prose.Capitalized(cause)
}

func (g missGroup) isRoleList() bool { return g.Desired.Subject.Kind == SubjectRoleList }

// followsRoleList reports whether a role's miss may only be the consequence of a role that wasn't added or removed.
func (g missGroup) followsRoleList() bool {
	notAdded := g.Found.Value == RoleAbsent
	notRemoved := g.Desired.Value == "stopped" && g.Found.Value == "running"
	return g.Desired.Subject.Kind == model.SubjectRole && (notAdded || notRemoved)
}
