package view

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/bot/internal/phrase"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
	"alsbot/runs"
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
	all := r.RollProgress()
	if len(all) == 0 || (len(all) == 1 && r.Plan.Roll == nil) {
		return
	}
	newest := map[string]*runs.StepRecord{} // newest has the last step that each turn has sent.
	var pauseEnds time.Time
	for i := range r.Steps {
		s := &r.Steps[i]
		if !s.Sent || s.Step.Turn.Node == "" {
			continue
		}
		newest[s.Step.Turn.Node] = s
		if ends := s.Started.Add(s.Step.Patience); s.Step.Turn.Phase == turn.Pause && s.Ended.IsZero() {
			pauseEnds = cmp.Or(pauseEnds, ends)
		}
	}
	nodes := map[activity][]string{}
	var atWork []activity
	verifying := r.Verifying()
	for _, at := range all {
		doing := activityOf(r, at, newest[at.Node], verifying)
		if nodes[doing] == nil && doing != done && doing != untouched && doing != leftOut {
			atWork = append(atWork, doing)
		}
		nodes[doing] = append(nodes[doing], model.NodeName(at.Node))
	}
	if r.Plan.Roll != nil {
		nodes[leftOut] = append(nodes[leftOut], r.Plan.Roll.LeftOut...)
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

// emptySteps matches headings of steps that have no output below them. Its last group is the next heading, if there is one.
var emptySteps = regexp.MustCompile(`(?m)(?:^Step \d+, ".*:\n)+(^Step \d+, ".*:\n|\z)`)

// withoutEmptySteps returns the output of a roll without the headings of steps that have printed nothing for people.
func withoutEmptySteps(r runs.Run, output string) string {
	if r.Plan == nil || r.Plan.Roll == nil {
		return output
	}
	return emptySteps.ReplaceAllString(output, "$1")
}

// activityOf says what is happening to a node. last is the newest step of its turn, or nil.
func activityOf(r runs.Run, at turn.Progress, last *runs.StepRecord, verifying bool) activity {
	doing := activity{icon: workIcon}
	switch {
	case at.State == turn.Done:
		return done
	case at.State == turn.LeftOut:
		return leftOut
	case last == nil && at.State == turn.Untouched:
		return untouched
	case last == nil: // An earlier run has begun the turn.
		doing.text = "waiting for its turn"
	case r.State == runs.Lost && !last.Bad(), r.State == runs.Lost && last.Exit == nil:
		doing = activity{"❓", "outcome unknown"}
	case last.Bad() || verifying:
		doing = activity{"❌", "stopped"}
	case slices.Contains(r.Troubled, last.ID):
		doing = activity{"⚠️", taskName(last.Step) + ", held up"}
	case last.Step.Reboots:
		doing.text = "rebooting"
	case last.Step.Turn.Phase == turn.Others:
		doing.text = "beginning its turn"
	case last.Step.Turn.Phase == turn.Baseline:
		doing.text = "noting its services"
	case last.Step.Turn.Phase == turn.Compare:
		doing.text = "watching its services"
	case last.Step.Turn.Phase == turn.Healthy:
		doing.text = "waiting until it is healthy"
	default:
		doing.text = taskName(last.Step)
	}
	if at.Drained {
		doing.text += " (drained)"
	}
	return doing
}

// taskName returns the name of a step without its node, which a step has in its name if it runs on another host.
func taskName(s model.Step) string {
	return strings.TrimSuffix(s.Name, " ("+model.NodeName(s.Turn.Node)+")")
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
