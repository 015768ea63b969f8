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

// The values of TurnStatus.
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
	Status TurnStatus
	Text   string
}

// Turn is what people are shown about one node of a roll.
type Turn struct {
	Node string
	Activity
	// Result says what a complete turn changed, such as "4 packages, restarted nginx". It is "" if nothing more is known.
	Result string
	// Failure is like Text for a turn that stopped, and says why. It is "" if no step failed.
	Failure string
	// Began is zero if this run sent no step of the turn. Ended is zero while a step is running.
	Began, Ended time.Time
	// PauseEnds is set while the roll pauses after this turn.
	PauseEnds time.Time
}

const drainedNote = " (drained)"

// Turns returns the progress of each node in a roll, a run that works on one node after another. The nodes are in the roll's order,
// followed by those that the plan left out. It returns nil for other runs, and for a single node without a roll's health checks.
func Turns(r runs.Run) (turns []Turn) {
	progress := r.RollProgress()
	isSingleUnguarded := len(progress) == 1 && r.Plan.Roll == nil
	if len(progress) == 0 || isSingleUnguarded {
		return nil
	}

	sentSteps := map[string][]*runs.StepRecord{}
	for i := range r.Steps {
		record := &r.Steps[i]
		if node := record.Step.Turn.Node; record.Sent && node != "" {
			sentSteps[node] = append(sentSteps[node], record)
		}
	}

	// The outcome of a Lost run is unknown, so one of its steps may still be running.
	hasKnownEnd := r.State.Final() && r.State != runs.Lost
	stepsAreOver := r.Verifying() || hasKnownEnd
	packageCounts := packagesByNode(*r.Plan)
	for _, nodeProgress := range progress {
		node := nodeProgress.Node
		turns = append(turns, turnOf(r, nodeProgress, sentSteps[node], packageCounts[node], stepsAreOver))
	}

	if r.Plan.Roll != nil {
		for _, node := range r.Plan.Roll.LeftOut {
			turns = append(turns, Turn{Node: node, Activity: Activity{LeftOut, "left out"}})
		}
	}

	return turns
}

// turnOf describes for people how the work on one node of a host-by-host run is going, which is called its turn. sent contains the steps
// of the turn that this run sent, in their order. packageCount is how many packages the plan installs on the node. stepsAreOver is true
// if no step of the run can still be running.
func turnOf(r runs.Run, progress turn.Progress, sent []*runs.StepRecord, packageCount int, stepsAreOver bool) Turn {
	t := Turn{Node: model.NodeName(progress.Node)}
	var last *runs.StepRecord
	for _, record := range sent {
		last = record
		// The first start and the first failure count.
		t.Began = cmp.Or(t.Began, record.Started)
		t.Failure = cmp.Or(t.Failure, failureOf(*record))

		// The pause before the next node doesn't count as work on this one. Its length is the step's Patience.
		if record.Step.Turn.Phase != turn.Pause {
			t.Ended = record.Ended
		} else if record.Ended.IsZero() {
			t.PauseEnds = record.Started.Add(record.Step.Patience)
		}
	}

	t.Activity = activityOf(r, progress, last, stepsAreOver)
	// The node is still out of service, for example in its load balancer.
	if t.Failure != "" && progress.Drained {
		t.Failure += drainedNote
	}
	if t.Status == Done && last != nil {
		t.Result = resultOf(progress, sent, packageCount)
	}
	return t
}

// packagesByNode counts the packages that a plan installs on each node.
func packagesByNode(p model.Plan) map[string]int {
	counts := map[string]int{}
	if p.Updates == nil {
		return counts
	}
	for _, group := range p.Updates.Groups {
		for _, node := range group.Nodes {
			counts[node] = len(group.Packages)
		}
	}
	return counts
}

