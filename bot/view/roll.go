package view

import (
	"cmp"
	"slices"
	"time"

	"alsbot/bot/phrase"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// maxRollNames is the length of a list of nodes in a roll's progress. A longer list is abbreviated, so that it fits on a phone.
const maxRollNames = 100

// maxRollLines is how many lines a roll's progress has for the nodes at work. Nodes that do the same share a line.
const maxRollLines = 6

// addRollProgress shows how far a roll has come, which is a change that goes through the nodes in turns. It lists the nodes that are done,
// those being worked on, and the rest. Nodes with the same activity share a line. It adds nothing unless the run is running or its outcome
// is unknown (Lost).
func addRollProgress(card *card, r runs.Run) {
	if r.State != runs.Running && r.State != runs.Lost {
		return
	}

	turns := runview.Turns(r)
	if len(turns) == 0 {
		return
	}

	var pauseEnds time.Time
	nodesOf := map[activity][]string{}
	var atWork []activity // the activities of the nodes whose turn it is, each once
	for _, turn := range turns {
		doing := activity{icon: turnIcons[turn.Status], text: turn.Text}
		if nodesOf[doing] == nil && doing.isAtWork() {
			atWork = append(atWork, doing)
		}
		nodesOf[doing] = append(nodesOf[doing], turn.Node)
		pauseEnds = cmp.Or(pauseEnds, turn.PauseEnds)
	}
	slices.SortStableFunc(atWork, func(a, b activity) int { return cmp.Compare(a.rank(), b.rank()) })

	var lines [][]span
	addLine := func(doing activity) {
		if len(nodesOf[doing]) > 0 {
			lines = append(lines, []span{card.text(doing.icon + " " + rollNames(r, nodesOf[doing]) + ": " + doing.text)})
		}
	}

	addLine(activityDone)
	for _, doing := range atWork[:min(len(atWork), maxRollLines)] {
		addLine(doing)
	}
	if len(atWork) > maxRollLines { // The remaining activities share one line.
		for _, doing := range atWork[maxRollLines:] {
			nodesOf[activityOther] = append(nodesOf[activityOther], nodesOf[doing]...)
		}
		addLine(activityOther)
	}

	if !pauseEnds.IsZero() {
		lines = append(lines, []span{card.text("🕒 Pause until "), date(pauseEnds)})
	}

	addLine(activityUntouched)
	addLine(activityLeftOut)
	card.lines(lines...)
}

// rollNames names the nodes on one line of a rolling update's progress. In a large cluster, it counts them unless they are few.
func rollNames(r runs.Run, nodes []string) string {
	if r.Cluster.IsLarge() {
		return prose.NameOrCount(nodes, "host")
	}
	return phrase.AbbreviateList(nodes, "nodes", maxRollNames)
}

// activity is what a line of a roll's progress says of its nodes.
type activity struct{ icon, text string }

const workIcon = "⏳"

var turnIcons = map[runview.TurnStatus]string{
	runview.Untouched: activityUntouched.icon,
	runview.AtWork:    workIcon,
	runview.HeldUp:    "⚠️",
	runview.Stopped:   "❌",
	runview.Unknown:   "❓",
	runview.Done:      activityDone.icon,
	runview.LeftOut:   activityLeftOut.icon,
}

var (
	activityDone      = activity{"✅", "done"}
	activityUntouched = activity{"•", "untouched"}
	activityLeftOut   = activity{"⚠️", "left out"}
	activityOther     = activity{workIcon, "at other steps"}
)

// isAtWork reports whether an activity is that of nodes whose turn began and isn't done.
func (a activity) isAtWork() bool {
	return a != activityDone && a != activityUntouched && a != activityLeftOut
}

// rank is the key by which activities are sorted. It puts trouble before work that goes well.
func (a activity) rank() int {
	if a.icon == workIcon {
		return 1
	}
	return 0
}

// rollTailLines is how many lines of output a running roll shows. More would push the states of its nodes off a phone's screen.
const rollTailLines = 3

// tailLinesOf returns how many lines of output the message of a running run shows.
func tailLinesOf(r runs.Run) int {
	if isRoll(r) {
		return rollTailLines
	}
	return tailLines
}

// isRoll reports whether a run's plan changes its nodes turn by turn.
func isRoll(r runs.Run) bool { return r.Plan != nil && r.Plan.Roll != nil }

// cancelInRoll explains what Cancel does if it can't simply end the run. Either the present step must not be interrupted, such as dpkg,
// or a roll is in progress, which changes the nodes in turns. It returns "" in all other cases.
func cancelInRoll(r runs.Run) string {
	if i := r.InFlight(); i >= 0 && r.Steps[i].Step.Finishes {
		return "alsbot lets the present step finish, because an interruption would damage the node. Then it stops."
	}
	if r.State == runs.Running && isRoll(r) {
		return "alsbot stops the roll where it is. A node may stay drained, and a reboot that has begun goes on."
	}
	return ""
}
