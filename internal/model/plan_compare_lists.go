package model

import (
	"slices"
	"strings"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file compares facts that are lists. People see what was added and removed, never both lists.

// listsRoles reports whether a fact lists roles with their nodes.
func (f Fact) listsRoles() bool { return strings.HasSuffix(f.StableKey(), "roles") }

// isList reports whether a fact lists things of one kind. The key decides, because other facts may contain commas too.
func (f Fact) isList() bool {
	return f.listsRoles() || slices.Contains([]string{"patches", "recorded-patches", "nodes"}, f.StableKey())
}

// members returns the single things that a fact of a plan lists, such as patches or nodes, so that two lists can be compared.
// A role is listed once for each of its nodes: "dea on 10.0.0.12, 10.0.0.13" becomes "dea on 10.0.0.12" and "dea on 10.0.0.13".
func (f Fact) members() (members []string) {
	for _, item := range f.Items() {
		if item == "" || item == "none" {
			continue
		}

		role, nodes, hasNodes := strings.Cut(item, " on ")
		if !hasNodes || !f.listsRoles() {
			members = append(members, item)
			continue
		}
		for node := range strings.SplitSeq(nodes, ", ") {
			members = append(members, role+" on "+node)
		}
	}

	return members
}

// membersNotIn returns the things, such as patches or nodes, that the list f contains and the list other doesn't. They come from a
// node's output and can have any length, so each is shortened.
func (f Fact) membersNotIn(other Fact) (members []string) {
	const maxMemberBytes = maxValueBytes / 4

	isInOther := map[string]bool{}
	for _, member := range other.members() {
		isInOther[member] = true
	}

	for _, member := range f.members() {
		if !isInOther[member] {
			members = append(members, printed.Printable(member, maxMemberBytes))
		}
	}
	return members
}

// describeMembers lists some entries of the list f for a sentence. In a list of roles, a role that is on several nodes is named only
// before the first node. So after "dea on 10.0.0.12", the entry "dea on 10.0.0.13" becomes "10.0.0.13".
func (f Fact) describeMembers(members []string) string {
	var words []string
	previousRole := ""
	for _, member := range members {
		role, node, hasNode := strings.Cut(member, " on ")
		isRoleOnNode := hasNode && f.listsRoles()
		if isRoleOnNode && role == previousRole {
			member = node
		}
		words = append(words, member)
		previousRole = role
	}

	return prose.List(words)
}

// listDifference tells approvers, in clauses, what was added to a list in a plan since they saw it, and what was removed.
// An example is "a new patch has appeared: dea-fix". The wording depends on the list and on the plan's operation.
func listDifference(operation string, before, now Fact) (clauses []string) {
	added, removed := now.membersNotIn(before), before.membersNotIn(now)

	addedFormat, removedFormat := now.Name+" now include %s", now.Name+" no longer include %s"
	installs := ActionOf(operation).Patches == InstallsPatches
	switch key := now.StableKey(); {
	case key == "restarting-roles":
		addedFormat, removedFormat = "it also restarts %s", "it no longer restarts %s"
	case key == "patches" && installs && len(added) > 1:
		addedFormat, removedFormat = "new patches have appeared: %s", "it no longer installs %s"
	case key == "patches" && installs:
		addedFormat, removedFormat = "a new patch has appeared: %s", "it no longer installs %s"
	case !now.isList(): // The value is no list, and was only too long to be shown in full.
		addedFormat, removedFormat = now.Name+" now has %s", now.Name+" no longer has %s"
	}

	// The formats may contain a fact's name, so they aren't passed to Sprintf.
	if len(added) > 0 {
		clauses = append(clauses, strings.Replace(addedFormat, "%s", now.describeMembers(added), 1))
	}
	if len(removed) > 0 {
		clauses = append(clauses, strings.Replace(removedFormat, "%s", now.describeMembers(removed), 1))
	}

	if clauses == nil {
		return []string{"the order of " + now.Name + " has changed"}
	}
	return clauses
}