// failureOf says in a few words how a step of a host-by-host run failed, such as "nginx didn't come back". It returns "" for a step
// that didn't fail.
func failureOf(s runs.StepRecord) string {
	if !s.HasFailed() {
		return ""
	}

	// Lost contains what ran on the host before and is missing now, such as a service. The turn is the work on that host.
	lost := s.Services.Lost
	switch {
	case len(lost) > 0 && s.Step.Turn.Phase == turn.Others:
		return "lost " + lost[0].Subject() + " before its turn"
	case len(lost) > 0 && s.Services.Relapsed: // The host had passed its checks, and the loss was found later.
		return "lost " + lost[0].Subject() + " after its turn"
	case len(lost) > 0:
		return lost[0].Subject() + " didn't come back"
	case s.Cause == cause.Unhealthy:
		return "not healthy"
	}

	return "stopped at: " + taskName(s.Step)
}

// resultOf says what the finished work on one host changed, such as "4 packages, restarted nginx". A reboot replaces the list of
// restarted services. It doesn't name containers.
func resultOf(progress turn.Progress, steps []*runs.StepRecord, packageCount int) string {
	var parts []string
	if packageCount > 0 {
		parts = append(parts, prose.Count(packageCount, "package"))
	}

	var restarted []string
	for _, step := range steps {
		for _, unit := range step.Services.Restarted {
			if !baseline.IsContainer(unit) {
				restarted = append(restarted, baseline.Plain(unit))
			}
		}
	}

	if progress.Reboot.State == turn.Rebooted {
		parts = append(parts, "rebooted")
	} else if len(restarted) > 0 {
		parts = append(parts, "restarted "+prose.UpToThree(prose.Unique(restarted)))
	}

	return strings.Join(parts, ", ")
}

// activityOf says what is happening to one node of a host-by-host run, such as "rebooting" or "done". last is the newest step for the
// node that this run sent, or nil. stepsAreOver is true if no step of the run can still be running.
func activityOf(r runs.Run, progress turn.Progress, last *runs.StepRecord, stepsAreOver bool) Activity {
	isRunOver := r.State.Final() && stepsAreOver
	isIdle := last == nil || isRunOver
	switch {
	case progress.State == turn.Done:
		return Activity{Done, "done"}
	case progress.State == turn.LeftOut:
		return Activity{LeftOut, "left out"}
	case progress.State == turn.Untouched && isIdle:
		return Activity{Untouched, "untouched"}
	}

	var activity Activity
	switch {
	case last != nil:
		activity = activityOfStep(r, last, stepsAreOver)
	case isRunOver:
		activity = Activity{Stopped, "stopped"}
	default: // An earlier run began the turn.
		activity = Activity{AtWork, "waiting for its turn"}
	}

	if progress.Drained {
		activity.Text += drainedNote
	}
	return activity
}

// activityOfStep says what is happening to a node whose work in a host-by-host run is unfinished. It judges by last, the node's newest
// step. stepsAreOver is true if no step of the run can still be running.
func activityOfStep(r runs.Run, last *runs.StepRecord, stepsAreOver bool) Activity {
	isKnownToHaveFailed := last.HasFailed() && last.Exit != nil
	switch {
	case r.State == runs.Lost && !isKnownToHaveFailed: // alsbot lost track of the run, so only an exit status proves a failure.
		return Activity{Unknown, "outcome unknown"}
	case last.HasFailed() || stepsAreOver:
		return Activity{Stopped, "stopped"}
	case slices.Contains(r.Troubled, last.ID): // The step hasn't ended, and alsbot has reported trouble with it.
		return Activity{HeldUp, taskName(last.Step) + ", held up"}
	}
	return Activity{AtWork, describeWork(last.Step)}
}

// describeWork says in a few words what a running step of a host-by-host run does to its node. The node's turn is all work on it.
func describeWork(s model.Step) string {
	if s.Reboots {
		return "rebooting"
	}

	switch s.Turn.Phase {
	case turn.Others:
		return "beginning its turn"
	case turn.Baseline:
		return "noting its services"
	case turn.Compare:
		return "watching its services"
	case turn.Healthy:
		return "waiting until it is healthy"
	default:
		return taskName(s)
	}
}

// taskName returns the name of a step without the node in parentheses, which the name contains if the step runs on another host.
func taskName(s model.Step) string {
	return strings.TrimSuffix(s.Name, " ("+model.NodeName(s.Turn.Node)+")")
}
