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

// isList reports whether a fact lists things of one kind. Other facts may have commas too.
func (f Fact) isList() bool {
	return f.listsRoles() || slices.Contains([]string{"patches", "recorded-patches", "nodes"}, f.StableKey())
}

// members returns the things that a fact lists, a role once for each of its nodes.
func (f Fact) members() (members []string) {
	for _, item := range f.Items() {
		role, nodes, placed := strings.Cut(item, " on ")
		switch {
		case item == "" || item == "none":
		case placed && f.listsRoles():
			for node := range strings.SplitSeq(nodes, ", ") {
				members = append(members, role+" on "+node)
			}
		default:
			members = append(members, item)
		}
	}

	return members
}

// beyond returns the members that a fact has and the other one lacks. A node decides how long they are, so each is shortened.
func (f Fact) beyond(other Fact) (only []string) {
	known := map[string]bool{}
	for _, member := range other.members() {
		known[member] = true
	}
	for _, member := range f.members() {
		if !known[member] {
			only = append(only, printed.Printable(member, maxValueBytes/4))
		}
	}
	return only
}

// words lists some members of a fact for a sentence, each role once with its nodes.
func (f Fact) words(members []string) string {
	var words []string
	last := ""
	for _, member := range members {
		role, node, placed := strings.Cut(member, " on ")
		if placed && f.listsRoles() && role == last {
			member = node
		}
		words = append(words, member)
		last = role
	}

	return prose.List(words)
}

// listDifference says, in clauses, what a list has gained and lost in the plan of an operation.
func listDifference(operation string, before, now Fact) (clauses []string) {
	added, removed := now.beyond(before), before.beyond(now)
	gain, loss := now.Name+" now include %s", now.Name+" no longer include %s"
	installs := ActionOf(operation).Patches == InstallsPatches
	switch key := now.StableKey(); {
	case key == "restarting-roles":
		gain, loss = "it also restarts %s", "it no longer restarts %s"
	case key == "patches" && installs && len(added) > 1:
		gain, loss = "new patches have appeared: %s", "it no longer installs %s"
	case key == "patches" && installs:
		gain, loss = "a new patch has appeared: %s", "it no longer installs %s"
	case !now.isList():
		gain, loss = now.Name+" now has %s", now.Name+" no longer has %s"
	}

	if len(added) > 0 {
		clauses = append(clauses, strings.Replace(gain, "%s", now.words(added), 1))
	}
	if len(removed) > 0 {
		clauses = append(clauses, strings.Replace(loss, "%s", now.words(removed), 1))
	}

	if clauses == nil {
		return []string{"the order of " + now.Name + " has changed"}
	}
	return clauses
}
