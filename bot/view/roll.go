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

// maxRollLines is how many lines a roll's progress has for the nodes at work. Nodes that do the same share one.
const maxRollLines = 6

// addRollProgress says how far a roll has come: the nodes that are done, those whose turn it is, and the rest.
func addRollProgress(card *card, r runs.Run) {
	if r.State != runs.Running && r.State != runs.Lost {
		return
	}

	turns := runview.Turns(r)
	if len(turns) == 0 {
		return
	}

	var pauseEnds time.Time
	nodes := map[activity][]string{}
	var atWork []activity
	for _, t := range turns {
		doing := activity{turnIcons[t.Standing], t.Text}
		if nodes[doing] == nil && doing != done && doing != untouched && doing != leftOut {
			atWork = append(atWork, doing)
		}
		nodes[doing] = append(nodes[doing], t.Node)
		pauseEnds = cmp.Or(pauseEnds, t.PauseEnds)
	}

	var lines [][]span
	add := func(doing activity) {
		if len(nodes[doing]) > 0 {
			lines = append(lines, []span{card.text(doing.icon + " " + rollNames(r, nodes[doing]) + ": " + doing.text)})
		}
	}

	add(done)
	slices.SortStableFunc(atWork, func(a, b activity) int { return cmp.Compare(a.rank(), b.rank()) })
	for _, doing := range atWork[:min(len(atWork), maxRollLines)] {
		add(doing)
	}

	if len(atWork) > maxRollLines {
		for _, doing := range atWork[maxRollLines:] {
			nodes[otherWork] = append(nodes[otherWork], nodes[doing]...)
		}
		add(otherWork)
	}

	if !pauseEnds.IsZero() {
		lines = append(lines, []span{card.text("🕒 Pause until "), date(pauseEnds)})
	}

	add(untouched)
	add(leftOut)
	card.lines(lines...)
}

// rollNames names the nodes of one line. In a large cluster, it counts them unless they are few.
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
	runview.Untouched: untouched.icon, runview.AtWork: workIcon, runview.HeldUp: "⚠️", runview.Stopped: "❌", runview.Unknown: "❓",
	runview.Done: done.icon, runview.LeftOut: leftOut.icon,
}

var (
	done      = activity{"✅", "done"}
	untouched = activity{"•", "untouched"}
	leftOut   = activity{"⚠️", "left out"}
	otherWork = activity{workIcon, "at other steps"}
)

// rank puts trouble before work that goes well.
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
	if r.Plan != nil && r.Plan.Roll != nil {
		return rollTailLines
	}
	return tailLines
}

// cancelInRoll says what a cancel does to a running step that it can't simply end. It returns "" for all other steps.
func cancelInRoll(r runs.Run) string {
	switch i := r.InFlight(); {
	case i >= 0 && r.Steps[i].Step.Finishes:
		return "alsbot lets the present step finish, because an interruption would damage the node. Then it stops."
	case r.State == runs.Running && r.Plan != nil && r.Plan.Roll != nil:
		return "alsbot stops the roll where it is. A node may stay drained, and a reboot that has begun goes on."
	}
	return ""
}
