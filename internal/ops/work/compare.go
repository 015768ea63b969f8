package work

import (
	"cmp"
	"slices"

	"alsbot/internal/model"
)

// Same reports whether two runs do the same on the same machines. Two commands that are typed differently count as the same if they
// have the same plan.
func (w Work) Same(other Work) bool {
	isTypedAlike := typedAlike(w.request, other.request)
	switch {
	case w.Verb != other.Verb:
		return false
	case len(w.plan.Steps) == 0 || len(other.plan.Steps) == 0: // Without both plans, only the commands can be compared.
		return isTypedAlike
	case isTypedAlike: // A retry is typed like its first run, and may cover fewer nodes.
		return slices.Equal(nodesOf(w.plan), nodesOf(other.plan))
	case w.request.Definition != "": // Only the author of a procedure of the config knows whether its arguments matter.
		return false
	}

	return slices.Equal(factsWithoutTime(w.plan), factsWithoutTime(other.plan)) && model.SameCommands(w.plan, other.plan)
}

// Displaces reports whether two runs restore the same data on the same machine, such as the same database. It doesn't matter which backups
// they use, because the first restore replaces the data that the second one was meant for.
func (w Work) Displaces(other Work) bool {
	switch {
	case w.Verb != other.Verb || !w.restores():
		return false
	// On plain hosts, only a restore's plan says which data it writes, so both runs need a plan.
	case w.op.Kinds == model.OnHosts:
		return w.restoresSource() && other.restoresSource() && w.Overlaps(other)
	}
	return overlap(w.Machines, other.Machines) // An import wipes all data, whichever contents it brings.
}

// Overlaps reports whether two runs have a machine and some data in common, whatever they do there.
func (w Work) Overlaps(other Work) bool {
	return overlap(w.Machines, other.Machines) && overlap(w.Data, other.Data)
}

// Covers reports whether a run has the operation of another one, and works on all its machines and all its data.
func (w Work) Covers(other Work) bool { return w.Reaches(other) && includes(w.Data, other.Data) }

// Reaches reports whether a run has the operation of another one, and works on all its machines. For example, `os patch` reaches
// `os patch --node web1`, but `os patch --skip web1` doesn't. An empty list of Machines stands for the whole cluster.
// A backup with --of reaches only a backup of the same data, because it leaves the rest of its machines alone.
func (w Work) Reaches(other Work) bool {
	if w.request.Operation != other.request.Operation || !includes(w.selection(), other.selection()) {
		return false
	}

	needed := without(other.Machines, other.Skipped)
	skippedHereOnly := without(w.Skipped, other.Skipped)
	skipsNeeded := len(skippedHereOnly) > 0 && overlap(skippedHereOnly, needed)
	return includes(w.Machines, needed) && !skipsNeeded
}

// includes reports whether a list contains all items of another list. An empty list stands for everything.
func includes(list, other []string) bool {
	if len(list) == 0 {
		return true
	}
	if len(other) == 0 {
		return false
	}
	return len(without(other, list)) == 0
}

// overlap reports whether two lists have an item in common. An empty list stands for everything.
func overlap(a, b []string) bool {
	if len(a) == 0 || len(b) == 0 {
		return true
	}
	return len(without(a, b)) < len(a)
}

// without returns a copy of a list without the items of others.
func without(list, others []string) []string {
	isOther := make(map[string]bool, len(others))
	for _, name := range others {
		isOther[name] = true
	}
	return slices.DeleteFunc(slices.Clone(list), func(name string) bool { return isOther[name] })
}

// nodesOf returns the sorted nodes on which a plan works. In a roll, those are the nodes that have a turn.
func nodesOf(p model.Plan) (nodes []string) {
	for _, s := range p.Steps {
		nodes = append(nodes, cmp.Or(s.Turn.Node, s.Node))
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// typedAlike reports whether two requests differ at most in their reasons and in how they start.
func typedAlike(a, b model.Request) bool {
	a.Reason = b.Reason
	a.Dry = b.Dry
	return a.Plain().Command() == b.Plain().Command()
}

// FactWindow is the key of the fact that contains a plan's maintenance windows.
const FactWindow = "window"

// factsWithoutTime returns the facts of a plan, apart from those that say when it starts.
func factsWithoutTime(p model.Plan) []model.Fact {
	return slices.DeleteFunc(slices.Clone(p.Facts), func(f model.Fact) bool { return f.Key == model.FlagAt || f.Key == FactWindow })
}
