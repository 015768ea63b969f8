package runs

import (
	"slices"

	"alsbot/als"
	"alsbot/internal/kernel"
	"alsbot/internal/roll"
	"alsbot/internal/turn"
	"alsbot/store"
)

// rolls holds, by cluster, what rolls have left unfinished.
var rolls = store.Bucket[leftByRolls]{Name: "runs.rolls"}

type leftByRolls struct {
	Drained []string      `json:"drained,omitempty"`
	Stopped []stoppedRoll `json:"stopped,omitempty"` // the newest first, one for each command
}

type stoppedRoll struct {
	Command string          `json:"command"`
	Run     string          `json:"run"`
	Nodes   []turn.Progress `json:"nodes"`
}

// maxStoppedRolls is how many different commands of a cluster a retry can continue.
const maxStoppedRolls = 10

// rollCommand identifies the requests that continue each other. A procedure whose definition has changed is another command.
func rollCommand(req kernel.Request) string {
	req.Cluster = ""
	req.Reason = ""
	req.Dry = false
	return kernel.Command(req.Plain()) + " " + req.Definition
}

// rollsLeft returns what earlier rolls have left that concerns a request.
func rollsLeft(tx store.Tx, req kernel.Request) (turn.Left, error) {
	all, _, err := rolls.Get(tx, req.Cluster)
	left := turn.Left{Drained: all.Drained}
	if i := slices.IndexFunc(all.Stopped, func(s stoppedRoll) bool { return s.Command == rollCommand(req) }); i >= 0 {
		left.Run = all.Stopped[i].Run
		left.Nodes = all.Stopped[i].Nodes
	}
	return left, err
}

// recordRoll records which nodes an ended run has left drained, and where a retry has to go on.
func recordRoll(tx store.Tx, r *Run) error {
	if r.Plan == nil || r.Plan.Roll == nil || r.Request.Dry || r.Started.IsZero() && r.State != Succeeded {
		return nil
	}
	all, _, err := rolls.Get(tx, r.Request.Cluster)
	if err != nil {
		return err
	}
	own := stoppedRoll{Command: rollCommand(r.Request), Run: r.ID, Nodes: r.RollProgress()}
	for _, at := range own.Nodes {
		// A node that only an earlier run has finished may have been drained since.
		hadTurn := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Step.Turn.Node == at.Node })
		switch listed := slices.Index(all.Drained, at.Node); {
		case !hadTurn:
		case at.Drained && listed < 0:
			all.Drained = append(all.Drained, at.Node)
		case !at.Drained && at.State != turn.Untouched && listed >= 0:
			all.Drained = slices.Delete(all.Drained, listed, listed+1)
		}
	}
	all.Stopped = slices.DeleteFunc(all.Stopped, func(s stoppedRoll) bool { return s.Command == own.Command })
	if slices.ContainsFunc(own.Nodes, func(at turn.Progress) bool { return at.State != turn.Done }) {
		all.Stopped = slices.Insert(all.Stopped[:min(len(all.Stopped), maxStoppedRolls-1)], 0, own)
	}
	return rolls.Put(tx, r.Request.Cluster, all)
}

// RollProgress says what the run's roll has done to each node so far. It returns nil for a run that is no roll.
func (r Run) RollProgress() []als.NodeProgress {
	if r.Plan == nil {
		return nil
	}
	return roll.Progress(*r.Plan, r.resultsOf(r.Steps))
}

// resultsOf returns the results, without output, of those of the run's steps that have been sent or have ended.
func (r *Run) resultsOf(steps []StepRecord) (results kernel.Results) {
	for _, s := range steps {
		switch res := s.Result(); {
		case s.Sent && (s.Ended.IsZero() || r.State == Lost && s.Exit == nil): // The command may be at work on its node.
			res.Trouble = "it hasn't ended"
			res.NotBegun = false
			results = append(results, res)
		case !s.Ended.IsZero():
			results = append(results, res)
		}
	}
	return results
}

// Result returns how a step has ended, without its output.
func (s StepRecord) Result() kernel.Result {
	res := s.Step.Result()
	res.Trouble = s.Trouble
	res.Fix = s.Fix
	res.Began = s.Started
	res.Reboot = s.Reboot
	if s.Exit != nil {
		res.Exit = *s.Exit
	}
	// No node claims a repeatable step, so Begun says nothing about it. A reboot that was ordered counts as begun.
	res.NotBegun = s.Exit == nil && !s.Begun && !s.Step.Repeatable && s.Reboot.State != turn.Ordered
	return res
}
