package runview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// TurnStatus says how a node's turn in a roll is going.
type TurnStatus int

// The standings.
const (
	Untouched TurnStatus = iota
	AtWork
	HeldUp
	Stopped
	Unknown
	Done
	LeftOut
)

// Activity is what is happening to a node. Nodes with equal activities can share a line.
type Activity struct {
	Standing TurnStatus
	Text     string
}

// Turn is what people are told about one node of a roll.
type Turn struct {
	Node string
	Activity
	// Result says what a complete turn has changed, such as "4 packages, restarted nginx". It is "" if nothing more is known.
	Result string
	// Failure is like Text for a turn that has stopped, and says why. It is "" if no step has failed.
	Failure string
	// Began is zero if this run has sent no step of the turn. Ended is zero while a step is under way.
	Began, Ended time.Time
	// PauseEnds is set while the roll pauses after this turn.
	PauseEnds time.Time
}

const drainedNote = " (drained)"

// Turns returns the nodes of a roll in their order, and then those that the plan has left out. It returns nil for other runs.
func Turns(r runs.Run) (turns []Turn) {
	all := r.RollProgress()
	if len(all) == 0 || (len(all) == 1 && r.Plan.Roll == nil) {
		return nil
	}

	sent := map[string][]*runs.StepRecord{}
	for i := range r.Steps {
		if s := &r.Steps[i]; s.Sent && s.Step.Turn.Node != "" {
			sent[s.Step.Turn.Node] = append(sent[s.Step.Turn.Node], s)
		}
	}

	stepsAreOver := r.Verifying() || (r.State.Final() && r.State != runs.Lost)
	packages := packagesByNode(*r.Plan)
	for _, at := range all {
		t := Turn{Node: model.NodeName(at.Node)}
		var last *runs.StepRecord
		for _, last = range sent[at.Node] {
			t.Began = cmp.Or(t.Began, last.Started)
			t.Failure = cmp.Or(t.Failure, failureOf(*last))
			if last.Step.Turn.Phase != turn.Pause {
				t.Ended = last.Ended
			} else if last.Ended.IsZero() {
				t.PauseEnds = last.Started.Add(last.Step.Patience)
			}
		}

		t.Activity = activityOf(r, at, last, stepsAreOver)
		if t.Failure != "" && at.Drained {
			t.Failure += drainedNote
		}
		if t.Standing == Done && last != nil {
			t.Result = resultOf(at, sent[at.Node], packages[at.Node])
		}

		turns = append(turns, t)
	}

	if r.Plan.Roll != nil {
		for _, node := range r.Plan.Roll.LeftOut {
			turns = append(turns, Turn{Node: node, Activity: Activity{LeftOut, "left out"}})
		}
	}

	return turns
}

// packagesByNode counts the packages that a plan installs on each node.
func packagesByNode(p model.Plan) map[string]int {
	counts := map[string]int{}
	if p.Updates == nil {
		return counts
	}
	for _, g := range p.Updates.Groups {
		for _, node := range g.Nodes {
			counts[node] = len(g.Packages)
		}
	}
	return counts
}

// failureOf says in a few words how a step has failed. It returns "" for a step that hasn't.
func failureOf(s runs.StepRecord) string {
	switch {
	case !s.Bad():
		return ""
	case len(s.Services.Lost) > 0 && s.Step.Turn.Phase == turn.Others:
		return "lost " + s.Services.Lost[0].Subject() + " before its turn"
	case len(s.Services.Lost) > 0 && s.Services.Relapsed:
		return "lost " + s.Services.Lost[0].Subject() + " after its turn"
	case len(s.Services.Lost) > 0:
		return s.Services.Lost[0].Subject() + " didn't come back"
	case s.Cause == cause.Unhealthy:
		return "not healthy"
	}

	return "stopped at: " + taskName(s.Step)
}

// resultOf says what the steps of a complete turn have changed.
func resultOf(at turn.Progress, steps []*runs.StepRecord, packages int) string {
	var parts, restarted []string
	if packages > 0 {
		parts = append(parts, prose.Count(packages, "package"))
	}

	for _, s := range steps {
		for _, unit := range slices.DeleteFunc(slices.Clone(s.Services.Restarted), baseline.IsContainer) {
			restarted = append(restarted, baseline.Plain(unit))
		}
	}

	if at.Reboot.State == turn.Rebooted {
		parts = append(parts, "rebooted")
	} else if len(restarted) > 0 {
		parts = append(parts, "restarted "+prose.UpToThree(prose.Unique(restarted)))
	}

	return strings.Join(parts, ", ")
}

// activityOf says what is happening to a node. last is the newest step of its turn, or nil.
func activityOf(r runs.Run, at turn.Progress, last *runs.StepRecord, stepsAreOver bool) Activity {
	doing := Activity{Standing: AtWork}
	switch {
	case at.State == turn.Done:
		return Activity{Done, "done"}
	case at.State == turn.LeftOut:
		return Activity{LeftOut, "left out"}
	case at.State == turn.Untouched && (last == nil || (r.State.Final() && stepsAreOver)):
		return Activity{Untouched, "untouched"}
	case last == nil && r.State.Final() && stepsAreOver:
		doing = Activity{Stopped, "stopped"}
	case last == nil: // An earlier run has begun the turn.
		doing.Text = "waiting for its turn"
	case r.State == runs.Lost && !last.Bad(), r.State == runs.Lost && last.Exit == nil:
		doing = Activity{Unknown, "outcome unknown"}
	case last.Bad() || stepsAreOver:
		doing = Activity{Stopped, "stopped"}
	case slices.Contains(r.Troubled, last.ID):
		doing = Activity{HeldUp, taskName(last.Step) + ", held up"}
	case last.Step.Reboots:
		doing.Text = "rebooting"
	case last.Step.Turn.Phase == turn.Others:
		doing.Text = "beginning its turn"
	case last.Step.Turn.Phase == turn.Baseline:
		doing.Text = "noting its services"
	case last.Step.Turn.Phase == turn.Compare:
		doing.Text = "watching its services"
	case last.Step.Turn.Phase == turn.Healthy:
		doing.Text = "waiting until it is healthy"
	default:
		doing.Text = taskName(last.Step)
	}

	if at.Drained {
		doing.Text += drainedNote
	}
	return doing
}

// taskName returns the name of a step without its node, which a step has in its name if it runs on another host.
func taskName(s model.Step) string {
	return strings.TrimSuffix(s.Name, " ("+model.NodeName(s.Turn.Node)+")")
}
