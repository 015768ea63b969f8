package roll

import (
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
)

// Trace is what the steps of one turn have done to its machine so far.
type Trace struct {
	Drained   bool // A drain step may have reached the node.
	Changed   bool // A step that changes the machine may have reached it.
	Healthy   bool // The node has passed its checks after the work.
	Relapsed  bool // The node has failed a check or lost a service outside its turn.
	InService bool // The undrain steps have succeeded. Without such steps, the node is in service once it is healthy.
	// Rebooted is true if the node has shown a new boot ID. RebootDue is true if it has asked for a reboot, and hasn't had it.
	Rebooted, RebootDue bool
	// Rebooting is true from the order to reboot until the node has passed its checks.
	Rebooting bool
	// RebootPromised is true if the turn is to reboot the node where that is needed, and hasn't yet.
	RebootPromised bool
	// BootID is the ID that the node had before its reboot was ordered, or "".
	BootID string
}

// TraceOf returns what a roll has done to one machine so far, such as a drain, a change or a reboot. steps contains the roll's steps for
// that machine. It needs no output in the results.
func TraceOf(steps []model.Step, rs model.Results) (trace Trace) {
	hasUndrain := false
	for _, step := range steps {
		result, ran := rs.Find(step.ResultKey(), step.Node)
		begun := ran && !result.NotBegun
		switch step.Turn.Phase {
		case turn.Drain:
			trace.Drained = trace.Drained || begun
		case turn.Work:
			if begun && mayHaveChanged(step, result) {
				trace.Changed = true
			}
		case turn.Others, turn.Compare:
			trace.Relapsed = trace.Relapsed || result.Services.Relapsed
		case turn.Healthy:
			trace.Healthy = passed(step, result, ran)
			trace.Relapsed = trace.Relapsed || result.Services.Relapsed
		case turn.Undrain:
			hasUndrain = true
			trace.InService = undrainPassed(steps, rs)
		case turn.Baseline, turn.Pause:
		}

		if step.Reboots {
			trace.addReboot(step, result.Reboot)
			wasOrdered := result.Reboot.State == turn.Ordered || result.Reboot.State == turn.Rebooted
			trace.Rebooting = trace.Rebooting || wasOrdered
		}
	}

	if trace.Healthy {
		trace.Rebooting = false
	}
	if trace.Healthy && !hasUndrain {
		trace.InService = true
	}
	return trace
}

// addReboot records how far the reboot of the step s has come: whether it happened, whether the node still needs it (RebootDue), and
// whether the roll has yet to carry it out (RebootPromised).
func (t *Trace) addReboot(s model.Step, reboot turn.Reboot) {
	// A step with If reboots only if the node says that it needs a reboot. So if it was ordered or left out, the node asked for it.
	nodeAsked := s.If != ""
	switch reboot.State {
	case turn.Rebooted:
		t.Rebooted = true
	case turn.Needless:
	// alsbot left the reboot out on purpose.
	case turn.RebootExcluded, turn.Withheld, turn.Yielded:
		t.RebootDue = nodeAsked
	// The reboot was ordered, but the node refused it or hasn't been seen back.
	case turn.Ordered, turn.Refused:
		t.RebootDue = nodeAsked
		t.RebootPromised = true
		t.BootID = reboot.From
	default: // The turn hasn't reached the step yet.
		t.RebootPromised = true
	}
}

// mayHaveChanged reports whether a step of the work, once it has begun, may have changed its machine.
func mayHaveChanged(s model.Step, r model.Result) bool {
	if s.Reboots {
		// A procedure's command may do more than reboot, so it counts even if it failed.
		isFailedProcedureStep := r.Reboot.State == turn.Refused && s.Key != stepReboot.Key
		return r.Reboot.State == turn.Ordered || r.Reboot.State == turn.Rebooted || isFailedProcedureStep
	}
	// A step with patience is repeatable too, because it runs until it ends as expected, but it may change things.
	return (!s.Repeatable && !s.Harmless) || s.Patience > 0
}
