package openitem

import (
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file words suspect updates, and the way back from one.

// An undo that alsbot offers is for all packages or all hosts of its run, if their list would be longer than this.
const (
	maxPackages  = 20
	maxHostBytes = 1000
)

// UndoName is the name of the operation that takes an update back.
const UndoName = "os undo"

// IsUndo reports whether a whole command is an undo.
func IsUndo(command string) bool { return strings.HasPrefix(command, UndoName+" ") }

// suspects names suspect versions or patches, with their verb. Several versions are named only by their packages.
func suspects(subjects []string) string {
	if len(subjects) == 1 {
		return "the update " + subjects[0] + " is"
	}
	return "the updates " + prose.Series(prose.Unique(machine.PackagesOf(subjects))) + " are"
}

// HeldBack says that other runs leave out the versions which a result has just named.
func HeldBack(versions []string) string {
	if len(versions) == 1 {
		return "This update is now held back"
	}
	return "These updates are now held back"
}

// SuspectClause says that the versions or patches of an item are suspect, and why. passed is Blame.Passed.
func SuspectClause(item machine.Item, passed bool, victims string) string {
	what := suspects(item.Subjects) + " suspect"
	if item.IsAboutPackages() {
		what = suspects(item.Subjects) + " held back as suspect"
	}
	them := itOrThem(len(item.Subjects))
	switch {
	case passed:
		return what + ": run " + item.Run + " has undone " + them + " on " + victims
	case item.Unchecked:
		return what + ": run " + item.Run + " ended before it had checked " + victims
	}
	return what + ": " + victims + " failed with " + them + " in run " + item.Run
}

// HowToRelease says how versions that are held back get onto a cluster after all. No button may install them.
func HowToRelease(cluster string, versions []string) model.Advice {
	names := prose.Unique(machine.PackagesOf(versions))
	install := model.Cluster{Name: cluster}.Command("os patch", names[0])
	advice := model.Advise("If you know that %s is safe, type %s to release it.", names[0], install)
	if len(names) > 1 { // Usually only one of them is bad, so no command names them all.
		advice = advice.And(model.Advise("The same works for the others."))
	}
	return advice
}

// FirstStep returns the command that a victim needs first.
func FirstStep(w machine.Way) model.Typed {
	switch {
	case w.CanUndo:
		return undoCommand(w)
	case w.Service != "":
		return logCommand(w)
	case w.FailedUndo != "":
		return model.Typed("run " + w.FailedUndo)
	}
	return model.Typed("output " + w.Run)
}

func undoCommand(w machine.Way) model.Typed {
	words := []string{UndoName, w.Run}
	if len(w.Packages) <= maxPackages {
		words = append(words, w.Packages...)
	}
	if hosts := strings.Join(w.Nodes, ","); len(hosts) <= maxHostBytes {
		words = append(words, "--"+model.FlagNode, hosts)
	}
	return model.Cluster{Name: w.Cluster}.Command(words...)
}

func logCommand(w machine.Way) model.Typed {
	return model.Cluster{Name: w.Cluster}.Command("logs", baseline.Short(w.Service), "--"+model.FlagNode, w.Nodes[0])
}

// WayBack offers the first step of a way, and what helps beside it.
func WayBack(w machine.Way) model.Advice {
	const readLog = "To read the log, type %s."
	if !w.CanUndo {
		first := model.Offer("To see what went wrong, type %s.", FirstStep(w))
		if w.Service != "" {
			first = model.Offer(readLog, FirstStep(w))
		}
		obstacle := "alsbot can't undo this"
		switch {
		case w.Silent, w.FailedUndo != "" && len(w.Versions) == 0:
			return first
		case w.FailedUndo != "":
			obstacle = prose.Capitalized(suspects(w.Versions)) + " still installed"
		}
		return first.And(model.Advise("%s. To see the way back by hand, type %s.", obstacle, "plan "+undoCommand(w)))
	}
	purpose := "To put the old versions back"
	if w.FailedUndo != "" {
		purpose = "To put the other old versions back too"
	}
	advice := model.Offer(purpose+", type %s.", undoCommand(w))
	if w.Service != "" {
		advice = advice.And(model.Offer(readLog, logCommand(w)))
	}
	if baseline.IsContainer(w.Service) { // Docker doesn't try again to start a container, and alsbot starts none.
		advice = advice.And(model.Advise("If the container stays down, run %s there.", model.Typed("docker start "+baseline.Plain(w.Service))))
	}
	if w.FailedUndo == "" {
		advice = advice.And(model.Advise("If you repair %s instead, type %s to release the update and go on.", prose.UpToThree(w.Nodes),
			model.Typed("retry "+w.Run)))
	}
	return advice
}

// Way returns the way back of the list's first victim that is out of service.
func (l List) Way() (w machine.Way, found bool) {
	if i := slices.IndexFunc(l.Items, func(item machine.Shown) bool { return item.Way != nil }); i >= 0 {
		return *l.Items[i].Way, true
	}
	return w, false
}
